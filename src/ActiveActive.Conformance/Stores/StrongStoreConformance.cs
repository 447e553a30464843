using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Conformance;

/// <summary>What every <see cref="IStrongStore"/> does with cells; its logs have a suite of their own. S3, S5, O1.</summary>
public abstract class StrongStoreConformance : IAsyncLifetime
{
    private static readonly GroupId Group = new(1);

    protected IStrongStore Store { get; private set; } = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>An empty store.</summary>
    protected abstract Task<IStrongStore> CreateAsync();

    public async ValueTask InitializeAsync() => Store = await CreateAsync();

    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Trim_CommittedPlaces_MovesThemIntoTheCells()
    {
        var holder = await HoldAsync(1);
        await AppendAsync(holder, 0, ("x", "x1", "op-1"), ("y/:\n", "y2", ""), ("x", "x3", "op-3"));

        var trimmed = await TrimAsync(holder, 2);

        Assert.Equal(2, trimmed.Confirmed);
        Assert.Equal("x 1 x1 [op-1=r-op-1]", Show(await Store.ReadCellAsync(Group, holder, "x", Cancellation)));
        Assert.Equal("y/:\n 2 y2 []", Show(await Store.ReadCellAsync(Group, holder, "y/:\n", Cancellation)));
        await TrimAsync(holder, 3);
        Assert.Equal("x 3 x3 [op-1=r-op-1 op-3=r-op-3]", Show(await Store.ReadCellAsync(Group, holder, "x", Cancellation)));
        Assert.Equal("none 0  []", Show(await Store.ReadCellAsync(Group, holder, "none", Cancellation)));
    }

    [Fact]
    public async Task Trim_EntryForgets_TheResultGoes()
    {
        var holder = await HoldAsync(1);
        await AppendAsync(holder, 0, Body("x", "x1", ["op-1", "op-2"], []), Body("x", "x2", ["op-3"], ["op-1"]));

        await TrimAsync(holder, 2);

        Assert.Equal("x 2 x2 [op-2=r-op-2 op-3=r-op-3]", Show(await Store.ReadCellAsync(Group, holder, "x", Cancellation)));
    }

    [Fact]
    public async Task Read_ByAnybodyButTheHolder_IsAnsweredNothing()
    {
        var old = await HoldAsync(1);
        await AppendAsync(old, 0, ("x", "x1", "op-1"));
        await TrimAsync(old, 1);
        var holder = await HoldAsync(2);

        Assert.Null(await Store.ReadCellAsync(Group, old, "x", Cancellation));
        Assert.Null(await Store.ReadCellsAsync(Group, old, 0, Cancellation));
        Assert.Null(await Store.ReadCellAsync(Group, holder with { Nonce = "other" }, "x", Cancellation));
        Assert.Null(await Store.ReadCellAsync(Group, holder with { Incarnation = "other" }, "x", Cancellation));
        Assert.NotNull(await Store.ReadCellAsync(Group, holder, "x", Cancellation));
    }

    [Fact]
    public async Task Read_ManyAtOnceAndSomeByAFormerHolder_EachGetsItsOwnAnswer()
    {
        var old = await HoldAsync(1);
        await AppendAsync(old, 0, ("c0", "s0", ""), ("c1", "s1", ""), ("c2", "s2", ""));
        await TrimAsync(old, 3);
        var holder = await HoldAsync(2);
        (bool IsHolder, int Cell)[] reads = [.. Enumerable.Range(0, 60).Select(i => (i % 5 != 0, i % 4))];

        var cells = await Task.WhenAll(
            reads.Select(read => Store.ReadCellAsync(Group, read.IsHolder ? holder : old, $"c{read.Cell}", Cancellation)));

        string[] stored = ["c0 1 s0 []", "c1 2 s1 []", "c2 3 s2 []", "c3 0  []"];
        Assert.Equal(
            reads.Select(read => read.IsHolder ? stored[read.Cell] : null), cells.Select(cell => cell is null ? null : Show(cell)));
    }

    [Fact]
    public async Task ReadCells_MoreThanAPage_ComesWhole()
    {
        var holder = await HoldAsync(1);
        await AppendAsync(holder, 0, [.. Enumerable.Range(1, 70).Select(i => Body($"cell-{i:00}", $"s{i}", [$"op-{i}"], []))]);
        await TrimAsync(holder, 70);

        var cells = await ReadAllAsync(holder);

        Assert.Equal(Enumerable.Range(1, 70).Select(i => $"cell-{i:00} {i} s{i} [op-{i}=r-op-{i}]"),
            cells.Select(Show).Order(StringComparer.Ordinal));
    }

