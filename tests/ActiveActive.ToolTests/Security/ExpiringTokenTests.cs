using System.Collections.Concurrent;
using ActiveActive.EventHubs;
using ActiveActive.Replication;
using ActiveActive.Silo;
using ActiveActive.Testing;
using ActiveActive.Tests.Silo;
using Azure.Identity;
using Microsoft.Extensions.Options;
using Npgsql;
using Orleans.Configuration;
using StackExchange.Redis;

namespace ActiveActive.Tests.Security;

/// <summary>X5: a silo logs in with the application's own tokens, and no call fails when they expire.</summary>
public sealed class ExpiringTokenTests(PrivatePostgreSql postgres) : IClassFixture<PrivatePostgreSql>, IAsyncLifetime
{
    private const int Renewals = 3;

    private readonly PrivateRedis _redis = new();
    private readonly ConcurrentDictionary<SiteServer, bool> _asked = new();
    private readonly List<TokenGate> _gates = [];
    private volatile int _token = 1;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => _redis.InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (var gate in _gates) gate.Dispose();
        await _redis.DisposeAsync();
    }

    [Fact]
    public async Task Tokens_ExpireAtRedisAndPostgreSqlUnderLoad_NoCallFails()
    {
        var options = new TwoSitesOptions { Stores = { ["a"] = await RedisAsync(), ["b"] = await PostgresAsync() } };
        await using var sites = await TwoSites.StartAsync(silo => silo.Configure<SiteConnectionOptions>(UseTokens), options, Stop);

        var rounds = await RenewUnderLoadAsync(round => Task.WhenAll(new[] { sites.A, sites.B }.SelectMany(site => new Task[]
        {
            site.Grains.GetGrain<ISeats>($"hall {round}").Take(1, OperationId.Parse($"{site.Id}")),
            site.Grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse($"{site.Id} {round}".Replace(' ', '-'))),
        })));

        await sites.SettledAsync(Stop);
        Assert.Equal(2 * rounds + 1, await sites.A.Grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse("last")));
        Assert.Equal(97, await sites.B.Grains.GetGrain<ISeats>($"hall {rounds - 1}").Take(1, OperationId.Parse("last")));
    }

    [Fact]
    public async Task Tokens_ExpireAtTheStoreTheHubAndTheMembershipDatabase_TheSiloGoesOn()
    {
        using var secrets = new TestSecrets();
        using var silo = new TestSilo(store: await RedisAsync())
        {
            ["Membership:Invariant"] = "Npgsql",
            ["Membership:ConnectionString"] = await PostgresAsync(),
            ["Replication:Enabled"] = "true",
            ["Replication:KeyFile"] = secrets.Write("key", Convert.ToBase64String(new byte[32].Select((_, i) => (byte)i).ToArray())),
            ["Replication:Hubs:a:Protocol"] = "Redis",
            ["Replication:Hubs:a:ConnectionString"] = await RedisAsync(),
        };
        foreach (var gate in _gates) gate.ExpireBefore(_token);
        await using var host = silo.WithPatience().Build(builder => builder.Services.Configure<SiteConnectionOptions>(UseTokens));
        await host.StartAsync(Stop);
        var grains = host.App.Services.GetRequiredService<IGrainFactory>();

        await RenewUnderLoadAsync(round => Task.WhenAll(
            grains.GetGrain<INoteGrain>("tea").Write(1), grains.GetGrain<IVotes>("tea").Cast(OperationId.Parse($"{round}")),
            grains.GetGrain<IManagementGrain>(0).GetDetailedHosts()));

        SiteServer[] servers =
        [
            new("Membership", "127.0.0.1", _gates[1].Port, "orleans"), new("Replication:Hubs:a", "127.0.0.1", _gates[2].Port, "silo"),
            new("Store", "127.0.0.1", _gates[0].Port, "silo"),
        ];
        Assert.Equal(servers, _asked.Keys.OrderBy(server => server.Section, StringComparer.Ordinal));
    }

    [Fact]
    public async Task Application_BringsItsOwnDataSourceAndRedisOptions_TheyAreUsed()
    {
        var membership = await PostgresAsync();
        using var silo = new TestSilo(store: await RedisAsync())
        {
            ["Membership:Invariant"] = "Npgsql",
            ["Membership:ConnectionString"] = membership,
        };
        foreach (var gate in _gates) gate.ExpireBefore(_token);
        await using var own = NpgsqlDataSource.Create($"{membership};Password={TokenGate.Token(_token)}");
        await using var host = silo.WithPatience().Build(builder => builder.Services
            .Configure<AdoNetClusteringSiloOptions>(members => members.DataSource = own)
            .Configure<SiteConnectionOptions>(options => options.ConfigureRedis = (_, redis) => redis.Password = TokenGate.Token(_token)));

        await host.StartAsync(Stop);

        await host.App.Services.GetRequiredService<IGrainFactory>().GetGrain<INoteGrain>("tea").Write(1);
        Assert.All(_gates, gate => Assert.True(gate.HasSeen(_token)));
    }

    [Fact]
    public async Task EventHubs_WithANamespaceAndNoKey_GetTheApplicationsCredential()
    {
        using var secrets = new TestSecrets();
        using var silo = new TestSilo
        {
            ["Replication:Enabled"] = "true",
            ["Replication:KeyFile"] = secrets.Write("key", Convert.ToBase64String(new byte[32].Select((_, i) => (byte)i).ToArray())),
            ["Replication:Hubs:a:Namespace"] = "localhost",
        };
        var (credential, hub) = (new EnvironmentCredential(), new EventHubStreamOptions());
        await using var host = silo.Build(
            builder => builder.Services.Configure<SiteConnectionOptions>(options => options.EventHubsCredential = credential));

        host.App.Services.GetRequiredService<IOptions<ReplicationOptions>>().Value.Hub!(hub);

        Assert.Same(credential, hub.Credential);
    }

    private void UseTokens(SiteConnectionOptions options)
    {
        options.PasswordRefreshInterval = TimeSpan.FromMilliseconds(100);
        options.GetPassword = async (server, _) =>
        {
            _asked[server] = true;
            await Task.Yield();
            return TokenGate.Token(_token);
        };
    }

    /// <summary>Each round is sent once. A token expires when the one after its successor is in use, as tokens overlap.</summary>
    /// <returns>How many rounds there were.</returns>
    private async Task<int> RenewUnderLoadAsync(Func<int, Task> round)
    {
        var (renewing, rounds) = (RenewAsync(), 0);
        while (!renewing.IsCompleted) await round(rounds++);
        await renewing;
        await round(rounds++);
        return rounds;

        async Task RenewAsync()
        {
            foreach (var gate in _gates) gate.ExpireBefore(_token);
            for (var renewal = 0; renewal < Renewals; renewal++)
            {
                var token = ++_token;
                await Until.TrueAsync($"token {token} to be in use", () => _gates.TrueForAll(gate => gate.HasSeen(token)));
                foreach (var gate in _gates) gate.ExpireBefore(token - 1);
            }
        }
    }

    private async Task<string> RedisAsync()
    {
        await using var admin = await ConnectionMultiplexer.ConnectAsync($"{_redis.ConnectionString()},allowAdmin=true");
        await admin.GetServers()[0].ExecuteAsync("CONFIG", "SET", "appendonly", "yes", "appendfsync", "always");
        await admin.GetServers()[0].ExecuteAsync("ACL", "SETUSER", "silo", "on", "nopass", "~*", "&*", "+@all");
        _gates.Add(new(int.Parse(_redis.ConnectionString().Split(':')[1]), isPostgres: false));
        return $"127.0.0.1:{_gates[^1].Port},user=silo";
    }

    /// <summary>Its sessions outlive their token, so they are kept short.</summary>
    private async Task<string> PostgresAsync()
    {
        var server = new NpgsqlConnectionStringBuilder(await postgres.NewDatabaseAsync());
        await using var admin = NpgsqlDataSource.Create(server.ConnectionString);
        foreach (var statement in (string[])["ALTER SYSTEM SET fsync = on", "SELECT pg_reload_conf()"])
        {
            await using var command = admin.CreateCommand(statement);
            await command.ExecuteNonQueryAsync(Stop);
        }

        await using var show = admin.CreateCommand("SHOW fsync");
        await Until.AnswerAsync("the server to flush", () => show.ExecuteScalarAsync(Stop), value => value is "on");
        _gates.Add(new(server.Port, isPostgres: true));
        return $"Host=127.0.0.1;Port={_gates[^1].Port};Database={server.Database};Username=orleans;SSL Mode=Disable;"
            + "GSS Encryption Mode=Disable;Connection Lifetime=1;Timeout=60";
    }
}
