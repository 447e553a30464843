using System.Collections.Concurrent;
using System.Security.Cryptography;
using ActiveActive.Arbitration;
using ActiveActive.EventHubs;
using ActiveActive.EventHubs.InMemory;
using ActiveActive.InMemory;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Replication;
using ActiveActive.SiteLink.InMemory;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Silo.InMemory;

/// <summary>Sites whose silos run in this process, with in-memory stores, hubs, membership tables, arbiter and network.</summary>
internal sealed class InMemoryWorld : IAsyncDisposable
{
    /// <param name="sites">The sites.</param>
    /// <param name="time">The clock of the network.</param>
    /// <param name="seed">Seeds the losses of a lossy network.</param>
    /// <param name="hubPartitions">Partitions of each hub.</param>
    /// <param name="hubBytes">What each of them retains; null for the default.</param>
    public InMemoryWorld(
        IEnumerable<SiteId> sites, TimeProvider time, int seed = 1, int hubPartitions = ReplicationOptions.DefaultHubPartitions,
        long? hubBytes = null)
    {
        (Hubs, Links) = (new VolatileNetworks(time, seed), new VolatileLinks(new VolatileNetworks(time, seed)));
        Sites = sites.ToDictionary(site => site, site => new InMemorySite(this, site, hubPartitions, hubBytes));
    }

    public IReadOnlyDictionary<SiteId, InMemorySite> Sites { get; }

    /// <summary>The networks between silos and the other sites' hubs.</summary>
    public VolatileNetworks Hubs { get; }

    /// <summary>How the sites' silos call each other.</summary>
    public VolatileLinks Links { get; }

    /// <summary>The networks under <see cref="Links"/>.</summary>
    public VolatileNetworks LinkNetworks => Links.Networks;

    public VolatileArbiter Arbiter { get; } = new();

    /// <summary>That of a far site, if the settings declare one.</summary>
    public VolatileArbiter FarArbiter { get; } = new();

    public ReservedPorts Ports { get; } = new();

    /// <summary>The keys that sign events.</summary>
    public EnvelopeKeys Keys { get; } = new(RandomNumberGenerator.GetBytes(EnvelopeKeys.MinBytes));

    /// <summary>Whether the sites take turns at owning new groups; otherwise the first owns all.</summary>
    public bool SpreadsGroups { get; init; }

    /// <summary>Creates the strong state groups. Call before any silo starts: start-up code may need them.</summary>
    /// <param name="settings">Any silo's.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    public async Task CreateGroupsAsync(SiloSettings settings, CancellationToken cancellationToken)
    {
        var known = settings.Peers.Prepend(settings.Site).Where(site => site.Value != settings.FarSite.Site).Select(site => Sites[site]);
        var stores = known.ToDictionary(site => site.Id, site => DurableStrongStore.Open(
            site.ReachStore(settings.Store.CommandTimeout), settings.Silo.ServiceId, site.Id, settings.Strong.Groups, Arbiter,
            NullLogger.Instance));
        try
        {
            await new GroupCreation(
                Arbiter,
                stores.ToDictionary(
                    store => store.Key, store => (Func<IReadOnlyList<GroupId>, CancellationToken, Task<string?>>)store.Value.PrepareAsync),
                [.. Sites.Keys.Where(stores.ContainsKey).Take(SpreadsGroups ? stores.Count : 1)])
                .RunAsync(settings.Strong.Groups, cancellationToken);
        }
        finally
        {
            foreach (var store in stores.Values) await store.DisposeAsync();
        }
    }

    public ValueTask DisposeAsync()
    {
        foreach (var site in Sites.Values) site.Store.Stop();
        Links.Networks.Dispose();
        Hubs.Dispose();
        Ports.Dispose();
        return ValueTask.CompletedTask;
    }
}

/// <summary>One site's infrastructure.</summary>
internal sealed class InMemorySite(InMemoryWorld world, SiteId site, int hubPartitions, long? hubBytes = null)
{
    public SiteId Id => site;

    public InMemoryWorld World => world;

    public MemoryStore Store { get; set; } = new();

    /// <summary>The arbiter that its silos are given as the city's, from their next start.</summary>
    public VolatileArbiter Arbiter { get => field ?? world.Arbiter; set; }

    /// <summary>Further stores, for silos with <see cref="MemoryStore.ConnectionString"/> in <c>Store:Shards</c>.</summary>
    public ConcurrentDictionary<string, MemoryStore> Shards { get; } = new();

    /// <summary>The connection string of a real server that is used in place of <see cref="Store"/>; null for none.</summary>
    public string? Server { get; set; }

    public VolatileHub Hub { get; } = hubBytes is { } kept ? new(hubPartitions, kept) : new(hubPartitions);

    public VolatileMembership Members { get; } = new();

    /// <summary>The other sites that its silos know, from their next start; by default all.</summary>
    public IReadOnlyCollection<SiteId> Others
    {
        get => field ?? [.. world.Sites.Keys.Where(other => other != site)];
        set;
    }

    /// <summary>Fills in the settings that a silo would otherwise need.</summary>
    public void FillIn(SiloOptions silo, StoreOptions store)
    {
        silo.Site = site.Value;
        if (silo.Name.Length == 0) silo.Name = $"{site}-1";
        silo.SiloPort ??= world.Ports.Take();
        silo.GatewayPort ??= world.Ports.Take();
        var reach = ReachStore(store.CommandTimeout);
        (store.ConnectionString, store.Provider) = (reach.ConnectionString, reach.Provider);
        foreach (var (number, shard) in store.Shards.Where(shard => shard.Value.ConnectionString == MemoryStore.ConnectionString))
            shard.Provider = Shards.GetOrAdd(number, _ => new());
    }

    public ScriptedStoreOptions ReachStore(TimeSpan callTimeout) => new()
    {
        ConnectionString = Server ?? MemoryStore.ConnectionString, Provider = Server is null ? Store : StoreKinds.ProviderOf(Server),
        CallTimeout = callTimeout,
    };

    /// <summary>Configures how this site's silos reach a site's hub.</summary>
    public void Reach(SiteId hub, EventHubStreamOptions options)
    {
        (options.Hub, options.PartitionCount) = ("replication", hubPartitions);
        options.Memory = world.Sites[hub].Hub;
        options.WayToMemory = hub == site ? null : world.Hubs.Between(site, hub);
    }
}
