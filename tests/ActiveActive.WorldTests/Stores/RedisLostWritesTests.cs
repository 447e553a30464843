using ActiveActive.Arbitration;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.WorldTests.Stores;

/// <summary>G3, G5: the store of replicated state goes back in time, and its server says that nothing has happened.</summary>
public sealed class RedisLostWritesTests() : ReplicatedStoreTests(new RedisProcess())
{
    private RedisProcess Redis => (RedisProcess)Server;

    /// <summary>The lost write is another grain's, and another silo's writes have long made up the number.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Write_StoreLostAnEarlierOne_IsRefusedAndBeginsAnotherIncarnation(bool scriptsSpanPartitions)
    {
        await using var store = await ConnectAsync(options => options.ScriptsSpanPartitions = scriptsSpanPartitions);
        await using var other = await ConnectAsync();
        var before = store.Incarnation.Value;
        await WriteAsync(store, "kept");
        await Redis.RememberAsync();
        await WriteAsync(store, "lost");
        await Redis.GoBackAsync();
        for (var i = 0; i < 3; i++) await WriteAsync(other, $"other-{i}");

        Assert.Equal(GrainCommitStatus.NewIncarnation, await WriteAsync(store, "next"));

        Assert.NotEqual(before, store.Incarnation.Value);
        Assert.Equal(0, (await store.ReadAsync(Grain("next").Key)).Version);
        Assert.Equal(GrainCommitStatus.Committed, await WriteAsync(store, "next"));
    }

    [Fact]
    public async Task Reserve_StoreLostAReservation_GivesNoNumberTwice()
    {
        await using var store = await ConnectAsync();
        await Redis.RememberAsync();
        var lost = await store.ReserveLivesAsync(3, 64);
        await Redis.GoBackAsync();

        var next = await store.ReserveLivesAsync(3, 64) ?? await store.ReserveLivesAsync(3, 64);

        Assert.NotEqual(lost!.Value.Incarnation, next!.Value.Incarnation);
    }

    /// <summary>It has written no grain: the silo that did may be dead.</summary>
    [Fact]
    public async Task Audit_SiloIsIdle_FindsTheLoss()
    {
        await using var store = await ConnectAsync();
        var before = store.Incarnation.Value;
        await Redis.RememberAsync();
        await store.AuditAsync(default);
        await Redis.GoBackAsync();

        await store.AuditAsync(default);

        Assert.NotEqual(before, store.Incarnation.Value);
    }

    [Fact]
    public async Task Read_AfterAFailoverThatWasDeclaredLossless_FindsTheLossFirst()
    {
        await using var proxy = new LyingProxy(Redis);
        await using var store = await ConnectAsync(options =>
            (options.Connection.ConnectionString, options.Connection.Declared) = (proxy.ConnectionString, StoreDurability.PowerLoss));
        var before = store.Incarnation.Value;
        await using var copy = await Redis.LaggingCopyAsync();
        await WriteAsync(store, "lost");

        proxy.MoveTo(copy);
        await Until.HoldsAsync("a read to be answered", async () =>
            (await Record.ExceptionAsync(() => store.ReadAsync(Grain("lost").Key)))?.Message);

        Assert.NotEqual(before, store.Incarnation.Value);
    }

    [Fact]
    public async Task Write_StoreIsBackInAnIncarnationThatEnded_DoesNotContinueIt()
    {
        await using var store = await ConnectAsync();
        var first = store.Incarnation.Value;
        await Redis.RememberAsync();
        await using (var other = await ConnectAsync()) await other.Stores[0].CondemnAsync(first, "a test says so", default);
        await WriteAsync(store, "refused");
        var second = store.Incarnation.Value;
        await Redis.GoBackAsync();

        Assert.Equal(GrainCommitStatus.NewIncarnation, await WriteAsync(store, "next"));

        Assert.DoesNotContain(store.Incarnation.Value, new[] { first, second });
    }

    [Fact]
    public async Task Writes_ManyAtOnceAndNoneIsLost_KeepTheIncarnation()
    {
        await using var store = await ConnectAsync(options => options.BatchSize = 2);
        await using var other = await ConnectAsync();
        var before = store.Incarnation.Value;

        await Task.WhenAll(Enumerable.Range(0, 60).Select(async i =>
        {
            var silo = i % 3 == 0 ? other : store;
            Assert.NotNull(await silo.ReserveLivesAsync(i, 1));
            Assert.Equal(GrainCommitStatus.Committed, await WriteAsync(silo, $"grain-{i}"));
            await silo.AuditAsync(default);
        }));

        Assert.Equal((before, before), (store.Incarnation.Value, other.Incarnation.Value));
    }

    /// <summary>No silo remembers anything, and the copy has every setting and record of its master.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Connect_ProxyFailedOverWhileNoSiloRan_BeginsAnotherIncarnation(bool isStrong)
    {
        await using var proxy = new LyingProxy(Redis);
        var arbiter = new VolatileArbiter();
        var before = await VisitAsync();
        Assert.Equal(before, await VisitAsync());
        await using var copy = await Redis.LaggingCopyAsync();

        proxy.MoveTo(copy);

        Assert.NotEqual(before, await VisitAsync());

        async Task<string> VisitAsync()
        {
            await using var silo = await SiteStoreUser.ConnectAsync(isStrong, proxy.ConnectionString, arbiter, NullLoggerFactory.Instance);
            return await silo.WriteAsync();
        }
    }

    /// <summary>Older code records no history for such a store: an update must not look like a failover.</summary>
    [Fact]
    public async Task Connect_OlderCodeRecordedNoHistory_KeepsTheIncarnation()
    {
        await using var proxy = new LyingProxy(Redis);
        await using var first = await ConnectAsync(options => options.Connection.ConnectionString = proxy.ConnectionString);
        await Redis.ExecuteAsync("HSET", Keys.Identity, "h", $"{new string('7', 40)} ");

        await using var second = await ConnectAsync(options => options.Connection.ConnectionString = proxy.ConnectionString);

        Assert.Equal(first.Incarnation.Value, second.Incarnation.Value);
    }

    /// <summary>Creates a grain of partition 0.</summary>
    private async Task<GrainCommitStatus> WriteAsync(ReplicatedStore store, string grain) => (await store.WriteAsync(0, new GrainWrite
    {
        Key = Grain(grain).Key, Incarnation = store.Incarnation.Value, ExpectedVersion = 0, Name = "w", Schema = 1, State = Bytes("state"),
        Life = "a/i/1", BeginsLife = true, LastDot = 1,
    })).Status;
}
