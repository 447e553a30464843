using ActiveActive.Arbitration;
using ActiveActive.Store;
using ActiveActive.WorldTests.Harness;
using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;

namespace ActiveActive.WorldTests.Stores;

/// <summary>
/// S5: a server that refuses writes fails a script at its first write, whatever ran before. That reply proves that nothing was written.
/// </summary>
public sealed class StoreRefusalTests() : StoreServerTests(new RedisProcess())
{
    private readonly VolatileArbiter _arbiter = new();

    [Theory]
    [InlineData(true, "OOM")]
    [InlineData(false, "OOM")]
    [InlineData(true, "MISCONF")]
    [InlineData(false, "MISCONF")]
    [InlineData(true, "NOREPLICAS")]
    [InlineData(false, "NOREPLICAS")]
    public async Task Server_TakesNoWrites_NothingIsAppliedAndThatIsKnown(bool isStrong, string refusal)
    {
        await using var silo = await SiteStoreUser.ConnectAsync(isStrong, Server.ConnectionString, _arbiter, NullLoggerFactory.Instance);
        await silo.WriteAsync();
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"{Server.ConnectionString},allowAdmin=true");
        var server = redis.GetServers()[0];
        var before = await ContentAsync(redis);

        await RefuseWritesAsync(server, refusal);
        var error = await Assert.ThrowsAsync<StoreException>(silo.WriteOnceAsync);

        Assert.Contains($"{refusal} ", error.Message, StringComparison.Ordinal);
        Assert.Equal((CallOutcome.NotApplied, before), (error.Outcome, await ContentAsync(redis)));
        await TakeWritesAsync(server);
        await silo.WriteAsync();
    }

    private static async Task<string> ContentAsync(ConnectionMultiplexer redis) => string.Join('\n', await Task.WhenAll(
        redis.GetServers()[0].Keys().Select(key => $"{key}").Order(StringComparer.Ordinal)
            .Select(async key => $"{key} {Convert.ToHexString((await redis.GetDatabase().KeyDumpAsync(key))!)}")));

    private static async Task RefuseWritesAsync(IServer server, string refusal)
    {
        if (refusal == "OOM") await server.ConfigSetAsync("maxmemory", "1");
        if (refusal == "NOREPLICAS") await server.ConfigSetAsync("min-replicas-to-write", "1");
        if (refusal != "MISCONF") return;
        // A folder in the place of the file that it saves to.
        Directory.CreateDirectory(Path.Combine((await server.ConfigGetAsync("dir"))[0].Value, "dump.rdb"));
        await server.ConfigSetAsync("save", "3600 1000000");
        await server.ExecuteAsync("BGSAVE");
        await Until.HoldsAsync("a save to fail", async () =>
            (await server.InfoRawAsync("persistence"))!.Contains("rdb_last_bgsave_status:err", StringComparison.Ordinal)
                ? null : "it goes on");
    }

    private static async Task TakeWritesAsync(IServer server)
    {
        await server.ConfigSetAsync("maxmemory", "0");
        await server.ConfigSetAsync("min-replicas-to-write", "0");
        await server.ConfigSetAsync("stop-writes-on-bgsave-error", "no");
    }
}
