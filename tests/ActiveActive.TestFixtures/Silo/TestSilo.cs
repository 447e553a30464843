using ActiveActive.Operations;
using ActiveActive.Silo;
using Microsoft.Data.Sqlite;

namespace ActiveActive.Tests.Silo;

/// <summary>
/// Arguments and addresses for an in-process silo with its own membership file. Unlike <c>TwoSites</c>, it starts from a command line as
/// the program does, and connects to real servers.
/// </summary>
internal sealed class TestSilo : IDisposable
{
    private readonly string _folder = TestFolder.Create();
    private readonly Dictionary<string, string> _settings;

    public TestSilo(string site = "a", string store = "127.0.0.1:1")
    {
        var ports = FreePorts.Take(4);
        (OperationsUrl, LinkUrl) = ($"http://127.0.0.1:{ports[2]}", $"https://127.0.0.1:{ports[3]}");
        _settings = new()
        {
            ["Silo:Site"] = site,
            ["Silo:Name"] = $"{site}-1",
            ["Silo:ClusterId"] = Guid.NewGuid().ToString("N"),
            ["Silo:SiloPort"] = $"{ports[0]}",
            ["Silo:GatewayPort"] = $"{ports[1]}",
            ["Silo:OperationsUrl"] = OperationsUrl,
            ["Silo:OperationsKeyFile"] = Path.Combine(_folder, "admin.key"),
            ["Membership:Invariant"] = MembershipDialect.Sqlite,
            ["Membership:ConnectionString"] = $"Data Source={Path.Combine(_folder, "membership.db")}",
            ["Store:ConnectionString"] = store,
            ["Replication:Enabled"] = "false",
            ["Logging:Console:LogLevel:Default"] = "None",
        };
    }

    /// <summary>Long timeouts, for a working store: only a busy machine could cut a call short.</summary>
    public TestSilo WithPatience()
    {
        (_settings["Store:CommandTimeout"], _settings["Silo:ResponseTimeout"]) = ("1m", "5m");
        return this;
    }

    public string OperationsUrl { get; }

    public string LinkUrl { get; }

    public string Folder => _folder;

    public string this[string key]
    {
        get => _settings[key];
        set => _settings[key] = value;
    }

    public OperationsKey Key => OperationsKeyFile.Read(_settings["Silo:OperationsKeyFile"]);

    /// <summary>Its settings as a command line.</summary>
    public string[] Arguments => [.. _settings.Select(s => $"--{s.Key}={s.Value}")];

    public SiloHost Build() => Build(_ => { });

    public SiloHost Build(Action<WebApplicationBuilder> configure) => SiloHost.Build(Arguments, configure);

    public async Task<SiloHost> StartAsync()
    {
        var host = Build();
        await host.StartAsync(CancellationToken.None);
        return host;
    }

    public void Dispose()
    {
        SqliteConnection.ClearAllPools();
        Directory.Delete(_folder, recursive: true);
    }
}