    /// <summary>G3 for strong state: a copy replaces what was there, deletions included, and only once it is whole.</summary>
    [Fact]
    public async Task Join_CellsReceivedAndInstalled_ReplaceTheOldOnes()
    {
        var before = await HoldAsync(1);
        await AppendAsync(before, 0, ("old", "o1", "op-1"), ("both", "b2", ""));
        await TrimAsync(before, 2);
        var holder = before with { Epoch = new(2), Nonce = "n2" };
        await RequireAsync(new(1, StoreRequestKind.BeginJoin, holder.Epoch, holder.Nonce) { Attempt = 1 });

        Assert.True(await ReceiveAsync(holder, 1, Cell("both", 7, "b7", "op-7"), Cell("new", 5, "n5")));
        Assert.True(await ReceiveAsync(holder, 1, Cell("both", 7, "b7", "op-6"))); // the rest of its results
        Assert.Equal(["both 2 b2 []", "old 1 o1 [op-1=r-op-1]"],
            (await ReadAllAsync(holder)).Select(Show).Order(StringComparer.Ordinal)); // not touched yet
        Assert.False(await ReceiveAsync(holder, 2, Cell("late", 1, "l")));
        await RequireAsync(new(2, StoreRequestKind.Install, holder.Epoch, holder.Nonce)
        {
            StoreIncarnation = holder.Incarnation, Attempt = 1,
            Copy = new LogCopy(7, new(1), [new(new(2), 8, default, Body("new", "n8", [], []))], 8),
        });

        Assert.Equal(["both 7 b7 [op-6=r-op-6 op-7=r-op-7]", "new 5 n5 []"],
            (await ReadAllAsync(holder)).Select(Show).Order(StringComparer.Ordinal));
        Assert.False(await ReceiveAsync(holder, 1, Cell("late", 1, "l")));
        await AppendAsync(holder, 8, ("new", "n9", ""));
        await TrimAsync(holder, 9);
        Assert.Equal("new 9 n9 []", Show(await Store.ReadCellAsync(Group, holder, "new", Cancellation)));
    }

    /// <summary>A copied cell can be newer than the log it came with; trimming that log does not roll it back.</summary>
    [Fact]
    public async Task Trim_CellIsYounger_StaysAsItIs()
    {
        var holder = (await HoldAsync(1)) with { Epoch = new(2), Nonce = "n2" };
        await RequireAsync(new(1, StoreRequestKind.BeginJoin, holder.Epoch, holder.Nonce) { Attempt = 1 });
        await ReceiveAsync(holder, 1, Cell("x", 3, "x3"));
        LogEntry[] entries = [.. Enumerable.Range(1, 3).Select(i => new LogEntry(new(2), i, default, Body("x", $"x{i}", [$"op-{i}"], [])))];
        await RequireAsync(
            new(2, StoreRequestKind.Install, holder.Epoch, holder.Nonce)
            {
                StoreIncarnation = holder.Incarnation, Attempt = 1,
                Copy = new LogCopy(0, default, entries, 3)
            });
        await AppendAsync(holder, 3, ("y", "y4", ""));

        await TrimAsync(holder, 2);

        Assert.Equal("x 3 x3 [op-1=r-op-1 op-2=r-op-2]", Show(await Store.ReadCellAsync(Group, holder, "x", Cancellation)));
    }

    /// <summary>A trim blocks the store, so it handles one portion, however much is requested.</summary>
    [Fact]
    public async Task Trim_MoreThanAPortion_TakesAPortion()
    {
        var holder = await HoldAsync(1);
        await AppendAsync(holder, 0, [.. Enumerable.Range(1, GroupLog.MaxTrim + 20).Select(i => Body($"cell-{i % 7}", $"s{i}", [], []))]);

        Assert.Equal(GroupLog.MaxTrim, (await TrimAsync(holder, GroupLog.MaxTrim + 20)).Confirmed);
        Assert.Equal(GroupLog.MaxTrim + 20, (await TrimAsync(holder, GroupLog.MaxTrim + 20)).Confirmed);
    }

    /// <summary>G3 for strong state: a busy group regains its second store, however much is written during the copy.</summary>
    [Fact]
    public async Task Install_ThousandsReceivedMeanwhile_TakesThemAll()
    {
        const int Portion = 500;
        var holder = (await HoldAsync(1)) with { Epoch = new(2), Nonce = "n2" };
        await RequireAsync(new(1, StoreRequestKind.BeginJoin, holder.Epoch, holder.Nonce) { Attempt = 1 });
        for (var after = 3; after < 3 + (12 * Portion); after += Portion)
            await AppendAsync(holder, after, [.. Enumerable.Range(after + 1, Portion).Select(i => Body("x", $"x{i}", [], []))]);
        LogEntry[] entries = [new(new(1), 2, default, Body("x", "x2", [], [])), new(new(1), 3, default, Body("x", "x3", [], []))];

        var installed = await RequireAsync(
            new(2, StoreRequestKind.Install, holder.Epoch, holder.Nonce)
            {
                StoreIncarnation = holder.Incarnation, Attempt = 1, After = 3,
                Copy = new LogCopy(1, new(1), entries, 3)
            });

        Assert.Equal(3 + (12 * Portion), installed.Confirmed);
        var log = (await RequireAsync(
            new(3, StoreRequestKind.Fence, holder.Epoch, holder.Nonce) { StoreIncarnation = holder.Incarnation })).Log!;
        Assert.Equal(Enumerable.Range(2, 2 + (12 * Portion)).Select(i => $"{i} x{i}"),
            log.Entries.Select(e => $"{e.Sequence} {Encoding.UTF8.GetString(CommitBody.Decode(e.Body).State.Span)}"));
    }

