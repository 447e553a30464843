using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Conformance;

/// <summary>One group in one store, as its holder uses it.</summary>
internal sealed class CellSide(IStrongStore store, StoreHolder holder)
{
    public static readonly GroupId Group = new(1);

    public IStrongStore Store => store;

    public ICellStore Cells => (ICellStore)store;

    public StoreHolder Holder { get; set; } = holder;

    public long Last { get; set; }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<CellSide> HoldAsync(IStrongStore store)
    {
        var side = new CellSide(store, new((await store.PrepareAsync([Group], Cancellation))!, new(1), "n"));
        await side.RequireAsync(side.Request(StoreRequestKind.Fence));
        return side;
    }

    public StoreRequest Request(StoreRequestKind kind) =>
        new(1, kind, Holder.Epoch, Holder.Nonce) { StoreIncarnation = Holder.Incarnation };

    public async Task<LogReply> RequireAsync(StoreRequest request)
    {
        var reply = await store.ExecuteAsync(Group, request, Cancellation);
        Assert.Equal(LogStatus.Accepted, reply.Status);
        return reply;
    }

    /// <summary>Appends the entries that it lacks, and trims all but some.</summary>
    public async Task FollowAsync(CellHistory history, int untrimmed = 0)
    {
        var end = history.Entries.Count;
        foreach (var bodies in history.Entries.Skip((int)Last).Chunk(400).DefaultIfEmpty([]))
        {
            LogEntry[] entries = [.. bodies.Select((body, i) => new LogEntry(Holder.Epoch, Last + 1 + i, default, body))];
            var reach = Last + entries.Length;
            var upTo = Math.Min(reach, end - untrimmed);
            await RequireAsync(Request(StoreRequestKind.Append) with { After = Last, Entries = entries, Committed = reach, Trim = upTo });
            await RequireAsync(Request(StoreRequestKind.Trim) with { Trim = upTo });
            Last = reach;
        }
    }

    /// <summary>Tidies until nothing is left to do.</summary>
    public async Task<CellStanding> TidyAsync(TidyCells tidy)
    {
        while (true)
            if (Assert.IsType<CellStanding>(await Cells.ExecuteAsync(Group, Holder, tidy, Cancellation)) is { HasMore: false } standing)
                return standing;
    }

    /// <summary>Everything that a full copy would get.</summary>
    public async Task<(List<StoredCell> Cells, List<StoredRecord> Records)> ListAsync()
    {
        await TidyAsync(TidyCells.Nothing);
        var (cells, records) = (new List<StoredCell>(), new List<StoredRecord>());
        for (var after = 0L; ;)
        {
            var page = Assert.IsType<ChangePage>(await Cells.ReadChangesAsync(Group, Holder, after, Cancellation));
            cells.AddRange(page.Cells);
            records.AddRange(page.Batches.SelectMany(batch => batch.Records));
            if (page.IsLast) return (cells, [.. records.DistinctBy(record => record.Key)]);
            after = page.UpTo;
        }
    }

    /// <summary>It has exactly the history's states and results, be they listed or looked up.</summary>
    public async Task AssertHoldsAsync(CellHistory history)
    {
        await FollowAsync(history);
        var (cells, records) = await ListAsync();
        Assert.Equal(
            history.States.Where(state => state.Value.Length > 0).Select(state => Show(state.Key, state.Value))
                .Order(StringComparer.Ordinal),
            cells.Where(cell => !cell.IsDeleted).Select(cell => Show(cell.Name, cell.Whole().State)).Order(StringComparer.Ordinal));
        var inCells = cells.SelectMany(cell => cell.Results.Select(r => new StoredRecord(StoredRecord.KeyOf(cell.Name, r.Key), r.Value)));
        Assert.Equal(
            history.Results.Select(r => Show(StoredRecord.KeyOf(r.Key.Cell, r.Key.Id), r.Value.Record)).Order(StringComparer.Ordinal),
            records.Concat(inCells).Select(record => Show(record.Key, record.Value)).Order(StringComparer.Ordinal));
        foreach (var (name, state) in history.States.Take(20))
            Assert.Equal(state, (await store.ReadCellAsync(Group, Holder, name, Cancellation))!.State.ToArray());
        UInt128[] keys = [.. records.Select(record => record.Key).Take(600)];
        Assert.Equal(keys, (await Cells.ReadRecordsAsync(Group, Holder, [7, .. keys], Cancellation))!.Select(record => record.Key));
        var listed = new HashSet<UInt128>();
        for (var after = 0L; await Cells.ReadKeysAsync(Group, Holder, after, Cancellation) is [.., var last] page; after = last.Place)
            listed.UnionWith(page.SelectMany(batch => batch.Keys));
        Assert.Superset(records.Select(record => record.Key).ToHashSet(), listed);
    }

    private static string Show(object name, ReadOnlyMemory<byte> bytes) =>
        $"{name} {bytes.Length} {System.IO.Hashing.XxHash3.HashToUInt64(bytes.Span)}";
}
