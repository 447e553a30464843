using ActiveActive.Store;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Site-wide reports, served by any silo. The sources are queried at most once per <see cref="MaxAge"/>, however many callers ask.
/// </summary>
internal sealed class ReportReader(
    StoreConnection connection, ReplicationPeers peers, PartitionAssignment assignment, ReplicationWatch watch, RelayServiceClient relays,
    ILocalSiloDetails silo, IOptions<ReplicationOptions> options, TimeProvider time) : IDisposable
{
    /// <summary>How long a report is reused.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromMilliseconds(900);

    private const int SampledGrains = 256;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _turn = new(1, 1);
    private ReplicationReport? _last;
    private long _read;

    /// <summary>A report.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<ReplicationReport> ReadAsync()
    {
        await _turn.WaitAsync();
        try
        {
            if (_last is not null && time.GetElapsedTime(_read) < MaxAge) return _last;
            _last = await AskAsync();
            _read = time.GetTimestamp();
            return _last;
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private async Task<ReplicationReport> AskAsync()
    {
        // Before anything is read: the figures are at least as new as the report says.
        var at = time.GetUtcNow();
        var active = assignment.ActiveSilos;
        // Read before the silos are asked: whatever leaves the store meanwhile is counted by them. The other order would miss it.
        var counts = await connection.Store.Counts.ReadAsync(Enumerable.Range(0, connection.Keys.Count));
        var outbox = await OutboxAsync(counts);
        var asked = active.Select(s => AskAsync(s.Key)).ToArray();
        var answers = await Task.WhenAll(asked);
        var silos = answers.OfType<SiloFigures>().ToArray();
        var everyoneAnswered = ReportComposer.HasHeardAll(answers, connection.Keys.Count) && !connection.Store.IsMoving;
        var now = time.GetUtcNow();
        long Since(Func<PartitionCounts, long> timeOf) =>
            counts.Select(timeOf).Where(t => t > 0).DefaultIfEmpty(now.ToUnixTimeMilliseconds()).Min();
        var durability = connection.Store.Durability;
        var limits = options.Value.Store;
        return new ReplicationReport
        {
            Site = peers.OwnSite, Silo = silo.Name, At = at,
            Store = new ReplicationStoreFigures(
                connection.Store.Incarnation.Value, connection.Store.DurabilityName, durability >= StoreDurability.PowerLoss,
                counts.Sum(c => c.Grains)),
            Outbox = new OutboxFigures(
                counts.Sum(c => c.Dirty), Math.Max(0, now.ToUnixTimeMilliseconds() - Since(c => c.OldestDirty)), counts.Max(c => c.Dirty),
                limits.MaxDirtyGrains),
            Parked = new ParkedFigures(
                counts.Sum(c => c.Parked), counts.Max(c => c.Parked), limits.MaxParked,
                [.. counts.Where(c => c.Parked >= limits.MaxParked).Select(c => c.Partition)]),
            LostIfDied = ReportComposer.Loss(outbox, silos, everyoneAnswered, durability),
            Shipped = ReportComposer.Shipped(silos),
            Received = ReportComposer.Received(peers.All, silos),
            Tombstones = new TombstoneFigures(
                counts.Sum(c => c.Tombstones), Math.Max(0, now.ToUnixTimeMilliseconds() - Since(c => c.OldestTombstone)),
                counts.Sum(c => c.RetiredIntervals)),
            SilentGrains = [.. silos.SelectMany(s => s.SilentGrains).Take(SilentGrains.MostRead)],
            SilentSilos = [.. active.Zip(answers).Where(a => a.Second is null).Select(a => a.First.Value)],
        };
    }

    private async Task<SiloFigures?> AskAsync(SiloAddress address)
    {
        if (address.Equals(assignment.Silo)) return watch.Read();
        try
        {
            return await relays.At(address).Read().WaitAsync(Patience, time);
        }
        catch (Exception error) when (error is TimeoutException or OrleansException or ActiveActiveException)
        {
            return null;
        }
    }

    /// <summary>Waiting grains by type: each partition's oldest are examined, the rest only counted.</summary>
    private async Task<Dictionary<string, long>> OutboxAsync(IReadOnlyList<PartitionCounts> counts)
    {
        var waiting = counts.Where(c => c.Dirty > 0).ToArray();
        var samples = await Task.WhenAll(waiting.Select(c => connection.Store.Outbox.ReadDirtyAsync(c.Partition, SampledGrains)));
        var types = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var (count, sample) in waiting.Zip(samples))
        {
            foreach (var (grain, _) in sample) types[GrainTypes.OfStoreKey(grain)] = types.GetValueOrDefault(GrainTypes.OfStoreKey(grain))
                + 1;
            if (sample.Count == SampledGrains && count.Dirty > SampledGrains)
                types[ReportComposer.Uncounted] = types.GetValueOrDefault(ReportComposer.Uncounted) + count.Dirty - SampledGrains;
        }

        return types;
    }
}
