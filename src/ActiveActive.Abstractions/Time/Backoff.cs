namespace ActiveActive;

/// <summary>The delays between attempts: each is twice the one before, up to a limit.</summary>
/// <param name="First">The delay after one failure.</param>
/// <param name="Longest">The limit.</param>
internal readonly record struct Backoff(TimeSpan First, TimeSpan Longest)
{
    /// <summary>With more, even a first delay of one tick would pass every limit.</summary>
    private const int MostDoublings = 63;

    /// <summary>The same, in milliseconds.</summary>
    public static Backoff FromMilliseconds(int first, int longest) =>
        new(TimeSpan.FromMilliseconds(first), TimeSpan.FromMilliseconds(longest));

    /// <summary>The delay after so many failures in a row; zero after none.</summary>
    public TimeSpan After(int failures)
    {
        if (failures < 1) return TimeSpan.Zero;
        var ticks = Math.ScaleB(First.Ticks, Math.Min(failures - 1, MostDoublings));
        return ticks < Longest.Ticks ? TimeSpan.FromTicks((long)ticks) : Longest;
    }
}
