namespace ActiveActive.Protocol.Ownership;

/// <summary>What the far site asks of the city's holders, directly or through the silo that coordinates a cut.</summary>
/// <param name="Kind">Which request.</param>
/// <param name="Wants">The groups that it is about; none for all.</param>
internal sealed record FeedRequest(FeedKind Kind, IReadOnlyList<GroupWant> Wants)
{
    /// <summary>Names the cut that a pause is for.</summary>
    public long Cut { get; init; }

    /// <summary>The age of the cut that the far site has.</summary>
    public TimeSpan Age { get; init; }
}

/// <summary>Sent as numbers; never renumber them.</summary>
internal enum FeedKind : byte
{
    /// <summary>Take a cut, and send the first entries up to it.</summary>
    Cut = 1,

    /// <summary>Say which groups are served.</summary>
    Probe = 2,

    /// <summary>Commit nothing after the present end of each log.</summary>
    Pause = 3,

    /// <summary>Go on, and name those ends if nothing after them was committed meanwhile.</summary>
    Resume = 4,

    /// <summary>Send entries up to a cut.</summary>
    Entries = 5,

    /// <summary>Send a page of one group's cells, or only their standing if <see cref="GroupWant.After"/> is negative.</summary>
    Changes = 6,
}

/// <summary>What the far site has of a group, and how far it wants it.</summary>
/// <param name="Group">The group.</param>
/// <param name="After">It has the log up to here.</param>
/// <param name="Term">The term there.</param>
/// <param name="Kept">The position in its recorded cut; negative if it has none.</param>
internal sealed record GroupWant(GroupId Group, long After, string Term = "", long Kept = -1)
{
    /// <summary>The position in the cut that it is fetching.</summary>
    public long UpTo { get; init; }

    /// <summary>The hold that named that position. Another may have another history.</summary>
    public Epoch Epoch { get; init; }
}

/// <summary>A holder's answer for one group.</summary>
/// <param name="Group">The group.</param>
/// <param name="Epoch">The hold.</param>
/// <param name="Place">The position in the cut.</param>
internal sealed record GroupSlice(GroupId Group, Epoch Epoch, long Place)
{
    /// <summary>Whether its log does not continue what the far site has, which then needs a copy of cells.</summary>
    public bool HasGap { get; init; }

    /// <summary>The next entries; perhaps not all.</summary>
    public IReadOnlyList<LogEntry> Entries { get; init; } = [];
}

/// <summary>The answer to a <see cref="FeedRequest"/>. A group that nobody serves is left out.</summary>
internal sealed record FeedAnswer(IReadOnlyList<GroupSlice> Slices, ChangePage? Page = null)
{
    /// <summary>About how many bytes of entries it has at most, unless one alone is larger.</summary>
    public const int MostBytes = 1 << 20;

    /// <summary>Several answers as one, without the entries that exceed its size.</summary>
    public static FeedAnswer Of(IReadOnlyList<FeedAnswer> answers)
    {
        var (slices, bytes) = (new List<GroupSlice>(), 0L);
        foreach (var slice in answers.SelectMany(answer => answer.Slices))
            slices.Add(slice with { Entries = Fitting(slice.Entries, ref bytes) });
        return new(slices, answers.Select(answer => answer.Page).FirstOrDefault(page => page is not null));
    }

    /// <summary>The first entries, as far as an answer with so many bytes has room.</summary>
    public static List<LogEntry> Fitting(IEnumerable<LogEntry> entries, ref long bytes)
    {
        var fitting = new List<LogEntry>();
        foreach (var entry in entries)
        {
            if (bytes > 0 && bytes + entry.Body.Length > MostBytes) break;
            bytes += entry.Body.Length;
            fitting.Add(entry);
        }

        return fitting;
    }

    /// <summary>The first of some groups that has no slice, or two; null if each has one.</summary>
    public GroupId? FindLacking(IEnumerable<GroupId> groups)
    {
        var counts = Slices.CountBy(slice => slice.Group).ToDictionary();
        return groups.Where(group => counts.GetValueOrDefault(group) != 1).Cast<GroupId?>().FirstOrDefault();
    }
}
