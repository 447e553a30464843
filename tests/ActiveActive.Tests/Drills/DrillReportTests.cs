using System.Xml.Linq;
using ActiveActive.Drills.Anomalies;
using ActiveActive.Drills.Reports;
using ActiveActive.Tests.Chaos;

namespace ActiveActive.Tests.Drills;

/// <summary>What a report says of the data is what the checkers found; an objective that was missed is told as missed.</summary>
public sealed class DrillReportTests
{
    [Fact]
    public void Judge_NothingWentWrong_MeetsEveryObjective()
    {
        for (var seed = 0; seed < 20; seed++)
        {
            var run = RecordedRuns.Healthy(seed);
            var (figures, verdicts) = DrillJudge.Judge(
                run, new DrillObjectives(TimeSpan.FromHours(1), TimeSpan.FromHours(1), 100), null, TimeSpan.Zero);

            Assert.All(figures, f => Assert.True(f.IsMet, $"seed {seed}: {f}"));
            Assert.All(verdicts, v => Assert.Equal(0, v.Violations));
            Assert.Equal(8, verdicts.Count);
            Assert.True(figures.Single(f => f.Name == "writes acknowledged").Value > 50);
        }
    }

    [Theory]
    [InlineData(Anomaly.LostAdd, DrillJudge.Lost)]
    [InlineData(Anomaly.StaleRead, DrillJudge.Lost)]
    [InlineData(Anomaly.Diverged, null)]
    [InlineData(Anomaly.Resurrected, null)]
    public void Judge_SomethingWentWrong_SaysSo(Anomaly anomaly, string? figure)
    {
        var planted = Enumerable.Range(0, 40).Select(seed => AnomalyPlanter.Plant(RecordedRuns.Healthy(seed), anomaly))
            .OfType<ActiveActive.Drills.Runs.RecordedRun>().ToArray();

        Assert.NotEmpty(planted);
        Assert.All(planted, run =>
        {
            var (figures, verdicts) = DrillJudge.Judge(run, new DrillObjectives(), null, null);
            Assert.Contains(verdicts, v => v.Violations > 0 && v.First.Count > 0);
            if (figure is not null) Assert.False(figures.Single(f => f.Name == figure).IsMet);
        });
    }

    [Theory]
    [InlineData(Anomaly.HalfTransfer)]
    [InlineData(Anomaly.DoubledTransfer)]
    public void Judge_WithTransfers_HoldsTheMoneyAgainstThem(Anomaly anomaly)
    {
        var run = RecordedRuns.WithTransactions(1);
        run = run with { Transactions = [], Ledgers = [.. run.Ledgers.Where(l => l.MayOverdraw)] };

        var (figures, verdicts) = DrillJudge.Judge(run, new DrillObjectives(), null, null);
        var (_, broken) = DrillJudge.Judge(AnomalyPlanter.Plant(run, anomaly)!, new DrillObjectives(), null, null);

        Assert.Equal((10, 0), (verdicts.Count, verdicts.Sum(v => v.Violations)));
        Assert.InRange(figures.Single(f => f.Name == "transfers acknowledged").Value, 1, 60);
        Assert.Contains("money", Assert.Single(broken, v => v.Violations > 0).Promise, StringComparison.Ordinal);
    }

    /// <summary>
    /// The callers of a site are told from those of another whose name begins like it, and a site without callers has no pause.
    /// </summary>
    [Fact]
    public void Judge_Pauses_AreThoseOfASitesOwnCallers()
    {
        var run = RecordedRuns.Healthy(1);
        run = run with
        {
            Strong =
            [
                .. run.Strong.Select(o => o with
                {
                    Client = o.Client.StartsWith("final", StringComparison.Ordinal) ? o.Client : $"eu/gw/{o.Client}"
                })
            ],
            Replicated = [.. run.Replicated.Select(o => o with { Client = $"eu-west/gw/{o.Client}" })],
        };

        var pauses = DrillJudge.Judge(run, new DrillObjectives(), null, null).Figures
            .Where(f => f.Name.StartsWith(DrillJudge.Pause, StringComparison.Ordinal)).ToArray();

        Assert.Equal(4, pauses.Length);
        var whole = (run.Header.StoppedAt - run.Header.BeganAt) / (double)run.Header.UnitsPerSecond;
        Assert.Equal(2, pauses.Count(p => p.Value < whole / 2));
    }

    /// <summary>What could not be read is no proof of a loss, and no proof that all is there.</summary>
    [Fact]
    public void Judge_WhatCouldNotBeRead_IsNotLost()
    {
        var run = RecordedRuns.Healthy(1);
        var (figures, verdicts) = DrillJudge.Judge(
            run with { States = [run.States[0], run.States[1] with { Sets = new Dictionary<string, IReadOnlySet<string>>() }] },
            new DrillObjectives(), null, null);

        Assert.Equal(0, figures.Single(f => f.Name == DrillJudge.Lost).Value);
        Assert.False(figures.Single(f => f.Name == "objects that could not be read").IsMet);
        Assert.All(verdicts, v => Assert.Equal(0, v.Violations));
    }

    [Fact]
    public void CallsOverTime_HaveEveryCallOnce()
    {
        var run = RecordedRuns.Healthy(1);
        run = run with
        {
            Header = run.Header with { StoppedAt = Math.Max(run.Strong.Max(o => o.ReturnedAt), run.Replicated.Max(o => o.ReturnedAt)) }
        };

        Assert.Equal(run.Strong.Count + run.Replicated.Count, DrillJudge.CallsOverTime(run).Slices.Sum(s => s[0] + s[1]));
    }

    [Fact]
    public void Html_ShowsWhatHappened_AndTakesNoMarkup()
    {
        var page = HtmlReport.Write(Report(DrillOutcome.Failed) with { Why = "<b>lost</b>" });

        Assert.Contains("&lt;b&gt;lost&lt;/b&gt;", page, StringComparison.Ordinal);
        Assert.DoesNotContain("<b>", page, StringComparison.Ordinal);
        Assert.Contains("missed", page, StringComparison.Ordinal);
        Assert.Contains("kill site:b", page, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Passed", 1)]
    [InlineData("Failed", 1)]
    [InlineData("Aborted", 2)]
    public void JUnit_HasACaseForEachObjectiveAndCheck(string outcome, int failures)
    {
        var suite = XElement.Parse(
            JUnitReport.Write(Report(Enum.Parse<DrillOutcome>(outcome)) with { Why = "a \u0001 control character" }));

        Assert.Equal(($"{failures}", "3"), (suite.Attribute("failures")!.Value, suite.Attribute("tests")!.Value));
        Assert.Equal(failures, suite.Descendants("failure").Count());
    }

    /// <summary>A condition that did not come has no case of its own, and is not passed over.</summary>
    [Fact]
    public void JUnit_FailedWithAllObjectivesMet_HasAFailure()
    {
        var report = Report(DrillOutcome.Failed) with { Figures = [], Verdicts = [], Why = "waited 60 s" };

        Assert.Equal("waited 60 s", XElement.Parse(JUnitReport.Write(report)).Descendants("failure").Single().Value);
    }

    private static DrillReport Report(DrillOutcome outcome) => new()
    {
        Id = "1", Drill = "site-loss", Outcome = outcome, Events = [new(1, DrillEventKind.Fault, "kill site:b")],
        Figures = [new("longest pause", 31, "s", 30), new("writes acknowledged", 10, "")], Verdicts = [new("nothing is lost", 0, [])],
        Calls = [[3, 1], [0, 0]],
    };
}
