using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

/// <summary>Cuts a set of lives into pages of bounded size, and joins them. Pure.</summary>
/// <remarks>Each life is over by itself, so a page may be stored or applied without the others.</remarks>
internal static class LifePages
{
    /// <summary>Encoded size of an interval that has a site and an incarnation to itself, at most.</summary>
    private const int MostIntervalBytes = 128;

    /// <summary>How many intervals surely fit.</summary>
    internal static int IntervalsIn(int bytes) => Math.Max(1, bytes / MostIntervalBytes);

    /// <summary>The pages in order, each of at most so many intervals.</summary>
    public static IEnumerable<LifeSet> Of(LifeSet lives, int intervals)
    {
        ArgumentNullException.ThrowIfNull(lives);
        for (var page = lives.Page(null, intervals); !page.IsEmpty; page = lives.Page(page.Last, intervals)) yield return page;
    }

    /// <summary>The union, by halves: one after the other would copy the result once per page.</summary>
    internal static LifeSet Join(ReadOnlySpan<LifeSet> pages) => pages switch
    {
        [] => LifeSet.Empty,
        [var only] => only,
        _ => Join(pages[..(pages.Length / 2)]).Union(Join(pages[(pages.Length / 2)..])),
    };
}
