using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Operations;
using ActiveActive.Silo.Import;
using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Journals;
using ActiveActive.Traffic;
using Orleans.Streams;
using static ActiveActive.Tests.Export.MovingOut;
using static ActiveActive.Tests.Sharing.MovingIn;

namespace ActiveActive.Tests.Sharing;

/// <summary>S37: on default settings a new grain comes to need no other site, and no state is taken for absent on a guess.</summary>
public sealed class ImportEndTests
{
    [Fact]
    public async Task TwoEmptyDatabases_AreCompleteAtOnce_AlsoForASiloThatStartsAlone()
    {
        await using var sites = await StartAsync(new() { CanList = true }, new() { CanList = true });

        await sites.LoseAAsync();
        await sites.B.ReplaceSiloAsync(0, "b-2", TestContext.Current.CancellationToken);

        Assert.Equal("1", await IncrementAsync(sites.B.Grains, "new"));
        Assert.Equal(0, await sites.B.Grains.GetGrain<IInherits<int>>("generic").SwapAsync(1));
    }

    [Fact]
    public async Task RowsOfOneSite_AreImportedWithoutActivatingAGrain_AndOutliveThatSiteAndBothDatabases()
    {
        MemoryDatabase ofA = new() { CanList = true }, ofB = new() { CanList = true };
        string journal;
        await using (var plain = await PlainSilo.StartAsync(silo => Add(silo, _ => ofA)))
        {
            await Task.WhenAll(Enumerable.Range(0, 30).Select(key => IncrementAsync(plain.Grains, $"{key}")));
            await plain.Grains.Script<Paying>("p").TransactAsync(g => g.AddAsync(1));
            journal = await plain.Grains.Diary("log").DoAsync(g => g.WriteAsync("old"));
            await plain.Grains.Script<Bare>("fan").DoAsync(g => News(g).SubscribeAsync((_, _) => Task.CompletedTask));
        }

        await using var sites = await StartAsync(ofA, ofB, ("Sharing:ImportStatesPerSecond", "20"));
        await Until.TrueAsync("site b to hear of the end", () => NeededByB(sites).All(source => source.Class.ContainsGenericParameters
            || source.Kind == ImportKind.Undeclared));
        Assert.Empty(await sites.B.Grains.GetGrain<IManagementGrain>(0).GetActiveGrains(Pages));
        await sites.LoseAAsync();
        (ofA.IsDown, ofB.IsDown) = (true, true);

        var b = sites.B.Grains;
        foreach (var key in Enumerable.Range(0, 30)) Assert.Equal("True 1", await CountAsync(b, $"{key}"));
        Assert.Equal("1", await IncrementAsync(b, "new"));
        Assert.Equal("11", await b.Script<Paying>("p").TransactAsync(g => g.AddAsync(0)));
        Assert.Equal(journal, await b.Diary("log").ReadAsync(g => g.Now));
        Assert.Equal("1", await b.Script<Bare>("fan").AskAsync(async g => (await News(g).GetAllSubscriptionHandles()).Count));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task TwoDatabases_ThatCannotBeListed_AreAFindingAndFailTheDrillUntilAnOperatorCompletesThem(bool isCompleted)
    {
        await using var sites = await StartAsync(new(), new());
        var finding = await Until.AnswerAsync(
            "a finding", () => Task.FromResult(Find(sites.B, "ImportNeedsSite")), concern => concern is not null);
        Assert.Contains("activeactive import ", finding!.Remedy, StringComparison.Ordinal);
        if (isCompleted) await sites.A.Services.GetRequiredService<ImportDesk>().CompleteAsync($"{Pages}");
        await Until.TrueAsync("site b to hear of it", () =>
        {
            sites.Sites.Advance(TimeSpan.FromSeconds(1));
            return NeededByB(sites).Any(source => source.Grain == Pages) != isCompleted;
        });
        await using var front = await FrontEnds.StartAsync(sites);
        await sites.LoseAAsync();

        var clusters = front.Services.GetRequiredService<IMultiClusterClient>();
        var drill = new DrillNewKeys(clusters, new(sites.B.Id, [sites.A.Id, sites.B.Id]));
        var verdict = await drill.TouchAsync([new("kill", "site:a", 30, null)], TestContext.Current.CancellationToken);
        var refusals = (await sites.B.Grains.GetGrain<INewKeysGrain>(0).TouchAsync()).Refusals;

        Assert.Equal(refusals.Length, verdict!.Violations);
        Assert.Equal(!isCompleted, refusals.Any(refusal => refusal.StartsWith($"{Pages}: site a may have", StringComparison.Ordinal)));
        Assert.Equal(!isCompleted, await Record.ExceptionAsync(() => IncrementAsync(sites.B.Grains, "new")) is SiteUnavailableException);
    }

    [Fact]
    public async Task Database_ThatIsComplete_IsStillHeardAndBringsNothingBack()
    {
        var database = new MemoryDatabase { CanList = true };
        Put(database, "cleared", 5);
        await using var sites = await StartAsync(database, database);
        var a = sites.A.Grains;
        await UntilCompleteAsync(sites.A);
        Put(database, "late", 7);
        database.Put("page", new(Pages, IdSpan.Create("torn")), "{");

        Assert.Equal("True 7", await CountAsync(a, "late"));
        await Assert.ThrowsAsync<SiteUnavailableException>(() => CountAsync(a, "torn"));

        database.IsDown = true;
        Assert.Equal("1", await IncrementAsync(a, "new"));
        await a.Script<Declared>("cleared").DoAsync(g => g.Page.ClearStateAsync());
        database.IsDown = false;
        await sites.DeployAsync();
        Assert.Equal("False 0", await CountAsync(sites.A.Grains, "cleared"));
    }

    [Fact]
    public async Task Row_ChangesAfterItsImport_IsAFinding()
    {
        var database = new MemoryDatabase { CanList = true };
        Put(database, "k", 5);
        await using var sites = await StartAsync(database, database);
        await UntilCompleteAsync(sites.A);
        Assert.Null(Find(sites.A, "OldDatabaseWritten"));

        Put(database, "k", 6);

        await Until.TrueAsync("a finding", () =>
        {
            sites.Sites.Advance(TimeSpan.FromSeconds(2));
            return Find(sites.A, "OldDatabaseWritten") is not null;
        });
    }

    [Fact]
    public async Task Database_ThatIsSlow_IsReadByAllNewGrainsAtOnce()
    {
        const int Grains = 600;
        var (database, reads, allRead) = (new MemoryDatabase(), 0, new TaskCompletionSource());
        await using var sites = await StartAsync(database, database, ("Silo:ResponseTimeout", "00:05:00"));
        database.BeforeRead = () =>
        {
            if (Interlocked.Increment(ref reads) == Grains) allRead.SetResult();
            return allRead.Task;
        };

        var counts = await Task.WhenAll(Enumerable.Range(0, Grains).Select(key => IncrementAsync(sites.A.Grains, $"{key}")));

        Assert.All(counts, count => Assert.Equal("1", count));
        Assert.Equal(Grains, reads);
    }

    private static Concern? Find(TestSite site, string kind) =>
        site.Services.GetRequiredService<Checkup>().Read().FirstOrDefault(concern => concern.Kind == kind);

    private static Task UntilCompleteAsync(TestSite site) => Until.TrueAsync(
        "the import to end", () => site.Services.GetRequiredService<OwnImport>().Known.IsComplete(Paged.Provider, Pages, "page"));
}
