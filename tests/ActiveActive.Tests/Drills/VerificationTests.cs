using System.Xml.Linq;
using ActiveActive.Drills.Reports;
using ActiveActive.Drills.Runs;
using ActiveActive.Drills.Verify;
using ActiveActive.Tests.Chaos;
using ActiveActive.World;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Drills;

/// <summary>O3: writes that go on fail no verification, and what was not verified never passes.</summary>
public sealed class VerificationTests
{
    private static readonly string[] Sites = ["a", "b"];

    [Fact]
    public async Task Replicated_AnotherGrainLagsAtEachLook_IsIdentical()
    {
        var found = await CompareAsync((site, look) => [.. Enumerable.Range(0, site == "a" ? look + 1 : look).Select(n => ($"{n}", "x"))]);

        Assert.Equal((0, 0, 2), (found.Differences.Count, found.Busy, found.Passes));
    }

    [Fact]
    public async Task Replicated_OneSiteIsAlwaysAWriteBehind_IsIdentical() =>
        Assert.Equal(2, (await CompareAsync((site, look) => [("hot", $"{look + (site == "a" ? 1 : 0)}")])).Passes);

    [Theory]
    [InlineData(100, 0, 1)]
    [InlineData(60_000, 1, 0)]
    public async Task Replicated_AGrainChangesEverywhereAllTheTime_IsExcusedOnlyWhileReplicationKeepsUp(long lag, int differing, int busy)
    {
        var found = await CompareAsync((site, look) => [("hot", $"{site}{look}")], lag);

        Assert.Equal((differing, busy), (found.Differences.Count, found.Busy));
    }

    [Fact]
    public async Task Replicated_OneSiteStandsStillOrBothAreWrittenTwice_Differs()
    {
        var found = await CompareAsync(
            (site, look) => [("stuck", site == "a" ? $"{look}" : "old"), ("apart", $"{site}{Math.Min(look, 2)}")]);

        Assert.Equal(["apart (state): differs", "stuck (state): differs"], DataVerdicts.Of(found).First);
    }

    [Theory]
    [InlineData("skipped")]
    [InlineData("uncompared")]
    [InlineData("alone")]
    public void Strong_WasNotCompared_FailsInEveryForm(string how)
    {
        var found = new StrongResult { Skipped = how == "skipped" ? "format 1" : null, Sites = { "a", how == "alone" ? "a" : "b" } };
        if (how == "uncompared") found.Uncompared[3] = "nobody owns it";
        var report = new DrillReport { Id = "1", Drill = "x", Verdicts = [DataVerdicts.Of(found)], NotChecked = ["<hubs>"], Left = "old" };

        var (page, suite) = (HtmlReport.Write(report), XElement.Parse(JUnitReport.Write(report)));

        Assert.Contains("<span class=\"bad\">NOT VERIFIED", page, StringComparison.Ordinal);
        Assert.Matches("<li>&lt;hubs&gt;</li>.*was left: old", page);
        Assert.StartsWith("NOT VERIFIED", suite.Descendants("failure").Single().Value, StringComparison.Ordinal);
        Assert.Equal("not checked: <hubs>", suite.Descendants("skipped").Single().Parent!.Attribute("name")!.Value);
    }

    [Fact]
    public void Judge_WithoutReplicatedState_SaysNothingOfIt()
    {
        var run = RecordedRuns.Healthy(1);
        run = run with { Replicated = [], States = [], Strong = [.. run.Strong.Select(o => o with { Client = $"a/gw/{o.Client}" })] };

        var (figures, verdicts) = DrillJudge.Judge(run, new DrillObjectives(), null, null);

        Assert.Equal(2, verdicts.Count);
        Assert.Matches("strong", figures.Single(f => f.Name.StartsWith(DrillJudge.Pause, StringComparison.Ordinal)).Name);
    }

    [Fact]
    public void Missing_WithoutASupervisor_ASiloThatHasNotComeBack()
    {
        var silo = new WorldProcess { Name = "b-1", Site = "b", Kind = "silo", Status = WorldStatus.Up };
        var before = new WorldDocument { Sites = [new() { Site = "b" }], Silos = [silo, silo with { Name = "b-2" }] };
        var lost = before with { Silos = [silo, silo with { Name = "b-2", Status = WorldStatus.Down }] };
        var replaced = lost with { Silos = [.. lost.Silos, silo with { Name = "b-3" }] };

        Assert.Equal("site b has 1 of its 2 silos", MissingParts.FewerSilos(lost, MissingParts.Silos(before)));
        Assert.Null(MissingParts.FewerSilos(replaced, MissingParts.Silos(before)));
    }

    /// <param name="held">What a site has of the first partition at a look, from 0.</param>
    /// <param name="lag">How long writes have been unconfirmed, in milliseconds.</param>
    private static async Task<ReplicatedResult> CompareAsync(Func<string, int, (string Grain, string Hash)[]> held, long lag = 0)
    {
        var (time, looks) = (new Hurried(), Sites.ToDictionary(site => site, _ => 0));
        return await new ReplicatedVerifier(DigestsAsync, _ => Task.FromResult(Status(lag)), Sites, time)
            .RunAsync(TimeSpan.FromSeconds(5), _ => { }, default);

        Task<DigestPage> DigestsAsync(string site, int partition, string after, CancellationToken stop) => Task.FromResult(new DigestPage(
            partition == 0 ? [.. held(site, looks[site]++).Select(one => new StateDigest(one.Grain, "state", one.Hash))] : [], null));
    }

    private static ReplicationDocument Status(long lag) => new(default, [.. Sites.Select(SiteId.Parse).Select(site => new SiteReplication(
        site, new()
        {
            Site = site, Silo = "", At = default, Store = null!, Outbox = new(0, 0, 0, 1), Parked = new(0, 0, 1, []), Shipped = [],
            Received = [], SilentSilos = [], Tombstones = null!,
            LostIfDied = new()
            {
                Total = 1, OutboxGrains = 0, UnconfirmedEvents = 1, IsComplete = true, PowerLossTakesMore = false,
                ConfirmedMillisecondsAgo = 0, Types = [], UnconfirmedMilliseconds = lag,
            },
        }, null))]);

    /// <summary>Every pause passes at once.</summary>
    private sealed class Hurried : FakeTimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Advance(dueTime);
            return System.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
