using static System.FormattableString;

namespace ActiveActive.Simulation.Year;

/// <summary>Tells what still grows from what has levelled off. Pure.</summary>
/// <remarks>
/// The first quarter of the months is warm-up. A figure grows if its lowest value rises from each further quarter to the next: what is
/// merely not tidied yet comes and goes, while a leak lifts the floor.
/// </remarks>
public static class Growth
{
    /// <summary>The fewest months that can be judged.</summary>
    public const int LeastMonths = 4;

    /// <summary>Counters and epochs gain digits.</summary>
    private const double Digits = 1.1;

    /// <summary>Each start of a silo takes the next of 4,096 numbers, and leaves up to three counts under it, in each store.</summary>
    private const string WriteCounts = "store replicated partition-writes";
    private const int MostWriteCounts = 2 * 3 * 4_096;

    /// <summary>A log's hash lists its latest holders in up to 8,000 characters, beside a few short fields.</summary>
    private const string Logs = "store strong log";
    private const int MostLogBytes = 9_000;

    /// <summary>A partition's hash fills up with 256 digests, some 34 parts of its retired lives, and a few counts.</summary>
    private const string Partitions = "store replicated partition";
    private const int MostPartitionFields = 256 + 34 + 20;

    /// <summary>What grows in the stores, the arbiter and the membership tables.</summary>
    public static IEnumerable<string> OfData(IReadOnlyList<Month> months) =>
        from kind in Kinds(months)
        let last = months[^1].Census.Kinds.GetValueOrDefault(kind)
        where kind != WriteCounts || last.Entries > MostWriteCounts
        where kind != Partitions || last.Entries > last.Keys * MostPartitionFields || last.Bytes > last.Entries * 64
        let found = Of(kind, "entries", 1, months, m => m.Census.Kinds.GetValueOrDefault(kind).Entries)
            ?? (kind == Logs && last.Bytes <= last.Keys * MostLogBytes
                ? null : Of(kind, "bytes", Digits, months, m => m.Census.Kinds.GetValueOrDefault(kind).Bytes))
        where found is not null
        select found;

    /// <summary>What grows in the process. A busy machine and the garbage collector move these, hence the wide margins.</summary>
    public static IEnumerable<string> OfProcess(IReadOnlyList<Month> months) => new[]
    {
        Of("memory", "bytes", 1.1, months, month => month.MemoryBytes),
        Of("processor time a write", "µs", 1.2, months, month => month.WriteTime.TotalMicroseconds),
    }.OfType<string>();

    /// <summary>What grows, but only up to a ceiling that the run does not reach.</summary>
    public static string Ceilings(IReadOnlyList<Month> months)
    {
        var (counts, logs) = (months[^1].Census.Of(WriteCounts), months[^1].Census.Of(Logs));
        var partitions = months[^1].Census.Kinds.GetValueOrDefault(Partitions);
        return Invariant($"{WriteCounts}, {counts.Entries:N0} of {MostWriteCounts:N0} entries; ")
            + Invariant($"{Partitions}, {partitions.Entries:N0} of {partitions.Keys * MostPartitionFields:N0} entries; ")
            + Invariant($"{Logs}, {logs.Bytes:N0} of {logs.Keys * MostLogBytes:N0} bytes");
    }

    public static IEnumerable<string> Kinds(IEnumerable<Month> months) =>
        months.SelectMany(month => month.Census.Kinds.Keys).Distinct().Order(StringComparer.Ordinal);

    private static string? Of(string what, string unit, double margin, IReadOnlyList<Month> months, Func<Month, double> figure)
    {
        var floors = months.Select(figure).TakeLast(months.Count / 4 * 3).Chunk(months.Count / 4).Select(part => part.Min()).ToArray();
        return floors[0] < floors[1] && floors[1] < floors[2] && floors[2] > margin * floors[0]
            ? Invariant($"{what} grows: {floors[0]:N0}, {floors[1]:N0}, {floors[2]:N0} {unit}") : null;
    }
}

/// <summary>The figures at the end of a month.</summary>
/// <param name="Census">What is stored.</param>
/// <param name="MemoryBytes">The live heap of the process: all silos, and the in-memory hubs.</param>
/// <param name="WriteTime">The process's processor time during the month's writes, for each of them.</param>
public sealed record Month(Census Census, long MemoryBytes, TimeSpan WriteTime);
