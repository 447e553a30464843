using ActiveActive.Drills.Histories;
using ActiveActive.Operations;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>
/// Reads replicated state directly from one silo, sequentially: whichever silo answers, the response must include what its site
/// acknowledged a few seconds ago.
/// </summary>
internal sealed class SiloReader(SiloCaller silo, ReplicatedRecorder recorder, KeyWindow sets, KeyWindow counters, Pace pace)
{
    /// <summary>Reads until it is stopped.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var isCounter = pace.Random.Next(3) == 0;
            var intent = new ReplicatedOperation
            {
                Client = $"reader-{silo.Name}", Site = silo.Site, Silo = silo.Name,
                Key = (isCounter ? counters : sets).Next(pace.Random, pace.Elapsed),
                Action = isCounter ? ReplicatedAction.ReadNumber : ReplicatedAction.ReadSet, Outcome = RecordedOutcome.Unknown,
                InvokedAt = 0, ReturnedAt = 0,
            };
            var told = await recorder.RecordAsync(intent, async read => ReplicatedClient.ToldBy(await ReadAsync(read, stop), read));
            await pace.WaitAsync(told.Outcome == RecordedOutcome.Applied, stop);
        }
    }

    private async Task<TestAnswer> ReadAsync(ReplicatedOperation read, CancellationToken stop)
    {
        try
        {
            return await silo.ReadAsync(ReplicatedClient.PathOf(read), stop);
        }
        catch (OperationCanceledException)
        {
            return new TestAnswer(RecordedOutcome.Unknown, 0, "", null);
        }
    }
}

/// <summary>Calls one silo directly, bypassing the gateways. Thread-safe.</summary>
internal sealed class SiloCaller(HttpClient http, OperationsKey key, WorldProcess silo)
{
    /// <summary>Longer than any pause: a silo's first response after resuming is the most interesting.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    /// <summary>Name of the silo.</summary>
    public string Name => silo.Name;

    /// <summary>Its site.</summary>
    public string Site => silo.Site;

    /// <summary>Reads.</summary>
    /// <param name="path">Path below the address of its operations listener.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    public async Task<TestAnswer> ReadAsync(string path, CancellationToken cancellationToken)
    {
        var call = GatewayCall.Get(path) with { Key = key.Text };
        var reply = await call.SendAsync(http, silo.OperationsUrl!, Patience, cancellationToken);
        if (!reply.IsSuccess) return new TestAnswer(RecordedOutcome.Unknown, reply.Status, "", null);
        // An answer that cannot be read is no answer.
        return reply.Body is null
            ? new TestAnswer(RecordedOutcome.Unknown, 0, "", null)
            : new TestAnswer(RecordedOutcome.Applied, reply.Status, Site, reply.Body);
    }
}
