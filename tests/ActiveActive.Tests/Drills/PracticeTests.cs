using System.Diagnostics.Metrics;
using ActiveActive.Drills.Reports;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Tests.Gateway;
using ActiveActive.Traffic;

namespace ActiveActive.Tests.Drills;

/// <summary>Practice makes no fault, and passes for a drill nowhere.</summary>
public sealed class PracticeTests
{
    private static readonly DrillReport Drill = new()
    {
        Id = "1", Drill = "site-loss", Outcome = DrillOutcome.Passed, Figures = [new($"{DrillJudge.Pause} of writes", 0.3, "s")],
    };

    private static readonly DrillReport Practice = Drill with { IsPractice = true };

    [Fact]
    public void Metrics_OfPractice_CountNoPassedDrillAndNoPause()
    {
        using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var meters = services.GetRequiredService<IMeterFactory>();
        var told = new List<string>();
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, self) =>
            {
                if (instrument.Meter.Scope == meters) self.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<long>((_, count, tags, _) => told.AddRange(count > 0 ? [$"{tags[0].Value}"] : []));
        listener.SetMeasurementEventCallback<double>((instrument, _, _, _) => told.Add(instrument.Name));
        listener.Start();
        var metrics = new DrillMetrics(meters, new DrillBoard(Stub<IMultiClusterClient>.Of((_, _) => null!), TimeProvider.System));

        metrics.Over(Practice);
        listener.RecordObservableInstruments();

        Assert.Equal(["practice"], told);
    }

    [Fact]
    public void Reports_OfPractice_SaySoInTheirHead()
    {
        Assert.Contains("<title>site-loss: practice passed</title>", HtmlReport.Write(Practice), StringComparison.Ordinal);
        Assert.Contains("<testsuite name=\"practice site-loss\"", JUnitReport.Write(Practice), StringComparison.Ordinal);
    }
}
