using System.Security.Cryptography;
using ActiveActive.Replication;
using ActiveActive.Silo;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using ActiveActive.WorldTests.Arbitration;
using ActiveActive.WorldTests.LocalBroker;
using ActiveActive.WorldTests.Stores;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Replication;

/// <summary>
/// Two sites: their silos in this process, their stores (redis-server) and hubs (local broker) as processes that a test may kill.
/// </summary>
internal sealed class ReplicatedSites : IAsyncDisposable
{
    private static readonly TimeSpan Deadline = LastResort.Limit;
    private readonly string _folder = TestFolder.Create();
    private readonly Dictionary<string, string> _extra;
    private readonly int _hubPartitions;

    private ReplicatedSites(Dictionary<string, string> extra, int hubPartitions)
    {
        (_extra, _hubPartitions) = (extra, hubPartitions);
        (A, B) = (new Site(this, "a"), new Site(this, "b"));
        File.WriteAllText(Path.Combine(_folder, "replication.key"), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        Certificates = SiteLinkCertificateFiles.Ensure(Path.Combine(_folder, "certs"), [A.Id, B.Id], ["127.0.0.1"], TimeProvider.System);
    }

    public Site A { get; }

    public Site B { get; }

    private IReadOnlyDictionary<SiteId, SiteLinkCertificateFiles> Certificates { get; }

    public string KeyFile => Path.Combine(_folder, "replication.key");

    /// <summary>
    /// Starts both, and returns when each has everything the other has: until then a grain is loaded with the other site's help, or not at
    /// all.
    /// </summary>
    public static async Task<ReplicatedSites> StartAsync(
        int silos = 1, Dictionary<string, string>? settings = null, int hubPartitions = ReplicationOptions.DefaultHubPartitions)
    {
        var sites = new ReplicatedSites(settings ?? [], hubPartitions);
        if (sites.A.Store.Missing is { } reason)
        {
            await sites.DisposeAsync();
            Assert.Skip(reason);
        }

        foreach (var site in new[] { sites.A, sites.B }) site.Plan(silos);
        await Task.WhenAll(sites.A.StartServicesAsync(), sites.B.StartServicesAsync());
        await Task.WhenAll(sites.A.StartSilosAsync(), sites.B.StartSilosAsync());
        await sites.UntilNothingIsMissingAsync();
        return sites;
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
        var deadline = DateTime.UtcNow + Deadline;
        while (true)
        {
            try
            {
                if (await holds()) return;
            }
            catch (Exception error)
                when (error is ActiveActiveException or OrleansException or TimeoutException && DateTime.UtcNow < deadline)
            {
                // Something is away just now.
            }

            if (DateTime.UtcNow > deadline) throw new TimeoutException($"within {Deadline} it never came to pass that {what}.");
            await Task.Delay(20);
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
                $"{error.Message} Differing: {string.Join(", ", differing.Take(10))}; dirty {await A.DirtyAsync()} "
                + $"and {await B.DirtyAsync()}", error);
        }
    }

    /// <summary>
    /// Waits until each site has received what a store that is new may lack: from then on only what differs without a cause is left to be
    /// found.
    /// </summary>
    public Task UntilNothingIsMissingAsync() => UntilAsync("both sites have compared every partition", async () =>
    {
        foreach (var (site, peer) in new[] { (A, B), (B, A) })
        {
            var store = await site.ReaderAsync();
            // It only reads, and nothing else tells it that the store lost everything meanwhile.
            await store.ExpectAsync(site.Incarnation);
            var inboxes = await Task.WhenAll(
                Enumerable.Range(0, ReplicatedKeys.Partitions).Select(partition => store.ReadInboxAsync(partition, peer.Id)));
            if (inboxes.Any(inbox => inbox.NeedsState)) return false;
        }

        return true;
    });

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(A.StopAsync(), B.StopAsync());
        SqliteConnection.ClearAllPools();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>One site.</summary>
    internal sealed class Site(ReplicatedSites sites, string name)
    {
        private readonly List<SiloHost?> _silos = [];
        private readonly List<Dictionary<string, string>> _settings = [];
        private readonly string _cluster = Guid.NewGuid().ToString("n");
        private readonly int _hubPort = FreePorts.Take();
        private readonly int _hubAmqpPort = FreePorts.Take();
        private List<string> _links = [];
        private BrokerProcess? _hub;
        private ReplicatedStore? _reader;

