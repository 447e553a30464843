using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Pacing;
using ActiveActive.Drills.Runs;

namespace ActiveActive.Drills.Clients;

/// <summary>
/// Reads, writes and swaps registers sequentially. Every written value is unique in the run, so a read identifies the write it saw. A write
/// of unknown outcome is retried a few times under its id, as any careful caller would: all attempts are one operation.
/// </summary>
internal sealed class StrongClient(string name, Attempts attempts, HistoryRecorder recorder, Func<string> nextKey, Func<long> nextValue)
{
    private const int MostAttempts = 3;
    private readonly Dictionary<string, long?> _seen = [];
    private int _count;

    /// <summary>Whether a third of its plain writes delete the register. Earlier releases have no route for that.</summary>
    public bool Clears { get; init; }

    /// <summary>Runs until stopped; the call in flight completes.</summary>
    public async Task RunAsync(CancellationToken stop, CancellationToken abort)
    {
        while (!stop.IsCancellationRequested)
        {
            var told = await recorder.RecordAsync(Draw(), intent => CallAsync(intent, stop, abort));
            if (told is { Outcome: RecordedOutcome.Applied, Kind: OperationKind.Read }) _seen[told.Key] = told.Result;
            else if (told is { Outcome: RecordedOutcome.Applied, Succeeded: true }) _seen[told.Key] = told.Argument;
            else _seen.Remove(told.Key);
            await attempts.Pace.WaitAsync(told.Outcome == RecordedOutcome.Applied, stop);
        }
    }

    /// <summary>Path of a register.</summary>
    public static string PathOf(string key) => $"/test/strong/{key}";

    /// <summary>Reads every register of a history through every site, and adds the reads to the history.</summary>
    /// <param name="history">The history, once its clients have ended.</param>
    /// <param name="callers">The caller for each site.</param>
    /// <param name="atOnce">Maximum concurrent reads.</param>
    /// <param name="polling">Retries unanswered reads.</param>
    /// <param name="cancellationToken">Ends the run.</param>
    public static Task ReadAllAsync(
        HistoryRecorder history, IReadOnlyDictionary<string, TestCaller> callers, int atOnce, Polling polling,
        CancellationToken cancellationToken)
    {
        var reads = from key in history.Operations.Select(o => o.Key).Distinct(StringComparer.Ordinal)
                    from site in callers.Keys
                    select (key, site);
        return reads.ForAllAsync(atOnce, (read, cancel) =>
        {
            var intent = new RecordedOperation
            {
                Client = RecordedRun.FinalReader(read.site), Key = read.key, Kind = OperationKind.Read, Outcome = RecordedOutcome.Unknown,
                InvokedAt = 0, ReturnedAt = 0,
            };
            return polling.UntilAsync(
                () => history.RecordAsync(
                    intent, async _ => Told(intent, await callers[read.site].SendAsync(GatewayCall.Get(PathOf(read.key)), cancel))),
                told => told.Outcome == RecordedOutcome.Applied, cancel);
        }, cancellationToken);
    }

    private static RecordedOperation Told(RecordedOperation read, GatewayReply reply) => reply.IsSuccess
        ? read with { Outcome = RecordedOutcome.Applied, Result = (long?)reply.Body!["value"] }
        : read with { Outcome = RecordedOutcome.Unknown };

    private RecordedOperation Draw()
    {
        var key = nextKey();
        var roll = attempts.Pace.Random.Next(100);
        // A register can be absent twice, so a late attempt of a swap from nothing could succeed after its retry was refused.
        var maySwap = _seen.TryGetValue(key, out var seen) && !(Clears && seen is null);
        var kind = roll < 45 ? OperationKind.Read : roll < 75 || !maySwap ? OperationKind.Write : OperationKind.CompareAndSwap;
        return new RecordedOperation
        {
            Client = name,
            Key = key,
            Kind = kind,
            Argument = kind == OperationKind.Read || (Clears && roll < 55) ? null : nextValue(),
            Expected = kind == OperationKind.CompareAndSwap ? seen : null,
            Outcome = RecordedOutcome.Unknown,
            InvokedAt = 0,
            ReturnedAt = 0,
        };
    }

    private async Task<RecordedOperation> CallAsync(RecordedOperation intent, CancellationToken stop, CancellationToken abort)
    {
        var path = PathOf(intent.Key);
        if (intent.Kind == OperationKind.Read) return Told(intent, await attempts.OnceAsync(GatewayCall.Get(path), abort));

        var (id, isSwap) = ($"{name}-{++_count}", intent.Kind == OperationKind.CompareAndSwap);
        var call = isSwap
            ? GatewayCall.Write(HttpMethod.Post, path + "/cas", new JsonObject { ["from"] = intent.Expected, ["to"] = intent.Argument }, id)
            : intent.Argument is null ? GatewayCall.Write(HttpMethod.Delete, path, null, id)
            : GatewayCall.Write(HttpMethod.Put, path, new JsonObject { ["value"] = intent.Argument }, id);
        var reply = await attempts.WhileInDoubtAsync(call, MostAttempts, stop, abort);
        // A retry returns the first attempt's result, so a refused swap is a result even after an attempt in doubt.
        return isSwap && reply.IsConflict
            ? intent with { Outcome = RecordedOutcome.Applied, Succeeded = false } : intent with { Outcome = reply.Outcome };
    }
}
