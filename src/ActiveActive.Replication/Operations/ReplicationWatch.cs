using System.Buffers;
using System.Buffers.Binary;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Tracks the partitions this silo ships. While anything is unconfirmed, it asks the other sites for their progress once a second, in one
/// call for all partitions. Each <see cref="ReplicationOptions.SweepPeriod"/> it counts what waits in the store. While the link is down
/// nothing is confirmed, and the count grows.
/// </summary>
internal sealed partial class ReplicationWatch(
    StoreConnection connection, ReplicationPeers peers, StandIns standIns, SilentGrains silentGrains, RelayAgent relayAgent,
    AntiEntropyAgent antiEntropy, ReplicationLags lags, ShippedTotals totals, IOptions<ReplicationOptions> options, TimeProvider time,
    ILogger<ReplicationWatch> logger)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly Dictionary<SiteId, long> _heard = [];
    private readonly UnconfirmedAges _ages = new();
    private readonly Lock _gate = new();
    private readonly long _started = time.GetTimestamp();
    private volatile IReadOnlyList<PartitionCounts> _counts = [];
    private long _counted;

    /// <summary>The latest counts of the partitions this silo ships.</summary>
    public IReadOnlyList<PartitionCounts> Counts => _counts;

    /// <summary>What the store's acknowledged writes survive; null before the first count.</summary>
    public StoreDurability? Durability => _counts.Count == 0 ? null : connection.Store.Durability;

    /// <summary>How long the oldest shipped event has waited for another site; 0 if none does.</summary>
    public long UnconfirmedMilliseconds
    {
        get
        {
            lock (_gate) return _ages.Oldest is { } oldest ? (long)time.GetElapsedTime(oldest).TotalMilliseconds : 0;
        }
    }

    /// <summary>Goes on after any failure: if it ended, the figures would silently freeze.</summary>
    public Task RunAsync(CancellationToken cancellationToken) =>
        new Periodic(Period, time) { RunsAtOnce = true, OnError = error => LogFailed(logger, error) }
            .RunAsync(RefreshAsync, cancellationToken);

    /// <summary>What this silo knows.</summary>
    public SiloFigures Read()
    {
        var unconfirmed = new Dictionary<string, long>(StringComparer.Ordinal);
        var relays = relayAgent.Owned.ToArray();
        foreach (var relay in relays) relay.Unconfirmed.CountInto(unconfirmed);
        var pending = new Dictionary<SiteId, int>();
        foreach (var (_, peer) in antiEntropy.Pending) pending[peer] = pending.GetValueOrDefault(peer) + 1;
        return new SiloFigures
        {
            Shipped = totals.Read(), Arrived = lags.Read(), Gaps = lags.Gaps(), StatePending = pending,
            Repairs = antiEntropy.Progress(), Unconfirmed = unconfirmed,
            IsComplete = relays.All(r => r.Unconfirmed.IsComplete),
            ConfirmedAgo = relays.Any(r => r.Unconfirmed.NeedsConfirmation) ? Ago() : null,
            UnconfirmedMilliseconds = UnconfirmedMilliseconds,
            Owned = [.. relays.Select(r => r.Partition)],
            SilentGrains = silentGrains.Read(),
        };
    }

    private async Task RefreshAsync(CancellationToken cancellationToken)
    {
        if (_counts.Count == 0 || time.GetElapsedTime(_counted) >= options.Value.SweepPeriod
            || relayAgent.Owned.Any(r => !r.Unconfirmed.IsComplete))
            await CountAsync(cancellationToken);
        standIns.Tidy();
        await Task.WhenAll(peers.All.Select(peer => ConfirmAsync(peer, cancellationToken)));
        NoteWaiting();
    }

    private void NoteWaiting()
    {
        // With no other site, nobody is expected to confirm.
        var waiting = relayAgent.Owned.Where(r => peers.All.Any() && r.Unconfirmed.HasAny)
            .ToDictionary(r => r.Partition, r => r.Head);
        lock (_gate) _ages.Look(waiting, time.GetTimestamp());
    }

    private long Ago()
    {
        lock (_gate)
            return (long)peers.All.Select(peer => time.GetElapsedTime(_heard.GetValueOrDefault(peer, _started)))
                .DefaultIfEmpty().Min().TotalMilliseconds;
    }

    private async Task CountAsync(CancellationToken cancellationToken)
    {
        try
        {
            var relays = relayAgent.Owned.ToArray();
            var counts = await connection.Store.Counts.ReadAsync(relays.Select(r => r.Partition), cancellationToken);
            foreach (var (relay, count) in relays.Zip(counts))
                if (relay.Head.Incarnation is var counted && (counted.Length == 0 || counted == count.Incarnation))
                    relay.Unconfirmed.Inherit(count.Confirmed);
            // Another silo may have taken a partition for its own, without this one ever losing it.
            foreach (var (relay, count) in relays.Zip(counts)) relay.DropNumbersBelow(count.Confirmed);
            (_counts, _counted) = (counts, time.GetTimestamp());
        }
        catch (StoreException error)
        {
            LogNotCounted(logger, error.Message);
        }
    }

    private async Task ConfirmAsync(SiteId peer, CancellationToken cancellationToken)
    {
        // Numbers are per store incarnation; the partitions of a store share one, except just after it lost data.
        var asked = relayAgent.Owned.Where(r => r.Unconfirmed.NeedsConfirmation)
            .GroupBy(r => r.Head.Incarnation is { Length: > 0 } incarnation ? incarnation : connection.Store.IncarnationOf(r.Partition),
                StringComparer.Ordinal);
        foreach (var group in asked.ToArray()) await ConfirmAsync(peer, group.Key, [.. group], cancellationToken);
    }

    private async Task ConfirmAsync(SiteId peer, string incarnation, PartitionRelay[] relays, CancellationToken cancellationToken)
    {
        try
        {
            var answer = new ArrayBufferWriter<byte>(8 * relays.Length);
            var request = ProgressHandler.WriteRequest(incarnation, [.. relays.Select(r => r.Partition)]);
            await peers.Link.GetPeer(peer).CallAsync(ProgressHandler.Name, request, answer, 2 * Period, cancellationToken);
            if (answer.WrittenCount != 8 * relays.Length)
                throw new FormatException($"a progress reply of {answer.WrittenCount} bytes does not match {relays.Length} partitions.");
            for (var i = 0; i < relays.Length; i++)
            {
                var number = BinaryPrimitives.ReadInt64LittleEndian(answer.WrittenSpan[(8 * i)..]);
                var counted = relays[i].Head.Incarnation;
                if (number == ProgressHandler.Unknown || (counted.Length > 0 && counted != incarnation)) continue;
                relays[i].Unconfirmed.Confirm(number);
                lock (_gate) _ages.Confirm(relays[i].Partition, number);
            }

            lock (_gate) _heard[peer] = time.GetTimestamp();
        }
        catch (Exception error) when (error is SiteLinkException or FormatException or ActiveActiveException)
        {
            LogNotConfirmed(logger, peer, relays.Length, error.Message);
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "the backlog in the store could not be counted: {Reason}")]
    private static partial void LogNotCounted(ILogger logger, string reason);

    [LoggerMessage(3, LogLevel.Error, "reading the replication status failed; retrying")]
    private static partial void LogFailed(ILogger logger, Exception error);

    [LoggerMessage(2, LogLevel.Debug, "site {Peer} did not report its progress on {Partitions} partitions: {Reason}")]
    private static partial void LogNotConfirmed(ILogger logger, SiteId peer, int partitions, string reason);
}
