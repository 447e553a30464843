using System.CommandLine;
using System.Diagnostics;

namespace ActiveActive.Simulation.Transactions;

/// <summary><c>transactions</c>: runs schedules until a count or time limit is reached, or one fails.</summary>
internal static class TransactionsCommand
{
    public static Command Create()
    {
        var (seed, schedules, seconds) = ScheduleOptions.Create(defaultSeconds: 60);
        var mutant = new Option<TransactionMutant>("--mutant") { Description = "A mistake to plant." };
        var calm = new Option<bool>("--calm") { Description = "Nothing breaks, and every transaction has to commit soon." };
        var trace = ScheduleOptions.Trace();
        var command = new Command("transactions", "Transactions: locks, two-phase commit, take-overs.")
        {
            seed, schedules, seconds, mutant, calm, trace,
        };
        command.SetAction(parsed => Run(
            new(parsed.GetValue(seed), parsed.GetValue(mutant)) { IsCalm = parsed.GetValue(calm), Trace = parsed.GetValue(trace) },
            parsed.GetValue(trace) ? 1 : parsed.GetValue(schedules), parsed.GetValue(seconds)));
        return command;
    }

    private static int Run(TransactionOptions options, int schedules, double seconds)
    {
        var (watch, results) = (Stopwatch.StartNew(), new List<TransactionResult>());
        do results.Add(TransactionSimulation.Run(options with { Seed = options.Seed + results.Count }));
        while (results[^1].Violation is null && results.Count < schedules && watch.Elapsed.TotalSeconds < seconds);
        foreach (var line in results[0].Trace) Console.Out.WriteLine(line);
        Console.Out.WriteLine(
            $"{results.Count} schedules in {watch.Elapsed.TotalSeconds:0} s: {results.Sum(r => (long)r.Applied)} calls answered, "
            + $"{results.Sum(r => (long)r.NotApplied)} not applied, {results.Sum(r => (long)r.Unknown)} unknown, "
            + $"{results.Sum(r => (long)r.Repeated)} attempts repeated");
        Console.Out.WriteLine(results[^1].Violation is { } violation ? $"seed {results[^1].Seed}: {violation}" : "every promise held");
        return results[^1].Violation is null ? 0 : 1;
    }
}
