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

/// <summary>Two sites in this process for tests that look beneath grains: each part of them can be ended, emptied and read on its own.</summary>
internal sealed class ReplicatedSites : IAsyncDisposable
{
    private readonly string _folder = TestFolder.Create();
    private readonly InMemoryWorld _world;

    private ReplicatedSites(TwoSitesOptions options, int hubPartitions, bool hasGateways)
    {
        _world = new InMemoryWorld([SiteId.Parse("a"), SiteId.Parse("b")], TimeProvider.System, hubPartitions: hubPartitions);
        (A, B) = (SiteOf("a"), SiteOf("b"));

        Site SiteOf(string name)
        {
            var site = new Site(this, new TestSite(_world.Sites[SiteId.Parse(name)], options, null), options.Silos);
            if (!hasGateways) return site;
            site.Settings["Membership:Invariant"] = "System.Data.SQLite";
            site.Settings["Membership:ConnectionString"] = site.Membership;
            return site;
        }
    }

    public Site A { get; }

    public Site B { get; }

    /// <summary>What events are signed with.</summary>
    public EnvelopeKeys Keys => _world.Keys;

    /// <summary>
    /// Starts both, and returns when each has everything the other has: until then a grain is loaded with the other site's help, or not at all.
    /// </summary>
    /// <param name="silos">Silos of each site.</param>
    /// <param name="settings">Settings of all silos.</param>
    /// <param name="hubPartitions">Partitions of each hub.</param>
    /// <param name="hasGateways">Whether somebody outside the silos finds them.</param>
    public static async Task<ReplicatedSites> StartAsync(
        int silos = 1, Dictionary<string, string>? settings = null, int hubPartitions = ReplicationOptions.DefaultHubPartitions, bool hasGateways = false)
    {
        var options = new TwoSitesOptions { Silos = silos };
        foreach (var (key, value) in settings ?? []) options.Settings[key] = value;
        var sites = new ReplicatedSites(options, hubPartitions, hasGateways);
        try
        {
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

    /// <summary>Asks until there is an answer.</summary>
    public static async Task<T> AnswerAsync<T>(Func<Task<T>> ask)
    {
        T? answer = default;
        await UntilAsync("it is answered", async () =>
        {
            answer = await ask();
            return true;
        });
        return answer!;
    }

    /// <summary>Waits until something holds, and says what it was when it never did.</summary>
    public static async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        var deadline = DateTime.UtcNow + LastResort.Limit;
        while (true)
        {
            try
            {
                if (await holds()) return;
            }
            catch (Exception error) when (error is ActiveActiveException or OrleansException or TimeoutException && DateTime.UtcNow < deadline)
            {
                // Something is away just now.
            }

            if (DateTime.UtcNow > deadline) throw new TimeoutException($"within {LastResort.Limit} it never came to pass that {what}.");
            await Task.Delay(10);
        }
    }

    /// <summary>Waits until both stores hold the same grains with the same bytes, and nothing waits to be shipped (G2).</summary>
    public async Task UntilIdenticalAsync()
    {
        IReadOnlyDictionary<string, string> a = new Dictionary<string, string>(), b = a;
        try
        {
            await UntilAsync("both stores hold the same bytes", async () =>
            {
                (a, b) = (await A.SnapshotAsync(), await B.SnapshotAsync());
                return a.Count == b.Count && a.All(entry => b.TryGetValue(entry.Key, out var other) && other == entry.Value)
                    && await A.DirtyAsync() == 0 && await B.DirtyAsync() == 0;
            });
        }
        catch (TimeoutException error)
        {
            var differing = a.Keys.Union(b.Keys).Where(k => a.GetValueOrDefault(k) != b.GetValueOrDefault(k)).Order(StringComparer.Ordinal);
            throw new TimeoutException(
                $"{error.Message} Differing: {string.Join(", ", differing.Take(10))}; dirty {await A.DirtyAsync()} and {await B.DirtyAsync()}", error);
        }
    }

    /// <summary>
    /// Waits until each site has received what a store that is new may lack: from then on only what differs without a cause is left to be found.
    /// </summary>
    public Task UntilNothingIsMissingAsync() => UntilAsync("both sites have compared every partition", async () =>
    {
        foreach (var (site, peer) in new[] { (A, B), (B, A) })
        {
            var store = await site.ReaderAsync();
            // It only reads, and nothing else tells it that the store lost everything meanwhile.
            await store.ExpectAsync(site.Incarnation);
            var inboxes = await Task.WhenAll(Enumerable.Range(0, ReplicatedKeys.Partitions).Select(partition => store.ReadInboxAsync(partition, peer.Id)));
            if (inboxes.Any(inbox => inbox.NeedsState)) return false;
        }

        return true;
    });

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(A.EndAsync(), B.EndAsync());
        await _world.DisposeAsync();
        SqliteConnection.ClearAllPools();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>One site.</summary>
    internal sealed class Site(ReplicatedSites sites, TestSite site, int silos)
    {
        private ReplicatedStore? _reader;

        public SiteId Id => site.Id;

        public TestStore Store { get; } = new VolatileStore(site.Memory.Store);

        /// <summary>Settings of this site alone, for silos started from now on.</summary>
        public Dictionary<string, string?> Settings => site.Settings;

        public TestClock Clock => site.Clock;

        public string ClusterId => $"shop-{Id}";

        /// <summary>The list of its silos, for gateways.</summary>
        public string Membership => $"Data Source={Path.Combine(sites._folder, $"{Id}.db")}";

        /// <summary>Where its first silo shows health and metrics.</summary>
        public string OperationsUrl => Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First();

        /// <summary>How operators see the site.</summary>
        public IReplicationGrain Operations => Grains.GetGrain<IReplicationGrain>(0);

        public IServiceProvider Services => site.Services;

        /// <summary>Incarnation of the store as the first silo knows it.</summary>
        public string Incarnation => Services.GetRequiredService<ReplicationRuntime>().Store.Incarnation.Value;

        public IGrainFactory Grains => site.Grains;

        public IServiceProvider ServicesOf(int silo) => site.ServicesOf(silo);

        public async Task StartSilosAsync()
        {
            for (var i = 0; i < silos; i++) await StartSiloAsync(i);
        }

        public Task StartSiloAsync(int silo) => site.StartSiloAsync(silo);

        public Task StopSiloAsync(int silo) => site.EndSiloAsync(silo, isInOrder: true);

        /// <summary>Writes to the site's hub what no silo would.</summary>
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
        public void CutLink() => site.Memory.World.Links.Network.Cut();

        public void HealLink() => site.Memory.World.Links.Network.Heal();

        /// <summary>Every grain in the store with its bytes.</summary>
        public async Task<IReadOnlyDictionary<string, string>> SnapshotAsync()
        {
            var store = await ReaderAsync();
            var states = new Dictionary<string, string>(StringComparer.Ordinal);
            for (var partition = 0; partition < ReplicatedKeys.Partitions; partition++)
                for (var page = await store.ListGrainsAsync(partition, "", 500); page.Count > 0; page = await store.ListGrainsAsync(partition, page[^1], 500))
                    foreach (var key in page) states[key] = Convert.ToHexString((await store.ReadStateAsync(key)).State.Span);
            return states;
        }

        public async Task<long> DirtyAsync() => (await (await ReaderAsync()).CountAsync(Enumerable.Range(0, ReplicatedKeys.Partitions))).Sum(c => c.Dirty);

        public async Task<long> ParkedAsync() => (await (await ReaderAsync()).CountAsync(Enumerable.Range(0, ReplicatedKeys.Partitions))).Sum(c => c.Parked);

        public async Task<ReplicatedStore> ReaderAsync() => _reader ??= await ReplicatedStore.ConnectAsync(
            new ReplicatedStoreOptions { ServiceId = "shop", Connection = { ConnectionString = Store.ConnectionString, CallTimeout = TestStore.Patience } },
            () => Guid.NewGuid().ToString("n"), TimeProvider.System, NullLogger.Instance);

        /// <summary>Ends a grain's activation.</summary>
        public Task RestAsync(string grain) => RestAsync(grain, replicas => replicas.Find(grain, "words") is null);

        /// <summary>Ends activations until those that are meant have gone.</summary>
        public Task RestAsync(string what, Func<ReplicaDirectory, bool> haveGone) => UntilAsync($"{what} is at rest", async () =>
        {
            // One that has just been called is not idle yet.
            await Grains.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero);
            return haveGone(Services.GetRequiredService<ReplicationRuntime>().Directory);
        });

        public async Task EndAsync()
        {
            for (var i = 0; i < silos; i++) await site.EndSiloAsync(i, isInOrder: false);
            if (_reader is not null) await _reader.DisposeAsync();
        }
    }
}
