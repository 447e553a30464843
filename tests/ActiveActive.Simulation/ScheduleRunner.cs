using System.Diagnostics;

namespace ActiveActive.Simulation;

/// <summary>The loop shared by the commands that run many schedules.</summary>
internal static class ScheduleRunner
{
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
