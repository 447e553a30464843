using System.Buffers;
using System.Text.Json;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Collects the tombstones of one partition in the background, as <see cref="CollectionPlan"/> decides: oldest first, batch after
/// batch while any are due. It reads an index of tombstones, never all grains.
/// </summary>
internal sealed partial class TombstoneCollector(
    int partition, StoreConnection connection, ReplicationPeers peers, PartitionAssignment assignment, LocalTombstones tombstones,
    CollectionPace collectionPace, SiteRegistry registry, ReplicationMetrics metrics, IOptions<ReplicationOptions> options,
    TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    /// <summary>What a tombstone takes in a request or an answer, beside its name.</summary>
    private const int TombstoneBytes = 256;

    private readonly Backoff _retries = new(options.Value.SweepPeriod, TimeSpan.FromMinutes(1));
    private int _failures;
    private long _failed;

    /// <summary>Starts collecting and returns at once. When a site or store is down, it retries with backoff.</summary>
    public Task SweepAsync(CancellationToken cancellationToken)
    {
        collectionPace.Start(partition, () => RunAsync(cancellationToken));
        return Task.CompletedTask;
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        if (_failures > 0 && time.GetElapsedTime(_failed) < _retries.After(_failures)) return;
        try
        {
            var (incarnation, isMoreDue) = (connection.Store.IncarnationOf(partition), true);
            await tombstones.TellAsync(partition, incarnation, cancellationToken);
            while (isMoreDue && connection.Store.IncarnationOf(partition) == incarnation && assignment.Owns(partition))
            {
                await collectionPace.RunAsync(
                    async () =>
                    {
                        (var examined, isMoreDue) = await CollectBatchAsync(incarnation, cancellationToken);
                        return examined;
                    },
                    cancellationToken);
                // Lives that are learned meanwhile must not wait for a backlog.
                if (isMoreDue) await tombstones.TellAsync(partition, incarnation, cancellationToken);
            }

            _failures = 0;
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            _failed = time.GetTimestamp();
            _failures++;
            LogNotCollected(logger, partition, error.Message);
        }
    }

    private async Task<(int Examined, bool IsMoreDue)> CollectBatchAsync(string incarnation, CancellationToken cancellationToken)
    {
        var most = options.Value.TombstoneBatchSize;
        var oldest = await connection.Store.Tombstones.ListAsync(partition, most, cancellationToken);
        var others = await registry.OthersAsync(cancellationToken);
        var born = (time.GetUtcNow() - CollectionPlan.AgeFor(
            options.Value.TombstoneAge, partition, peers.OwnSite, others)).ToUnixTimeMilliseconds();
        string[] due = [.. oldest.Where(t => t.Since <= born).Select(t => t.Grain)];
        if (due.Length == 0 || !await tombstones.IsWholeAsync(partition, others, cancellationToken)) return (0, false);
        var taken = RepairMessage.Fitting(due, grain => JsonEncodedText.Encode(grain).Value.Length + TombstoneBytes, peers.PageBytes);
        await CollectAsync(incarnation, due[..taken], others, cancellationToken);
        return (taken, taken < due.Length || due.Length == most);
    }

    private async Task CollectAsync(string incarnation, string[] due, IReadOnlyList<SiteId> others, CancellationToken cancellationToken)
    {
        var plan = new CollectionPlan(peers.OwnSite, due, await tombstones.BuryAsync(partition, incarnation, due), others);
        if (plan.Tombstones.Count > 0)
        {
            var answers = await Task.WhenAll(
                others.Select(async other => (other, await BuryAsync(other, plan.Tombstones, cancellationToken))));
            foreach (var (other, burials) in answers) plan.Answer(other, burials);
            foreach (var (site, again) in plan.Doubtful)
                plan.Confirm(again,
                    site == peers.OwnSite
                    ? await tombstones.BuryAsync(partition, incarnation, again) : await BuryAsync(site, again, cancellationToken));
        }

        if (plan.Forgetting is { Count: > 0 } grains && !await RetireAsync(incarnation, plan.Retired, grains, others, cancellationToken))
            return;
        if (plan.Living.Count + plan.Postponed.Count > 0)
            await connection.Store.Tombstones.SettleAsync(partition, incarnation, plan.Living, plan.Postponed, cancellationToken);
    }

    /// <summary>
    /// Recorded here first, so a store that loses it can learn it from another; applied here last, so what is remembered here is the cue to
    /// finish at the others.
    /// </summary>
    private async Task<bool> RetireAsync(
        string incarnation, LifeSet lives, IReadOnlyList<string> grains, IReadOnlyList<SiteId> others, CancellationToken cancellationToken)
    {
        if (!await tombstones.RetireAsync(partition, incarnation, lives, [], cancellationToken)) return false;
        var request = new TombstoneMessage(partition, grains, lives.Encode()).Encode();
        await Task.WhenAll(
            others.Select(other => peers.Link.GetPeer(other).CallAsync(
                RetireHandler.Name, request, new ArrayBufferWriter<byte>(), CallTimeout, cancellationToken).AsTask()));
        if (!await tombstones.RetireAsync(partition, incarnation, lives, grains, cancellationToken)) return false;
        metrics.Collected(grains.Count);
        LogCollected(logger, partition, grains.Count);
        return true;
    }

    private async Task<IReadOnlyList<Burial>> BuryAsync(SiteId other, IReadOnlyList<string> grains, CancellationToken cancellationToken)
    {
        var answer = new ArrayBufferWriter<byte>();
        await peers.Link.GetPeer(other).CallAsync(
            BuryHandler.Name, new TombstoneMessage(partition, grains, []).Encode(), answer, CallTimeout, cancellationToken);
        var buried = TombstoneMessage.ReadAnswer(answer.WrittenSpan);
        if (buried.Length != grains.Count)
            throw new FormatException($"site {other} answered for {buried.Length} of {grains.Count} tombstones.");
        return Array.ConvertAll(buried, b => Read(b));
    }

    private static Burial Read(BuriedGrain buried)
    {
        try
        {
            return buried.Read();
        }
        catch (CrdtFormatException error)
        {
            throw new FormatException("the other site's answer is damaged.", error);
        }
    }

    [LoggerMessage(11, LogLevel.Debug, "partition {Partition}: {Grains} tombstones collected")]
    private static partial void LogCollected(ILogger logger, int partition, int grains);

    [LoggerMessage(12, LogLevel.Information, "partition {Partition}: tombstones cannot be collected now, tried again later: {Reason}")]
    private static partial void LogNotCollected(ILogger logger, int partition, string reason);
}
