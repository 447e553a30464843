using ActiveActive.Operator.Backup;
using ActiveActive.Operator.Stores;
using ActiveActive.Store;
using ActiveActive.Tests;
using ActiveActive.WorldTests.Stores;
using StackExchange.Redis;

namespace ActiveActive.WorldTests.Backup;

/// <summary>O4: a store that has lost replicated state does not pass for a whole one in a backup.</summary>
public sealed class RefillBackupTests() : ReplicatedStoreTests(new RedisProcess())
{
    private static readonly SiteId A = SiteId.Parse("a"), B = SiteId.Parse("b");

    [Fact]
    public async Task Backup_BeforeTheRefillHasEnded_IsRefused()
    {
        await using var store = await ConnectAsync();
        await AssertRefusedAsync("64 partitions", Stream.Null);
        await store.RegisterSiteAsync(new(B, true, default, "test", ""), isNew: true);
        for (var partition = 2; partition < 64; partition++) await store.ReceivedStateAsync(partition, B, 0, store.Incarnation.Value);

        await AssertRefusedAsync("2 partitions", Stream.Null);
        Assert.Equal(2, (await BackUpAsync(Stream.Null, allowsIncomplete: true)).Unfilled);

        for (var partition = 0; partition < 2; partition++) await store.ReceivedStateAsync(partition, B, 0, store.Incarnation.Value);
        Assert.Null((await BackUpAsync(Stream.Null)).Unfilled);
        using var losing = new Meanwhile(() => store.Stores[0].CondemnAsync(store.Incarnation.Value, "a test says so", default));
        await AssertRefusedAsync("a store of site a may have lost data during", losing);
        await AssertRefusedAsync("64 partitions", Stream.Null);
    }

    /// <summary>O13: without replication, no silo ever lists the sites or refills anything.</summary>
    [Fact]
    public async Task Backup_OfARestoredStoreThatNothingReplicates_WaitsForNoRefill()
    {
        var site = new StoreSet(A, Server.ConnectionString, "test");
        await using (var restore = await site[0].BeginRestoreAsync("earlier", TimeProvider.System, default)) await restore.FinishAsync();

        Assert.Null((await BackUpAsync(Stream.Null, allowsIncomplete: true)).Unfilled);
    }

    [Fact]
    public async Task Backup_OfAStoreRestoredFromAnIncompleteOne_IsIncompleteToo()
    {
        var name = Path.Combine(TestFolder.Create(), "site.backup");
        await using (await ConnectAsync())
        await using (var file = File.Create(name))
            await BackUpAsync(file, allowsIncomplete: true);
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"{Server.ConnectionString},allowAdmin=true");
        await redis.GetServers()[0].FlushAllDatabasesAsync();

        var restore = new SiteRestore(A, [new StoreSet(A, Server.ConnectionString, "test")], null, TimeProvider.System);
        await BackupFile.ReadAsync(name, (header, _, records) => restore.RunAsync(header, records(default), default), default);

        Assert.Equal(64, (await BackUpAsync(Stream.Null, allowsIncomplete: true)).Unfilled);
    }

    [Fact]
    public Task Backup_OfAStoreThatWasEmptiedUnnoticed_IsRefused() => AssertRefusedAsync("the store of site a has nothing", Stream.Null);

    [Fact]
    public async Task Backup_OfAServerWithoutTheSilosScripts_IsMade()
    {
        await using (var store = await ConnectAsync())
        {
            await store.RegisterSiteAsync(new(B, true, default, "test", ""), isNew: true);
            for (var partition = 0; partition < 64; partition++) await store.ReceivedStateAsync(partition, B, 0, store.Incarnation.Value);
        }

        await using var redis = await ConnectionMultiplexer.ConnectAsync($"{Server.ConnectionString},allowAdmin=true");
        await redis.GetServers()[0].ScriptFlushAsync();

        Assert.Null((await BackUpAsync(Stream.Null)).Unfilled);
    }

    private async Task AssertRefusedAsync(string why, Stream file) =>
        Assert.StartsWith(why, (await Assert.ThrowsAsync<ConflictException>(() => BackUpAsync(file))).Message, StringComparison.Ordinal);

    private async Task<BackupHeader> BackUpAsync(Stream file, bool allowsIncomplete = false) =>
        (await new SiteBackup(new(A, Server.ConnectionString, "test"), null, new SkippingClock()) { AllowsIncomplete = allowsIncomplete }
            .SaveAsync(file, default)).Header;

    private sealed class Meanwhile(Func<Task> act) : MemoryStream
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => new(act());
    }
}
