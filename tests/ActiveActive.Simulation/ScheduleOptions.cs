using System.CommandLine;

namespace ActiveActive.Simulation;

/// <summary>The options that all simulations share. Each command needs its own instances.</summary>
internal static class ScheduleOptions
{
    public static (Option<int> Seed, Option<int> Schedules, Option<double> Seconds) Create(double defaultSeconds) => (
        new("--seed") { Description = "Seed of the first schedule; later ones count up from it.", DefaultValueFactory = _ => 1 },
        new("--schedules") { Description = "Maximum number of schedules.", DefaultValueFactory = _ => int.MaxValue },
        new("--seconds") { Description = "Start no new schedule after this many seconds.", DefaultValueFactory = _ => defaultSeconds });

    public static Option<int> Sites() =>
        new Option<int>("--sites") { Description = "Sites.", DefaultValueFactory = _ => 2 }.AcceptOnlyFromAmong("2", "3", "4", "5");

    public static Option<int> Silos() => new("--silos") { Description = "Silos per site.", DefaultValueFactory = _ => 2 };

    public static Option<int> Workers() =>
        new("--workers") { Description = "Schedules to run in parallel.", DefaultValueFactory = _ => 1 };

    public static Option<bool> Trace() => new("--trace") { Description = "Print the events of the first schedule." };
}
