using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Transport;
using ActiveActive.Replication;
using ActiveActive.Silo.InMemory;
using ActiveActive.Store;
using ActiveActive.Testing;
using ActiveActive.Tests.Stores;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.Replication;

/// <summary>
/// The sites of <c>TwoSites</c>, for tests that look below the grains. In addition, a test can stop single silos, hubs and stores, cut the
/// site link alone, inject events, and read the stored bytes.
/// </summary>
internal sealed class ReplicatedSites : ReplicatedPair<ReplicatedSites.Site>, IAsyncDisposable
{
    private readonly string _folder = TestFolder.Create();
    private readonly InMemoryWorld _world;

    private ReplicatedSites(TwoSitesOptions options, int hubPartitions, bool hasGateways, Action<ISiloBuilder>? configure)
    {
        _world = new InMemoryWorld([SiteId.Parse("a"), SiteId.Parse("b")], TimeProvider.System, hubPartitions: hubPartitions);
        (A, B) = (SiteOf("a"), SiteOf("b"));

        Site SiteOf(string name)
        {
            var site = new Site(this, new TestSite(_world.Sites[SiteId.Parse(name)], options, configure), options.Silos);
            if (!hasGateways) return site;
            site.Settings["Membership:Invariant"] = "System.Data.SQLite";
            site.Settings["Membership:ConnectionString"] = site.Membership;
            return site;
        }
    }

    public override Site A { get; }

    public override Site B { get; }

    /// <summary>What events are signed with.</summary>
    public EnvelopeKeys Keys => _world.Keys;

    public Task<AdminGateway> StartGatewayAsync() =>
        AdminGateway.StartAsync("default", new[] { A, B }.ToDictionary(site => site.Id, site => site.Membership));

    /// <summary>Starts both sites and waits for their initial sync. Before that, loading a grain needs the other site.</summary>
    /// <param name="silos">Silos of each site.</param>
    /// <param name="settings">Settings of all silos.</param>
    /// <param name="hubPartitions">Partitions of each hub.</param>
    /// <param name="hasGateways">Whether somebody outside the silos finds them.</param>
    /// <param name="isOnRedis">Whether the stores are real ones, for a test that looks into their keys.</param>
    /// <param name="configure">Adds to every silo.</param>
    public static async Task<ReplicatedSites> StartAsync(
        int silos = 1, Dictionary<string, string>? settings = null, int hubPartitions = ReplicationOptions.DefaultHubPartitions,
        bool hasGateways = false, bool isOnRedis = false, Action<ISiloBuilder>? configure = null)
    {
        var options = new TwoSitesOptions { Silos = silos };
        foreach (var (key, value) in settings ?? []) options.Settings[key] = value;
        var sites = new ReplicatedSites(options, hubPartitions, hasGateways, configure);
        try
        {
            if (isOnRedis) await Task.WhenAll(sites.A.UseRedisAsync(), sites.B.UseRedisAsync());
            await Task.WhenAll(sites.A.StartSilosAsync(), sites.B.StartSilosAsync());
            await sites.UntilNothingIsMissingAsync();
            return sites;
        }
        catch
        {
            await sites.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(A.EndAsync(), B.EndAsync());
        await _world.DisposeAsync();
        SqliteConnection.ClearAllPools();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>One site.</summary>
    internal sealed class Site(ReplicatedSites sites, TestSite site, int silos) : ReplicatedSite
    {
        private ReplicatedStore? _reader;

        public override SiteId Id => site.Id;

        public TestStore Store { get; private set; } = new InProcessStore(site.Memory.Store);

        /// <summary>Settings of this site alone, for silos started from now on.</summary>
        public Dictionary<string, string?> Settings => site.Settings;

        public TestClock Clock => site.Clock;

        /// <summary>The list of its silos, for gateways.</summary>
        public string Membership => $"Data Source={Path.Combine(sites._folder, $"{Id}.db")}";

        /// <summary>Where its first silo shows health and metrics.</summary>
        public string OperationsUrl => Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First();

        /// <summary>How operators see the site.</summary>
        public IReplicationGrain Operations => Grains.GetGrain<IReplicationGrain>(0);

        public override IServiceProvider Services => site.Services;

        protected override IEnumerable<IServiceProvider> Silos => site.RunningSilos;

        public IServiceProvider ServicesOf(int silo) => site.ServicesOf(silo);

        public async Task UseRedisAsync()
        {
            await (Store = new ThrowawayRedis()).StartAsync();
            site.Memory.Server = Store.ConnectionString;
        }

        public async Task StartSilosAsync()
        {
            for (var i = 0; i < silos; i++) await StartSiloAsync(i);
        }

        public Task StartSiloAsync(int silo) => site.StartSiloAsync(silo);

        public Task StopSiloAsync(int silo) => site.EndSiloAsync(silo, isInOrder: true);

        /// <summary>Writes events to the site's hub that no silo would write.</summary>
        public void Publish(int partition, params byte[][] events) => site.Memory.Hub.Append(
            partition % site.Memory.Hub.Partitions,
            events.Select(single => new HubMessage(StreamId.Create($"replication/{Id}", $"{partition}"), EventEncoding.Raw, single)));

        public Task KillHubAsync()
        {
            site.Memory.Hub.Stop();
            return Task.CompletedTask;
        }

        public Task StartHubAsync()
        {
            site.Memory.Hub.Start();
            return Task.CompletedTask;
        }

        /// <summary>Forgets everything the hub had.</summary>
        public void LoseHub() => site.Memory.Hub.Lose();

        /// <summary>Cuts the link between the sites until healed. The hubs can still be reached.</summary>
        public void CutLink() => Link.Cut();

        public void HealLink() => Link.Heal();

        private InMemory.VolatileNetwork Link => site.Memory.World.Links.Networks.Between(site.Id, site.Memory.Others.Single());

        public override async Task<ReplicatedStore> ReaderAsync() => _reader ??= await ReplicatedStore.ConnectAsync(
            new ReplicatedStoreOptions { ServiceId = "default", Connection = Store.Options },
            () => Guid.NewGuid().ToString("n"), TimeProvider.System, NullLogger.Instance);

        public async Task EndAsync()
        {
            for (var i = 0; i < silos; i++) await site.EndSiloAsync(i, isInOrder: false);
            if (_reader is not null) await _reader.DisposeAsync();
            await Store.DisposeAsync();
        }
    }
}
