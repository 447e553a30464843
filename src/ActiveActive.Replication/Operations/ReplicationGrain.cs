using System.Globalization;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;

namespace ActiveActive.Replication;

/// <inheritdoc cref="IReplicationGrain"/>
[StatelessWorker(1), GrainType("aa.replication")]
internal sealed class ReplicationGrain(IServiceProvider services) : Grain, IReplicationGrain, IIncomingGrainCallFilter
{
    private const int PageGrains = 512;
    private const int ReadAtOnce = 16;
    private const int PageBytes = 8 << 20;

    /// <summary>Placeholder for a state damaged in this site's store; matches no real hash and no other site's placeholder.</summary>
    private string DamagedHash => $"damaged at {Connection.Site}";

    private StoreConnection Connection => field ??= Require<StoreConnection>();

    private SiteRegistry Registry => Require<SiteRegistry>();

    private ArbiterSites? OnlyAtArbiter => services.GetService<SiteRegistry>() is null && services.GetService<ISiteList>() is { } list
        ? new(list, services.GetRequiredService<ISiteIdentity>().Site) : null;

    Task IIncomingGrainCallFilter.Invoke(IIncomingGrainCallContext context) => ToldFailures.TellOperatorAsync(context.Invoke());

    public Task<ReplicationReport> GetReportAsync() => Require<ReportReader>().ReadAsync();

    public async Task<DigestPage> GetDigestsAsync(int partition, string after)
    {
        ArgumentNullException.ThrowIfNull(after);
        RequirePartition(partition);
        var stopping = Require<StopSignal>().Token;
        var keys = await Connection.Store.ListGrainsAsync(partition, after, PageGrains);
        var items = new List<StateDigest>(keys.Count);
        var (taken, bytes) = (0, 0L);
        // States may be large: hold few at once, and end a page when its budget is spent.
        while (taken < keys.Count && bytes < PageBytes)
        {
            var portion = (await Connection.Store.Digests.PortionAsync([.. keys.Skip(taken).Take(ReadAtOnce)], stopping)).First();
            var records = await Task.WhenAll(portion.Select(key => Connection.Store.Digests.ReadCheckedAsync(key)));
            foreach (var (key, (record, isSound)) in portion.Zip(records))
            {
                bytes += record.State.Length;
                // The index may name a state that was never written.
                if ((record.Version > 0 || !isSound) && Connection.Keys.TryParse(key, out var grain, out var state))
                    items.Add(new StateDigest(
                        grain, state, isSound ? Convert.ToHexStringLower(SHA256.HashData(record.State.Span)) : DamagedHash));
            }

            taken += portion.Length;
        }

        return new DigestPage(items, taken == keys.Count && keys.Count < PageGrains ? null : keys[taken - 1]);
    }

    public async Task<ParkedPage> ListParkedAsync(string after, int most)
    {
        ArgumentNullException.ThrowIfNull(after);
        if (most is < 1 or > ParkedPage.MaxEvents)
            throw new InvalidRequestException("most", $"{most} is out of range: 1 to {ParkedPage.MaxEvents}.");
        var (partition, last) = ReadPlace(after);
        var items = new List<ParkedEntry>();
        var counts = await Connection.Store.Counts.ReadAsync(Enumerable.Range(partition, Connection.Keys.Count - partition));
        foreach (var count in counts.Where(c => c.Parked > 0))
        {
            foreach (var id in await Connection.Store.Parking.ListAsync(count.Partition))
            {
                if (count.Partition == partition && string.CompareOrdinal(id, last) <= 0) continue;
                if (items.Count == most) return new ParkedPage(items, PlaceOf(items[^1].Partition, items[^1].Id));
                if (await Connection.Store.Parking.ReadAsync(count.Partition, id) is { } content)
                    items.Add(Entry(count.Partition, id, content));
            }
        }

        return new ParkedPage(items, null);
    }

    public Task<ParkedResult> ReplayAsync(int partition, string id)
    {
        RequirePartition(partition);
        return Require<ParkedReplay>().ReplayAsync(partition, id);
    }

    public Task<ParkedResult> DropAsync(int partition, string id)
    {
        RequirePartition(partition);
        return Require<ParkedReplay>().DropAsync(partition, id);
    }

    public async Task<RepairResult> RepairAsync(int partition, SiteId peer)
    {
        RequirePartition(partition);
        var peers = Require<ReplicationPeers>().All;
        if (!peers.Contains(peer))
            throw new InvalidRequestException("peer", $"{peer} is not one of the other sites: {string.Join(", ", peers)}.");
        return await Require<AntiEntropyAgent>().RepairAsync(partition, peer);
    }

    public Task<IReadOnlyList<RegisteredSite>> ListSitesAsync() => OnlyAtArbiter?.ListAsync() ?? Registry.ListAsync();

    public async Task<IReadOnlyList<RegisteredSite>> RegisterSiteAsync(SiteId site, string by, string reason)
    {
        await (OnlyAtArbiter?.RegisterAsync(site) ?? Registry.RegisterAsync(site, by, reason));
        return await ListSitesAsync();
    }

    public async Task<IReadOnlyList<RegisteredSite>> RemoveSiteAsync(SiteId site, string by, string reason)
    {
        await (OnlyAtArbiter?.RemoveAsync(site, by, reason) ?? Registry.RemoveAsync(site, by, reason));
        return await ListSitesAsync();
    }

    private static ParkedEntry Entry(int partition, string id, ReadOnlyMemory<byte> content) =>
        ParkedEvent.Decode(content.Span) is { } parked
        ? new ParkedEntry(
            partition, id, parked.Origin, parked.Grain, parked.State, parked.Reason, parked.At, parked.Offset, parked.Event.Length)
        : new ParkedEntry(partition, id, "", "", "", "the parked event cannot be read", default, 0, content.Length);

    private static string PlaceOf(int partition, string id) => string.Create(CultureInfo.InvariantCulture, $"{partition}:{id}");

    private (int Partition, string Id) ReadPlace(string place)
    {
        if (place.Length == 0) return (0, "");
        var colon = place.IndexOf(':', StringComparison.Ordinal);
        return colon > 0 && int.TryParse(place.AsSpan(0, colon), NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
            && (uint)partition < Connection.Keys.Count
            ? (partition, place[(colon + 1)..])
            : throw new InvalidRequestException("after", "this is not a valid page cursor.");
    }

    /// <summary>Not constructor parameters: every silo with this library knows the class, even if it does not use it.</summary>
    private T Require<T>() where T : class =>
        services.GetService<T>() ?? throw new SiteUnavailableException("this site runs without replicated state.");

    private void RequirePartition(int partition)
    {
        if ((uint)partition >= Connection.Keys.Count)
            throw new InvalidRequestException("partition", $"{partition} is not a partition: use 0 to {Connection.Keys.Count - 1}.");
    }
}
