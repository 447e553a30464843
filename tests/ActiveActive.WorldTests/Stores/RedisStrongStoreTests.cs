using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using ActiveActive.Tests.Strong;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Stores;

/// <summary>Strong state on every supported server: cells, and store incarnations (F12).</summary>
public abstract class ServerStrongStoreTests : StrongStoreConformance
{
    private static readonly SiteId Site = SiteId.Parse("a");
    private readonly StoreProcess _server;
    private readonly List<RedisStrongStore> _stores = [];
    private int _lives;

    private protected ServerStrongStoreTests(StoreProcess server) => _server = server;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private protected VolatileArbiter Arbiter { get; } = new();

    protected override async Task<IStrongStore> CreateAsync()
    {
        if (_server.Missing is { } reason) Assert.Skip(reason);
        await _server.RenewAsync();
        return Connect();
    }

    public override async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        foreach (var store in _stores) await store.DisposeAsync();
        if (!_server.IsShared) await _server.DisposeAsync();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Probe_ServerRestartsFromItsOwnLog_IsTheSameLife()
    {
        var life = await Store.ProbeAsync("s", Cancellation);

        await RestartAsync();

        Assert.Equal(life, await ProbeUntilAnsweredAsync(Store));
    }

    [Fact]
    public async Task Probe_ServerComesBackEmpty_IsAnotherLifeAndTheOldOneIsRefused()
    {
        var life = (await Store.PrepareAsync([new(1)], Cancellation))!;
        var fence = new StoreRequest(1, StoreRequestKind.Fence, new(1), "n1") { StoreIncarnation = life };
        Assert.Equal(LogStatus.Accepted, (await Store.ExecuteAsync(new(1), fence, Cancellation)).Status);

        await RestartAsync(loseData: true);
        var other = Connect();
        var next = await ProbeUntilAnsweredAsync(other); // another silo is the first to notice

        Assert.NotEqual(life, next);
        Assert.Equal(next, await ProbeUntilAnsweredAsync(Store));
        Assert.Equal(LogStatus.OtherIncarnation, (await Store.ExecuteAsync(new(1), fence, Cancellation)).Status);
        Assert.Equal(next,
            OwnershipRecords.DecodeStore(
                (await Arbiter.ReadAsync([OwnershipKeys.Store(Site)], Cancellation)).Entries[0].Value.Span).Incarnation);
    }

    /// <summary>Several silos connect to a new store at once: they agree on one life.</summary>
    [Fact]
    public async Task Probe_ManySilosAtOnce_AgreeOnOneLife()
    {
        var silos = Enumerable.Range(0, 6).Select(_ => Connect()).ToArray();

        await Task.WhenAll(silos.Select(ProbeUntilAnsweredAsync));
        var lives = new List<string>();
        foreach (var silo in silos) lives.Add(await ProbeUntilAnsweredAsync(silo));

        Assert.Single(lives.Distinct());
    }

    [Fact]
    public async Task Connect_ArbiterIsSilent_FailsAsNotAppliedAndWorksLater()
    {
        Arbiter.OnCall = _ => ArbiterFault.Refuse;
        var failure = await Assert.ThrowsAsync<StoreException>(() => Store.ProbeAsync("s", Cancellation));
        Assert.Equal(CallOutcome.NotApplied, failure.Outcome);

        Arbiter.OnCall = null;
        await Store.ProbeAsync("s", Cancellation);
    }

    /// <summary>What a join left behind of the old content goes.</summary>
    [Fact]
    public async Task Install_Done_DropsTheOldGenerations()
    {
        await Join_CellsReceivedAndInstalled_ReplaceTheOldOnes();

        using var redis = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(_server.ConnectionString);
        using var limit = new CancellationTokenSource(LastResort.Limit);
        while ((await redis.GetDatabase().SortedSetRangeByRankAsync(new StrongKeys("test").Generations(new(1)))).Length != 1)
            await Task.Delay(20, limit.Token); // dropped behind the answer: nobody waits for it
        Assert.False(await redis.GetDatabase().KeyExistsAsync(new StrongKeys("test").Cell(new(1), "0.1", "old")));
    }

