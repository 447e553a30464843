using ActiveActive.Simulation.Judging;

namespace ActiveActive.Simulation.Programs;

/// <summary>A statement of a week: the week itself, one of its days, or work that is under way on that day.</summary>
/// <param name="Kind">Which.</param>
/// <param name="Grains">How many grains get work, all at once.</param>
/// <param name="Pieces">How many pieces each gets; for a stall, its seconds.</param>
/// <param name="Bytes">The size of their states.</param>
[GenerateSerializer, Immutable, Alias("simulation.Chore")]
public sealed record Chore(
    [property: Id(0)] ChoreKind Kind, [property: Id(1)] int Grains = 0, [property: Id(2)] int Pieces = 1, [property: Id(3)] int Bytes = 0)
{
    internal bool IsStall => Kind is > ChoreKind.Stall and < ChoreKind.Fields;

    /// <summary>
    /// The week of a seed. It has every kind of day, and stalls of each part alone and of all together. A deploy and a lost site are not
    /// undone, so they come last.
    /// </summary>
    public static Tree<Chore> Week(int seed, IReadOnlyCollection<ChoreKind> without)
    {
        var random = new Random(seed);
        ChoreKind[] days = [ChoreKind.Calm, ChoreKind.Join, ChoreKind.StopSilo, ChoreKind.Restart, ChoreKind.HandOver, ChoreKind.StopSite];
        random.Shuffle(days);
        ChoreKind[] parts = [.. Enum.GetValues<ChoreKind>().Except(without).Where(kind => new Chore(kind).IsStall)];
        ChoreKind[][] stalls = without.Contains(ChoreKind.Stall) ? [] : [.. parts.Select(part => new[] { part }), parts];
        ChoreKind[] last = [ChoreKind.Deploy, ChoreKind.LoseSite];
        return new(
            new(ChoreKind.Week), [.. days.Except(without).Select(Day), .. stalls.Select(StallDay), .. last.Except(without).Select(Day)]);

        Tree<Chore> StallDay(ChoreKind[] stalled) => new(
            new(ChoreKind.Stall),
            [.. Day(ChoreKind.Stall).Children, .. stalled.Select(part => new Tree<Chore>(new(part, Pieces: random.Next(1, 11)), []))]);

        Tree<Chore> Day(ChoreKind day)
        {
            // Work that ends only when all of it has begun would keep any silo from stopping.
            ChoreKind[] work = [.. Enum.GetValues<ChoreKind>().Except(without)
                .Where(kind => kind >= ChoreKind.Writes && (day == ChoreKind.Calm || kind < ChoreKind.LongCalls))];
            random.Shuffle(work);
            return new(
                new(day), [.. work.Take(3).Concat(OnlyOn(day).Except(without)).Select(kind => new Tree<Chore>(Of(kind, random), []))]);
        }
    }

    /// <inheritdoc/>
    public override string ToString() =>
        IsStall ? $"{Kind}: {Pieces} s" : Grains == 0 ? $"{Kind}" : $"{Kind}: {Grains} grains of {Bytes} bytes, {Pieces} each";

    private static ChoreKind[] OnlyOn(ChoreKind day) => day switch
    {
        ChoreKind.Calm => [ChoreKind.Placed],
        ChoreKind.Join or ChoreKind.Stall => [ChoreKind.Fields],
        ChoreKind.Deploy => [ChoreKind.NewClass, ChoreKind.NewVersion],
        _ => [],
    };

    private static Chore Of(ChoreKind kind, Random random) => kind switch
    {
        ChoreKind.LongCalls => new(kind, random.Next(9_000, 10_000)),
        ChoreKind.OneWayCalls or ChoreKind.OneWayChains or ChoreKind.UnawaitedChains or ChoreKind.StreamBatches =>
            new(kind, random.Next(5, 40), random.Next(20, 120), random.Next(2_000)),
        _ when random.Next(2) == 0 => new(kind, random.Next(1_000, 3_000), Bytes: random.Next(4_000)),
        _ => new(kind, random.Next(100, 300), Bytes: random.Next(20_000, 100_000)),
    };
}

/// <summary>What a <see cref="Chore"/> is: the week, then the days, then the work.</summary>
public enum ChoreKind
{
    /// <summary>The root.</summary>
    Week,

    /// <summary>Nothing happens to the silos.</summary>
    Calm,

    /// <summary>A silo joins.</summary>
    Join,

    /// <summary>A silo stops gracefully.</summary>
    StopSilo,

    /// <summary>A silo stops gracefully, and starts again.</summary>
    Restart,

    /// <summary>Every group changes its site.</summary>
    HandOver,

    /// <summary>A site stops gracefully, and starts again.</summary>
    StopSite,

    /// <summary>A site is killed just before the work begins.</summary>
    LoseSite,

    /// <summary>The silos of one site get the next <see cref="Release"/>, one after the other.</summary>
    Deploy,

    /// <summary>Nothing dies, but some of the following parts stand still for up to 10 s.</summary>
    Stall,

    /// <summary>One silo reaches neither its neighbour nor the arbiter.</summary>
    SlowSilo,

    /// <summary>A store.</summary>
    SlowStore,

    /// <summary>The arbiter.</summary>
    SlowArbiter,

    /// <summary>The link between the sites.</summary>
    SlowLink,

    /// <summary>The thread pool, in which 40 work items block.</summary>
    SlowThreads,

    /// <summary>Changes that are never saved.</summary>
    Fields,

    /// <summary>Calls that fail unless their grain is where its attribute says.</summary>
    Placed,

    /// <summary>The first updated silo calls the class that it has brought.</summary>
    NewClass,

    /// <summary>It makes calls that fail in the old release.</summary>
    NewVersion,

    /// <summary>Awaited calls that write.</summary>
    Writes,

    /// <summary>Changes that are saved on deactivation.</summary>
    Saves,

    /// <summary>A queue of one-way calls for each grain.</summary>
    OneWayCalls,

    /// <summary>Each piece sends the next to its own grain, one-way.</summary>
    OneWayChains,

    /// <summary>Each piece calls its own grain with the next, and does not await that.</summary>
    UnawaitedChains,

    /// <summary>A timer, which each activation sets until it has fired.</summary>
    Timers,

    /// <summary>A reminder that is due at once.</summary>
    Reminders,

    /// <summary>One batch of events for each grain.</summary>
    StreamBatches,

    /// <summary>Stateless workers pass their pieces on when they deactivate.</summary>
    Workers,

    /// <summary>Calls that wait until all of them have begun.</summary>
    LongCalls,

    /// <summary>Ticks that wait until all of them have begun.</summary>
    SlowReminders,
}
