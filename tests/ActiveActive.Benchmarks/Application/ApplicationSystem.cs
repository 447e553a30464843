using System.Diagnostics;
using System.Net.NetworkInformation;
using System.Text.Json;
using ActiveActive.Benchmarks.Hosting;
using ActiveActive.Benchmarks.Replicated;
using ActiveActive.Benchmarks.Worlds;
using ActiveActive.Operator;
using ActiveActive.SiteLink;

namespace ActiveActive.Benchmarks.Application;

/// <summary>The processes of one installation of the application. Every Redis flushes before it answers.</summary>
internal sealed class ApplicationSystem(string name) : IDisposable
{
    private const string Program = "UnchangedApplication";
    private const string Service = "unchanged";

    private static readonly SiteId[] Sites = [SiteId.Parse("a"), SiteId.Parse("b")];

    /// <summary>In hexadecimal.</summary>
    private static readonly Dictionary<string, string> Runtime = new()
    {
        // As in a local world, so that the JIT does not first optimize all that ran at the start.
        ["DOTNET_TC_CallCountThreshold"] = "200",
        // Its thread stays, so that its time can be told.
        ["DOTNET_TC_BackgroundWorkerTimeoutMs"] = "FFFFFF",
    };

    /// <summary>Other systems start and work on the same cores. Nothing happens less often for these.</summary>
    private static readonly string[] Patience =
    [
        "Silo:ResponseTimeout=1m", "Store:CommandTimeout=20s", "Strong:LeaseDuration=30s", "Strong:PeerSilence=10s", "Strong:SiteGrace=1m",
    ];

    /// <summary>Below the ports of outgoing connections, one of which could take a silo's while it starts.</summary>
    private static int _lastPort = 14_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("benchmark-application-").FullName;
    private readonly Stack<IDisposable> _parts = [];
    private readonly List<BenchmarkProcess> _silos = [];
    private readonly List<Process> _servers = [];
    private readonly List<ProcessThread> _optimizers = [];

    public string Name => name;

    public bool HasSites { get; private set; }

    /// <summary>Processor time so far, in seconds: that of its silos, and that of its stores and arbiter.</summary>
    public double[] Cpu => [_silos.Sum(silo => SecondsOf(silo.Process)) - Optimizing, _servers.Sum(SecondsOf)];

    /// <summary>What that leaves out: the seconds of the JIT's background threads, which would go on for many minutes.</summary>
    public double Optimizing => _optimizers.Sum(thread => thread.TotalProcessorTime.TotalSeconds);

    public async Task StartPlainAsync(int silos)
    {
        var database = await StartRedisAsync();
        for (var i = 0; i < silos; i++) await StartSiloAsync(build: null, database, []);
    }

    /// <param name="settings">Of both silos.</param>
    /// <param name="build">The folder of the build that they run; null for this one.</param>
    public async Task StartSitesAsync(IReadOnlyList<string> settings, string? build = null)
    {
        HasSites = true;
        var arbiter = Own(new BenchmarkEtcd(Path.Combine(_folder, "etcd"), FreePort(), FreePort()));
        _servers.Add(arbiter.Process);
        var (database, links) = (await StartRedisAsync(), Sites.ToDictionary(site => site, _ => FreePort()));
        var keys = SiteLinkCertificateFiles.Ensure(_folder, Sites, ["127.0.0.1"], TimeProvider.System);
        var stores = new Dictionary<SiteId, string> { [Sites[0]] = await StartRedisAsync(), [Sites[1]] = await StartRedisAsync() };
        await CreateGroupsAsync(arbiter, stores);
        var starts = new List<Task>();
        foreach (var (site, other) in Sites.Zip(Enumerable.Reverse(Sites)))
            starts.Add(StartSiloAsync(build, database,
            [
                "Sharing:Default=Strong", "Replication:Enabled=false", $"Silo:Site={site}", $"Silo:Name={site}-1", $"Silo:ClusterId={site}",
                $"Silo:OperationsUrl=http://127.0.0.1:{FreePort()}", $"Store:ConnectionString={stores[site]}",
                "Arbiter:Kind=etcd", $"Arbiter:Endpoints:0={arbiter.Endpoint}", $"SiteLink:ListenUrl=https://127.0.0.1:{links[site]}",
                $"SiteLink:Peers:{other}:0=https://127.0.0.1:{Own(new DelayLine(links[other], TimeSpan.FromMilliseconds(1))).Port}",
                $"SiteLink:CertificateFile={keys[site].CertificateFile}", $"SiteLink:PrivateKeyFile={keys[site].PrivateKeyFile}",
                $"SiteLink:AuthorityFile={keys[site].AuthorityFile}", $"Silo:ServiceId={Service}", .. Patience, .. settings,
            ]));
        await Task.WhenAll(starts);
        await WaitAsync("each site to serve half of the groups", silos => silos.All(silo => silo.WholeGroups == 32));
    }

