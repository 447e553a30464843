using System.Collections.Concurrent;
using System.CommandLine;
using System.Globalization;

namespace ActiveActive.Simulation.Replicated;

/// <summary><c>replicated</c>: runs schedules until a count or time limit is reached, or one fails.</summary>
internal static class ReplicatedCommand
{
    public static Command Create()
    {
        var (seed, schedules, seconds) = ScheduleOptions.Create(defaultSeconds: double.MaxValue);
        var mutant = new Option<ReplicatedMutant>("--mutant") { Description = "A mistake to plant." };
        var silos = ScheduleOptions.Silos();
        var sites = ScheduleOptions.Sites();
        var workers = ScheduleOptions.Workers();
        var tombstones = new Option<bool>("--tombstones")
        { Description = "With grains that are emptied and made again, and collection of tombstones." };
        var memory = new Option<bool>("--memory")
        { Description = "With reads, activations that live long, and silos that are halted, evicted and write on." };
        var busy = new Option<bool>("--busy") { Description = "With operations that leave the ring, and states that are patched." };
        var known = new Option<bool>("--no-background")
        { Description = "The sites compare what they hold only when something is known to be missing." };
        var taking = new Option<bool>("--no-giving") { Description = "A site that compares takes what it lacks, and gives nothing." };
        var trace = ScheduleOptions.Trace();
        var command = new Command(
            "replicated", "Replicated state: one-commit writes, shipping, merging, repair.") { seed, schedules, seconds, silos, mutant,
            sites, workers, tombstones, memory, busy, known, taking, trace };
        command.SetAction(result =>
        {
            var options = new ReplicatedOptions(
                result.GetValue(seed), result.GetValue(mutant))
            {
                Sites = result.GetValue(sites), SilosPerSite = result.GetValue(silos),
                Tombstones = result.GetValue(tombstones), Memory = result.GetValue(memory), Trace = result.GetValue(trace),
                Busy = result.GetValue(busy), Background = !result.GetValue(known), Gives = !result.GetValue(taking)
            };
            if (!options.Trace) return Run(options, result.GetValue(schedules), result.GetValue(seconds), result.GetValue(workers));
            var outcome = ReplicatedSimulation.Run(options);
            foreach (var line in outcome.Trace) Console.Out.WriteLine(line);
            Console.Out.WriteLine(outcome.Violation ?? $"all invariants held, digest {outcome.Digest:x16}");
            return outcome.Violation is null ? 0 : 1;
        });
        return command;
    }

    private static int Run(ReplicatedOptions options, int schedules, double seconds, int workers)
    {
        var gate = new Lock();
        var failed = new ConcurrentQueue<ReplicatedResult>();
        long count = 0, events = 0, acknowledged = 0, merges = 0, removed = 0, gaps = 0, incarnations = 0;
        var elapsed = ScheduleRunner.Run(schedules, seconds, workers, () => !failed.IsEmpty, index =>
        {
            var result = ReplicatedSimulation.Run(options with { Seed = options.Seed + index });
            if (result.Violation is not null) failed.Enqueue(result);
            lock (gate)
            {
                count++;
                events += result.Events;
                acknowledged += result.Acknowledged;
                merges += result.Merges;
                removed += result.Removed;
                gaps += result.Gaps;
                incarnations += result.Incarnations;
            }
        });
        Console.Out.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{count} schedules in {elapsed.TotalSeconds:f1} s ({count / elapsed.TotalSeconds:f1}/s): {events} events, "
            + $"{acknowledged} writes acknowledged, {merges} merges, {gaps} gaps, {incarnations} stores that lost data, "
            + $"{removed} grains removed."));
        foreach (var failure in failed) Console.Out.WriteLine($"seed {failure.Seed}: {failure.Violation}");
        return !failed.IsEmpty || count == 0 ? 1 : 0;
    }
}
