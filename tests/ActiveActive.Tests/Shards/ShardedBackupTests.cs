using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Tests.Shards;

/// <summary>S20: a backup of several stores is of one moment, though they are read one after the other.</summary>
public sealed class ShardedBackupTests
{
    [Fact]
    public async Task Backup_OfStoresThatAreNeverStill_HasNoEffectWithoutItsCause()
    {
        var (arbiter, site, written) = (new VolatileArbiter(), SiteId.Parse("a"), 0);
        await arbiter.CommitAsync(OwnershipOperations.Create([new(0), new(1)], [new(site, "a0")], _ => site), default);
        var stores = new Dictionary<int, IStrongInspection>
        {
            [0] = new Logs(() => Task.FromResult(written)),
            // Between the two reads, a caller writes to the first store and then to this one.
            [1] = new Logs(async () =>
                await new LayoutRecord(arbiter, site).ReadPauseAsync() == ArbiterRevision.Absent ? ++written : written),
        };
        using var file = new MemoryStream();
        using var writer = await BackupWriter.CreateAsync(file, new() { Id = "1", ServiceId = "s", Site = "a", BeganAt = default });

        await StrongBackup.SaveAsync(new ShardedInspection(stores, [0, 1]), site, arbiter, writer, new SkippingClock(), default);
        await writer.CompleteAsync(default);

        using var reader = await BackupReader.OpenAsync(new MemoryStream(file.ToArray()));
        var ends = reader.ReadAsync().Where(record => StrongRecords.KindOf(record) == StrongRecordKind.End).Select(StrongRecords.PlaceOf);
        Assert.Equal([written, written], await ends.ToArrayAsync());
    }

    [Theory, InlineData(20, false), InlineData(int.MaxValue, true)]
    public async Task Backup_OfAClusteredStore_WaitsUntilItIsStill_OrIsMarkedAsTorn(int writes, bool isTorn)
    {
        var (arbiter, site, reads) = (new VolatileArbiter(), SiteId.Parse("a"), 0);
        await arbiter.CommitAsync(OwnershipOperations.Create([new(0), new(1)], [new(site, "a0")], _ => site), default);
        var cluster = new Logs(() => Task.FromResult(Math.Min(++reads, writes))) { SpansGroups = false };
        using var file = new MemoryStream();
        using var writer = await BackupWriter.CreateAsync(file, new() { Id = "1", ServiceId = "s", Site = "a", BeganAt = default });

        await StrongBackup.SaveAsync(cluster, site, arbiter, writer, new SkippingClock(), default);
        await writer.CompleteAsync(default);

        using var reader = await BackupReader.OpenAsync(new MemoryStream(file.ToArray()));
        var ends = reader.ReadAsync().Where(record => StrongRecords.KindOf(record) == StrongRecordKind.End).Select(StrongRecords.PlaceOf);
        Assert.Equal((isTorn ? 2 : 1, isTorn), (await ends.Distinct().CountAsync(), reader.Summary!.IsTorn));
    }

    /// <summary>A store without cells, whose logs are as long as the test says.</summary>
    private sealed class Logs(Func<Task<int>> length) : IStrongInspection
    {
        public bool SpansGroups { get; init; } = true;

        public async Task<LogLook?[]> ReadLogsAsync(int first, long[] known, int bytes, CancellationToken cancellationToken)
        {
            var (last, body) = (await length(), new CommitBody("cell", [], [], new byte[1]).Encode());
            var entries = Enumerable.Range(1, last).Select(place => new LogEntry(new(1), place, default, body));
            return [.. known.Select(had => new LogLook("a0", new(1), "", false, 0, last, last, [.. entries.Where(e => e.Sequence > had)]))];
        }

        public IAsyncEnumerable<IEnumerable<BackupRecord>> ReadCellsAsync(
            GroupId group, string generation, CancellationToken cancellationToken) => AsyncEnumerable.Empty<IEnumerable<BackupRecord>>();

        public IAsyncEnumerable<IEnumerable<BackupRecord>> ReadBatchesAsync(
            GroupId group, string generation, long upTo, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task<bool> IsUsedAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task<LogReply> FenceAsync(GroupId group, StoreRequest fence, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public ValueTask DisposeAsync() => default;
    }
}