    [Fact]
    public async Task Prepare_LogHasBeenWrittenTo_IsLeftAsItIs()
    {
        Assert.NotNull(await Store.PrepareAsync([new(1), new(2)], Cancellation));
        Assert.NotNull(await Store.PrepareAsync([new(1), new(2)], Cancellation)); // again, before anybody has held it

        var holder = await HoldAsync(1);
        await AppendAsync(holder, 0, ("x", "x1", ""));

        Assert.Null(await Store.PrepareAsync([new(2), new(1)], Cancellation));
        Assert.Equal(1, (await RequireAsync(
            new(1, StoreRequestKind.Fence, holder.Epoch, holder.Nonce) { StoreIncarnation = holder.Incarnation })).Confirmed);
    }

    internal static byte[] Body(string cell, string state, string[] operations, string[] forgotten) => new CommitBody(
        cell,
        [.. operations.Select(o => new StoredResult(OperationId.Parse(o), Encoding.UTF8.GetBytes($"r-{o}")))],
        [.. forgotten.Select(OperationId.Parse)],
        Encoding.UTF8.GetBytes(state)).Encode();

    private static StoredCell Cell(string name, long place, string state, params string[] operations) =>
        new(name, place, Encoding.UTF8.GetBytes(state),
            [.. operations.Select(
                o => new KeyValuePair<OperationId, ReadOnlyMemory<byte>>(OperationId.Parse(o), Encoding.UTF8.GetBytes($"r-{o}")))]);

    private static string Show(StoredCell? cell) => cell is null
        ? "nothing"
        : $"{cell.Name} {cell.Place} {Encoding.UTF8.GetString(cell.State.Span)} "
        + $"[{string.Join(' ', cell.Results.Select(r => $"{r.Key}={Encoding.UTF8.GetString(r.Value.Span)}")
            .Order(StringComparer.Ordinal))}]";

    private async Task<StoreHolder> HoldAsync(long epoch)
    {
        var incarnation = epoch == 1 ? (await Store.PrepareAsync([Group], Cancellation))! : await Store.ProbeAsync("s", Cancellation);
        var holder = new StoreHolder(incarnation, new(epoch), $"n{epoch}");
        await RequireAsync(new(1, StoreRequestKind.Fence, holder.Epoch, holder.Nonce) { StoreIncarnation = incarnation });
        return holder;
    }

    private Task<LogReply> AppendAsync(StoreHolder holder, long after, params (string Cell, string State, string Operation)[] entries) =>
        AppendAsync(holder, after, [.. entries.Select(e => Body(e.Cell, e.State, e.Operation.Length == 0 ? [] : [e.Operation], []))]);

    private Task<LogReply> AppendAsync(
        StoreHolder holder, long after, params byte[][] bodies) => RequireAsync(new(1, StoreRequestKind.Append, holder.Epoch, holder.Nonce)
        {
            StoreIncarnation = holder.Incarnation,
            After = after,
            Entries = [.. bodies.Select((body, i) => new LogEntry(holder.Epoch, after + 1 + i, default, body))],
            Committed = after + bodies.Length,
            Trim = after + bodies.Length,
        });

    private Task<LogReply> TrimAsync(StoreHolder holder, long upTo) =>
        RequireAsync(new(1, StoreRequestKind.Trim, holder.Epoch, holder.Nonce) { StoreIncarnation = holder.Incarnation, Trim = upTo });

    private Task<bool> ReceiveAsync(StoreHolder holder, long attempt, params StoredCell[] cells) =>
        Store.ReceiveCellsAsync(Group, holder, attempt, cells, Cancellation);

    private async Task<LogReply> RequireAsync(StoreRequest request)
    {
        var reply = await Store.ExecuteAsync(Group, request, Cancellation);
        Assert.Equal(LogStatus.Accepted, reply.Status);
        return reply;
    }

    private async Task<List<StoredCell>> ReadAllAsync(StoreHolder holder)
    {
        var cells = new List<StoredCell>();
        for (long? from = 0; from is { } at;)
        {
            var page = await Store.ReadCellsAsync(Group, holder, at, Cancellation);
            cells.AddRange(page!.Cells);
            from = page.Next;
        }

        return cells;
    }
}
