using System.CommandLine;
using System.Diagnostics;
using static System.FormattableString;

namespace ActiveActive.Simulation.Year;

/// <summary><c>year</c>: prints the curves of a year, and fails if one of them still rises.</summary>
internal static class YearCommand
{
    public static Command Create()
    {
        var months = Number("--months", "Length of the run.", 12, Growth.LeastMonths, 1_200);
        var rounds = Number("--rounds", "Rounds of a month. Each replaces a silo of each site.", 4, 1, 15);
        var grains = Number("--grains", "Strong grains, and replicated ones, that each round creates and clears.", 64, 8, 10_000);
        var patience = Number("--patience", "Seconds that tidying may take at the end of a month.", 20, 1, 600);
        var trace = new Option<bool>("--trace") { Description = "Print what the silos log." };
        var command = new Command("year", "A year of steady churn on the test clock: names whatever still grows. Needs redis-server.")
        {
            months, rounds, grains, patience, trace
        };
        command.SetAction((result, cancellationToken) => RunAsync(
            new YearOptions(result.GetValue(months), result.GetValue(rounds), result.GetValue(grains))
            {
                CollectsGarbage = true, IsTraced = result.GetValue(trace),
                TidyPatience = TimeSpan.FromSeconds(result.GetValue(patience)),
            },
            cancellationToken));
        return command;
    }

    private static Option<int> Number(string name, string description, int usual, int least, int most)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => usual };
        option.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int>() is var given && (given < least || given > most))
                result.AddError($"{name} is {least} to {most}.");
        });
        return option;
    }

    private static async Task<int> RunAsync(YearOptions options, CancellationToken cancellationToken)
    {
        var (watch, number) = (Stopwatch.StartNew(), 0);
        Console.Out.WriteLine(
            "month  store keys  store bytes  arbiter keys  arbiter bytes  membership rows  memory MB  µs a write  after s");
        var year = await YearRun.RunAsync(options, month => Console.Out.WriteLine(Row(++number, month, watch.Elapsed)), cancellationToken);
        PrintKinds(year.Months, "keys", size => size.Keys);
        PrintKinds(year.Months, "entries", size => size.Entries);
        PrintKinds(year.Months, "bytes", size => size.Bytes);
        string[] findings = [.. year.Findings, .. Growth.OfProcess(year.Months)];
        Console.Out.WriteLine($"\n{year.Writes} writes; {2 * options.Months * options.Rounds} silos replaced.");
        Console.Out.WriteLine($"bounded: {Growth.Ceilings(year.Months)}");
        Console.Out.WriteLine(findings.Length == 0 ? "everything else levels off." : string.Join('\n', findings));
        return findings.Length == 0 ? 0 : 1;
    }

    private static string Row(int number, Month month, TimeSpan elapsed)
    {
        var (store, arbiter) = (month.Census.Of(Census.Store), month.Census.Of(Census.Arbiter));
        return Invariant($"{number,5} {store.Keys,11} {store.Bytes,12} {arbiter.Keys,13} {arbiter.Bytes,14} ")
            + Invariant($"{month.Census.Of(Census.Membership).Keys,16} {month.MemoryBytes / 1e6,10:f1} ")
            + Invariant($"{month.WriteTime.TotalMicroseconds,11:f0} {elapsed.TotalSeconds,8:f0}");
    }

    private static void PrintKinds(IReadOnlyList<Month> months, string unit, Func<Size, long> figure)
    {
        Console.Out.WriteLine($"\n{$"{unit}, by month",-44}{string.Concat(months.Select((_, i) => Invariant($"{i + 1,8}")))}");
        foreach (var kind in Growth.Kinds(months))
            Console.Out.WriteLine(
                $"{kind,-44}{string.Concat(months.Select(m => Invariant($"{figure(m.Census.Kinds.GetValueOrDefault(kind)),8}")))}");
    }
}
