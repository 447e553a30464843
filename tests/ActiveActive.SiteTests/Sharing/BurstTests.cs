using ActiveActive.Replication;
using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Sharing;

/// <summary>S26, S27: work that nobody would repeat is done, however much of it comes at once.</summary>
public sealed class BurstTests
{
    [Fact]
    public async Task LastSilo_StopsWithMoreSavesThanALogTakesAtOnce_LeavesNothingBehind()
    {
        await using var sites = await SharedSites.StartAsync(("Replication:ComparePeriod", "1d"));
        var keys = Enumerable.Range(0, 600).Select(n => $"{n}").ToArray();
        await Task.WhenAll(keys.Select(key => sites.A.Grains.Script<Declared>(key).ReadAsync(g =>
        {
            g.Page.State.Anything = new string('x', 4_000);
            return g.OnDeactivate = g.IncrementAsync;
        })));
        await sites.A.Grains.Script<PageWorker>("w").ReadAsync(g => g.OnDeactivate = g.IncrementAsync);
        await sites.A.Grains.Script<Habits.Merging>("m")
            .ReadAsync(g => g.OnDeactivate = () => g.Sheet.ChangeAsync(now => { now.Lines.Add("last"); }));

        await sites.A.StopAsync();

        var saved = await Task.WhenAll(keys.Select(key => sites.B.Grains.Script<Declared>(key).ReadAsync(g => g.Page.State.Count)));
        Assert.All(saved, count => Assert.Equal("1", count));
        Assert.Equal("1", await sites.B.Grains.Script<PageWorker>("w").ReadAsync(g => g.Page.State.Count));
        await Until.AnswerAsync(
            "the replicated write", () => sites.B.Grains.Script<Habits.Merging>("m").ReadAsync(g => g.Sheet.Value.Lines.Count),
            n => n == "1");
    }
}
