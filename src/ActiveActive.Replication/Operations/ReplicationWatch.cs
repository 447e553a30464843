using System.Buffers;
using System.Buffers.Binary;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Tracks the partitions this silo ships. While anything is unconfirmed, it asks the other sites for their progress once a second, in one
/// call for all partitions. Each <see cref="ReplicationOptions.SweepPeriod"/> it counts what waits in the store. While the link is down
/// nothing is confirmed, and the count grows.
/// </summary>
internal sealed partial class ReplicationWatch(ReplicationRuntime runtime, ILogger logger)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly Dictionary<SiteId, long> _heard = [];
    private readonly UnconfirmedAges _ages = new();
    private readonly Lock _gate = new();
    private readonly long _started = runtime.Time.GetTimestamp();
    private volatile IReadOnlyList<PartitionCounts> _counts = [];
    private long _counted;

    /// <summary>The latest counts of the partitions this silo ships.</summary>
    public IReadOnlyList<PartitionCounts> Counts => _counts;

    /// <summary>What the store's acknowledged writes survive; null before the first count.</summary>
    public StoreDurability? Durability => _counts.Count == 0 ? null : runtime.Store.Durability;

    /// <summary>How long the oldest shipped event has waited for another site; 0 if none does.</summary>
    public long UnconfirmedMilliseconds
    {
        get
        {
            lock (_gate) return _ages.Oldest is { } oldest ? (long)runtime.Time.GetElapsedTime(oldest).TotalMilliseconds : 0;
        }
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = SharedTicks.Every(Period, runtime.Time);
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                if (_counts.Count == 0 || runtime.Time.GetElapsedTime(_counted) >= runtime.Options.SweepPeriod
                    || runtime.Relay.Owned.Any(r => !r.Unconfirmed.IsComplete))
                    await CountAsync(cancellationToken);
                runtime.StandIns.Tidy();
                await Task.WhenAll(runtime.Peers.Select(peer => ConfirmAsync(peer, cancellationToken)));
                NoteWaiting();
                await timer.WaitForNextTickAsync(cancellationToken);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error)
            {
                // If this loop ended, the figures would silently freeze.
                LogFailed(logger, error);
                await Task.Delay(Period, runtime.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>What this silo knows.</summary>
    public SiloFigures Read()
    {
        var unconfirmed = new Dictionary<string, long>(StringComparer.Ordinal);
        var relays = runtime.Relay.Owned.ToArray();
        foreach (var relay in relays) relay.Unconfirmed.CountInto(unconfirmed);
        var pending = new Dictionary<SiteId, int>();
        foreach (var (_, peer) in runtime.AntiEntropy.Pending) pending[peer] = pending.GetValueOrDefault(peer) + 1;
        return new SiloFigures
        {
            Shipped = runtime.Shipped.Read(), Arrived = runtime.Lags.Read(), Gaps = runtime.Lags.Gaps(), StatePending = pending,
            Repairs = runtime.AntiEntropy.Progress(), Unconfirmed = unconfirmed,
            IsComplete = relays.All(r => r.Unconfirmed.IsComplete),
            ConfirmedAgo = relays.Any(r => r.Unconfirmed.NeedsConfirmation) ? Ago() : null,
            UnconfirmedMilliseconds = UnconfirmedMilliseconds,
            Owned = [.. relays.Select(r => r.Partition)],
            SilentGrains = runtime.Silent.Read(),
        };
    }

    private void NoteWaiting()
    {
        // With no other site, nobody is expected to confirm.
        var waiting = runtime.Relay.Owned.Where(r => runtime.Peers.Any() && r.Unconfirmed.HasAny)
            .ToDictionary(r => r.Partition, r => r.Head);
        lock (_gate) _ages.Look(waiting, runtime.Time.GetTimestamp());
    }

    private long Ago()
    {
        lock (_gate)
            return (long)runtime.Peers.Select(peer => runtime.Time.GetElapsedTime(_heard.GetValueOrDefault(peer, _started)))
                .DefaultIfEmpty().Min().TotalMilliseconds;
    }

    private async Task CountAsync(CancellationToken cancellationToken)
    {
        try
        {
            var relays = runtime.Relay.Owned.ToArray();
            var counts = await runtime.Store.Counts.ReadAsync(relays.Select(r => r.Partition), cancellationToken);
            foreach (var (relay, count) in relays.Zip(counts))
                if (relay.Head.Incarnation is var counted && (counted.Length == 0 || counted == count.Incarnation))
                    relay.Unconfirmed.Inherit(count.Confirmed);
            // Another silo may have taken a partition for its own, without this one ever losing it.
            foreach (var (relay, count) in relays.Zip(counts)) relay.DropNumbersBelow(count.Confirmed);
            (_counts, _counted) = (counts, runtime.Time.GetTimestamp());
        }
        catch (StoreException error)
        {
            LogNotCounted(logger, error.Message);
        }
    }

    private async Task ConfirmAsync(SiteId peer, CancellationToken cancellationToken)
    {
        // Numbers are per store incarnation; the partitions of a store share one, except just after it lost data.
        var asked = runtime.Relay.Owned.Where(r => r.Unconfirmed.NeedsConfirmation)
            .GroupBy(r => r.Head.Incarnation is { Length: > 0 } incarnation ? incarnation : runtime.Store.IncarnationOf(r.Partition),
                StringComparer.Ordinal);
        foreach (var group in asked.ToArray()) await ConfirmAsync(peer, group.Key, [.. group], cancellationToken);
    }

    private async Task ConfirmAsync(SiteId peer, string incarnation, PartitionRelay[] relays, CancellationToken cancellationToken)
    {
        try
        {
            var answer = new ArrayBufferWriter<byte>(8 * relays.Length);
            var request = ProgressHandler.WriteRequest(incarnation, [.. relays.Select(r => r.Partition)]);
            await runtime.Link.GetPeer(peer).CallAsync(ProgressHandler.Name, request, answer, 2 * Period, cancellationToken);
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

            lock (_gate) _heard[peer] = runtime.Time.GetTimestamp();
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
