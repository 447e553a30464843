using System.Buffers.Binary;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;
using ActiveActive.Store;
using ActiveActive.Tests.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.Backup;

/// <summary>S5, G3: archived operations and patched states in a backup.</summary>
public sealed class GrownStateBackupTests() : ReplicatedStoreTests(new ThrowawayRedis())
{
    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Restore_OfABusyAndLargeGrain_KnowsItsOperationsAndHasItsState()
    {
        List<BackupRecord> records;
        byte[] state;
        await using (var store = await ConnectAsync())
        {
            var grain = new StoredGrain(store, "busy");
            await grain.AddAsync(new string('x', 100_000));
            await grain.CountAsync(0, 2_500);
            // As if the grain had gone on while the archive was copied: the backup lacks these writes.
            await store.Operations.ArchiveAsync(
                grain.Partition, store.Incarnation.Value, ArchivePage.DigestOf(grain.Key), 2_600,
                [new(0, OperationMemory.DigestOf(OperationId.Parse("o2500")), 7, grain.Now.ToUnixTimeMilliseconds())]);
            Assert.NotNull(grain.LastWrite!.Patch);
            (records, state) = (await SaveAsync(), grain.Replica.State.Encode());
        }

        await RestoreAsync(records);

        // What an earlier release makes of them: one grain with its whole state and its own schema, and no retired lives.
        var copy = Assert.Single(records, record => record.Name != "/lives");
        Assert.Equal(state, copy.Find("s")!.Value.ToArray());
        Assert.Equal("3", Text(copy.Find("v")!.Value).Split(' ')[2]);
        Assert.All(records.Except([copy]), record => Assert.Same(LifeSet.Empty, LifeSet.Decode(record.Find("rl")!.Value)));
        await using var restored = await ConnectAsync();
        var again = new StoredGrain(restored, "busy");
        Assert.Equal((0, 1, 2_501), (await again.CountAsync(0, 2_500), await again.CountAsync(2_500, 1), again.Count));
    }

    /// <summary>The clock stands still after the loss, so the retries have the time of the lost operations.</summary>
    [Fact]
    public async Task Restore_AfterAMendThatLostWrites_AppliesTheirRetriesOnce()
    {
        List<BackupRecord> records;
        await using (var store = await ConnectAsync())
        {
            var (grain, mending) = (new StoredGrain(store, "mended"), new StoredGrain(store, "mended", activation: 2));
            grain.Now -= TimeSpan.FromSeconds(1);
            await grain.CountAsync(0, 100);
            grain.Now = mending.Now;
            await grain.CountAsync(100, 1_400);
            mending.Replica.Load();
            mending.Replica.Next(mending.Now);
            mending.Replica.OnRead(
                await store.ReadAsync(grain.Key, Cancelled) with { LostSince = grain.Now.ToUnixTimeMilliseconds() },
                store.Incarnation.Value);
            await mending.AddAsync("mended");
            records = await SaveAsync();
        }

        await RestoreAsync(records);

        await using var restored = await ConnectAsync();
        Assert.Equal(1_400, await new StoredGrain(restored, "mended").CountAsync(0, 1_500));
        Assert.Equal(0, await new StoredGrain(restored, "mended", activation: 2).CountAsync(0, 1_500));
    }

    [Theory]
    [InlineData(1, 1_000_000, 1), InlineData(1, 1_100_000, 2), InlineData(2, 10, 2)]
    public async Task Backup_OfAState_HasVersionTwoOnlyIfEarlierReleasesCannotLoadIt(int format, int letters, int version)
    {
        var pages = new MergedClass(new StateCodec()).Of<Dictionary<int, string>>();
        var state = Causal<MergedValue>.Empty.Mutate(
            new GrainLife(SiteId.Parse("a"), "a0", 1),
            (now, m) => pages.Change(now, _ => new() { [1] = new string('x', letters) }, m, (ClassFormat)format),
            new(1, 0)).State.Encode();
        await using var store = await ConnectAsync();
        var key = store.Keys.Grain("book", "pages").ToString();
        await store.WriteAsync(ReplicatedKeys.PartitionOf("book"), new GrainWrite
        {
            Key = key, Name = "planted", Incarnation = store.Incarnation.Value, ExpectedVersion = 0, Schema = 1, State = state,
            Life = "", LastDot = 0, Digest = GrainDigest.Of(GrainDigest.KeyOf(key), state),
        });

        Assert.Equal(state, Assert.Single(await SaveAsync(version)).Find("s")!.Value.ToArray());
    }

    /// <summary>O4.</summary>
    [Fact]
    public async Task Save_WhileAPartitionWaitsForItsRefill_IsRefused()
    {
        var other = SiteId.Parse("b");
        await using var store = await ConnectAsync();
        await store.RegisterSiteAsync(new(other, true, default, "test", ""), isNew: true);
        for (var partition = 1; partition < 64; partition++) await store.ReceivedStateAsync(partition, other, 0, store.Incarnation.Value);

        await Assert.ThrowsAsync<ConflictException>(() => SaveAsync());

        await store.ReceivedStateAsync(0, other, 0, store.Incarnation.Value);
        Assert.Empty(await SaveAsync());
    }

    private async Task<List<BackupRecord>> SaveAsync(int version = 1)
    {
        using var file = new MemoryStream();
        await using var redis = await ScriptedStore.ConnectAsync(
            new ScriptedStoreOptions { ConnectionString = Server.ConnectionString, CallTimeout = TestStore.Patience }, [],
            new AdmitAny(), NullLogger.Instance, Cancelled);
        using var writer = await BackupWriter.CreateAsync(
            file, new BackupHeader { Id = "b", ServiceId = "test", Site = "a", BeganAt = DateTimeOffset.UnixEpoch }, Cancelled);
        Assert.Empty(await ReplicatedBackup.SaveAsync(redis, "test", writer, Cancelled));
        await writer.CompleteAsync(DateTimeOffset.UnixEpoch, Cancelled);
        Assert.Equal(version, BinaryPrimitives.ReadInt32LittleEndian(file.GetBuffer().AsSpan(8)));
        file.Position = 0;
        using var reader = await BackupReader.OpenAsync(file, Cancelled);
        return await reader.ReadAsync(Cancelled).ToListAsync(Cancelled);
    }

    private async Task RestoreAsync(List<BackupRecord> records)
    {
        await Server.RenewAsync();
        var options = new ReplicatedStoreOptions
        {
            ServiceId = "test",
            Connection = { ConnectionString = Server.ConnectionString, CallTimeout = TestStore.Patience }
        };
        await using var restore = await ReplicatedRestore.BeginAsync(
            options, "b", () => "restored", TimeProvider.System, NullLogger.Instance, Cancelled);
        foreach (var record in records) await restore.WriteAsync(record, Cancelled);
        await restore.FinishAsync(Cancelled);
    }
}
