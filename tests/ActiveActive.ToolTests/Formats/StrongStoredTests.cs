using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using ActiveActive.Tests.Silo;
using static ActiveActive.Tests.Formats.FormatSamples;

namespace ActiveActive.Tests.Formats;

/// <summary>A group in format 2 as a store keeps it, and groups of both formats as a backup keeps them.</summary>
public sealed class StrongStoredTests(PrivateRedis redis) : IClassFixture<PrivateRedis>
{
    private static readonly GroupId Group = BackedUpGroup.Id;

    private static BackupRecord[] RecordsInFormatOne =>
    [
        Cell("stock/x", ("p", Bytes("3")), ("s", Bytes(Before)), ("oo1", Result.Record.ToArray())),
        StrongRecords.CellAfter(0, Entry(4, new("stock/x", [], [], Bytes(After)))),
        StrongRecords.CellAfter(0, Entry(5, new("stock/y", [], [], Bytes("new")))),
        StrongRecords.End(0, 5),
    ];

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    /// <summary>With a result from format 1, a patch, a record, a deleted state, an entry, and a copy that is being received.</summary>
    [Fact]
    public async Task Store()
    {
        await using var content = await StoreContent.ConnectAsync(redis.ConnectionString());
        await using var store = BackedUpGroup.Open(redis.ConnectionString(), "shop", new VolatileArbiter());
        var cells = store;
        await store.PrepareAsync([Group], Cancelled);
        LogEntry[] entries =
        [
            Entry(1, new("stock/y", [Result], [], Bytes("new"))),
            Entry(2, new("stock/x", [], [], Bytes(Before)) { Term = Term }),
            Entry(3, new("stock/x", [], [], Patch) { Term = Term, IsPatch = true, Records = [ResultRecord] }),
            Entry(4, new("gone", [], [], default) { Term = Term }),
            Entry(5, new("stock/y", [], [], Bytes("newer")) { Term = Term }),
        ];
        await store.ExecuteAsync(Group, Request(StoreRequestKind.Append) with { Committed = 4, Trim = 4, Entries = entries }, Cancelled);
        await store.ExecuteAsync(Group, Request(StoreRequestKind.Trim) with { Trim = 4 }, Cancelled);
        await cells.ExecuteAsync(Group, StoredBy, new BeginCopy(1, IsFull: false, 4, Term), Cancelled);
        await cells.ExecuteAsync(
            Group, StoredBy, new ReceiveChanges("2000000.1", 6, 7, Term, [new("z", 6, Bytes("z"), [])], []), Cancelled);

        await Capture.HoldsAsync(
            "store-strong-two", 1, await content.ReadAsync(_ => true), ReadAsync,
            $"3 {After} result; 1 new; ; #2000000:1,{Term}:2, True 2000000.1 6 7; stock/y stock/x gone; 4");

        async Task<string> ReadAsync(string captured)
        {
            await content.WriteAsync(captured);
            var page = (await cells.ReadChangesAsync(Group, StoredBy, 0, Cancelled))!;
            var (source, copy) = (page.Source, page.Source.Copy!);
            return $"{await DescribeAsync(store, StoredBy)}; {source.Lineage.Text} {source.IsSound} {copy.Id} {copy.Cursor} {copy.Reach}; "
                + $"{string.Join(' ', page.Cells.Select(cell => cell.Name))}; {page.Batches.Single().Place}";
        }
    }

    /// <summary>Kept for years. Both versions restore to the same.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Backup(int version)
    {
        using var stream = new MemoryStream();
        var header = new BackupHeader { Id = "1f", ServiceId = "shop", Site = "a", BeganAt = default, Groups = 1, Epoch = 7 };
        using var writer = await BackupWriter.CreateAsync(stream, header, compresses: false, Cancelled);
        if (version == 2) await writer.RequireVersionTwoAsync(Cancelled);
        foreach (var record in version == 2 ? RecordsInFormatTwo : RecordsInFormatOne) await writer.WriteAsync(record, Cancelled);
        await writer.CompleteAsync(default, Cancelled);

        await Capture.HoldsAsync(
            version == 2 ? "backup-strong-two" : "backup-strong", version, Printable.WriteLines(stream.ToArray()), RestoreAsync,
            $"4 {After} result; 5 new; ");
    }

    private async Task<string> RestoreAsync(string captured)
    {
        await using var emptied = await StoreContent.ConnectAsync(redis.ConnectionString());
        var arbiter = new VolatileArbiter();
        await using var store = BackedUpGroup.Open(redis.ConnectionString(), "shop", arbiter);
        using var reader = await BackupReader.OpenAsync(new MemoryStream(Printable.Read(captured)), Cancelled);
        var restore = await StrongRestore.BeginAsync(store, arbiter, BackedUpGroup.Site, reader.Header, TimeProvider.System, Cancelled);
        await foreach (var record in reader.ReadAsync(Cancelled)) await restore.WriteAsync(record, Cancelled);
        await restore.FinishAsync([BackedUpGroup.Site], Cancelled);
        var next = StoredBy with { Epoch = new SiteChanges((await arbiter.ViewAsync(Cancelled)).Listing).Groups.Single().Epoch.Next };
        await store.ExecuteAsync(Group, Request(StoreRequestKind.Fence) with { Epoch = next.Epoch }, Cancelled);
        return await DescribeAsync(store, next);
    }

    private static async Task<string> DescribeAsync(DurableStrongStore store, StoreHolder holder)
    {
        var (x, y, gone) = (await ReadAsync("stock/x"), await ReadAsync("stock/y"), await ReadAsync("gone"));
        var records = (await ((ICellStore)store).ReadRecordsAsync(Group, holder, [ResultRecord.Key], Cancelled))!;
        var result = records.Select(r => r.Value).Concat(x.Results.Select(r => r.Value)).Single();
        return $"{x.Place} {Text(x.State)} {Text(result[8..])}; {y.Place} {Text(y.State)}; {Text(gone.State)}";

        async Task<StoredCell> ReadAsync(string name) => (await store.ReadCellAsync(Group, holder, name, Cancelled))!;
    }

    private static StoreRequest Request(StoreRequestKind kind) =>
        new(1, kind, StoredBy.Epoch, StoredBy.Nonce) { StoreIncarnation = StoredBy.Incarnation };
}
