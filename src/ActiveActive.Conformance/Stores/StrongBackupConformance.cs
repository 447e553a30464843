using System.Buffers.Binary;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Conformance;

/// <summary>A backup of strong state restores what a plain dictionary has, whatever happens while it is read (S2, S5).</summary>
public abstract class StrongBackupConformance
{
    /// <summary>Together some megabytes: a block of the backup is written after every other page.</summary>
    private const int Cells = 800;

    private const int StateBytes = 8 << 10;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    protected abstract string ConnectionString { get; }

    [Fact]
    public async Task Restore_OfFormatTwoUnderWrites_HasEveryStateAndResult()
    {
        await using var group = await FilledAsync(isFormatTwo: true);
        for (var batch = 0; batch < 140; batch++)
        {
            await group.WriteAsync(group.Change(batch, results: batch < 20 ? 500 : 1));
            await group.TrimAsync();
        }

        var seen = group.Last;
        var file = await BackUpAsync(group, times: 4, async () =>
        {
            // Cells get ahead of the reading, and deleted ones vanish, but no entry leaves the log unseen.
            await group.TrimAsync(seen);
            await group.TidyAsync();
            await group.WriteAsync([.. Enumerable.Range(0, 150).Select(_ => group.Any(Cells))]);
            seen = group.Last;
        });

        Assert.Equal((2, 1), (VersionOf(file), await ReadingsAsync(file)));
        await RequireRestoredAsync(group, file);
    }

