using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Operator.Export;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Replication;
using ActiveActive.Silo;
using ActiveActive.Silo.Export;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Reminders;
using ActiveActive.Tests.Sharing;
using Orleans.Storage;
using static ActiveActive.Tests.Export.MovingOut;

namespace ActiveActive.Tests.Export;

/// <summary>O11: after an export that succeeds, plain Orleans has every write that the sites have acknowledged.</summary>
public sealed class ExportTests
{
    private static readonly TimeSpan Often = TimeSpan.FromMilliseconds(100);

    private readonly MemoryDatabase _database = new();

    [Fact]
    public async Task Export_OfEveryKindOfData_GivesPlainOrleansAllThatWasAcknowledged()
    {
        await using var application = new MovingOut((silo, name) => MemoryDatabase.Add(silo, name, _ => _database));

        await application.RequireRoundTripAsync();
    }

    [Fact]
    public async Task Export_WithDataThatCannotBeCarried_NamesItBeforeItWritesAndGoesOnOnlyIfTold()
    {
        var ofB = new MemoryDatabase();
        await using var application = new MovingOut((silo, name) =>
            MemoryDatabase.Add(silo, name, all => all.GetRequiredService<ISiteIdentity>().Site.Value == "a" ? _database : ofB));
        await application.MoveInAsync();
        var a = application.Sites.A.Grains;
        await IncrementAsync(a, "fine");
        await a.Script<Owned>("k").AskAsync(g => g.IncrementAsync());
        await a.Script<Unnamed>("k").AskAsync(g => g.IncrementAsync());
        await a.Script<Habits.Merging>("k").DoAsync(g => g.Sheet.ChangeAsync(now => { now.Lines.Add("x"); }));
        await a.Script<SavedHere>("k").AskAsync(g => g.IncrementAsync());
        await a.Script<Reduced>("k").AskAsync(g => g.Kept.UpdateAsync(now => now.Raise()));
        await a.Script<Bare>("k").DoAsync(g => g.Services.GetRequiredService<IStrongReminders>().ScheduleAsync(g, "n", "0 0 1 1 *", "UTC"));
        await a.Script<Declared>("handle").DoAsync(g =>
        {
            g.Page.State.Anything = new StrongGrainReminder("n");
            return g.Page.WriteStateAsync();
        });

        var alone = await application.ExportAsync([application.Sites.A]);
        var (plan, refused) = (await application.ExportAsync("--plan"), await application.ExportAsync());

        Assert.Equal((2, 1, 1, 0), (alone.Code, plan.Code, refused.Code, _database.Writes + ofB.Writes));
        Assert.Contains("site b would be left out", alone.Text, StringComparison.Ordinal);
        string[] named =
        [
            "test.Owned, 'sheet' (1,", "test.Unnamed, undeclared states (1,", "test.Merging, 'sheet' (1,", "test.Bare, reminders (1,",
            "test.SavedHere, site-local states (1,", "test.Declared, 'page' (1, such as test.Declared/handle)", "test.Reduced, 'kept' (1,",
        ];
        Assert.All(named, line => Assert.Contains($"not carried in site a: {line}", refused.Text, StringComparison.Ordinal));
        Assert.Equal("2", await IncrementAsync(a, "fine"));

        var partial = await application.ExportAsync("--partial");

        Assert.Equal((0, 1, 1), (partial.Code, _database.Writes, ofB.Writes));
        Assert.Contains("All but the above is exported", partial.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Export_FailsHalfwayAndIsCancelledAfterTheRerun_WritesNothingTwiceAndBringsNothingBack()
    {
        await using var application = new MovingOut((silo, name) => MemoryDatabase.Add(silo, name, _ => _database));
        application.Options.Silos = 2;
        await application.MoveInAsync();
        var (a, b) = (application.Sites.A.Grains, application.Sites.B.Grains);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(key => IncrementAsync(a, $"{key}")));
        await b.Script<MergedAgain>("m").DoAsync(g => g.AddAsync());
        await a.Script<RemindedPlain>("exported").DoAsync(g => g.RegisterOrUpdateReminder("n", TimeSpan.Zero, Often));
        await a.Script<Declared>("timed").ReadAsync(g => g.RegisterGrainTimer(() => g.IncrementAsync(), TimeSpan.Zero, Often));
        await Until.AnswerAsync("a tick", () => CountAsync(a, "timed"), count => count != "False 0");
        _database.MostWrites = 10;

        var failed = await application.ExportAsync();
        _database.MostWrites = int.MaxValue;
        await application.Sites.B.StopAsync();
        await application.Sites.B.StartAsync();
        b = application.Sites.B.Grains;
        var rerun = await application.ExportAsync();

        Assert.Equal((1, 0, 22), (failed.Code, rerun.Code, _database.Writes));
        Assert.Contains("the disk is full", failed.Text, StringComparison.Ordinal);
        await Assert.ThrowsAsync<SiteUnavailableException>(() => b.Script<MergedAgain>("m").DoAsync(g => g.AddAsync()));
        await Assert.ThrowsAsync<SiteUnavailableException>(() => application.Sites.B.Services
            .GetRequiredKeyedService<IGrainStorage>("db").WriteStateAsync("s", GrainId.Create("library", "k"), new GrainState<Sum>(new())));
        var rings = Reminded.RingsOf("exported", "n").Length;

        Assert.Equal(0, (await application.ExportAsync("--cancel")).Code);

        Assert.Equal($"True {_database.Read<Page>("test.Declared/timed/page").Count}", await CountAsync(a, "timed"));
        Assert.False((await Reminded.RingAsync("exported", "n", rings + 1)).IsFromOrleans);
        await b.Script<MergedAgain>("m").DoAsync(g => g.AddAsync());
        await a.Script<Declared>("0").DoAsync(g => g.Page.ClearStateAsync());
        await a.Script<RemindedPlain>("exported").DoAsync(g => g.CancelAsync("n"));
        Assert.Equal(0, (await application.ExportAsync()).Code);
        Assert.Equal((2, 0), (_database.Read<Sum>("test.MergedAgain/m/sum").Count, application.Reminders.Rows.Count));
        Assert.Null(_database.Read<Page>("test.Declared/0/page"));

        await application.ExportAsync("--cancel");
        Assert.Equal("False 0", await CountAsync(a, "0"));
        await a.Script<PageWorker>("1").DoAsync(g => g.IncrementAsync());
        _database.RowOf = (state, grain) => $"{grain.Key}/{state}";
        var writes = _database.Writes;
        var shared = await application.ExportAsync();
        Assert.Equal((1, writes, 0), (shared.Code, _database.Writes, _database.TrialRows));
        Assert.Contains("test.PageWorker, 'page' (1, such as test.PageWorker/1): the provider", shared.Text, StringComparison.Ordinal);

        // No trial finds every way to confuse keys.
        foreach (var key in (string[])["x", "X", "X"]) await IncrementAsync(a, key);
        _database.RowOf = (state, grain) => $"{grain}/{state}".ToUpperInvariant();
        Assert.Contains("Another grain's state may have the same row", (await application.ExportAsync()).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pause_ASiloStartsWithoutTheArbiter_HoldsUntilItIsCancelled()
    {
        await using var application = new MovingOut((silo, name) => MemoryDatabase.Add(silo, name, _ => _database));
        await application.MoveInAsync();
        var (b, stop) = (application.Sites.B, TestContext.Current.CancellationToken);
        var a = application.Sites.A.Memory.Arbiter;
        a.OnCall = change => change?.Writes is [{ Key: OwnershipKeys.Export }] ? ArbiterFault.Refuse : ArbiterFault.None;
        Assert.Contains("may be paused: run this again", (await application.ExportAsync()).Text, StringComparison.Ordinal);
        a.OnCall = null;
        Assert.Equal(0, (await application.ExportAsync()).Code);

        await RestartWithoutArbiterAsync();

        var refusal = await Assert.ThrowsAsync<SiteUnavailableException>(WriteAsync);
        Assert.Contains("paused", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("ExportPause", Concerns());

        b.Memory.Arbiter.OnCall = null;
        await ExportPause.SetAsync(b.Memory.Arbiter, ExportStage.Over, stop);
        await b.Services.GetRequiredService<StrongStateRuntime>().Engine.Locator.RefreshAsync();
        await Until.AnswerAsync("the store to have the cancellation", ReadCopyAsync, stage => stage == ExportStage.Over);
        await RestartWithoutArbiterAsync();

        Assert.Equal("1", await WriteAsync());
        Assert.DoesNotContain("ExportPause", Concerns());

        IEnumerable<string> Concerns() => b.Services.GetRequiredService<Checkup>().Read().Select(concern => concern.Kind);

        Task<string> WriteAsync() => b.Grains.Script<SavedHere>("k").AskAsync(g => g.IncrementAsync());

        async Task RestartWithoutArbiterAsync()
        {
            await b.StopAsync(stop);
            b.Memory.Arbiter.OnCall = _ => ArbiterFault.Refuse;
            await b.StartSiloAsync(0, stop);
        }

        async Task<ExportStage> ReadCopyAsync()
        {
            var copy = new GrainState<StoredPause>(new());
            await b.Services.GetRequiredKeyedService<IGrainStorage>(DefaultStorage.SiteStore)
                .ReadStateAsync("pause", GrainId.Create("aa.export", "0"), copy, stop);
            return copy.State!.Stage;
        }
    }

    [Fact]
    public void Rows_ClaimedByTwoStatesOrByNone_AreDisputedInEachPartThatMetThem()
    {
        var rows = new RowLedger();
        rows.Find("listed", [1, 2, 3]);
        foreach (var (part, row, state) in new[] { ("x", 1u, 10u), ("x", 1u, 10u), ("x", 2u, 20u), ("y", 2u, 21u), ("z", 4u, 40u) })
            rows.Claim(part, row, state);

        Assert.Equal(["listed 3", "x 2", "y 2"], rows.Disputed().Select(part => $"{part.Key} {string.Join(' ', part)}").Order());
    }

    [Fact]
    public void Drain_GrainActivatesAsItCloses_OpensUntilThatHasSaved()
    {
        var drain = new Drain(isForced: false, isClosed: false);
        (long Active, long Begun, bool IsSettled)[] looks =
            [(5, 0, true), (0, 1, true), (0, 1, false), (0, 1, true), (1, 2, true), (0, 2, true), (0, 2, true)];

        var seen = looks.Select(look => $"{drain.Look(look.Active, look.Begun, look.IsSettled, default)}{drain.Stage}");

        Assert.Equal(["Draining", "Draining", "Draining", "Closed", "Draining", "Closed", "TrueClosed"], seen.ToArray());
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Drain_CallersGoOn_GivesUpUnlessItIsForced(bool isForced)
    {
        var drain = new Drain(isForced, isClosed: false);
        drain.Look(1, 1, isSettled: true, default);

        var end = drain.Look(1, 2, isSettled: true, Drain.Patience);

        Assert.Equal<bool?>(isForced ? null : false, end);
        Assert.Equal((isForced, isForced), (drain.WasForced, drain.Stage == ExportStage.Closed));
    }
}

[GrainType($"test.{nameof(SavedHere)}"), SiteLocal]
public sealed class SavedHere([PersistentState("sum")] IPersistentState<Sum> sum) : Scripted
{
    internal async Task<int> IncrementAsync()
    {
        sum.State.Count++;
        await sum.WriteStateAsync();
        return sum.State.Count;
    }
}

[GrainType($"test.{nameof(Reduced)}")]
public sealed class Reduced([StrongState("kept", ImportFrom = Paged.Provider)] IStrongState<Reduced.Hidden> kept) : Scripted
{
    internal IStrongState<Hidden> Kept => kept;

    public sealed class Hidden
    {
        /// <summary>Orleans' JSON writes it, but does not read it.</summary>
        public int Count { get; private set; }

        public int Raise() => ++Count;
    }
}
