using ActiveActive.Simulation.Judging;
using ActiveActive.Simulation.Programs;

namespace ActiveActive.Tests.Simulation;

/// <summary>S12, S26, S27, S30, S31: a small week with a tenth of the bounds. Plain Orleans shows that its count is fair.</summary>
public sealed class WeekTests
{
    private static readonly Tree<Chore> Calm = Day(
        ChoreKind.Calm, new(ChoreKind.Writes, 100, Bytes: 50_000), new(ChoreKind.LongCalls, 500), new(ChoreKind.SlowReminders, 300),
        new(ChoreKind.Placed, 60));

    private static readonly Tree<Chore> Join = Day(ChoreKind.Join, new Chore(ChoreKind.Fields, 300));

    private static readonly Chore[] OfDeploy = [new(ChoreKind.NewClass, 60), new(ChoreKind.NewVersion, 60)];

    private static readonly Chore[] Unawaited =
    [
        new(ChoreKind.Saves, 300, Bytes: 4_000), new(ChoreKind.Workers, 30), new(ChoreKind.Timers, 30), new(ChoreKind.Reminders, 30),
        new(ChoreKind.OneWayCalls, 8, 20), new(ChoreKind.OneWayChains, 8, 20), new(ChoreKind.UnawaitedChains, 8, 20),
        new(ChoreKind.StreamBatches, 8, 10),
    ];

    [Fact]
    public async Task Week_InTwoSites_DoesEachPieceOnce()
    {
        await using var sites = await SitesWeek.StartAsync(new(LastResort.Limit), isTight: true, isPatient: true);

        await ExpectNoFaultAsync(
            sites, Calm, Day(ChoreKind.HandOver, Unawaited), Day(ChoreKind.StopSilo, Unawaited), Join,
            Day(ChoreKind.Deploy, [.. OfDeploy, .. Unawaited]));
    }

    [Fact]
    public async Task Week_OnPlainOrleans_DoesEachPieceOnce()
    {
        await using var plain = new PlainWeek();

        await ExpectNoFaultAsync(
            plain, Day(ChoreKind.Calm, [.. Unawaited.Where(chore => chore.Kind != ChoreKind.Reminders), new(ChoreKind.Placed, 60)]));
    }

    private static Tree<Chore> Day(ChoreKind day, params Chore[] work) =>
        new(new(day), [.. work.Select(chore => new Tree<Chore>(chore, []))]);

    private static async Task ExpectNoFaultAsync(IWeekVenue venue, params Tree<Chore>[] days)
    {
        var faults = await new WeekRun(venue, LastResort.Limit).RunAsync(new(new(ChoreKind.Week), [.. days]));
        Assert.True(faults.Count == 0, WeekJudge.Describe(faults.Values));
    }
}
