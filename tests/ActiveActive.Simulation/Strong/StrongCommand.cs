using System.CommandLine;

namespace ActiveActive.Simulation.Strong;

/// <summary><c>strong</c>: runs schedules until a count or time limit is reached, or one fails.</summary>
internal static class StrongCommand
{
    public static Command Create()
    {
        var (seed, schedules, seconds) = ScheduleOptions.Create(defaultSeconds: double.MaxValue);
        var mutant = new Option<Mutant>("--mutant") { Description = "A mistake to plant." };
        var forgets = new Option<bool>("--arbiter-forgets") { Description = "The arbiter may lose its last transactions." };
        var cells = new Option<bool>("--cells") { Description = "Cells, patches, records, copies and forced takeovers." };
        var grains = new Option<bool>("--grains") { Description = "Calls pass admission, and grains deactivate before a handover." };
        var planned = new Option<bool>("--only-handovers") { Description = "Nothing fails, so with --grains no call may be refused." };
        var stalls = new Option<bool>("--only-stalls") { Description = "Things only stall, so no hold and no activation may end." };
        var outages = new Option<bool>("--outages") { Description = "The other faults come while sites are without the arbiter." };
        var silos = ScheduleOptions.Silos();
        var sites = ScheduleOptions.Sites();
        var groups = new Option<int>("--groups") { Description = "Ownership groups.", DefaultValueFactory = _ => 2 };
        var stores = new Option<int>("--stores") { Description = "Stores per site; not with --cells.", DefaultValueFactory = _ => 1 };
        var workers = ScheduleOptions.Workers();
        var trace = ScheduleOptions.Trace();
        var command = new Command(
            "strong", "Strong state: ownership, fencing, synchronous replication.") { seed, schedules, seconds, silos, groups, mutant,
            forgets, cells, grains, planned, stalls, outages, sites, stores, workers, trace };
        command.SetAction(result =>
        {
            var options = new StrongOptions(result.GetValue(seed), result.GetValue(mutant))
            {
                Sites = result.GetValue(sites),
                SilosPerSite = result.GetValue(silos),
                Groups = result.GetValue(groups),
                Stores = result.GetValue(stores),
                ArbiterForgets = result.GetValue(forgets),
                HasCells = result.GetValue(cells),
                Trace = result.GetValue(trace),
                HasGuests = result.GetValue(grains),
                HasOutages = result.GetValue(outages),
                OnlyStalls = result.GetValue(stalls),
                OnlyHandOvers = result.GetValue(planned),
            };
            if (!options.Trace) return Run(options, result.GetValue(schedules), result.GetValue(seconds), result.GetValue(workers));
            var outcome = StrongSimulation.Run(options);
            foreach (var line in outcome.Trace) Console.Out.WriteLine(line);
            Console.Out.WriteLine(outcome.Violation ?? $"all invariants held, digest {outcome.Digest:x16}");
            return outcome.Violation is null ? 0 : 1;
        });
        return command;
    }

    private static int Run(StrongOptions options, int schedules, double seconds, int workers)
    {
        var totals = new CampaignTotals();
        var elapsed = ScheduleRunner.Run(schedules, seconds, workers, () => totals.HasFailed,
            index => totals.Add(StrongSimulation.Run(options with { Seed = options.Seed + index })));
        Console.Out.WriteLine(totals.Report(elapsed));
        return totals.HasFailed || totals.Schedules == 0 ? 1 : 0;
    }
}
