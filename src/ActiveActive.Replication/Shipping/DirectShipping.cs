using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Carries changes that are too large for the hub: the grain's state goes over the site link, as in a repair. The change stays in the
/// outbox until every other site has merged it. One per silo. Thread-safe.
/// </summary>
internal sealed partial class DirectShipping(ReplicationRuntime runtime, ILogger logger) : IDisposable
{
    private const int StatesAtOnce = 4;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(1);

    /// <summary>A site that refuses a state waits for its operator.</summary>
    private static readonly TimeSpan AfterRefusal = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _turns = new(StatesAtOnce);

    /// <summary>Sends a grain's state, once the link is up.</summary>
    /// <returns>Whether every site has what was pending. If not, it is time to try again.</returns>
    public async Task<bool> ShipAsync(int partition, string grain, PendingShipment pending)
    {
        var (stopping, pause) = (runtime.Stopping, AfterFailure);
        try
        {
            SiteId[] sites = [.. runtime.Peers.Intersect(await runtime.Sites.OthersAsync(stopping))];
            // Not for ever: an operator may remove the site.
            await Task.WhenAll(sites.Select(site => runtime.Link.GetPeer(site).WaitForConnectionAsync(stopping)))
                .WaitAsync(Patience, runtime.Time, stopping);
            await _turns.WaitAsync(stopping);
            try
            {
                if (await PushAsync(partition, grain, pending, sites, stopping) is not { } refusal) return true;
                LogNotShipped(logger, grain, refusal);
                pause = AfterRefusal;
            }
            finally
            {
                _turns.Release();
            }
        }
        catch (Exception error)
        {
            if (!stopping.IsCancellationRequested) LogNotShipped(logger, grain, error.Message);
        }

        await Task.Delay(pause, runtime.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return false;
    }

    public void Dispose() => _turns.Dispose();

    /// <returns>Why a site does not have it; null if all do.</returns>
    private async Task<string?> PushAsync(int partition, string grain, PendingShipment pending, SiteId[] sites, CancellationToken stopping)
    {
        var incarnation = runtime.Store.IncarnationOf(partition);
        var record = await runtime.Store.ReadAsync(grain, stopping);
        if (!GrainHash.IsSound(grain, record))
        {
            await runtime.AntiEntropy.Damaged.MendAsync(grain);
            throw new InvalidOperationException("the stored state is damaged.");
        }

        if (record.Life != pending.Life || record.To < pending.Delta.To || incarnation != runtime.Store.IncarnationOf(partition))
            throw new InvalidOperationException("the grain or its store has begun a new life meanwhile.");
        var request = PushHandler.WriteRequest(partition, incarnation, [(grain, record)]);
        foreach (var site in sites)
        {
            var answer = PushHandler.ReadAnswer(await runtime.Link.GetPeer(site).CallAsync(PushHandler.Name, request, Patience, stopping))
                .Single().Answer;
            if (answer > MergeAnswer.AlreadyApplied)
                return $"site {site} answered {answer}. "
                    + (answer == MergeAnswer.TooLarge ? "Shrink the state in one site." : "Give both sites the same code.");
        }

        return null;
    }

    [LoggerMessage(20, LogLevel.Warning,
        "a change of '{Key}' is too large for the hub, and did not cross the site link. It stays in the outbox: {Reason}")]
    private static partial void LogNotShipped(ILogger logger, string key, string reason);
}
