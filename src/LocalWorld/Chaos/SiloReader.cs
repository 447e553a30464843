using ActiveActive.Drills.Histories;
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

    private async Task<GatewayReply> ReadAsync(ReplicatedOperation read, CancellationToken stop)
    {
        try
        {
            return await silo.ReadAsync(ReplicatedClient.PathOf(read), stop);
        }
        catch (OperationCanceledException)
        {
            return GatewayReply.None;
        }
    }
}

/// <summary>Calls one silo directly, bypassing the gateways. Thread-safe.</summary>
internal sealed class SiloCaller(HttpClient http, string key, WorldProcess silo)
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
    public async Task<GatewayReply> ReadAsync(string path, CancellationToken cancellationToken)
    {
        var call = GatewayCall.Get(path) with { Key = key };
        var reply = await call.SendAsync(http, silo.OperationsUrl!, Patience, cancellationToken);
        // A response that cannot be read is no response.
        return reply is { IsSuccess: true, Body: not null } ? reply with { Site = Site } : GatewayReply.None;
    }
}
