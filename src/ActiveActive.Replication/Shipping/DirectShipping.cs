using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Carries changes that are too large for the hub: the grain's state goes over the site link, as in a repair. The change stays in the
/// outbox until every other site has merged it. One per silo. Thread-safe.
/// </summary>
internal sealed partial class DirectShipping(
    StoreConnection connection, ReplicationPeers peers, DamagedStates damaged, SiteRegistry registry, OperationsVote vote,
    OlderOperations older, TimeProvider time, ILogger logger, CancellationToken ended) : IDisposable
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
        var (stopping, pause) = (ended, AfterFailure);
        try
        {
            // Each by itself, so that a site that is down keeps it from no other.
            var sites = peers.Members.Intersect(await registry.OthersAsync(stopping));
            var refusals = await Task.WhenAll(sites.Select(site => ShipAsync(partition, grain, pending, site, stopping)));
            if (Array.Find(refusals, refusal => refusal is not null) is not { } first) return true;
            LogNotShipped(logger, grain, first);
            pause = AfterRefusal;
        }
        catch (Exception error)
        {
            if (!stopping.IsCancellationRequested) LogNotShipped(logger, grain, error.Message);
        }

        await Task.Delay(pause, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return false;
    }

    public void Dispose() => _turns.Dispose();

    private async Task<string?> ShipAsync(int partition, string grain, PendingShipment pending, SiteId site, CancellationToken stopping)
    {
        // Not for ever: an operator may remove the site.
        await peers.Link.GetPeer(site).WaitForConnectionAsync(stopping).WaitAsync(Patience, time, stopping);
        await _turns.WaitAsync(stopping);
        try
        {
            return await PushAsync(partition, grain, pending, site, stopping);
        }
        finally
        {
            _turns.Release();
        }
    }

    /// <returns>Why the site does not have it; null if it does.</returns>
    private async Task<string?> PushAsync(int partition, string grain, PendingShipment pending, SiteId site, CancellationToken stopping)
    {
        var incarnation = connection.Store.IncarnationOf(partition);
        var record = await connection.Store.ReadAsync(grain, stopping);
        if (!GrainHash.IsSound(grain, record))
        {
            await damaged.MendAsync(grain);
            throw new InvalidOperationException("the stored state is damaged.");
        }

        if (record.Life != pending.Life || record.To < pending.Delta.To || incarnation != connection.Store.IncarnationOf(partition))
            throw new InvalidOperationException("the grain or its store has begun a new life meanwhile.");
        var state = EncodedDelta.Of(record);
        if (!vote.IsPassed) state = state with { Operations = default };
        var answer = await PushHandler.PushAsync(peers.Link.GetPeer(site), partition, incarnation, grain, state, stopping);
        if (answer > MergeAnswer.AlreadyApplied)
            return $"site {site} answered {answer}. "
                + (answer == MergeAnswer.TooLarge ? "Shrink the state in one site." : "Give both sites the same code.");
        older.SendArchived(grain, record, site, record.Since);
        return null;
    }

    [LoggerMessage(20, LogLevel.Warning,
        "a change of '{Key}' is too large for the hub, and did not cross the site link. It stays in the outbox: {Reason}")]
    private static partial void LogNotShipped(ILogger logger, string key, string reason);
}
