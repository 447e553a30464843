namespace ActiveActive.Crdts;

/// <summary>
/// Issues stamps that track wall time and respect causality: each is later than all issued or observed before. It tolerates a wall clock
/// that steps back. A stamp too far ahead of the wall clock is reported and not adopted, so one bad clock cannot drag the others along.
/// </summary>
/// <remarks>Kulkarni, Demirbas, Madappa, Avva, Leone, "Logical physical clocks" (OPODIS 2014), figure 5 and section 6 on bounds. Time is an
/// argument. Not thread-safe.</remarks>
public sealed class HybridLogicalClock
{
    private readonly ulong _maxAhead;

    /// <summary>Makes a clock.</summary>
    /// <param name="maxAhead">How far ahead of the wall clock an observed stamp may be; must exceed the skew expected between sites. At
    /// least zero, counted in whole milliseconds.</param>
    /// <param name="last">Last stamp known, e.g. of the stored state; adopted as it is.</param>
    public HybridLogicalClock(TimeSpan maxAhead, HlcTimestamp last = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxAhead, TimeSpan.Zero);
        (_maxAhead, Last) = ((ulong)maxAhead.TotalMilliseconds, last);
    }

    /// <summary>Latest stamp issued or adopted.</summary>
    public HlcTimestamp Last { get; private set; }

    /// <summary>Stamps an event of this site.</summary>
    /// <param name="now">Wall time now.</param>
    /// <exception cref="OverflowException">No later stamp can be represented.</exception>
    public HlcTimestamp Next(DateTimeOffset now)
    {
        var wall = Wall(now);
        return Last = wall > Last.Milliseconds ? new HlcTimestamp(wall, 0)
            : Last.Counter < uint.MaxValue ? Last with { Counter = Last.Counter + 1 }
            : new HlcTimestamp(checked(Last.Milliseconds + 1), 0);
    }

    /// <summary>Observes a remote stamp, so that later local stamps are higher.</summary>
    /// <param name="stamp">The latest stamp of what is about to be merged.</param>
    /// <param name="now">Wall time now.</param>
    /// <returns>False if it is too far in the future: nothing changed, and later stamps may be lower.</returns>
    public bool TryObserve(HlcTimestamp stamp, DateTimeOffset now)
    {
        var wall = Wall(now);
        if (stamp.Milliseconds > wall && stamp.Milliseconds - wall > _maxAhead) return false;
        Last = HlcTimestamp.Max(Last, stamp);
        return true;
    }

    private static ulong Wall(DateTimeOffset now) => (ulong)Math.Max(0, now.ToUnixTimeMilliseconds());
}

/// <summary>A hybrid logical clock timestamp.</summary>
/// <param name="Milliseconds">Unix time in ms, or later if the clock has seen a later stamp.</param>
/// <param name="Counter">Orders events of one millisecond.</param>
public readonly record struct HlcTimestamp(ulong Milliseconds, uint Counter) : IComparable<HlcTimestamp>
{
    /// <inheritdoc/>
    public int CompareTo(HlcTimestamp other)
    {
        var order = Milliseconds.CompareTo(other.Milliseconds);
        return order != 0 ? order : Counter.CompareTo(other.Counter);
    }

    /// <summary>The later of two.</summary>
    public static HlcTimestamp Max(HlcTimestamp left, HlcTimestamp right) => left.CompareTo(right) >= 0 ? left : right;

    internal void Write(CrdtWriter writer)
    {
        writer.WriteVarint(Milliseconds);
        writer.WriteVarint(Counter);
    }

    internal static HlcTimestamp Read(CrdtReader reader)
    {
        var milliseconds = reader.ReadVarint();
        var counter = reader.ReadVarint();
        return counter <= uint.MaxValue
            ? new HlcTimestamp(milliseconds, (uint)counter) : throw new CrdtFormatException("a stamp's counter exceeds 32 bits.");
    }
}
