using System.Buffers;
using System.Text.Json;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Collects the tombstones of one partition in the background, as <see cref="CollectionPlan"/> decides: oldest first, batch after
/// batch while any are due. It reads an index of tombstones, never all grains.
/// </summary>
internal sealed partial class TombstoneCollector(int partition, ReplicationRuntime runtime, ILogger logger)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    /// <summary>What a tombstone takes in a request or an answer, beside its name.</summary>
    private const int TombstoneBytes = 256;

    private TimeSpan _pause = TimeSpan.Zero;
    private long _failed;

    /// <summary>Starts collecting and returns at once. When a site or store is down, it retries with backoff.</summary>
    public Task SweepAsync(CancellationToken cancellationToken)
    {
        runtime.Collecting.Start(partition, () => RunAsync(cancellationToken));
        return Task.CompletedTask;
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        if (_pause > TimeSpan.Zero && runtime.Time.GetElapsedTime(_failed) < _pause) return;
        try
        {
            var (incarnation, isMoreDue) = (runtime.Store.IncarnationOf(partition), true);
            await runtime.Tombstones.TellAsync(partition, incarnation, cancellationToken);
            while (isMoreDue && runtime.Store.IncarnationOf(partition) == incarnation
                && runtime.Relay.Owned.Any(r => r.Partition == partition))
            {
                await runtime.Collecting.RunAsync(
                    async () =>
                    {
                        (var examined, isMoreDue) = await CollectBatchAsync(incarnation, cancellationToken);
                        return examined;
                    },
                    cancellationToken);
                // Lives that are learned meanwhile must not wait for a backlog.
                if (isMoreDue) await runtime.Tombstones.TellAsync(partition, incarnation, cancellationToken);
            }

            _pause = TimeSpan.Zero;
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            _failed = runtime.Time.GetTimestamp();
            _pause = _pause == TimeSpan.Zero ? runtime.Options.SweepPeriod : _pause * 2 < LongestPause ? _pause * 2 : LongestPause;
            LogNotCollected(logger, partition, error.Message);
        }
    }

    private async Task<(int Examined, bool IsMoreDue)> CollectBatchAsync(string incarnation, CancellationToken cancellationToken)
    {
        var most = runtime.Options.TombstoneBatchSize;
        var oldest = await runtime.Store.Tombstones.ListAsync(partition, most, cancellationToken);
        var others = await runtime.Sites.OthersAsync(cancellationToken);
        var born = (runtime.Time.GetUtcNow() - CollectionPlan.AgeFor(
            runtime.Options.TombstoneAge, partition, runtime.Site, others)).ToUnixTimeMilliseconds();
        string[] due = [.. oldest.Where(t => t.Since <= born).Select(t => t.Grain)];
        if (due.Length == 0 || !await runtime.Tombstones.IsWholeAsync(partition, others, cancellationToken)) return (0, false);
        var taken = RepairMessage.Fitting(due, grain => JsonEncodedText.Encode(grain).Value.Length + TombstoneBytes, runtime.PageBytes);
        await CollectAsync(incarnation, due[..taken], others, cancellationToken);
        return (taken, taken < due.Length || due.Length == most);
    }

    private async Task CollectAsync(string incarnation, string[] due, IReadOnlyList<SiteId> others, CancellationToken cancellationToken)
    {
        var plan = new CollectionPlan(runtime.Site, due, await runtime.Tombstones.BuryAsync(partition, incarnation, due), others);
        if (plan.Tombstones.Count > 0)
        {
            var answers = await Task.WhenAll(
                others.Select(async other => (other, await BuryAsync(other, plan.Tombstones, cancellationToken))));
            foreach (var (other, burials) in answers) plan.Answer(other, burials);
            foreach (var (site, again) in plan.Doubtful)
                plan.Confirm(again,
                    site == runtime.Site
                    ? await runtime.Tombstones.BuryAsync(partition, incarnation, again) : await BuryAsync(site, again, cancellationToken));
        }

        if (plan.Forgetting is { Count: > 0 } grains && !await RetireAsync(incarnation, plan.Retired, grains, others, cancellationToken))
            return;
        if (plan.Living.Count + plan.Postponed.Count > 0)
            await runtime.Store.Tombstones.SettleAsync(partition, incarnation, plan.Living, plan.Postponed, cancellationToken);
    }

    /// <summary>
    /// Recorded here first, so a store that loses it can learn it from another; applied here last, so what is remembered here is the cue to
    /// finish at the others.
    /// </summary>
    private async Task<bool> RetireAsync(
        string incarnation, LifeSet lives, IReadOnlyList<string> grains, IReadOnlyList<SiteId> others, CancellationToken cancellationToken)
    {
        if (!await runtime.Tombstones.RetireAsync(partition, incarnation, lives, [], cancellationToken)) return false;
        var request = new TombstoneMessage(partition, grains, lives.Encode()).Encode();
        await Task.WhenAll(
            others.Select(other => runtime.Link.GetPeer(other).CallAsync(
                RetireHandler.Name, request, new ArrayBufferWriter<byte>(), CallTimeout, cancellationToken).AsTask()));
        if (!await runtime.Tombstones.RetireAsync(partition, incarnation, lives, grains, cancellationToken)) return false;
        runtime.Metrics.Collected(grains.Count);
        LogCollected(logger, partition, grains.Count);
        return true;
    }

    private async Task<IReadOnlyList<Burial>> BuryAsync(SiteId other, IReadOnlyList<string> grains, CancellationToken cancellationToken)
    {
        var answer = new ArrayBufferWriter<byte>();
        await runtime.Link.GetPeer(other).CallAsync(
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
