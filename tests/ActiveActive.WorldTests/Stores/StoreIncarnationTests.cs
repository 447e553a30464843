using ActiveActive.Replication;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.WorldTests.Stores;

/// <summary>
/// G5, F12: a store that may have lost acknowledged writes goes on under another incarnation, so that no dot is used twice.
/// </summary>
public sealed class StoreIncarnationTests() : ReplicatedStoreTests(new RedisProcess())
{
    private RedisProcess Redis => (RedisProcess)Server;

    /// <summary>The new process's flush setting says nothing about what the old one flushed.</summary>
    [Theory]
    [InlineData("always", "always", StoreIncarnationReason.Kept)]
    [InlineData("everysec", "always", StoreIncarnationReason.Lost)]
    [InlineData("always", "everysec", StoreIncarnationReason.Lost)]
    public async Task Restart_ByHowBothProcessesFlush_KeepsTheIncarnationOrBeginsAnother(
        string before, string after, StoreIncarnationReason expected)
    {
        await RestartAsync(before);
        await LookAsync();

        await RestartAsync(after);

        Assert.Equal(expected, (await LookAsync()).Reason);
    }

    /// <summary>A later setting does not make earlier acknowledgements durable.</summary>
    [Fact]
    public async Task Restart_ServerFlushedLateForAWhile_BeginsAnotherIncarnation()
    {
        await LookAsync();
        await using (var connection = await ConnectionMultiplexer.ConnectAsync($"{Server.ConnectionString},allowAdmin=true"))
            foreach (var flush in (string[])["everysec", "always"])
            {
                await connection.GetServers()[0].ConfigSetAsync("appendfsync", flush);
                await LookAsync();
            }

        await RestartAsync("always");

        Assert.Equal(StoreIncarnationReason.Lost, (await LookAsync()).Reason);
    }

    /// <summary>
    /// Older code did not record a process's flush setting. If newer code sees that process running, the incarnation is kept.
    /// </summary>
    [Theory]
    [InlineData(false, StoreIncarnationReason.Lost)]
    [InlineData(true, StoreIncarnationReason.Kept)]
    public async Task Restart_RecordOfOlderCode_IsKeptOnlyWhenNewerCodeMetTheProcessBefore(bool wasMet, StoreIncarnationReason expected)
    {
        await LookAsync();
        await using (var connection = await ConnectionMultiplexer.ConnectAsync(Server.ConnectionString)) await connection.GetDatabase()
            .HashDeleteAsync(Keys.Identity, "f");
        if (wasMet) await LookAsync();

        await RestartAsync("always");

        Assert.Equal(expected, (await LookAsync()).Reason);
    }

    /// <summary>F13: a copy has the record of its master, and perhaps not its last writes.</summary>
    [Fact]
    public async Task Connect_ReplicaWasPromoted_BeginsAnotherIncarnation()
    {
        await LookAsync();
        await using var replica = new RedisProcess();
        await replica.StartAsync();
        await replica.FollowAsync(Redis);
        await replica.PromoteAsync();

        await using var store = await ConnectAsync(options => options.Connection.ConnectionString = replica.ConnectionString);

        Assert.Equal(StoreIncarnationReason.Lost, store.Incarnation.Reason);
    }

    /// <summary>An admission overtaken by another must not restore the old incarnation, whose numbering would restart.</summary>
    [Fact]
    public async Task Admit_OvertakenByANewIncarnation_ChangesNoPartitionAndFails()
    {
        await using var connection = await ConnectionMultiplexer.ConnectAsync(Server.ConnectionString);
        var (slow, fast) = (new IncarnationAdmission(Keys, new(() => "slow")), new IncarnationAdmission(Keys, new(() => "fast")));
        var overtaken = new Evaluator(connection.GetDatabase(), async script =>
        {
            if (script.Name != "incarnation-admit") return;
            await connection.GetDatabase().KeyDeleteAsync(Keys.Identity);
            await fast.AdmitAsync(Facts, new Evaluator(connection.GetDatabase(), _ => Task.CompletedTask), default);
        });

        var failure = await Record.ExceptionAsync(async () => await slow.AdmitAsync(Facts, overtaken, default));

        var partitions = await Task.WhenAll(
            Enumerable.Range(0, ReplicatedKeys.Partitions).Select(
                partition => connection.GetDatabase().HashGetAsync(Keys.Partition(partition), "i")));
        Assert.Equal(["fast"], partitions.Select(incarnation => incarnation.ToString()).Distinct());
        Assert.IsType<RedisException>(failure);
    }

    private static StoreServerFacts Facts { get; } = new(StoreServerKind.Redis, "7.0.15", "run", new Dictionary<string, string>());

    private async Task RestartAsync(string flush)
    {
        await Server.KillAsync();
        Redis.Flush = flush;
        await Server.StartAsync();
    }

    private async Task<StoreIncarnation> LookAsync()
    {
        await using var store = await ConnectAsync(options => options.Connection.Needed = StoreDurability.ProcessDeath);
        return store.Incarnation;
    }

    /// <summary>Runs scripts by their text, and something else behind each.</summary>
    private sealed class Evaluator(IDatabase database, Func<StoreScript, Task> behind) : IStoreEvaluator
    {
        public async Task<RedisResult> EvaluateAsync(StoreScript script, RedisKey[] keys, RedisValue[] arguments)
        {
            var result = await database.ScriptEvaluateAsync(script.Text, keys, arguments);
            await behind(script);
            return result;
        }
    }
}
