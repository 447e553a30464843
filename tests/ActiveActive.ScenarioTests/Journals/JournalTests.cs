using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using ActiveActive.Silo.Journals;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Sharing;

namespace ActiveActive.Tests.Journals;

/// <summary>S16: a journaled grain answers as in plain Orleans, at any length, and its confirmed events survive a site.</summary>
public sealed class JournalTests(JournalTests.Fixture fixture) : IClassFixture<JournalTests.Fixture>
{
    private readonly string _key = ScriptedSites.NewKey();

    private ScriptedSites Sites => fixture.Sites;

    private IStateRecords Records => GroupRecordsGrain.Of(Sites.A.Grains, new(0), groups: 1);

    [Theory]
    [InlineData(nameof(LogDiary), 1)]
    [InlineData(nameof(LogDiary), 2)]
    [InlineData(nameof(StateDiary), 3)]
    [InlineData(nameof(DefaultDiary), 4)]
    [InlineData(nameof(CountingDiary), 5)]
    public async Task RandomProgram_FromBothSitesWithHandovers_AnswersAsPlainOrleans(string type, int seed)
    {
        await using var plain = await PlainSilo.StartAsync(silo =>
            new OldDatabase().AddTo(silo, "db").AddMemoryGrainStorageAsDefault().AddJournals());
        var random = new Random(seed);
        for (var step = 0; step < 200; step++)
        {
            var (call, site) = (RandomCall(random), random.Next(2) == 0 ? Sites.A : Sites.B);
            Assert.Equal((step, await call(plain.Grains.Diary(_key, type))), (step, await call(site.Grains.Diary(_key, type))));
            if (step % 70 == 69) await Sites.HandOverAsync();
        }
    }

    [Fact]
    public async Task Log_LargerThanAState_IsKeptAndLeavesNothingWhenCleared()
    {
        var diary = Sites.B.Grains.Diary(_key);
        var before = await diary.DoAsync(g => g.WriteAsync(Enumerable.Range(0, 60).Select(i => Text(i, 100_000))));
        await diary.LeaveAsync();

        Assert.Equal(before, await diary.ReadAsync(g => g.Now));
        Assert.Equal(Text(41, 100_000), await diary.AskAsync(g => g.TextsAsync(41, 42)));
        string[] cells = [.. ((string[])["", "#0", "#59", "#snapshot"]).Select(part => CellOf(diary, part))];
        Assert.All(await Task.WhenAll(cells.Select(Records.ReadAsync)), record => Assert.False(record.Bytes.IsEmpty));
        await diary.DoAsync(g => g.ClearAsync());
        Assert.All(await Task.WhenAll(cells.Select(Records.ReadAsync)), record => Assert.True(record.Bytes.IsEmpty));
    }

    [Fact]
    public async Task Activation_AfterASnapshot_ReplaysOlderEventsOnlyInAnotherBuild()
    {
        var diary = Sites.B.Grains.Diary(_key);
        var before = await FillAndLeaveAsync(diary, _key);
        DiaryView.Applied[_key] = 0;
        Assert.Equal((before, 0), (await diary.ReadAsync(g => g.Now), DiaryView.Applied[_key]));

        var stored = JournalSnapshot.Decode((await Records.ReadAsync(CellOf(diary, "#snapshot"))).Bytes);
        await Records.WriteAsync(CellOf(diary, "#snapshot"), (stored with { Code = 1 }).Encode(), StateRecord.AnyETag);
        await diary.LeaveAsync();
        Assert.Equal((before, 1), (await diary.ReadAsync(g => g.Now), DiaryView.Applied[_key]));
    }

    [Theory]
    [InlineData(nameof(LogDiary))]
    [InlineData(nameof(CarelessDiary))]
    public async Task State_ChangedWithoutAnEvent_IsThatOfItsEventsAfterAnActivation(string type)
    {
        var diary = Sites.B.Grains.Diary(_key, type);
        await diary.ReadAsync(g => g.View.Digest = 7);
        await FillAndLeaveAsync(diary, "first");

        Assert.Equal(await FillAndLeaveAsync(Sites.B.Grains.Diary($"{_key}-untouched"), "first"), await diary.ReadAsync(g => g.Now));
    }