    [Fact]
    public async Task Backup_ClearedStateAndExpiredResult_AreNotInIt()
    {
        await using var group = await BackedUpGroup.CreateAsync(ConnectionString, isFormatTwo: true);
        await group.WriteAsync(group.Put(0, 100), group.Put(1, 100));
        await group.TrimAsync();
        await group.TidyAsync(expiresResults: true);
        await group.WriteAsync(group.Clear(0));
        await group.TrimAsync();

        var file = await BackUpAsync(group);

        var records = await RecordsAsync(file);
        Assert.Equal(["cell/0001"], records.Select(r => r.Name).Where(name => name.Length > 0));
        Assert.Single(records.SelectMany(r => r.Fields), field => field.Name == "r");
        await RequireRestoredAsync(group, file);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Restore_GroupWasReadAgain_KeepsNothingOfTheFirstReading(bool beginsInFormatTwo)
    {
        await using var group = await FilledAsync(beginsInFormatTwo);

        var file = await BackUpAsync(group, times: 1, async () =>
        {
            group.IsFormatTwo = true;
            await group.WriteAsync(group.Clear(0), group.Change(1), group.Change(Cells - 1));
            await group.TrimAsync();
            await group.TidyAsync();
        });

        Assert.Equal((2, beginsInFormatTwo ? 2 : 1), (VersionOf(file), await ReadingsAsync(file)));
        await RequireRestoredAsync(group, file);
    }

    [Fact]
    public async Task Restore_FormatTwoBeganInTheLogOnly_HasItsPatchesAndResults()
    {
        await using var group = await FilledAsync(isFormatTwo: false);

        var file = await BackUpAsync(group, times: 1, () =>
        {
            group.IsFormatTwo = true;
            return group.WriteAsync(group.Change(0), group.Clear(1), group.Change(Cells - 1));
        });

        Assert.Equal(2, VersionOf(file));
        await RequireRestoredAsync(group, file);
    }

    [Fact]
    public async Task Backup_OfFormatOne_StaysInVersionOneAndRestoresIntoFormatOne()
    {
        await using var group = await FilledAsync(isFormatTwo: false);

        var file = await BackUpAsync(group, times: 2, () => group.WriteAsync([.. Enumerable.Range(0, 50).Select(_ => group.Any(Cells))]));

        Assert.Equal((1, 0), (VersionOf(file), await ReadingsAsync(file)));
        await RequireRestoredAsync(group, file);
    }

    [Fact]
    public async Task Backup_OfFormatOneBesideNewerReplicatedState_RestoresIntoFormatOne()
    {
        await using var group = await BackedUpGroup.CreateAsync(ConnectionString, isFormatTwo: false);
        await group.WriteAsync(group.Put(0, 100));

        await RequireRestoredAsync(group, await BackUpAsync(group, isVersionTwo: true));
    }

    [Fact]
    public async Task Backup_UncommittedEntriesOfManyMegabytes_HasThem()
    {
        await using var group = await BackedUpGroup.CreateAsync(ConnectionString, isFormatTwo: true);
        group.Commits = false;
        for (var cell = 0; cell < 10; cell++) await group.WriteAsync(group.Put(cell, 512 << 10));

        await RequireRestoredAsync(group, await BackUpAsync(group));
    }

    [Fact]
    public async Task Backup_StoreIsMergingACopy_WaitsForIt()
    {
        await using var group = await BackedUpGroup.CreateAsync(ConnectionString, isFormatTwo: true);
        await group.WriteAsync(group.Put(0, 100));
        await group.TrimAsync();
        SetMerging(group.Service, isMerging: true);

        var file = await BackUpAsync(group, time: new OnPause(() => SetMerging(group.Service, isMerging: false)));

        await RequireRestoredAsync(group, file);
    }

    /// <summary>While it is, the one cell is still on its way from the copy.</summary>
    protected virtual void SetMerging(string service, bool isMerging)
    {
        Assert.SkipUnless(StoreKinds.Of(ConnectionString) == StoreKinds.Redis, $"override {nameof(SetMerging)} for this store.");
        using var redis = ConnectionMultiplexer.Connect($"{ConnectionString},syncTimeout=30000");
        var (keys, database) = (new StrongKeys(service), redis.GetDatabase());
        var index = keys.Index(BackedUpGroup.Id, database.HashGet(keys.Log(BackedUpGroup.Id), "sg")!);
        _ = isMerging ? database.SortedSetRemove(index, "cell/0000") : database.SortedSetAdd(index, "cell/0000", 0);
        database.HashSet(keys.Log(BackedUpGroup.Id), "mg", isMerging ? "1.1" : "");
    }

    private async Task<BackedUpGroup> FilledAsync(bool isFormatTwo)
    {
        var group = await BackedUpGroup.CreateAsync(ConnectionString, isFormatTwo);
        foreach (var cells in Enumerable.Range(0, Cells).Chunk(100))
        {
            await group.WriteAsync([.. cells.Select(cell => group.Put(cell, StateBytes))]);
            await group.TrimAsync();
        }

        return group;
    }

    /// <summary>Backs up, and does something each of the first times that a block of records is written.</summary>
    private async Task<byte[]> BackUpAsync(
        BackedUpGroup group, int times = 0, Func<Task>? meanwhile = null, TimeProvider? time = null, bool isVersionTwo = false)
    {
        var options = TestStore.OptionsOf(ConnectionString, StoreDurability.None);
        await using var store = await IStrongStoreProvider.Of(options).InspectAsync(options, group.Service, mayFence: false, Cancelled);
        using var stream = new WatchedStream(() => times-- > 0 ? meanwhile!() : Task.CompletedTask);
        var header = new BackupHeader { Id = "1f", ServiceId = group.Service, Site = "a", BeganAt = default, Groups = 1, Epoch = 1 };
        using var writer = await BackupWriter.CreateAsync(stream, header, Cancelled);
        if (isVersionTwo) await writer.RequireVersionTwoAsync(Cancelled);
        await StrongBackup.SaveAsync(store, BackedUpGroup.Site, group.Arbiter, writer, time ?? TimeProvider.System, Cancelled);
        Assert.True(times <= 0, $"{times} of the writes were not made during the backup");
        await writer.CompleteAsync(default, Cancelled);
        return stream.ToArray();
    }

    /// <summary>Restores twice, as after a failure at the very end.</summary>
    private async Task RequireRestoredAsync(BackedUpGroup group, byte[] file)
    {
        var arbiter = new VolatileArbiter();
        await using var store = BackedUpGroup.Open(ConnectionString, $"{group.Service}-restored", arbiter);
        for (var attempt = 1; attempt <= 2; attempt++)
        {
            using var reader = await BackupReader.OpenAsync(new MemoryStream(file), Cancelled);
            var restore = await StrongRestore.BeginAsync(store, arbiter, BackedUpGroup.Site, reader.Header, new At(attempt), Cancelled);
            await foreach (var record in reader.ReadAsync(Cancelled)) await restore.WriteAsync(record, Cancelled);
            await restore.FinishAsync([BackedUpGroup.Site], Cancelled);
        }

        var restored = new SiteChanges((await arbiter.ViewAsync(Cancelled)).Listing).Groups.Max(record => record.Epoch);
        var holder = new StoreHolder("a0", restored.Next, "next");
        var fence = await store.ExecuteAsync(
            BackedUpGroup.Id, new(1, StoreRequestKind.Fence, holder.Epoch, holder.Nonce) { StoreIncarnation = "a0" }, Cancelled);
        Assert.Equal((group.Last, 0), (fence.Log!.Base, fence.Log.Entries.Count));
        var standing = (await ((ICellStore)store).DescribeAsync(BackedUpGroup.Id, holder, Cancelled))!;
        var isNoted = (await arbiter.ReadAsync([OwnershipKeys.FormatTwo], Cancelled)).Entries[0].Exists;
        Assert.Equal((group.IsFormatTwo, group.IsFormatTwo, group.IsFormatTwo), (standing.IsFormatTwo, standing.IsSound, isNoted));
        Assert.DoesNotContain(BackedUpGroup.Term, standing.Lineage.Text, StringComparison.Ordinal);
        await group.RequireInAsync(store, holder);
    }

    private static int VersionOf(byte[] file) => BinaryPrimitives.ReadInt32LittleEndian(file.AsSpan(8));

    private static async Task<int> ReadingsAsync(byte[] file) => (await RecordsAsync(file)).Count(r => r.Find("b") is not null);

    private static async Task<List<BackupRecord>> RecordsAsync(byte[] file)
    {
        using var reader = await BackupReader.OpenAsync(new MemoryStream(file), Cancelled);
        return await reader.ReadAsync(Cancelled).ToListAsync(Cancelled);
    }

    private sealed class WatchedStream(Func<Task> onRecords) : MemoryStream
    {
        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (buffer.Length == BackupFormat.BlockHead && buffer.Span[0] == BackupFormat.Records) await onRecords();
            await base.WriteAsync(buffer, cancellationToken);
        }
    }

    private sealed class OnPause(Action act) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            act();
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }

    private sealed class At(int second) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddDays(20_000).AddSeconds(second);
    }
}
