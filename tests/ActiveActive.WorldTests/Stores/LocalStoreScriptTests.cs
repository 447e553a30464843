using System.Globalization;
using StackExchange.Redis;

namespace ActiveActive.WorldTests.Stores;

/// <summary>The local world's store: only its answers wait for the disk.</summary>
public sealed class LocalStoreScriptTests(SharedGarnet garnet) : IClassFixture<SharedGarnet>
{
    /// <summary>
    /// A script that waited for the disk after each command held its locks for as many flushes: half a minute for thousands of entries
    /// under load.
    /// </summary>
    [Fact]
    public async Task Script_ChangesThousands_DoesNotWriteEachByItself()
    {
        const int Changes = 5_000;
        await garnet.Server.RenewAsync();
        await using var connection = await ConnectionMultiplexer.ConnectAsync(
            $"{garnet.Server.ConnectionString},syncTimeout=180000,asyncTimeout=180000");
        var before = await WritesAsync();

        await connection.GetDatabase().ScriptEvaluateAsync(
            $"for i = 1, {Changes} do redis.call('HSET', KEYS[1], i, i) end", [(RedisKey)"hash"]);

        Assert.InRange(await WritesAsync() - before, 1, Changes / 2);
    }

    /// <summary>How often the server has written to anything.</summary>
    private async Task<long> WritesAsync()
    {
        const string Field = "syscw: ";
        var facts = await File.ReadAllLinesAsync($"/proc/{garnet.Server.Pid}/io", TestContext.Current.CancellationToken);
        return long.Parse(
            facts.Single(line => line.StartsWith(Field, StringComparison.Ordinal))[Field.Length..], CultureInfo.InvariantCulture);
    }
}
