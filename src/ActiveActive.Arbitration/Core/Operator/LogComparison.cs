using System.ComponentModel;

namespace ActiveActive.Protocol.Ownership;

/// <summary>Compares one group's logs at two stores, both fenced so nothing more can be appended.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LogComparison
{
    /// <summary>
    /// Determines which of two logs is complete. Whatever the arbiter remembers of the sets, every acknowledged write is in at least one of
    /// the two stores, so a log that contains the other has them all.
    /// </summary>
    /// <remarks>
    /// Entries at one position are equal if operation and body are; epochs may differ, because a new holder resends uncommitted entries. A
    /// prefix trimmed at one store cannot be compared. It matches if both logs have an entry of the same epoch at the same position, at or
    /// after it: only one holder filled that position in that epoch, and everything before it matched that holder's log.
    /// </remarks>
    /// <param name="first">One log.</param>
    /// <param name="second">The other.</param>
    public static LogDifference Compare(LogCopy first, LogCopy second)
    {
        var from = Math.Max(first.Base, second.Base);
        var to = Math.Min(first.Last, second.Last);
        if (to < from) return LogDifference.Unclear;
        var agrees = from == 0 || EpochAt(first, from) == EpochAt(second, from);
        for (var place = from + 1; place <= to; place++)
        {
            var (one, other) = (EntryAt(first, place), EntryAt(second, place));
            if (!one.IsSameOperation(other)) return LogDifference.Diverged;
            agrees |= one.Epoch == other.Epoch;
        }

        if (!agrees) return LogDifference.Unclear;
        return first.Last.CompareTo(second.Last) switch
        {
            0 => LogDifference.None,
            > 0 => LogDifference.FirstHasMore,
            _ => LogDifference.SecondHasMore,
        };
    }

    private static Epoch EpochAt(LogCopy log, long place) => place == log.Base ? log.BaseEpoch : EntryAt(log, place).Epoch;

    private static LogEntry EntryAt(LogCopy log, long place) => log.Entries[(int)(place - log.Base) - 1];
}

/// <summary>How one group's logs at two stores compare.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum LogDifference
{
    /// <summary>Unknown: one is trimmed beyond the end of the other.</summary>
    Unclear = 0,

    /// <summary>Both have the same.</summary>
    None = 1,

    /// <summary>The first has everything the second has, and more.</summary>
    FirstHasMore = 2,

    /// <summary>The second has everything the first has, and more.</summary>
    SecondHasMore = 3,

    /// <summary>Each has entries the other lacks: at least one accepted writes that should never have been sent to it.</summary>
    Diverged = 4,
}
