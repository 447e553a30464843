using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using ActiveActive.Tests.Strong;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Stores;

/// <summary>S2: the store of strong state goes back in time without any sign, and every silo that wrote to it is gone.</summary>
public sealed class RedisLostStrongWritesTests() : StoreServerTests(new RedisProcess())
{
    private static readonly GroupId Group = new(1);
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId B = SiteId.Parse("b");
    private readonly VolatileArbiter _arbiter = new();
    private int _lives;

    private RedisProcess Redis => (RedisProcess)Server;

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task Start_StoreIsBehindWhatTheArbiterHeard_BeginsAnotherLife(bool stopsGracefully, bool goesBack)
    {
        string life;
        await using (var store = Strong())
        {
            life = await BeginAsync(store);
            await Redis.RememberAsync();
            await AppendAsync(store, life, 0);
            if (stopsGracefully) await store.Inner.RecordProgressAsync("a-1", default);
            else await Until.HoldsAsync("a probe to be recorded", async () => await ProbeAsync(store) is null ? "none is" : null);
        }

        if (goesBack) await Redis.GoBackAsync();

        await using var next = Strong();
        Assert.Equal(goesBack, life != await next.ProbeAsync("a-2", default));
    }

    [Fact]
    public async Task Probe_NothingIsWritten_CostsTheArbiterNothing()
    {
        await using var store = Strong();
        await BeginAsync(store);

        for (var i = 0; i < 10; i++) Assert.Null(await ProbeAsync(store));
    }

    /// <summary>The copy lags so little that the arbiter knows of nothing newer. Only the other site's log does.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task TakeOver_OtherStoreHasCommittedMore_ServesNothingAndBeginsAnotherLife(bool goesBack)
    {
        var theirs = new VolatileStrongStore(B);
        var (life, theirLife) = ("", await BeginAsync(theirs));
        await using (var store = Strong())
        {
            life = await BeginAsync(store);
            await AppendAsync(store, life, 0);
            await Redis.RememberAsync();
            await AppendAsync(store, life, 1);
        }

        // The third entry reached only the other store, and was never committed.
        for (var after = 0; after < 3; after++) await AppendAsync(theirs, theirLife, after);
        if (goesBack) await Redis.GoBackAsync();
        await using var next = Strong();
        var fence = new StoreRequest(1, StoreRequestKind.Fence, new(2), "m") { StoreIncarnation = life };

        var failure = await Record.ExceptionAsync(() => new GroupStores(next, A, new LinkToStore(theirs), LastResort.Limit)
            .FenceAsync(Group, fence, [new(A, life), new(B, theirLife)], isStarting: true, default));

        Assert.Equal(goesBack ? typeof(StoreException) : null, failure?.GetType());
        Assert.Equal(goesBack, life != await next.ProbeAsync("a-2", default));
    }

    private static async Task<string> BeginAsync(IStrongStore store)
    {
        var life = (await store.PrepareAsync([Group], default))!;
        await store.ExecuteAsync(Group, new StoreRequest(1, StoreRequestKind.Fence, new(1), "n") { StoreIncarnation = life }, default);
        return life;
    }

    private static async Task AppendAsync(IStrongStore store, string life, long after)
    {
        var append = new StoreRequest(1, StoreRequestKind.Append, new(1), "n")
        {
            StoreIncarnation = life, After = after, Committed = after,
            Entries = [new LogEntry(new(1), after + 1, default, new CommitBody("x", [], [], "state"u8.ToArray()).Encode())],
        };
        var replies = DurableStrongStore.BatchesOf(store, life) is { } batches
            ? await batches.AppendAsync([new(Group, append)], default) : [await store.ExecuteAsync(Group, append, default)];
        Assert.Equal(LogStatus.Accepted, Assert.Single(replies).Status);
    }

    /// <summary>Probes, and returns the probe that the arbiter knows.</summary>
    private async Task<AcknowledgedProbe?> ProbeAsync(RedisStrongStore store)
    {
        await store.ProbeAsync("a-1", default);
        return OwnershipRecords.DecodeStore((await _arbiter.ReadAsync([OwnershipKeys.Store(A)], default)).Entries[0].Value.Span).Probe;
    }

    private RedisStrongStore Strong() => new(
        new RedisStrongStoreOptions { ConnectionString = Server.ConnectionString, CallTimeout = StoreProcess.Patience }, "test", A, 4,
        _arbiter, () => $"life-{Interlocked.Increment(ref _lives)}", NullLogger<RedisStrongStore>.Instance);
}
