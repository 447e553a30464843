using ActiveActive.Testing;
using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Merging;

/// <summary>When a grain sees the other site's writes, and how it hears of them.</summary>
public sealed class MergeAwareTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Merge_WhileNobodyCalls_IsToldInATurnThatShowsIt()
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: Token);
        var (a, b, told) = (sites.A.Grains.Script<Roster>("x"), sites.B.Grains.Script<Roster>("x"), new Signal());
        await b.ReadAsync(g => (g.Names.State, g.OnMerged = () => told.TrySetResult()));

        await a.AskAsync(g => g.CountAsync("ann"));

        await told.WaitAsync();
        Assert.Equal("names: ann", await b.ReadAsync(g => g.Index));
    }

    [Fact]
    public async Task Merge_DuringACall_ShowsOnlyAfterItAndAddsUp()
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: Token);
        var (a, b) = (sites.A.Grains.Script<Roster>("x"), sites.B.Grains.Script<Roster>("x"));
        var (waits, goOn) = (new Signal(), new Signal());
        await a.AskAsync(g => g.CountAsync("ann"));
        Dictionary<string, int>? held = null;
        var slow = a.AskAsync(async g =>
        {
            held = g.Names.State;
            waits.SetResult();
            await goOn.Task;
            return await g.CountAsync("ann");
        });
        await waits.WaitAsync();

        await b.AskAsync(g => g.CountAsync("ann"));
        await sites.SettledAsync(Token);
        goOn.SetResult();

        Assert.Equal("2", await slow);
        Assert.Equal("(3, True, names: ann)", await a.ReadAsync(g => (held!["ann"], ReferenceEquals(held, g.Names.State), g.Index)));
    }

    [Fact]
    public async Task Etag_InTwoSites_IsTheSameOnlyForTheSameWrites()
    {
        await using var sites = await TwoSites.StartAsync(cancellationToken: Token);
        Script<Roster>[] both = [sites.A.Grains.Script<Roster>("x"), sites.B.Grains.Script<Roster>("x")];
        async Task<int> CountEtagsAsync() =>
            (await Task.WhenAll(both.Select(grain => grain.ReadAsync(g => g.Names.Etag)))).Distinct().Count();
        sites.Cut();
        await Task.WhenAll(both[0].AskAsync(g => g.CountAsync("ann")), both[1].AskAsync(g => g.CountAsync("bob")));
        Assert.Equal(2, await CountEtagsAsync());

        sites.Heal();
        await sites.SettledAsync(Token);

        Assert.Equal(1, await CountEtagsAsync());
    }

    [Fact]
    public async Task Handler_ThatThrows_IsLoggedAndFailsNoCall()
    {
        using var log = new TestLog();
        await using var sites = await TwoSites.StartAsync(options: new() { Log = log.Of("silo") }, cancellationToken: Token);
        var (a, b) = (sites.A.Grains.Script<Roster>("x"), sites.B.Grains.Script<Roster>("x"));
        await b.ReadAsync(g => g.OnMerged = () => throw new InvalidOperationException());

        await a.AskAsync(g => g.CountAsync("ann"));
        await sites.SettledAsync(Token);

        Assert.Equal("2", await b.AskAsync(g => g.CountAsync("ann")));
        Assert.Single(log.Lines, line => line.Contains("OnMergedAsync threw", StringComparison.Ordinal));
        Assert.DoesNotContain(log.Lines, line => line.Contains("and a timer", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Grain_WithATimerOrObservers_IsWarnedOfOnce()
    {
        using var log = new TestLog();
        await using var sites = await TwoSites.StartAsync(options: new() { Log = log.Of("silo") }, cancellationToken: Token);

        foreach (var key in new[] { "x", "y" })
        {
            var (grain, ticked) = (sites.A.Grains.Script<Pinboard>(key), new Signal());
            await grain.ReadAsync(
                g => g.RegisterGrainTimer(() => Task.FromResult(ticked.TrySetResult()), TimeSpan.Zero, TimeSpan.FromDays(1)));
            await ticked.WaitAsync();
            await grain.ReadAsync(_ => "the tick has ended");
        }

        Assert.Single(log.Lines, line => line.Contains("Pinboard has replicated state and a timer", StringComparison.Ordinal));
        Assert.Single(log.Lines, line => line.Contains("takes observers in WatchAsync", StringComparison.Ordinal));
    }
}
