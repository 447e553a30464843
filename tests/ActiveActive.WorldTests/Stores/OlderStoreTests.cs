using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;

namespace ActiveActive.WorldTests.Stores;

/// <summary>
/// F12: the server and its history are unchanged, yet its data is older than what it acknowledged. A write that detects this ends the
/// store incarnation.
/// </summary>
public sealed class OlderStoreTests() : ReplicatedStoreTests(new RedisProcess())
{
    private static readonly GroupId Group = new(1);
    private int _lives;

    [Fact]
    public async Task Write_GrainIsOlderThanSeen_BeginsAnotherIncarnation()
    {
        await using var store = await ConnectAsync();
        var (before, (grain, partition)) = (store.Incarnation, Grain("cart/1"));
        await WriteAsync(0);
        await using var older = await OlderAsync(grain);
        await WriteAsync(1);
        await older.RestoreAsync();

        Assert.Equal(GrainCommitStatus.NewIncarnation, (await WriteAsync(2)).Status);

        Assert.NotEqual(before.Value, store.Incarnation.Value);
        Assert.Equal(StoreIncarnationReason.Lost, store.Incarnation.Reason);

        Task<GrainCommit> WriteAsync(long version) => store.WriteAsync(partition, Write(grain, before.Value, version));
    }

    /// <summary>One that another silo removed meanwhile is missing, too, and nothing is lost.</summary>
    [Fact]
    public async Task Write_GrainWasRemoved_IsAConflictAndNoLoss()
    {
        await using var store = await ConnectAsync();
        var (before, (grain, partition)) = (store.Incarnation, Grain("cart/1"));
        await store.WriteAsync(partition, Write(grain, before.Value, 0));
        await store.WriteAsync(partition, Write(grain, before.Value, 1) with { State = default, Retired = 0 });

        var commit = await store.WriteAsync(partition, Write(grain, before.Value, 1));

        Assert.Equal(GrainCommitStatus.Conflict, commit.Status);
        Assert.Equal(before, store.Incarnation);
    }

    [Fact]
    public async Task Append_LogIsShorterThanAcknowledged_BeginsAnotherLife()
    {
        await using var store = Strong();
        var life = (await store.PrepareAsync([Group], default))!;
        await ExecuteAsync(StoreRequestKind.Fence, request => request);
        await AppendAsync(0);
        await using var older = await OlderAsync(new StrongKeys("test").Log(Group));
        await AppendAsync(1);
        await older.RestoreAsync();

        await Assert.ThrowsAsync<StoreException>(() => AppendAsync(2));

        Assert.NotEqual(life, await store.ProbeAsync("s", default));
        Assert.Equal(LogStatus.OtherIncarnation, (await AppendAsync(1)).Status);

        Task<LogReply> AppendAsync(long after) =>
            ExecuteAsync(StoreRequestKind.Append,
                request => request with
                {
                    After = after,
                    Entries = [new LogEntry(new(1), after + 1, default, new CommitBody("x", [], [], Bytes("state")).Encode())]
                });

        Task<LogReply> ExecuteAsync(StoreRequestKind kind, Func<StoreRequest, StoreRequest> with) =>
            store.ExecuteAsync(Group, with(new StoreRequest(1, kind, new(1), "n") { StoreIncarnation = life }), default);
    }

    /// <summary>With no state writes, the silo's own probe detects it.</summary>
    [Fact]
    public async Task Probe_StoreIsOlderThanTheLastOne_BeginsAnotherLife()
    {
        await using var store = Strong();
        var life = await store.ProbeAsync("s", default);
        await using var older = await OlderAsync(new StrongKeys("test").Store);
        for (var i = 0; i < 2; i++) Assert.Equal(life, await store.ProbeAsync("s", default));
        await older.RestoreAsync();

        await Assert.ThrowsAsync<StoreException>(() => store.ProbeAsync("s", default));

        Assert.NotEqual(life, await store.ProbeAsync("s", default));
    }

    private static GrainWrite Write(string grain, string incarnation, long version) => new()
    {
        Key = grain, Incarnation = incarnation, ExpectedVersion = version, Name = $"w{version}", Schema = 1, State = Bytes("state"),
        Life = "a/i/1", BeginsLife = version == 0, LastDot = 1,
    };

    private RedisStrongStore Strong() => new(
        new RedisStrongStoreOptions { ConnectionString = Server.ConnectionString, CallTimeout = StoreProcess.Patience }, "test",
        SiteId.Parse("a"), 4, new VolatileArbiter(),
        () => $"life-{Interlocked.Increment(ref _lives)}", NullLogger<RedisStrongStore>.Instance);

    private async Task<OlderKey> OlderAsync(RedisKey key)
    {
        var redis = await ConnectionMultiplexer.ConnectAsync(Server.ConnectionString);
        return new OlderKey(redis, key, (await redis.GetDatabase().KeyDumpAsync(key))!);
    }

    /// <summary>A key as it was.</summary>
    private sealed class OlderKey(ConnectionMultiplexer redis, RedisKey key, byte[] content) : IAsyncDisposable
    {
        public async Task RestoreAsync() => await redis.GetDatabase().ExecuteAsync("RESTORE", key, 0, content, "REPLACE");

        public ValueTask DisposeAsync() => redis.DisposeAsync();
    }
}
