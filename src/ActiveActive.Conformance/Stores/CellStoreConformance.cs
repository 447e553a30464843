using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Conformance;

/// <summary>Format 2 of strong state in two stores, judged by what the entries must add up to. S2, S3, S5, F12, F14.</summary>
public abstract class CellStoreConformance : IAsyncLifetime
{
    private readonly TestStore? _server;
    private readonly VolatileArbiter _arbiter = new();
    private readonly List<DurableStrongStore> _stores = [];
    private readonly CellHistory _history = new(1);
    private CellSide _source = null!;
    private CellSide _joiner = null!;

    /// <param name="server">Null for the reference model.</param>
    protected CellStoreConformance(TestStore? server) => _server = server;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        if (_server?.Missing is { } reason) Assert.Skip(reason);
        if (_server is not null) await _server.RenewAsync();
        (_source, _joiner) = (await HoldAsync("a"), await HoldAsync("b"));

        Task<CellSide> HoldAsync(string site) =>
            _server is null ? CellSide.HoldAsync(new VolatileStrongStore(SiteId.Parse(site))) : CellSide.HoldAsync(Connect(site));
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        foreach (var store in _stores) await store.DisposeAsync();
        if (_server is { IsShared: false }) await _server.DisposeAsync();
    }

    [Fact]
    public async Task Trim_PatchesDeletionsAndRecords_AddUp()
    {
        for (var round = 1; round <= 6; round++)
        {
            _history.Churn(10 * round, cells: 6);
            await _source.AssertHoldsAsync(_history);
        }

        Assert.Contains((await _source.ListAsync()).Cells, cell => cell.Patches.Count > 1);
    }

    [Fact]
    public async Task Tidy_DeletedStatesAndExpiredResultsOfBothFormats_LeaveNothing()
    {
        var term = _history.Term;
        _history.Term = null;
        _history.Fill("old", 300, results: 1);
        _history.Write("never written", [], results: 1);
        await _source.FollowAsync(_history);
        _history.Term = term;
        _history.Fill("new", 300, results: 3);
        _history.Now = 2_000;
        foreach (var cell in _history.States.Keys.ToArray()) _history.Write(cell, [], results: cell == "new7" ? 1 : 0);
        await _source.AssertHoldsAsync(_history);

        await _source.TidyAsync(new(999, _source.Last, 100));
        await _source.AssertHoldsAsync(_history);
        await _source.TidyAsync(new(1_000, _source.Last, 100));
        _history.Expire(1_000);
        await _source.AssertHoldsAsync(_history);
        await _source.TidyAsync(new(2_000, _source.Last, 100));

        var (cells, records) = await _source.ListAsync();
        Assert.Equal((0, 0), (cells.Count, records.Count));
        Assert.Empty((await _source.Cells.ReadKeysAsync(CellSide.Group, _source.Holder, 0, Cancellation))!);
    }

    [Fact]
    public async Task Tidy_DeletedStateWasWrittenAgain_KeepsIt()
    {
        _history.Write("x", []);
        await _source.FollowAsync(_history);
        _history.Write("x", [1]);
        await _source.FollowAsync(_history);

        Assert.Equal(0, (await _source.TidyAsync(new(0, 2, 0))).Horizon);

        await _source.AssertHoldsAsync(_history);
    }

    [Fact]
    public async Task Rejoin_FewWritesMissed_SendsOnlyThose()
    {
        await InSyncAsync(cells: 600);
        _history.Write("c1", [1], results: 2);
        _history.Write("c2", []);
        _history.Write("added", [2]);
        _history.Write("in the log", [3]);
        await _source.FollowAsync(_history, untrimmed: 1);
        await _source.TidyAsync(new(0, 0, 100));

        var rejoin = await RejoinAsync(new(_source, _joiner, 1));

        Assert.Equal(("changes", 3), (Assert.Single(rejoin.Begun), rejoin.CellsSent));
    }

    [Fact]
    public async Task Rejoin_DeletionItMissedIsForgotten_IsAFullCopyWithoutThatState()
    {
        await InSyncAsync(cells: 20);
        _history.Write("c2", []);
        await _source.FollowAsync(_history);
        await _source.TidyAsync(new(0, 0, MostGraves: 0));

        Assert.Equal(["full"], (await RejoinAsync(new(_source, _joiner, 1))).Begun);
    }

    [Theory]
    [InlineData(2, 5)]
    [InlineData(5, 5)]
    [InlineData(5, 2)]
    public async Task Rejoin_AfterAForcedTakeOver_DropsWhatOnlyItHad(int lost, int since)
    {
        await InSyncAsync(cells: 20);
        var abandoned = _history.Fork(2);
        abandoned.Fill("lost", lost, results: 1);
        await _joiner.FollowAsync(abandoned);
        _history.Fill("since", since);
        await _source.FollowAsync(_history);

        Assert.Equal(["full"], (await RejoinAsync(new(_source, _joiner, 1))).Begun);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public async Task Rejoin_LinkBreaksLate_LeavesItsCellsAloneAndGoesOnUnderTheNextHolder(int shared)
    {
        await InSyncAsync(shared);
        var before = _history.Fork(2);
        for (var i = 0; i < 320; i++) _history.Write($"c{i}", [.. new byte[20_000], (byte)i]);
        await _source.FollowAsync(_history);
        await Assert.ThrowsAsync<StoreException>(new CellRejoin(_source, _joiner, 1) { BreaksAt = 18 }.RunAsync);
        await _joiner.AssertHoldsAsync(before);
        _source.Holder = _source.Holder with { Epoch = new(2), Nonce = "next" };
        await _source.RequireAsync(_source.Request(StoreRequestKind.Fence));

        var rejoin = await RejoinAsync(new(_source, _joiner, 1));

        Assert.Empty(rejoin.Begun);
        Assert.InRange(rejoin.CellsSent, 1, 220);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public async Task Rejoin_UnderWrites_EndsWithEverything(int shared)
    {
        await InSyncAsync(shared);
        _history.Churn(300, cells: 120);
        await _source.FollowAsync(_history);
        var rounds = 0;

        await RejoinAsync(new(_source, _joiner, 1)
        {
            Meanwhile = () =>
            {
                if (++rounds < 6) _history.Churn(10, cells: 120);
                return _source.FollowAsync(_history);
            },
        });
    }

    [Fact]
    public async Task Rejoin_CellsChangeFasterThanTheyAreCopied_StillEnds()
    {
        await InSyncAsync(cells: 10);
        var (rejoin, rounds) = (default(CellRejoin), 0);
        rejoin = new(_source, _joiner, 1)
        {
            Meanwhile = () =>
            {
                if (rejoin!.IsInstalling) return Task.CompletedTask;
                Assert.True(++rounds < 30, "the copy still chases the writes");
                for (var i = 0; i < 20; i++) _history.Write($"hot{i}", [.. new byte[20_000], (byte)rounds]);
                return _source.FollowAsync(_history);
            },
        };

        await RejoinAsync(rejoin);
    }

    [Fact]
    public async Task Trim_OfLargeEntries_EndsAfterSomeMegabytes()
    {
        for (var i = 0; i < 12; i++)
        {
            _history.Write($"large{i}", new byte[900_000]);
            await _source.FollowAsync(_history, untrimmed: i + 1);
        }

        await _source.FollowAsync(_history);

        Assert.Equal(10, (await _source.TidyAsync(TidyCells.Nothing)).Base);
        await _source.AssertHoldsAsync(_history);
    }

    [Fact]
    public async Task Tidy_CellOfFormatOneWithThousandsOfResults_DropsExactlyTheExpired()
    {
        _history.Term = null;
        for (var i = 0; i < 20; i++)
        {
            _history.Now = 1_000 + (i % 2);
            _history.Write("busy", [(byte)i], results: 500);
        }

        await _source.FollowAsync(_history);

        foreach (var upTo in (long[])[1_000, 4_000_000])
        {
            await _source.TidyAsync(new(upTo, 0, 100));
            _history.Expire(upTo);
            await _source.AssertHoldsAsync(_history);
        }
    }

    [Fact]
    public async Task Rejoin_CellOfFormatOneWithMoreResultsThanACallTakes_ComesInParts()
    {
        _history.Term = null;
        for (var i = 0; i < 30; i++) _history.Write("busy", [(byte)i], results: 500);
        await _source.FollowAsync(_history);

        Assert.InRange((await RejoinAsync(new(_source, _joiner, 1))).LargestCall, 1, 300_000);
    }

    [Fact]
    public async Task Fence_HolderDiedBeforeTheCopyWasMerged_ServesAllOfIt()
    {
        await InSyncAsync(cells: 10);
        _history.Fill("c", 300, results: 1);
        await _source.FollowAsync(_history);
        await Assert.ThrowsAsync<StoreException>(new CellRejoin(_source, _joiner, 1) { DiesAfterInstall = true }.RunAsync);

        _joiner.Holder = _joiner.Holder with { Epoch = new(2), Nonce = "forced" };
        _joiner.Last = (await _joiner.RequireAsync(_joiner.Request(StoreRequestKind.Fence))).Confirmed;

        Assert.Equal(
            _history.States["c299"],
            (await _joiner.Store.ReadCellAsync(CellSide.Group, _joiner.Holder, "c299", Cancellation))!.State.ToArray());
        await _joiner.AssertHoldsAsync(_history);
    }

    [Fact]
    public async Task Copy_LateOrIncompleteOrByADeposedHolder_IsRefused()
    {
        await InSyncAsync(cells: 3);
        Task<CellStanding?> AskAsync(CellRequest request) =>
            _joiner.Cells.ExecuteAsync(CellSide.Group, _joiner.Holder, request, Cancellation);
        Assert.NotNull(await AskAsync(new BeginCopy(2, IsFull: true, 3, "t")));
        Assert.Null(await AskAsync(new BeginCopy(1, IsFull: true, 3, "t")));
        Assert.Null(await AskAsync(new ReceiveChanges("1.1", 3, 3, "t", [], [])));
        Assert.Equal(2, (await AskAsync(new ReceiveChanges("1.2", 2, 3, "t", [], [])))!.Copy!.Cursor);
        await _joiner.RequireAsync(_joiner.Request(StoreRequestKind.BeginJoin) with { Attempt = 2 });
        var install = _joiner.Request(StoreRequestKind.Install) with { Attempt = 2, Completion = new("1.2", 0, Lineage.Empty) };

        foreach (var place in (long[])[2, 3])
            Assert.Equal(
                LogStatus.Gap,
                (await _joiner.Store.ExecuteAsync(CellSide.Group, install with { Copy = new(place, new(1), [], place) }, Cancellation))
                    .Status);

        var deposed = _joiner.Holder;
        _joiner.Holder = deposed with { Epoch = new(2) };
        await _joiner.RequireAsync(_joiner.Request(StoreRequestKind.Fence));
        Assert.Null(await _joiner.Cells.ExecuteAsync(CellSide.Group, deposed, TidyCells.Nothing, Cancellation));
        Assert.Null(await _joiner.Cells.ReadRecordsAsync(CellSide.Group, deposed, [1], Cancellation));
        Assert.Null(await _joiner.Store.ReadCellsAsync(CellSide.Group, _joiner.Holder, 0, Cancellation));
        await _joiner.AssertHoldsAsync(_history);
    }

    private async Task InSyncAsync(int cells)
    {
        _history.Fill("c", cells, results: 1);
        await _source.FollowAsync(_history);
        await _joiner.FollowAsync(_history);
    }

    private async Task<CellRejoin> RejoinAsync(CellRejoin rejoin)
    {
        Assert.True(await rejoin.RunAsync());
        await _joiner.AssertHoldsAsync(_history);
        _history.Churn(10, cells: 120);
        await _joiner.AssertHoldsAsync(_history);
        return rejoin;
    }

    private DurableStrongStore Connect(string site)
    {
        _stores.Add(TestStore.OpenStrong(
            _server!.Options, site, new(_arbiter, SiteId.Parse(site), 4, () => $"life-{site}")));
        return _stores[^1];
    }
}
