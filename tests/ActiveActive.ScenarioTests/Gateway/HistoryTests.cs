using System.Text.Json;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Admin.History;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Traffic;
using ActiveActive.World;

namespace ActiveActive.Tests.Gateway;

/// <summary>The console's charts: short spikes stay visible, and missing data is not drawn as zero.</summary>
[Collection<OnShopGateway>]
public sealed class HistoryTests(ShopGateway shop)
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId B = SiteId.Parse("b");

    private readonly string _folder = TestFolder.Create();

    private string File => Path.Combine(_folder, "history.jsonl");

    [Fact]
    public void Day_WithOneBadSample_ShowsItWholeInFewPoints()
    {
        var samples = Enumerable.Range(0, HistoryFile.MostLines + 100)
            .Select(i => Calm(-5 - (10 * i)) with { Sites = [i == 4000 ? new("a", 220, 7, 900, 5000, 36) : new("a", 100, 0, 2, 10, 0)] });

        var day = HistoryDocument.Of(samples, Noon, Sample.Kept);

        var a = Assert.Single(day.Sites);
        Assert.Equal((120, HistoryDocument.MostPoints), (day.StepSeconds, day.At.Count));
        Assert.Equal(
            (110, 7, 900, 5000, 36), (a.Calls.Max(), a.Failures.Max(), a.Milliseconds.Max(), a.LagMilliseconds.Max(), a.Lost.Max()));
    }

    [Fact]
    public void Hour_WhileTheGatewayDidNotRun_HasAGap()
    {
        var hour = HistoryDocument.Of([Calm(-7200), Calm(-35), Calm(-5), Calm(60)], Noon, TimeSpan.FromHours(1));

        Assert.Equal([-30, -20, -10, 0], hour.At.Select(at => at - Noon.ToUnixTimeSeconds()));
        Assert.Equal([100, null, null, 100], hour.Sites[0].Calls);
        Assert.Equal([0, null, null, 0], hour.Sites[0].Lost);
    }

    [Fact]
    public void Lag_WhileNothingArrives_GrowsAndEndsWithTheBacklog()
    {
        var gauge = new LagGauge(A);
        ReplicationDocument[] seen =
        [
            Replication(0, lost: 3, applied: 10, median: 40), Replication(10, lost: 50, applied: 10, median: 40),
            Replication(20, lost: 99, applied: 10, median: 40), Replication(30, lost: 0, applied: 109, median: 27_000),
            Replication(40, lost: 0, applied: 109, median: 27_000), new(Noon.AddSeconds(50), [new(A, null, "silent")]),
        ];

        Assert.Equal([40, 10_000, 20_000, 27_000, 0, null], seen.Select(gauge.Look).ToArray());
    }

    [Theory]
    [InlineData(0, true, 0L)]
    [InlineData(0, false, null)]
    [InlineData(7, false, 7L)]
    public void Loss_ThatIsOnlyALowerBound_IsNeverDrawnAsNone(long total, bool isComplete, long? drawn) =>
        Assert.Equal(drawn, SiteSample.Known(Replication(0, total, 0, 0).Sites[0].Report!.LostIfDied with { IsComplete = isComplete }));

    [Fact]
    public void Marks_OfWhatLastsAndOfWhatCameAndWent_AreOneEach()
    {
        var finder = new MarkFinder(Noon.AddSeconds(-40));
        var policy = PolicyDocument.From(shop.Running.Traffic.Policy) with { Drained = [], Shift = null, Failover = null };
        var shift = new ShiftDocument { Id = "s1", To = "b", Share = [50, 100], Phase = ShiftPhase.Running, Since = Noon.AddSeconds(-33) };
        var lost = new FailoverDocument
        {
            Mode = default, Sites = [new() { Site = "a", Phase = FailoverPhase.Lost, Since = Noon.AddSeconds(-12) }],
        };
        var drill = new DrillRun { Id = "d1", Drill = "silo-loss", Gateway = "g", BeganAt = Noon.AddSeconds(-22), IsPractice = true };
        FaultStatus[] faults = [Fault("old", -300, -290), Fault("short", -28, -26)];

        var history = HistoryDocument.Of(
            [
                Look(-30, policy with { Shift = shift, Drained = ["b"] }, null, faults[..1]),
                Look(-20, policy with { Shift = shift with { Since = Noon.AddSeconds(-24) }, Drained = ["b"] }, drill, faults),
                Look(-10, policy with { Failover = lost }, drill, faults),
                Look(0, policy with { Failover = lost }, drill with { Phase = DrillPhase.Over }, faults),
            ],
            Noon, TimeSpan.FromHours(1));

        Assert.Equal(
            [
                "shift: to site b -33..-10", "drain: site b -30..-10", "fault: pause short -28..-26",
                "drill: silo-loss (practice) -22..0", "fail-over: site a is lost -12..0",
            ],
            history.Marks.Select(m => $"{m.Kind}: {m.Text} {(m.From - Noon).TotalSeconds}..{(m.To - Noon).TotalSeconds}"));

        Sample Look(int at, PolicyDocument seen, DrillRun? run, FaultStatus[] known) =>
            Calm(at) with { Marks = finder.Look(Noon.AddSeconds(at), seen, run, known) };

        static FaultStatus Fault(string name, int since, int until) => new()
        {
            Id = name, Kind = "pause", Target = name, State = "expired", Since = Noon.AddSeconds(since), Until = Noon.AddSeconds(until),
        };
    }

    [Theory]
    [InlineData("\n{\"at\":\"2026-01-01T11:59:45+00:00\",\"sites\":[{\"si")]
    [InlineData("\n{\"at\":\"2026-01-01T11:59:45+00:00\"}")]
    [InlineData("\n{\"at\":\"2026-01-01T11:59:45+00:00\",\"sites\":[null],\"marks\":[]}")]
    [InlineData("\nnull\n\0\0\0\0")]
    public void File_WithADamagedLine_KeepsTheOthers(string damage)
    {
        new HistoryFile(File).Append(Calm(-25));
        System.IO.File.AppendAllText(File, damage);
        new HistoryFile(File).Append(Calm(-5));

        Assert.Equal([Calm(-25).At, Calm(-5).At], new HistoryFile(File).Read().Select(sample => sample.At));
    }

    [Fact]
    public void File_AfterDaysAndRestarts_HasTheLastDayAndAtMostTwo()
    {
        const int Starts = 5;
        var each = (HistoryFile.MostLines / 2) + 1;
        for (var start = 0; start < Starts; start++)
        {
            var file = new HistoryFile(File);
            file.Read();
            for (var i = 0; i < each; i++) file.Append(Calm((start * each) + i));
        }

        var kept = new HistoryFile(File).Read();

        Assert.Equal(Calm((Starts * each) - 1).At, kept[^1].At);
        Assert.InRange(kept.Count, HistoryFile.MostLines, 2 * HistoryFile.MostLines);
    }

    [Fact]
    public async Task Gateway_StartedAgain_TellsWhatItSampledBeforeAndSince()
    {
        var data = Directory.CreateDirectory(Path.Combine(_folder, "data-a")).FullName;
        new HistoryFile(Path.Combine(data, "history.jsonl")).Append(Calm(0) with { At = TimeProvider.System.GetUtcNow().AddHours(-2) });
        await using var gateway = await RunningGateway.StartAsync(shop.Sites, _folder);
        await gateway.WaitForSitesAsync();
        Assert.Equal(200, (await Answer.SendAsync(gateway.Admin, "POST", "/admin/sites/b/drain")).Status);

        await Until.HoldsAsync("the drain to be marked", async () => (await ReadAsync("24h")).Marks.Count > 0 ? null : "no mark");

        var (day, hour) = (await ReadAsync("24h"), await ReadAsync("1h"));
        Assert.Equal(("drain", "site b"), (day.Marks[0].Kind, day.Marks[0].Text));
        Assert.Equal((100, 0), (day.Sites[0].Calls[0], day.Sites[0].Calls[^1]));
        Assert.Equal(["a", "b"], hour.Sites.Select(site => site.Site));
        Assert.DoesNotContain(100, hour.Sites[0].Calls);

        async Task<HistoryDocument> ReadAsync(string last) =>
            (await Answer.SendAsync(gateway.Admin, "GET", $"/admin/history?last={last}")).Body
                .Deserialize(HistoryJson.Default.HistoryDocument)!;
    }

    [Theory]
    [InlineData("25h")]
    [InlineData("10")]
    [InlineData("-01:00:00")]
    [InlineData("yesterday")]
    public async Task History_OfASpanThatIsNotKept_SaysWhatIs(string last)
    {
        var answer = await Answer.SendAsync(shop.Running.Admin, "GET", $"/admin/history?last={last}");

        Assert.Equal(400, answer.Status);
        Assert.Contains("from 1m to 24h", answer.Text("detail"), StringComparison.Ordinal);
    }

    private static Sample Calm(int seconds) => new(Noon.AddSeconds(seconds), [new("a", 100, 0, 2, 10, 0)], []);

    private static ReplicationDocument Replication(int seconds, long lost, long applied, long median)
    {
        var own = new ReplicationReport
        {
            Site = A, Silo = "a-1", At = Noon, Store = new("1", "power-loss", true, 10), Outbox = new(0, 0, 0, 100),
            Parked = new(0, 0, 100, []), Shipped = [], Received = [], SilentSilos = [], Tombstones = new(0, 0, 0),
            LostIfDied = new LossFigures
            {
                Total = lost, OutboxGrains = 0, UnconfirmedEvents = lost, IsComplete = true, PowerLossTakesMore = false,
                ConfirmedMillisecondsAgo = null, Types = [],
            },
        };
        var other = own with { Site = B, Received = [new(A, 0, 0, [new("cart", applied, 0, 0, median, 9 * median, 0)], new(0, 0, 0, 0))] };
        return new(Noon.AddSeconds(seconds), [new(A, own, null), new(B, other, null)]);
    }
}