    public Task<SiloAnswer[]> AskAsync(SiloOrder order) =>
        Task.WhenAll(_silos.Select(silo => AskAsync(silo, order with { Silos = _silos.Count })));

    public async Task WaitAsync(string what, Func<SiloAnswer[], bool> holds)
    {
        for (var began = Stopwatch.GetTimestamp(); !holds(await AskAsync(new())); await Task.Delay(50))
            if (Stopwatch.GetElapsedTime(began) > TimeSpan.FromMinutes(1))
                throw new TimeoutException($"{name}: waited a minute for {what}.");
    }

    public void Dispose()
    {
        foreach (var silo in _silos) silo.Process.Kill();
        foreach (var part in _parts) part.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<SiloAnswer> AskAsync(BenchmarkProcess silo, SiloOrder order) =>
        JsonSerializer.Deserialize<SiloAnswer>(await silo.AskAsync(JsonSerializer.Serialize(order)))!;

    private static async Task CreateGroupsAsync(BenchmarkEtcd arbiter, Dictionary<SiteId, string> stores)
    {
        string[] command =
        [
            "create", "--service-id", Service, "--arbiter-kind", "etcd", "--arbiter", arbiter.Endpoint,
            .. stores.SelectMany(store => new[] { "--store", $"{store.Key}={store.Value}" }),
        ];
        if (await OperatorProgram.RunAsync(command, TextWriter.Null, Console.Error, _ => null, CancellationToken.None) != 0)
            throw new InvalidOperationException("the groups were not created.");
    }

    private static double SecondsOf(Process process) => process.TotalProcessorTime.TotalSeconds;

    private static int FreePort()
    {
        var taken = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        while (true)
            if (Interlocked.Increment(ref _lastPort) is var port && taken.All(other => other.Port != port)) return port;
    }

    private async Task<string> StartRedisAsync()
    {
        var redis = Own(await BenchmarkRedis.StartAsync());
        await BenchmarkRedis.MakeDurableAsync(redis);
        // A rewrite runs in a process of its own, during another system's slice.
        await redis.SetAsync("auto-aof-rewrite-percentage", "0");
        _servers.Add(redis.Process);
        return redis.Connection;
    }

    private async Task StartSiloAsync(string? build, string database, string[] settings)
    {
        var program = Path.Combine(build ?? BenchmarkWorld.FolderOf(Program), $"{Program}.dll");
        var silo = Own(await BenchmarkProcess.StartAsync(program, Runtime,
        [
            $"Database={database}", $"Silo:SiloPort={FreePort()}", $"Silo:GatewayPort={FreePort()}",
            "urls=http://127.0.0.1:0", .. settings,
        ]));
        lock (_silos) _silos.Add(silo);
        lock (_optimizers) _optimizers.Add(silo.Process.Threads.Cast<ProcessThread>().First(Optimizes));

        bool Optimizes(ProcessThread thread) => $"/proc/{silo.Process.Id}/task/{thread.Id}/comm" is var file && File.Exists(file)
            && File.ReadAllText(file).StartsWith(".NET Tiered", StringComparison.Ordinal);
    }

    private T Own<T>(T part) where T : IDisposable
    {
        lock (_parts) _parts.Push(part);
        return part;
    }
}
