using System.CommandLine;
using System.Diagnostics;
using System.Globalization;

namespace ActiveActive.Simulation.Replicated;

/// <summary><c>replicated</c>: runs schedules until a number or a time is reached, or one breaks.</summary>
internal static class ReplicatedCommand
{
    public static Command Create()
    {
        var (seed, schedules, seconds) = ScheduleOptions.Create(defaultSeconds: double.MaxValue);
        var mutant = new Option<ReplicatedMutant>("--mutant") { Description = "A mistake to plant." };
        var silos = new Option<int>("--silos") { Description = "Silos per site.", DefaultValueFactory = _ => 2 };
        var workers = new Option<int>("--workers") { Description = "Schedules at the same time.", DefaultValueFactory = _ => 1 };
        var tombstones = new Option<bool>("--tombstones")
        { Description = "With grains that are emptied and made again, and collection of tombstones." };
        var memory = new Option<bool>("--memory")
        { Description = "With reads, activations that live long, and silos that are halted, evicted and write on." };
        var known = new Option<bool>("--no-background")
        { Description = "The sites compare what they hold only when something is known to be missing." };
        var taking = new Option<bool>("--no-giving") { Description = "A site that compares takes what it lacks, and gives nothing." };
        var trace = new Option<bool>("--trace") { Description = "Print the events of the first schedule." };
        var command = new Command(
            "replicated", "Replicated state: one-commit writes, shipping, merging, repair.") { seed, schedules, seconds, silos, mutant,
            workers, tombstones, memory, known, taking, trace };
        command.SetAction(result =>
        {
            var options = new ReplicatedOptions(
                result.GetValue(seed), result.GetValue(mutant))
            {
                SilosPerSite = result.GetValue(silos),
                Tombstones = result.GetValue(tombstones), Memory = result.GetValue(memory), Trace = result.GetValue(trace),
                Background = !result.GetValue(known), Gives = !result.GetValue(taking)
            };
            if (!options.Trace) return Campaign(options, result.GetValue(schedules), result.GetValue(seconds), result.GetValue(workers));
            var outcome = ReplicatedSimulation.Run(options);
            foreach (var line in outcome.Trace) Console.Out.WriteLine(line);
            Console.Out.WriteLine(outcome.Violation ?? $"all invariants held, digest {outcome.Digest:x16}");
            return outcome.Violation is null ? 0 : 1;
        });
        return command;
    }

    private static int Campaign(ReplicatedOptions options, int schedules, double seconds, int workers)
    {
        var watch = Stopwatch.StartNew();
        var gate = new Lock();
        var failed = new List<ReplicatedResult>();
        var removed = 0;
        long events = 0, acknowledged = 0, merges = 0, gaps = 0, incarnations = 0;
        var (next, count) = (0, 0);
        Task.WaitAll([.. Enumerable.Range(0, workers).Select(_ => Task.Run(() =>
        {
            while (watch.Elapsed.TotalSeconds < seconds)
            {
                lock (gate)
                {
                    if (failed.Count > 0) return;
                }

                var index = Interlocked.Increment(ref next) - 1;
                if (index >= schedules) return;
                var result = ReplicatedSimulation.Run(options with { Seed = options.Seed + index });
                lock (gate)
                {
                    count++;
                    events += result.Events;
                    acknowledged += result.Acknowledged;
                    merges += result.Merges;
                    removed += result.Removed;
                    gaps += result.Gaps;
                    incarnations += result.Incarnations;
                    if (result.Violation is not null) failed.Add(result);
                }
            }
        }))]);
        Console.Out.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{count} schedules in {watch.Elapsed.TotalSeconds:f1} s ({count / watch.Elapsed.TotalSeconds:f1}/s): {events} events, "
            + $"{acknowledged} writes acknowledged, {merges} merges, {gaps} gaps, {incarnations} stores that lost data, "
            + $"{removed} grains removed."));
        foreach (var failure in failed) Console.Out.WriteLine($"seed {failure.Seed}: {failure.Violation}");
        return failed.Count > 0 || count == 0 ? 1 : 0;
    }
}