        public SiteId Id { get; } = SiteId.Parse(name);

        public StoreProcess Store { get; } = new RedisProcess();

        /// <summary>Settings of this site alone, for silos started from now on.</summary>
        public Dictionary<string, string> Settings { get; } = [];

        /// <summary>The wall clock of the site's silos.</summary>
        public ShiftedClock Clock { get; } = new();

        public string ClusterId => _cluster;

        /// <summary>Where the first silo shows health and metrics.</summary>
        public string OperationsUrl => _settings[0]["Silo:OperationsUrl"];

        /// <summary>The site's membership database.</summary>
        public string Membership => $"Data Source={Path.Combine(sites._folder, $"{name}.db")}";

        /// <summary>How operators see the site.</summary>
        public IReplicationGrain Operations => Grains.GetGrain<IReplicationGrain>(0);

        public string HubServers => $"127.0.0.1:{_hubPort}";

        /// <summary>The hub as clients of Azure Event Hubs see it.</summary>
        public string HubConnectionString =>
            $"Endpoint=sb://127.0.0.1:{_hubAmqpPort};SharedAccessKeyName=any;SharedAccessKey=any;UseDevelopmentEmulator=true";

        public IServiceProvider Services => _silos.First(s => s is not null)!.App.Services;

        public IServiceProvider ServicesOf(int silo) => _silos[silo]!.App.Services;

        /// <summary>Incarnation of the store as the first silo knows it.</summary>
        public string Incarnation => Services.GetRequiredService<ReplicationRuntime>().Store.Incarnation.Value;

        public IGrainFactory Grains => Services.GetRequiredService<IGrainFactory>();

        private Site Peer => sites.A == this ? sites.B : sites.A;

        public void Plan(int silos)
        {
            var ports = FreePorts.Take(silos * 4);
            _links = [.. ports.Take(silos).Select(p => $"https://127.0.0.1:{p}")];
            for (var i = 0; i < silos; i++)
            {
                _silos.Add(null);
                _settings.Add(new Dictionary<string, string>
                {
                    ["Silo:Site"] = name, ["Silo:Name"] = $"{name}-{i + 1}", ["Silo:ClusterId"] = _cluster,
                    ["Silo:SiloPort"] = $"{ports[silos + 3 * i]}", ["Silo:GatewayPort"] = $"{ports[silos + 3 * i + 1]}",
                    ["Silo:OperationsUrl"] = $"http://127.0.0.1:{ports[silos + 3 * i + 2]}",
                    ["Silo:OperationsKeyFile"] = Path.Combine(sites._folder, "admin.key"),
                    ["Membership:Invariant"] = "System.Data.SQLite", ["Membership:ConnectionString"] = Membership,
                    ["Logging:Console:LogLevel:Default"] = "None", ["Faults:Enabled"] = "true",
                });
            }
        }

        public async Task StartServicesAsync()
        {
            await Store.StartAsync();
            await StartHubAsync();
        }

        public async Task StartHubAsync() => _hub = await BrokerProcess.StartAsync(
            Path.Combine(sites._folder, $"hub-{name}"), _hubPort, "--topics", $"replication:{sites._hubPartitions}",
            "--amqp-port", $"{_hubAmqpPort}");

        public async Task KillHubAsync() => await _hub!.KillAsync();

        /// <summary>Forgets everything the hub had. Only while it does not run.</summary>
        public void LoseHub() => Directory.Delete(Path.Combine(sites._folder, $"hub-{name}"), recursive: true);

        public async Task StartSilosAsync()
        {
            for (var i = 0; i < _silos.Count; i++) await StartSiloAsync(i);
        }