    /// <summary>Data received for an abandoned copy is deleted, and so is a log that a copy replaced.</summary>
    [Theory]
    [InlineData(StoreRequestKind.BeginJoin)]
    [InlineData(StoreRequestKind.Fence)]
    [InlineData(StoreRequestKind.Install)]
    public async Task Execute_EndsWhatAJoinReceived_LeavesOnlyTheLog(StoreRequestKind end)
    {
        var life = (await Store.PrepareAsync([new(1)], Cancellation))!;
        await AppendAsync(epoch: 1, after: 0, count: 3);
        await ExecuteAsync(StoreRequestKind.BeginJoin, epoch: 2, r => r with { Attempt = 1 });
        await AppendAsync(epoch: 2, after: 1_000, count: 700);

        if (end == StoreRequestKind.Install)
            await ExecuteAsync(end, epoch: 2, r => r with { Attempt = 1, After = 1_000, Copy = new LogCopy(1_000, new(1), [], 1_000) });
        else await ExecuteAsync(end, epoch: 3, r => r with { Attempt = 1 });

        var left = end == StoreRequestKind.Install ? Enumerable.Range(1_001, 700) : Enumerable.Range(1, 3);
        using var redis = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(_server.ConnectionString);
        using var limit = new CancellationTokenSource(LastResort.Limit);
        while (!(await EntriesAsync()).SetEquals(left.Select(place => $"x{place}")))
            await Task.Delay(20, limit.Token); // deleted behind the answer: nobody waits for it

        async Task<HashSet<string>> EntriesAsync() =>
            [.. (await redis.GetDatabase().HashKeysAsync(new StrongKeys("test").Log(new(1)))).Select(f => (string)f!)
                .Where(f => f[0] is 'x' or 'y' && f.Length > 1)];

        Task AppendAsync(long epoch, long after, int count) => ExecuteAsync(StoreRequestKind.Append, epoch, r => r with
        {
            After = after,
            Entries = [.. Enumerable.Range(1, count).Select(
                i => new LogEntry(new(epoch), after + i, default, Body("x", $"x{after + i}", [], [])))],
        });

        async Task ExecuteAsync(StoreRequestKind kind, long epoch, Func<StoreRequest, StoreRequest> with) =>
            Assert.Equal(LogStatus.Accepted,
                (await Store.ExecuteAsync(
                    new(1), with(new(1, kind, new(epoch), $"n{epoch}") { StoreIncarnation = life }), Cancellation)).Status);
    }

    private protected RedisStrongStore Connect(StoreProcess? server = null)
    {
        var store = new RedisStrongStore(
            new RedisStrongStoreOptions { ConnectionString = (server ?? _server).ConnectionString, CallTimeout = StoreProcess.Patience },
            "test", Site, 4, Arbiter, () => $"life-{Interlocked.Increment(ref _lives)}", NullLogger<RedisStrongStore>.Instance);
        _stores.Add(store);
        return store;
    }

    private protected static async Task<string> ProbeUntilAnsweredAsync(IStrongStore store)
    {
        using var limit = new CancellationTokenSource(LastResort.Limit);
        while (true)
        {
            try
            {
                return await store.ProbeAsync("s", limit.Token);
            }
            catch (StoreException) when (!limit.IsCancellationRequested)
            {
                await Task.Delay(20, limit.Token); // the client library reconnects in its own time
            }
        }
    }

    private async Task RestartAsync(bool loseData = false)
    {
        await _server.KillAsync();
        if (loseData) _server.LoseData();
        await _server.StartAsync();
    }
}

public sealed class RedisStrongStoreTests : ServerStrongStoreTests
{
    private readonly RedisProcess _master;

    public RedisStrongStoreTests() : this(new RedisProcess())
    {
    }

    private RedisStrongStoreTests(RedisProcess master) : base(master) => _master = master;

    /// <summary>
    /// F13: the master's last acknowledged writes may be missing, although the replica has its incarnation marker and flushes before
    /// replying.
    /// </summary>
    [Fact]
    public async Task Probe_ReplicaIsPromoted_IsAnotherLife()
    {
        var life = await Store.ProbeAsync("s", TestContext.Current.CancellationToken);
        await using var replica = new RedisProcess();
        await replica.StartAsync();
        await replica.FollowAsync(_master);
        var store = Connect(replica);
        var refusal = await Assert.ThrowsAsync<StrongStoreRefusedException>(
            () => store.ProbeAsync("s", TestContext.Current.CancellationToken));
        Assert.Contains("replica", refusal.Message, StringComparison.Ordinal);

        await _master.KillAsync();
        await replica.PromoteAsync();

        var next = await ProbeUntilAnsweredAsync(store);
        Assert.NotEqual(life, next);
        Assert.Equal(next, await ProbeUntilAnsweredAsync(Connect(replica)));
    }
}

public sealed class GarnetStrongStoreTests(SharedGarnet garnet) : ServerStrongStoreTests(garnet.Server), IClassFixture<SharedGarnet>;