    [Theory]
    [InlineData(nameof(LogDiary), "secret", "1", "changes DiaryView.<Secrets>")]
    [InlineData(nameof(CountingDiary), "plain", "41", "could use the field <Transitions>")]
    public async Task Snapshot_WouldDifferFromAReplay_IsNotMadeAndSaysWhy(string type, string first, string expected, string reason)
    {
        var diary = Sites.B.Grains.Diary(_key, type);
        await FillAndLeaveAsync(diary, first);

        Assert.Equal(expected, await diary.ReadAsync(g => (g as CountingDiary)?.Transitions ?? g.View.Secrets));
        Assert.Contains(reason, fixture.Log.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(typeof(StrongStateTooLargeException))]
    [InlineData(typeof(StateNotKeptException))]
    public async Task Events_OneCannotBeStored_AreAllRefusedAsNotApplied(Type refusal)
    {
        var diary = Sites.B.Grains.Diary(_key);
        IHappening bad = refusal == typeof(StateNotKeptException) ? new Undeclared("bad") : new Happened(Text(0, 5 << 20));

        var error = await Assert.ThrowsAsync(refusal, () => diary.DoAsync(g =>
        {
            g.Raise(new Happened("good"), bad);
            return g.WriteAsync();
        }));

        Assert.Equal(CallOutcome.NotApplied, ((ActiveActiveException)error).Outcome);
        await diary.DoAsync(g => g.WriteAsync("next"));
        Assert.Equal("next", await diary.AskAsync(g => g.TextsAsync(0, g.Now.Version)));
    }

    [Fact]
    public async Task Page_IsDamaged_FailsTheCallsByName()
    {
        var diary = Sites.B.Grains.Diary(_key);
        await diary.DoAsync(g => g.WriteAsync(Text(0, 10_000)));
        await Records.WriteAsync(CellOf(diary, "#0"), [9], StateRecord.AnyETag);
        await diary.LeaveAsync();

        await Assert.ThrowsAsync<StateUnreadableException>(() => diary.ReadAsync(g => g.Now));
    }

    [Theory]
    [InlineData(nameof(LogDiary))]
    [InlineData(nameof(StateDiary))]
    public async Task Journal_OfPlainOrleans_IsImportedOnceAndSurvivesASite(string type)
    {
        var (database, before) = (new OldDatabase(), "");
        await using (var plain = await PlainSilo.StartAsync(silo => database.AddTo(silo, "db").AddJournals()))
            foreach (var key in new[] { "used", "cleared", "bulk" })
                before = await plain.Grains.Diary(key, type).DoAsync(g => g.WriteAsync(Enumerable.Range(0, 50).Select(i => Text(i, 999))));
        await using var sites = await ScriptedSites.StartSharedAsync(silo => database.AddTo(silo, "db").AddJournals());
        var (used, cleared) = (sites.B.Grains.Diary("used", type), sites.B.Grains.Diary("cleared", type));

        Assert.Equal(before, await used.ReadAsync(g => g.Now));
        var after = await used.DoAsync(g => g.WriteAsync("new"));
        await cleared.DoAsync(g => g.ClearAsync());
        var bulk = await sites.B.Services.GetRequiredService<ImportDesk>()
            .ImportAsync($"test.{type}", ["bulk", "none"], TestContext.Current.CancellationToken);
        await sites.LoseAAsync();

        Assert.Equal([after, "(0, 0)"], [await used.ReadAsync(g => g.Now), await cleared.ReadAsync(g => g.Now)]);
        database.Drop();
        Assert.Equal((1, 1, before), (bulk.Taken, bulk.Empty, await sites.B.Grains.Diary("bulk", type).ReadAsync(g => g.Now)));
    }

    /// <summary>The simulation has a grain class of this name, too.</summary>
    [Fact]
    public async Task Import_NameOfTwoClasses_IsRefusedWithTheirTypes()
    {
        await using var sites = await ScriptedSites.StartSharedAsync(silo => new OldDatabase().AddTo(silo, "db").AddJournals());

        var refusal = await Assert.ThrowsAsync<InvalidRequestException>(() => sites.B.Services.GetRequiredService<ImportDesk>()
            .ImportAsync(nameof(LogDiary), ["bulk"], TestContext.Current.CancellationToken));

        Assert.Matches(@"several grain classes .* one of .*test\.LogDiary", refusal.Message);
    }

    [Theory]
    [InlineData(nameof(LogDiary))]
    [InlineData(nameof(DefaultDiary))]
    public async Task Event_RaisedAfterTheGroupHasLeft_FailsItsCall(string type)
    {
        await using var sites = await ScriptedSites.StartSharedAsync(
            silo => silo.AddMemoryGrainStorage("db").AddJournals(), ("Strong:DeactivationTimeout", "00:00:00.1"));
        var (began, left) = (new Signal(), new Signal());
        var late = sites.A.Grains.Diary(_key, type).AskAsync(async g =>
        {
            began.SetResult();
            await left.WaitAsync();
            return await g.TryAsync("late");
        });
        await began.WaitAsync();
        await sites.HandOverAsync();
        left.SetResult();

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => late);
        Assert.Equal("(0, 0)", await sites.B.Grains.Diary(_key, type).ReadAsync(g => g.Now));
    }