        public async Task StartSiloAsync(int silo)
        {
            var settings = new Dictionary<string, string>(_settings[silo])
            {
                // Outcomes are those of the store, which is killed here and never slow, and not of a machine too busy to hear it within two
                // seconds.
                ["Store:CommandTimeout"] = "00:00:30", ["Silo:ResponseTimeout"] = "00:01:00",
                ["SiteLink:DrainTimeout"] = "00:00:00.2",
                // both sites stop at once: neither finds another silo to go to, and each would wait for the other
                // Silos stop in good order here. One that only seemed dead to another would end this process.
                ["Membership:ProbeTimeout"] = "00:00:20",
                ["Store:ConnectionString"] = Store.ConnectionString, ["Replication:KeyFile"] = sites.KeyFile,
                [$"Replication:Hubs:{name}:BootstrapServers"] = HubServers,
                [$"Replication:Hubs:{Peer.Id}:BootstrapServers"] = Peer.HubServers,
                [$"Replication:Hubs:{name}:Partitions"] = $"{sites._hubPartitions}",
                [$"Replication:Hubs:{Peer.Id}:Partitions"] = $"{sites._hubPartitions}",
                ["SiteLink:ListenUrl"] = _links[silo], ["SiteLink:CertificateFile"] = sites.Certificates[Id].CertificateFile,
                ["SiteLink:PrivateKeyFile"] = sites.Certificates[Id].PrivateKeyFile,
                ["SiteLink:AuthorityFile"] = sites.Certificates[Id].AuthorityFile,
            };
            foreach (var (at, link) in Peer._links.Index()) settings[$"SiteLink:Peers:{Peer.Id}:{at}"] = link;
            foreach (var (key, value) in sites._extra.Concat(Settings)) settings[key] = value;
            var host = SiloHost.Build([.. settings.Select(s => $"--{s.Key}={s.Value}")], Clock);
            await host.StartAsync(CancellationToken.None);
            _silos[silo] = host;
        }

        public async Task StopSiloAsync(int silo)
        {
            if (_silos[silo] is not { } host) return;
            _silos[silo] = null;
            await host.DisposeAsync();
        }

        /// <summary>Cuts the link to the other site, in both directions, until healed.</summary>
        public void CutLink()
        {
            foreach (var host in _silos.OfType<SiloHost>())
            {
                var faults = host.App.Services.GetRequiredService<ISiteLinkFaults>();
                foreach (var direction in new[] { SiteLinkDirection.Outgoing, SiteLinkDirection.Incoming })
                    faults.Inject(new SiteLinkFault(Peer.Id, direction, Cut: true, TimeSpan.Zero, TimeSpan.FromMinutes(10)));
            }
        }

        public void HealLink()
        {
            foreach (var host in _silos.OfType<SiloHost>()) host.App.Services.GetRequiredService<ISiteLinkFaults>().HealAll();
        }

        /// <summary>Every grain in the store with its bytes.</summary>
        public async Task<IReadOnlyDictionary<string, string>> SnapshotAsync()
        {
            var store = await ReaderAsync();
            var states = new Dictionary<string, string>(StringComparer.Ordinal);
            for (var partition = 0; partition < ReplicatedKeys.Partitions; partition++)
                for (var page = await store.ListGrainsAsync(partition, "", 500); page.Count > 0; page = await store.ListGrainsAsync(
                    partition, page[^1], 500))
                    foreach (var key in page) states[key] = Convert.ToHexString((await store.ReadStateAsync(key)).State.Span);
            return states;
        }

        public async Task<long> DirtyAsync() =>
            (await (await ReaderAsync()).CountAsync(Enumerable.Range(0, ReplicatedKeys.Partitions))).Sum(c => c.Dirty);

        public async Task<long> ParkedAsync() =>
            (await (await ReaderAsync()).CountAsync(Enumerable.Range(0, ReplicatedKeys.Partitions))).Sum(c => c.Parked);

        public async Task StopAsync()
        {
            for (var i = 0; i < _silos.Count; i++) await StopSiloAsync(i);
            if (_reader is not null) await _reader.DisposeAsync();
            if (_hub is not null) await _hub.DisposeAsync();
            await Store.DisposeAsync();
        }

        public async Task<ReplicatedStore> ReaderAsync() => _reader ??= await ReplicatedStore.ConnectAsync(
            new ReplicatedStoreOptions
            {
                ServiceId = "shop",
                Connection = { ConnectionString = Store.ConnectionString, Needed = StoreDurability.ProcessDeath,
                    CallTimeout = TimeSpan.FromSeconds(30) }
            },
            () => Guid.NewGuid().ToString("n"), TimeProvider.System, NullLogger.Instance);
    }
}
