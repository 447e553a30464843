using System.Security.Cryptography;
using ActiveActive.Replication;
using ActiveActive.Silo;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using ActiveActive.Tests.Replication;
using ActiveActive.WorldTests.Arbitration;
using ActiveActive.WorldTests.LocalBroker;
using ActiveActive.WorldTests.Stores;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Replication;

/// <summary>
/// Two sites with in-process silos. Unlike <c>TwoSites</c>, their stores (redis-server) and hubs (local broker) are real processes that a
/// test can kill.
/// </summary>
internal sealed class ReplicatedSites : ReplicatedPair<ReplicatedSites.Site>, IAsyncDisposable
{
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

    public override Site A { get; }

    public override Site B { get; }

    private IReadOnlyDictionary<SiteId, SiteLinkCertificateFiles> Certificates { get; }

    public string KeyFile => Path.Combine(_folder, "replication.key");

    /// <summary>Starts both sites and waits for their initial sync. Before that, loading a grain needs the other site.</summary>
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

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(A.StopAsync(), B.StopAsync());
        SqliteConnection.ClearAllPools();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>One site.</summary>
    internal sealed class Site(ReplicatedSites sites, string name) : ReplicatedSite
    {
        private readonly List<SiloHost?> _silos = [];
        private readonly List<Dictionary<string, string>> _settings = [];
        private readonly string _cluster = Guid.NewGuid().ToString("n");
        private readonly int _hubPort = FreePorts.Take();
        private readonly int _hubAmqpPort = FreePorts.Take();
        private List<string> _links = [];
        private BrokerProcess? _hub;
        private ReplicatedStore? _reader;

        public override SiteId Id { get; } = SiteId.Parse(name);

        public StoreProcess Store { get; } = new RedisProcess();

        /// <summary>Settings of this site alone, for silos started from now on.</summary>
        public Dictionary<string, string> Settings { get; } = [];

        /// <summary>Changes what has no setting, for silos started from now on.</summary>
        public Action<IServiceProvider>? BeforeStart { get; set; }

        /// <summary>The site's membership database.</summary>
        public string Membership => $"Data Source={Path.Combine(sites._folder, $"{name}.db")}";

        public string HubServers => $"127.0.0.1:{_hubPort}";

        /// <summary>The hub as clients of Azure Event Hubs see it.</summary>
        public string HubConnectionString =>
            $"Endpoint=sb://127.0.0.1:{_hubAmqpPort};SharedAccessKeyName=any;SharedAccessKey=any;UseDevelopmentEmulator=true";

        public override IServiceProvider Services => _silos.First(s => s is not null)!.App.Services;

        protected override IEnumerable<IServiceProvider> Silos => _silos.OfType<SiloHost>().Select(silo => silo.App.Services);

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

        public async Task StartSilosAsync()
        {
            for (var i = 0; i < _silos.Count; i++) await StartSiloAsync(i);
        }

        public async Task StartSiloAsync(int silo)
        {
            var settings = new Dictionary<string, string>(_settings[silo])
            {
                // Outcomes must come from killing the store, not from a busy machine missing a two-second timeout.
                ["Store:CommandTimeout"] = "00:00:30", ["Silo:ResponseTimeout"] = "00:01:00",
                // Both sites stop at once: neither has another silo to go to, and each would wait for the other.
                ["SiteLink:DrainTimeout"] = "00:00:00.2",
                // Silos stop gracefully here. One wrongly declared dead would exit this process.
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
            var host = SiloHost.Build(
                [.. settings.Select(s => $"--{s.Key}={s.Value}")],
                builder => builder.Services.Configure<SharingOptions>(sharing => sharing.OnlyWarns = true));
            BeforeStart?.Invoke(host.App.Services);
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

        public async Task StopAsync()
        {
            for (var i = 0; i < _silos.Count; i++) await StopSiloAsync(i);
            if (_reader is not null) await _reader.DisposeAsync();
            if (_hub is not null) await _hub.DisposeAsync();
            await Store.DisposeAsync();
        }

        public override async Task<ReplicatedStore> ReaderAsync() => _reader ??= await ReplicatedStore.ConnectAsync(
            new ReplicatedStoreOptions
            {
                ServiceId = "shop",
                Connection = { ConnectionString = Store.ConnectionString, Needed = StoreDurability.ProcessDeath,
                    CallTimeout = TimeSpan.FromSeconds(30) }
            },
            () => Guid.NewGuid().ToString("n"), TimeProvider.System, NullLogger.Instance);
    }
}
