using System.Buffers.Binary;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;

namespace ActiveActive.Replication;

/// <inheritdoc cref="ISettledGrain"/>
/// <remarks>While a partition moves to another silo, an event that the old silo is still shipping may count as applied early, until it
/// arrives.</remarks>
[GrainType("aa.settled"), Reentrant]
internal sealed class SettledGrain(IServiceProvider services) : Grain, ISettledGrain, IWatermarkGrain
{
    /// <summary>Not a constructor parameter: every silo with this library knows the class, even if it does not use it.</summary>
    private readonly WatermarkReader? _reader = services.GetService<WatermarkReader>();

    public async Task<SettledTime?> GetAsync()
    {
        // Nothing is replicated: no state is stale from lag, and local writes exist nowhere else.
        if (await ListAsync() is not { } each) return new SettledTime(DateTimeOffset.MinValue, TimeSpan.Zero);
        return each.Any(mark => mark.Time is null) ? null : each.MinBy(mark => mark.Time!.Value.Until).Time;
    }

    public async Task<Watermark[]?> ListAsync() => _reader is null ? null : await _reader.ListAsync();
}

/// <summary>Finds up to when each other site has this site's writes. One per <see cref="SettledGrain"/>, on its scheduler.</summary>
internal sealed class WatermarkReader(
    StoreConnection connection, ReplicationPeers peers, PartitionAssignment assignment, RelayAgent relayAgent, RelayServiceClient relays,
    TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>For each other site; for this one if it has no peer, which then has nobody to wait for.</summary>
    private readonly Dictionary<SiteId, SettledHistory> _histories = [];
    private string[] _incarnations = [];
    private Task<Dictionary<SiteId, DateTimeOffset?>> _asking = Task.FromResult(new Dictionary<SiteId, DateTimeOffset?>());

    /// <summary>Concurrent callers share one request.</summary>
    public async Task<Watermark[]> ListAsync()
    {
        var asked = time.GetUtcNow();
        var answers = await (_asking.IsCompleted ? _asking = AskAsync() : _asking);
        return [.. answers.Select(answer => new Watermark(
            answer.Key, answer.Value is { } until ? new SettledTime(until, until < asked ? asked - until : TimeSpan.Zero) : null))];
    }

    private static bool IsSilence(Exception error) =>
        error is StoreException or SiteLinkException or TimeoutException or ActiveActiveException;

    private async Task<Dictionary<SiteId, DateTimeOffset?>> AskAsync()
    {
        SiteId[] sites = [.. peers.MembersAndConnected.DefaultIfEmpty(peers.OwnSite)];
        try
        {
            await LookAsync(sites);
        }
        catch (Exception error) when (IsSilence(error))
        {
            return sites.ToDictionary(site => site, _ => (DateTimeOffset?)null);
        }

        return sites.Zip(await Task.WhenAll(sites.Select(UntilAsync))).ToDictionary();
    }

    private async Task LookAsync(SiteId[] sites)
    {
        // Shipped writes count as waiting until the store is told, which happens only now and then.
        await Task.WhenAll(assignment.ActiveSilos.Keys.Select(RecordAsync));
        var at = time.GetUtcNow();
        var wasMoving = connection.Store.IsMoving;
        var counts = await connection.Store.Counts.ReadAsync(Enumerable.Range(0, connection.Keys.Count));
        // Ship numbers begin again with each.
        string[] incarnations = [.. counts.Select(c => connection.Store.IncarnationOf(c.Partition))];
        if (!_incarnations.SequenceEqual(incarnations)) _histories.Clear();
        _incarnations = incarnations;
        foreach (var site in sites) _histories.TryAdd(site, new());
        if (wasMoving || connection.Store.IsMoving
            || counts.Any(c => c.Incarnation != incarnations[c.Partition] && c.Incarnation is not ""))
            return;
        long[] shipped = [.. counts.Select(c => c.Confirmed)];
        foreach (var site in sites) _histories[site].Saw(at, counts.Select(c => c.OldestDirty), shipped);
    }

    private async Task<DateTimeOffset?> UntilAsync(SiteId site)
    {
        try
        {
            return _histories[site].Until(site == peers.OwnSite ? [] : [await AppliedAsync(site)]);
        }
        catch (Exception error) when (IsSilence(error))
        {
            return null;
        }
    }

    /// <summary>If a silo does not answer, the only effect is that shipped writes still count as waiting.</summary>
    private async Task RecordAsync(SiloAddress silo)
    {
        var recording = silo.Equals(assignment.Silo) ? relayAgent.RecordAllAsync() : relays.At(silo).Record();
        await recording.WaitAsync(Patience, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private async Task<long[]> AppliedAsync(SiteId peer)
    {
        var applied = new long[_incarnations.Length];
        await Task.WhenAll(Enumerable.Range(0, applied.Length).GroupBy(partition => _incarnations[partition]).Select(async store =>
        {
            var answer = await peers.Link.GetPeer(peer).CallAsync(
                SettledHandler.Name, ProgressHandler.WriteRequest(store.Key, [.. store]), Patience, CancellationToken.None);
            foreach (var (i, partition) in store.Index())
                applied[partition] = BinaryPrimitives.ReadInt64LittleEndian(answer.Span[(sizeof(long) * i)..]);
        }));
        return applied;
    }
}

/// <summary>
/// Recent snapshots of what a site had shipped, so that the other sites' answers show their progress even while the site keeps writing.
/// Pure; not thread-safe.
/// </summary>
internal sealed class SettledHistory
{
    private const int Looks = 32;

    private List<(DateTimeOffset Until, long[] Shipped)> _seen = [];

    /// <summary>Records a snapshot.</summary>
    /// <param name="at">When it began.</param>
    /// <param name="waiting">Time of each partition's oldest waiting write, in ms of Unix time; 0 for none.</param>
    /// <param name="shipped">Last ship number of each partition that is in the hub.</param>
    public void Saw(DateTimeOffset at, IEnumerable<long> waiting, long[] shipped)
    {
        var oldest = waiting.Where(w => w > 0).DefaultIfEmpty().Min();
        // Partitions are counted one at a time, so only a later snapshot covers a write made meanwhile.
        var isClean = oldest == 0 || oldest > at.ToUnixTimeMilliseconds();
        // The first may be reached already. The second is the next that a site which lags far behind can reach.
        if (_seen.Count == Looks) _seen = [.. _seen.Where((_, i) => i == 0 || i % 2 == 1)];
        _seen.Add((isClean ? at : DateTimeOffset.FromUnixTimeMilliseconds(oldest - 1), shipped));
    }

    /// <summary>The time up to which everything is applied elsewhere; null if unknown.</summary>
    /// <param name="applied">The last number each other site has applied, per partition.</param>
    public DateTimeOffset? Until(IReadOnlyCollection<long[]> applied)
    {
        var reached = _seen.Where(look => applied.All(site => site.Zip(look.Shipped, (has, shipped) => has >= shipped).All(has => has)))
            .ToArray();
        if (reached.Length == 0) return null;
        var latest = reached.MaxBy(look => look.Until);
        _seen = [latest, .. _seen.Where(look => look.Until > latest.Until)];
        return latest.Until;
    }
}
