using System.CommandLine;
using System.Diagnostics;

namespace ActiveActive.Simulation;

/// <summary>The options and the loop shared by the commands that run many schedules.</summary>
internal static class ScheduleRunner
{
    public static Option<int> Seed() =>
        new("--seed") { Description = "Seed of the first schedule; the others count up from it.", DefaultValueFactory = _ => 1 };

    public static Option<int> Schedules() =>
        new("--schedules") { Description = "Maximum number of schedules.", DefaultValueFactory = _ => int.MaxValue };

    public static Option<double> Seconds(double byDefault = double.MaxValue) =>
        new("--seconds") { Description = "Start no new schedule after this many seconds.", DefaultValueFactory = _ => byDefault };

    public static Option<int> Silos() => new("--silos") { Description = "Silos per site.", DefaultValueFactory = _ => 2 };

    public static Option<int> Workers() =>
        new("--workers") { Description = "Schedules to run in parallel.", DefaultValueFactory = _ => 1 };

    public static Option<bool> Trace() => new("--trace") { Description = "Print the events of the first schedule." };

    /// <summary>Runs schedules 0, 1, 2, … until a limit is reached or one has failed. Returns the time taken.</summary>
    public static TimeSpan Run(int schedules, double seconds, int workers, Func<bool> hasFailed, Action<int> run)
    {
        var watch = Stopwatch.StartNew();
        var next = 0;
        Task.WaitAll([.. Enumerable.Range(0, workers).Select(_ => Task.Run(() =>
        {
            while (watch.Elapsed.TotalSeconds < seconds && !hasFailed())
            {
                var index = Interlocked.Increment(ref next) - 1;
                if (index >= schedules) return;
                run(index);
            }
        }))]);
        return watch.Elapsed;
    }
}
