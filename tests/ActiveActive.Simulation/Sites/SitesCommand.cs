using System.CommandLine;
using System.Diagnostics;

namespace ActiveActive.Simulation.Sites;

/// <summary><c>sites</c> and <c>events</c>: run schedules until a count or time limit is reached, or one fails.</summary>
internal static class SitesCommand
{
    public delegate Task<SitesResult> Schedule(int seed, string[] sites, Action<string>? trace, CancellationToken cancellationToken);

    public static Command Create(string name, string description, Schedule run)
    {
        var (seed, schedules, seconds) = ScheduleOptions.Create(defaultSeconds: 60);
        var trace = new Option<bool>("--trace") { Description = "Print what breaks, and what the silos log." };
        var sites = new Option<string>("--sites")
        {
            Description = "The sites, e.g. a,b,c; with a,b,c:far the last is in another city.",
            DefaultValueFactory = _ => "a,b",
        };
        var command = new Command(name, description)
        {
            seed, schedules, seconds, sites, trace
        };
        command.SetAction((result, cancellationToken) => RunAsync(
            result.GetValue(seed), result.GetValue(schedules), TimeSpan.FromSeconds(result.GetValue(seconds)), result.GetValue(trace),
            result.GetRequiredValue(sites).Split(','), run, cancellationToken));
        return command;
    }

    private static async Task<int> RunAsync(
        int seed, int schedules, TimeSpan time, bool isTraced, string[] sites, Schedule run, CancellationToken cancellationToken)
    {
        var watch = Stopwatch.StartNew();
        var (count, calls, failed) = (0, 0, 0);
        while (count < schedules && watch.Elapsed < time)
        {
            Console.Out.WriteLine($"seed {seed + count}");
            var result = await run(
                seed + count, sites, isTraced ? step => Console.Out.WriteLine($"{watch.Elapsed.TotalSeconds,7:f1} {step}") : null,
                cancellationToken);
            (count, calls, failed) = (count + 1, calls + result.Calls, failed + result.Failed);
            if (result.Violation is null) continue;
            Console.Out.WriteLine($"seed {result.Seed}: {result.Violation}");
            return 1;
        }

        Console.Out.WriteLine(
            $"{count} schedules in {watch.Elapsed.TotalSeconds:f1} s: {calls} calls answered, {failed} failed; every promise held.");
        return count == 0 ? 1 : 0;
    }
}
