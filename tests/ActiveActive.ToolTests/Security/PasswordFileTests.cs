using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Silo;
using ActiveActive.Store;
using ActiveActive.Tests.Silo;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using StackExchange.Redis;

namespace ActiveActive.Tests.Security;

/// <summary>X5: a silo follows <c>Store:PasswordFile</c> and <c>Arbiter:PasswordFile</c>.</summary>
public sealed class PasswordFileTests : IDisposable
{
    private readonly TestSecrets _secrets = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _secrets.Dispose();

    [Theory]
    [InlineData(" # new, of any kind \n", " # new, of any kind ")]
    [InlineData("new\n# last\nold\n", "new")]
    public async Task StorePassword_IsReplacedAndAllConnectionsEnd_EveryKindOfStateIsWrittenAgain(string text, string password)
    {
        await using var server = new PrivateRedis();
        await server.InitializeAsync();
        await using var admin = await ConnectionMultiplexer.ConnectAsync($"{server.ConnectionString()},allowAdmin=true");
        await admin.GetServers()[0].ExecuteAsync("CONFIG", "SET", "appendonly", "yes", "appendfsync", "always");
        await admin.GetServers()[0].ExecuteAsync("ACL", "SETUSER", "silo", "on", ">old", "~*", "&*", "+@all");
        // Otherwise a client with a wrong password would continue as this user.
        await admin.GetServers()[0].ExecuteAsync("ACL", "SETUSER", "default", "off");
        var connection = $"{server.ConnectionString()},user=silo";
        using var silo = new TestSilo(store: connection) { ["Store:PasswordFile"] = _secrets.Write("store", "old\n") };
        await using var host = await silo.WithPatience().StartAsync();
        var note = host.App.Services.GetRequiredService<IGrainFactory>().GetGrain<INoteGrain>("tea");
        await using var strong = Strong(host, connection);
        await using var replicated = await ReplicatedAsync(host, connection);
        await WriteAllAsync();

        _secrets.Write("store", text);
        await admin.GetServers()[0].ExecuteAsync("ACL", "SETUSER", "silo", "resetpass", $">{password}");
        await admin.GetServers()[0].ExecuteAsync("CLIENT", "KILL", "USER", "silo");

        await WriteAllAsync();

        async Task WriteAllAsync()
        {
            await WorksAsync("Orleans' own state", () => note.Write(1));
            await WorksAsync("strong state", async () => await strong.ProbeAsync("s", Cancelled));
            await WorksAsync("replicated state", async () => await replicated.ReserveLivesAsync(0, 1, Cancelled));
        }
    }

    [Fact]
    public async Task ArbiterPassword_IsReplacedAndTheTokenEnds_TheNewOneIsShown()
    {
        var (password, file) = ("old", _secrets.Write("etcd", "old\n"));
        await using var etcd = StubServer.Create();
        etcd.MapPost("/v3/auth/authenticate", (Dictionary<string, string> user) =>
            user["password"] == password ? Results.Json(new { token = password }) : Results.BadRequest());
        etcd.MapPost("/v3/kv/range", (HttpRequest request) =>
            request.Headers.Authorization == password ? Results.Text("""{"header":{"revision":"7"}}""") : Results.Unauthorized());
        await etcd.StartAsync(Cancelled);
        var section = new ArbiterOptions { Kind = "etcd", Endpoints = [etcd.Urls.Single()], UserName = "silo", PasswordFile = file };
        await using var services =
            new ServiceCollection().AddLogging().AddSingleton(TimeProvider.System).AddArbiter(section, null).BuildServiceProvider();
        await AnswersAsync();

        _secrets.Write("etcd", password = "new");

        await AnswersAsync();

        Task AnswersAsync() => Until.HoldsAsync($"etcd to be read with the {password} password", async () =>
            await services.GetRequiredService<IArbiter>().ListAsync("a", Cancelled) is { IsAvailable: false } read ? read.Reason : null);
    }

    private static Task WorksAsync(string what, Func<Task> write) =>
        Until.HoldsAsync($"{what} to be written", async () => (await Record.ExceptionAsync(write))?.Message);

    /// <summary>With the options that the silo would use.</summary>
    private static RedisStrongStore Strong(SiloHost host, string connection)
    {
        var options = host.App.Services.GetRequiredService<IOptions<RedisStrongStoreOptions>>().Value;
        (options.ConnectionString, options.Needed) = (connection, StoreDurability.None);
        return new(options, "test", SiteId.Parse("a"), 4, new VolatileArbiter(), () => "life", NullLogger<RedisStrongStore>.Instance);
    }

    private static Task<ReplicatedStore> ReplicatedAsync(SiloHost host, string connection)
    {
        var options = host.App.Services.GetRequiredService<IOptions<ReplicationOptions>>().Value.Store;
        (options.ServiceId, options.Connection.ConnectionString) = ("test", connection);
        (options.Connection.Needed, options.Connection.CallTimeout) = (StoreDurability.None, TimeSpan.FromMinutes(1));
        return ReplicatedStore.ConnectAsync(options, () => "life", TimeProvider.System, NullLogger<ReplicatedStore>.Instance);
    }
}
