using System.Collections.Concurrent;
using System.Net;
using ActiveActive.EventHubs;
using ActiveActive.Store;
using Microsoft.Extensions.Options;
using Npgsql;
using StackExchange.Redis;

namespace ActiveActive.Silo;

/// <summary>Applies the application's <see cref="SiteConnectionOptions"/> to each client that a silo makes. Thread-safe.</summary>
internal sealed class SiteConnections(IOptions<SiteConnectionOptions> options, TimeProvider time, ILogger<RenewedPassword> logger)
    : IDisposable
{
    private const int RedisPort = 6379;

    private readonly SiteConnectionOptions _options = options.Value;
    private readonly ConcurrentDictionary<SiteServer, Lazy<RenewedPassword>> _passwords = new();

    /// <summary>Whether a PostgreSQL needs more than its connection string.</summary>
    public bool ChangesPostgreSql => _options.GetPassword is not null || _options.ConfigurePostgreSql is not null;

    public static void AddTo(IServiceCollection services) => services.AddSingleton<SiteConnections>().AddOptions<SiteConnectionOptions>()
        .Validate(
            given => given.PasswordRefreshInterval is { TotalMilliseconds: >= 100, TotalHours: <= 1 },
            "SiteConnectionOptions.PasswordRefreshInterval takes 100 ms to 1 hour.");

    /// <summary>What to give a store as <see cref="ScriptedStoreOptions.ConfigureClient"/>.</summary>
    /// <param name="section">See <see cref="SiteServer.Section"/>.</param>
    /// <param name="store">Its settings, if it is a store.</param>
    public Action<object> For(string section, StoreOptions? store = null) => client =>
    {
        var hasPasswordFile = store?.PasswordFile.Length > 0;
        if (client is ConfigurationOptions redis) Configure(section, redis, hasPasswordFile);
        else if (client is NpgsqlDataSourceBuilder postgres) Configure(section, postgres, hasPasswordFile);
    };

    public void Configure(SiteId site, EventHubStreamOptions hub)
    {
        hub.ConfigureRedis = For($"Replication:Hubs:{site}");
        if (hub.Credential is not null) hub.Credential = _options.EventHubsCredential ?? hub.Credential;
    }

    public void Dispose()
    {
        foreach (var password in _passwords.Values) password.Value.Dispose();
    }

    private static SiteServer ServerOf(string section, NpgsqlConnectionStringBuilder address)
    {
        var first = address.Host!.Split(',', StringSplitOptions.TrimEntries)[0];
        return Uri.TryCreate($"tcp://{first}", UriKind.Absolute, out var url) && url.Host.Length > 0
            ? new SiteServer(section, url.DnsSafeHost, url.Port < 0 ? address.Port : url.Port, address.Username)
            : new SiteServer(section, first, address.Port, address.Username);
    }

    private void Configure(string section, ConfigurationOptions redis, bool hasPasswordFile)
    {
        var (host, port) = redis.EndPoints[0] switch
        {
            DnsEndPoint named => (named.Host, named.Port),
            IPEndPoint numbered => ($"{numbered.Address}", numbered.Port),
            var other => ($"{other}", 0),
        };
        var server = new SiteServer(section, host, port == 0 ? RedisPort : port, redis.User);
        if (_options.GetPassword is { } ask && !hasPasswordFile && string.IsNullOrEmpty(redis.Password))
            _passwords.GetOrAdd(server, _ => new(() => new(server, ask, _options.PasswordRefreshInterval, time, logger)))
                .Value.ApplyTo(redis);
        _options.ConfigureRedis?.Invoke(server, redis);
    }

    private void Configure(string section, NpgsqlDataSourceBuilder postgres, bool hasPasswordFile)
    {
        var address = postgres.ConnectionStringBuilder;
        // Npgsql gives the callbacks the settings for the one host that it is connecting to. An IAM token is valid for that alone.
        if (_options.GetPassword is { } ask && !hasPasswordFile && address is { Password: null, Passfile: null })
            postgres.UsePasswordProvider(
                host => ask(ServerOf(section, host), CancellationToken.None).AsTask().GetAwaiter().GetResult() ?? "",
                async (host, cancellationToken) => await ask(ServerOf(section, host), cancellationToken).ConfigureAwait(false) ?? "");
        _options.ConfigurePostgreSql?.Invoke(ServerOf(section, address), postgres);
    }
}
