using System.Diagnostics;
using System.Globalization;
using ActiveActive.Arbitration;
using ActiveActive.Client.Admin;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Services;
using ActiveActive.Operations;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;
using ActiveActive.WorldTests.Harness;
using ActiveActive.WorldTests.Networks;
using ActiveActive.WorldTests.Stores;
using Microsoft.Data.Sqlite;

namespace ActiveActive.WorldTests.SiteCuts;

/// <summary>
/// Two sites and a witness, each with a network of its own between which a router can lose packets: silos, a gateway and redis-server in
/// each site, etcd at all three.
/// </summary>
/// <remarks>Every process stands in a network namespace with all ports to itself. Membership of a site is a file that both gateways can
/// read, cut off or not; what it names they reach over the network only. There are no hubs: replicated state is switched off.</remarks>
internal sealed class NetworkSites : IAsyncDisposable
{
    /// <summary>Ownership groups.</summary>
    public const int Groups = 8;

    private const int SilosOfASite = 2;
    private const string Service = "shop";

    private readonly string _folder = TestFolder.CreateForWorld();
    private readonly Dictionary<string, StoreProcess> _stores = [];
    private readonly List<PlacedHost> _hosts = [];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(2) });
    private IReadOnlyDictionary<SiteId, SiteLinkCertificateFiles>? _certificates;
    private readonly Dictionary<string, AdminClient> _admins = [];
    private IArbiter? _client;

    /// <summary>
    /// Longer leases than in production: a machine running all this and other tests may stall renewals for seconds, which is not under
    /// test.
    /// </summary>
    public static LeaseTimings Timings { get; } = new() { Duration = TimeSpan.FromSeconds(10) };

    /// <summary>The sites. Each is a place of the network.</summary>
    public static IReadOnlyList<string> Names { get; } = ["a", "b"];

    /// <summary>Why they cannot run on this machine; null if they can.</summary>
    public static string? Missing => TestNetwork.Missing
        ?? (InstalledProgram.Find("redis-server") is null || InstalledProgram.Find("etcd") is null
            ? "needs real servers: apt-get install redis-server etcd-server" : null);

    public SitesArbiter Arbiter { get; } = new();

    public TestNetwork Network => Arbiter.Network;

    /// <summary>Where clients and operators go.</summary>
    public WorldAddresses Addresses { get; private set; } = null!;

    /// <summary>The silos, by name.</summary>
    public IReadOnlyDictionary<string, PlacedHost> Silos { get; private set; } = null!;

    public static string OtherThan(string site) => Names.First(s => s != site);

    /// <summary>The places of a site: its own, and that of its member of the arbiter.</summary>
    public static string[] PlacesOf(string site) => [site, $"{site}-arbiter"];

    /// <summary>Starts everything, and returns when every group has a holder and both stores.</summary>
    public async Task StartAsync()
    {
        await Arbiter.InitializeAsync();
        _client = Arbiter.Connect();
        foreach (var site in Names) _stores[site] = new PlacedRedis(Network, site);
        await Task.WhenAll(_stores.Values.Select(s => s.StartAsync()));
        await CreateGroupsAsync();
        _certificates = SiteLinkCertificateFiles.Ensure(
            Path.Combine(_folder, "certs"), Names.Select(SiteId.Parse), [.. Names.Select(HostOf)], TimeProvider.System);
        var key = OperationsKeyFile.ReadOrCreate(KeyFile).Text;
        Addresses = new WorldAddresses(
            Names.ToDictionary(s => s, s => $"http://{HostOf(s)}:8080"), Names.ToDictionary(s => s, s => $"http://{HostOf(s)}:8090"), key);
        foreach (var site in Names)
        {
            _admins[site] = new AdminClient([new Uri(Addresses.Admins[site])], key, TimeSpan.FromSeconds(60));
            for (var number = 1; number <= SilosOfASite; number++)
                AddHost(site, $"{site}-{number}", "Silo", SiloSettings(site, number), 8100 + number);
        }

        Silos = _hosts.ToDictionary(h => h.Name);
        foreach (var site in Names) AddHost(site, $"gateway-{site}", "Gateway", GatewaySettings(site), 8080);
        await Task.WhenAll(_hosts.Select(h => h.StartAsync()));
        await WholeAsync("start");
    }

    /// <summary>What is recorded now.</summary>
    public Task<OwnershipNow> OwnershipAsync() => OwnershipNow.ReadAsync(_client!);

    /// <summary>
    /// Waits until every process is ready, every group has a live holder and both stores, and both gateways reach both sites. Starts what
    /// has ended.
    /// </summary>
    public async Task WholeAsync(string phase)
    {
        await Arbiter.MakeWholeAsync();
        await Until.HoldsAsync($"{phase}: everything to be whole", async () =>
        {
            var troubles = await Task.WhenAll(_hosts.Select(h => h.TroubleAsync(_http)));
            return troubles.FirstOrDefault(t => t is not null) ?? (await OwnershipAsync()).Missing() ?? await UnreachedAsync();
        });
    }

    /// <summary>Null if the site's cluster has declared the silo dead; otherwise its status.</summary>
    public async Task<string?> NotEvictedAsync(string site, string silo)
    {
        const int Dead = (int)SiloStatus.Dead;
        await using var database = new SqliteConnection($"Data Source={Path.Combine(_folder, site + ".db")}");
        await database.OpenAsync(TestContext.Current.CancellationToken);
        await using var command = database.CreateCommand();
        command.CommandText = "SELECT Status FROM OrleansMembershipTable WHERE SiloName = $silo ORDER BY Generation DESC LIMIT 1";
        command.Parameters.AddWithValue("$silo", silo);
        return await command.ExecuteScalarAsync(TestContext.Current.CancellationToken) is var status
            && Convert.ToInt32(status, CultureInfo.InvariantCulture) == Dead
            ? null : $"{silo} is {(SiloStatus)Convert.ToInt32(status, CultureInfo.InvariantCulture)}";
    }

    /// <summary>A group that a silo has handed over but, by its own log, might still serve; null if there is none.</summary>
    public string? LetGoUnsaid(SiloIncarnation silo, OwnershipNow now)
    {
        var present = Stopwatch.GetTimestamp();
        return LeaseLog.Read(silo.Silo, File.ReadLines(Silos[silo.Silo].LogFile))
            .FirstOrDefault(l => l.Until > present && now.Groups[l.Group].Holder != silo)?.ToString();
    }

    /// <summary>Copies what every silo and gateway has logged.</summary>
    public void CopyLogs(string folder)
    {
        foreach (var host in _hosts.Where(h => File.Exists(h.LogFile)))
            File.Copy(host.LogFile, Path.Combine(folder, Path.GetFileName(host.LogFile)), overwrite: true);
    }

    /// <summary>Ends a site's store at once and starts it again on its data.</summary>
    public async Task RestartStoreAsync(string site)
    {
        await _stores[site].KillAsync();
        await _stores[site].StartAsync();
    }

    /// <summary>Hands groups over to a site as an operator would, and waits until it has them.</summary>
    public Task MoveAsync(
        IReadOnlyList<int> groups, string to) => Until.HoldsAsync($"groups {string.Join(", ", groups)} to be moved to {to}", async () =>
        (await _admins[to].MoveAsync(groups, to, TestContext.Current.CancellationToken)).Items.FirstOrDefault(m => !m.Moved)?.ToString());

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts) await host.DisposeAsync();
        foreach (var store in _stores.Values) await store.DisposeAsync();
        foreach (var admin in _admins.Values) admin.Dispose();
        _http.Dispose();
        await Arbiter.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<string?> UnreachedAsync()
    {
        foreach (var (gateway, admin) in _admins)
        {
            var traffic = await admin.GetTrafficAsync(TestContext.Current.CancellationToken);
            foreach (var site in traffic.GetProperty("sites").EnumerateArray())
                if (site.GetProperty("health").GetString() is var health and not "up")
                    return $"site {site.GetProperty("site")} is {health} for gateway-{gateway}";
        }

        return null;
    }

    private string KeyFile => Path.Combine(_folder, "admin.key");

    private string HostOf(string site) => Network.AddressOf(site).ToString();

    private void AddHost(string site, string name, string program, Dictionary<string, string> settings, int port) => _hosts.Add(
        new PlacedHost(Network, site, name, program, settings, new Uri($"http://{HostOf(site)}:{port}"),
            Path.Combine(_folder, name + ".log")));

    private Task<string> CreateGroupsAsync() => InstalledProgram.RunAsync(
        "the creation of the groups",
        [
            DotnetHost.Path, Path.Combine(LauncherProcess.Built("Operator"), "Operator.dll"), "create", "--groups", Text(Groups),
            "--service-id", Service,
            "--arbiter-kind", "etcd", "--arbiter", string.Join(',', Arbiter.Endpoints.Select(e => e.GetLeftPart(UriPartial.Authority))),
            .. _stores.SelectMany(s => new[] { "--store", $"{s.Key}={s.Value.ConnectionString}" }),
        ],
        TestContext.Current.CancellationToken);

    private Dictionary<string, string> SiloSettings(string site, int number)
    {
        var (host, other, files) = (HostOf(site), OtherThan(site), _certificates![SiteId.Parse(site)]);
        var settings = new Dictionary<string, string>
        {
            ["Silo:Site"] = site,
            ["Silo:Name"] = $"{site}-{number}",
            ["Silo:ServiceId"] = Service,
            ["Silo:ClusterId"] = site,
            ["Silo:Address"] = host,
            ["Silo:SiloPort"] = Text(11000 + number),
            ["Silo:GatewayPort"] = Text(12000 + number),
            ["Silo:OperationsUrl"] = $"http://{host}:{8100 + number}",
            ["Silo:OperationsKeyFile"] = KeyFile,
            ["Store:ConnectionString"] = _stores[site].ConnectionString,
            ["Tls:AllowPlainText"] = "true",
            ["Replication:Enabled"] = "false",
            ["Strong:Groups"] = Text(Groups),
            ["Strong:LeaseDuration"] = Timings.Duration.ToString("c"),
            ["SiteLink:ListenUrl"] = $"https://{host}:{8200 + number}",
            ["SiteLink:CertificateFile"] = files.CertificateFile,
            ["SiteLink:PrivateKeyFile"] = files.PrivateKeyFile,
            ["SiteLink:AuthorityFile"] = files.AuthorityFile,
            ["Arbiter:Kind"] = "etcd",
            ["Logging:LogLevel:ActiveActive.Arbitration"] = "Trace", // tells when it may answer: see LeaseLog
        };
        AddMembership(settings, "Membership", site);
        foreach (var (index, endpoint) in Arbiter.Endpoints.Index()) settings[$"Arbiter:Endpoints:{index}"] = endpoint.GetLeftPart(
            UriPartial.Authority);
        for (var peer = 1; peer <= SilosOfASite; peer++)
            settings[$"SiteLink:Peers:{other}:{peer - 1}"] = $"https://{HostOf(other)}:{8200 + peer}";
        return settings;
    }

    private Dictionary<string, string> GatewaySettings(string site)
    {
        var other = OtherThan(site);
        var settings = new Dictionary<string, string>
        {
            ["Gateway:Site"] = site,
            ["Gateway:Name"] = $"gateway-{site}",
            ["Gateway:ServiceId"] = Service,
            ["Gateway:PublicUrl"] = Addresses.Gateways[site],
            ["Gateway:AdminUrl"] = Addresses.Admins[site],
            ["Gateway:AdminKeyFile"] = KeyFile,
            ["Gateway:DataFolder"] = Directory.CreateDirectory(Path.Combine(_folder, $"gateway-{site}")).FullName,
            [$"Gateway:Peers:gateway-{other}"] = Addresses.Admins[other],
            ["Testing:Enabled"] = "true",
            ["Tls:AllowPlainText"] = "true",
        };
        foreach (var cluster in Names)
        {
            settings[$"Clusters:{cluster}:ClusterId"] = cluster;
            AddMembership(settings, $"Clusters:{cluster}:Membership", cluster);
        }

        return settings;
    }

    private void AddMembership(Dictionary<string, string> settings, string section, string site)
    {
        settings[$"{section}:Invariant"] = "System.Data.SQLite";
        settings[$"{section}:ConnectionString"] = $"Data Source={Path.Combine(_folder, site + ".db")}";
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
