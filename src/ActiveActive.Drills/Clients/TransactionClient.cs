using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Clients;

/// <summary>
/// Reads and writes several registers at once, and occasionally a single one through its plain routes. A transaction reads every register
/// it writes, which records each register's version order, and often others too, which would expose write skew.
/// </summary>
/// <param name="name">Names the client and its operations; unique in the world's lifetime.</param>
/// <param name="attempts">Makes the calls.</param>
/// <param name="nextKey">Picks a register.</param>
/// <param name="nextValue">Returns a value that is unique in the run.</param>
internal sealed class TransactionClient(string name, Attempts attempts, Func<string> nextKey, Func<long> nextValue)
{
    /// <summary>Where transactions are sent.</summary>
    public const string Path = "/test/transaction";

    private const int MostAttempts = 3;
    private const int KeysAtTheEnd = 16;
    private readonly ConcurrentQueue<RecordedTransaction> _history = new();
    private readonly Dictionary<string, long?> _seen = [];
    private int _count;

    /// <summary>What it observed. May be read while it runs.</summary>
    public IReadOnlyList<RecordedTransaction> History => [.. _history];

    /// <summary>A read-only transaction.</summary>
    public static GatewayCall Reading(IEnumerable<string> keys) =>
        new() { Method = HttpMethod.Post, Path = Path, Body = new JsonObject { ["reads"] = List(keys) } };

    /// <summary>Runs until stopped; the call in flight completes.</summary>
    public async Task RunAsync(CancellationToken stop, CancellationToken abort)
    {
        while (!stop.IsCancellationRequested)
        {
            var random = attempts.Pace.Random;
            string[] keys = [.. Enumerable.Range(0, random.Next(2, 5)).Select(_ => nextKey()).Distinct(StringComparer.Ordinal)];
            var went = await (random.Next(100) switch
            {
                < 15 => GetAsync(keys[0], abort),
                < 18 => SetAsync(keys[0], isSwap: false, stop, abort),
                < 25 => SetAsync(keys[0], isSwap: true, stop, abort),
                < 40 => TransactAsync(keys, [], stop, abort),
                _ => TransactAsync(keys, keys[..random.Next(1, keys.Length + 1)], stop, abort),
            });
            await attempts.Pace.WaitAsync(went, stop);
        }
    }

    /// <summary>Reads and writes all registers after healing, to show their values and that no transaction still locks them.</summary>
    public async Task VisitAsync(IEnumerable<string> keys, TimeSpan within, CancellationToken abort)
    {
        foreach (var some in keys.Chunk(KeysAtTheEnd))
            if (!await attempts.UntilAsync(() => TransactAsync(some, some, abort, abort), within, abort)) return;
    }

    private static JsonArray List(IEnumerable<string> keys) => new([.. keys.Select(key => JsonValue.Create(key))]);

    private Task<bool> GetAsync(string key, CancellationToken abort) =>
        RecordAsync(GatewayCall.Get(StrongClient.PathOf(key)), [], body => new() { [key] = (long?)body["value"] }, abort, abort);

    /// <summary>A successful swap has read its expected value. A failed one reveals too little to be useful.</summary>
    private Task<bool> SetAsync(string key, bool isSwap, CancellationToken stop, CancellationToken abort)
    {
        var (path, expected, value) = (StrongClient.PathOf(key), _seen.GetValueOrDefault(key), nextValue());
        var call = isSwap
            ? GatewayCall.Write(HttpMethod.Post, path + "/cas", new JsonObject { ["from"] = expected, ["to"] = value }, NextId())
            : GatewayCall.Write(HttpMethod.Put, path, new JsonObject { ["value"] = value }, NextId());
        return RecordAsync(call, new() { [key] = value }, _ => isSwap ? new() { [key] = expected } : [], stop, abort);
    }

    private Task<bool> TransactAsync(string[] reads, string[] written, CancellationToken stop, CancellationToken abort)
    {
        var writes = written.ToDictionary(key => key, _ => nextValue());
        var call = Reading(reads);
        if (writes.Count > 0)
        {
            call.Body!["writes"] = new JsonObject(writes.Select(w => KeyValuePair.Create(w.Key, (JsonNode?)w.Value)));
            call = call with { IdempotencyKey = NextId() };
        }

        return RecordAsync(call, writes, body => reads.ToDictionary(key => key, key => (long?)body["values"]![key]), stop, abort);
    }

    private async Task<bool> RecordAsync(
        GatewayCall call, Dictionary<string, long> writes, Func<JsonNode, Dictionary<string, long?>> readsOf, CancellationToken stop,
        CancellationToken abort)
    {
        var invokedAt = attempts.Now;
        var reply = await attempts.WhileInDoubtAsync(call, writes.Count > 0 ? MostAttempts : 1, stop, abort);
        var body = reply.IsSuccess ? reply.Body : null;
        var reads = body is null ? [] : readsOf(body);
        _history.Enqueue(new RecordedTransaction
        {
            Client = name, Reads = reads, Writes = writes, Outcome = reply.Outcome, InvokedAt = invokedAt, ReturnedAt = attempts.Now,
        });
        if (body is null) return false;
        foreach (var (key, value) in reads) _seen[key] = value;
        foreach (var (key, value) in writes) _seen[key] = value;
        return true;
    }

    private string NextId() => $"{name}-{++_count}";
}