    private static string Text(int number, int length) => $"{number}".PadRight(length, '.');

    private static string CellOf(IDiary diary, string part) => StateRecord.CellOf(diary.GetGrainId(), $"{typeof(LogDiary)}{part}");

    private static async Task<string> FillAndLeaveAsync(IDiary diary, string first)
    {
        var now = await diary.DoAsync(g => g.WriteAsync(first));
        foreach (var i in Enumerable.Range(0, 40)) now = await diary.DoAsync(g => g.WriteAsync(Text(i, 1000)));
        await diary.LeaveAsync();
        return now;
    }

    private static Func<IDiary, Task<string>> RandomCall(Random random)
    {
        string[] texts = [.. Enumerable.Range(0, random.Next(1, 5)).Select(_ => Text(random.Next(), 1 << random.Next(14)))];
        var (from, to) = (random.Next(), random.Next());
        return random.Next(100) switch
        {
            < 30 => diary => diary.DoAsync(g => g.WriteAsync(texts)),
            < 35 => diary => diary.DoAsync(g => g.WriteAsync("throw", texts[0])),
            < 45 => diary => diary.AskAsync(async g => string.Concat(await Task.WhenAll(texts.Select(g.TryAsync))) + g.Now),
            < 60 => diary => diary.ReadAsync(g =>
            {
                g.Raise(new Happened(texts[0]));
                return g.Tentative;
            }),
            < 80 => diary => diary.AskAsync(async g =>
            {
                await g.RefreshAsync();
                var range = g.TextsAsync(from % (g.Now.Version + 1) / 2, to % (g.Now.Version + 2));
                return (await Record.ExceptionAsync(() => range))?.GetType().Name ?? await range;
            }),
            < 99 => diary => diary.LeaveAsync(),
            _ => diary => diary.DoAsync(g => g.ClearAsync()),
        };
    }

    public sealed class Fixture : IAsyncLifetime
    {
        internal TestLog Log { get; } = new();

        internal ScriptedSites Sites { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Sites = await ScriptedSites.StartSharedAsync(
            silo => silo.AddMemoryGrainStorage("db").AddJournals().Services.AddSingleton(Log.Of("silo")));

        public async ValueTask DisposeAsync()
        {
            await Sites.DisposeAsync();
            Log.Dispose();
        }
    }
}
