namespace ActiveActive;

/// <summary>A recorded conflict: two concurrent writes, and how the merge resolved them.</summary>
[GenerateSerializer, Immutable, Alias("aa.ConflictEntry")]
public sealed record ConflictEntry
{
    /// <summary>Its id; the same in every site that recorded it.</summary>
    [Id(0)]
    public required string Id { get; init; }

    /// <summary>The grain, <c>type/key</c>.</summary>
    [Id(1)]
    public required string Grain { get; init; }

    /// <summary>Name of the state within the grain.</summary>
    [Id(2)]
    public required string State { get; init; }

    /// <summary>Field and keys within the state; empty for a single-valued state.</summary>
    [Id(3)]
    public required string Path { get; init; }

    /// <summary>When the merge was made, by the clock of the site that recorded it.</summary>
    [Id(4)]
    public required DateTimeOffset At { get; init; }

    /// <summary>
    /// The merge rule: <c>latest-wins</c> discarded one write, <c>keeps-all</c> shows both until someone chooses, <c>adds-up</c> and
    /// <c>add-wins</c> lost nothing.
    /// </summary>
    [Id(5)]
    public required string Rule { get; init; }

    /// <summary>The write that is shown.</summary>
    [Id(6)]
    public required ConflictSide Kept { get; init; }

    /// <summary>The write that was discarded, or combined with it.</summary>
    [Id(7)]
    public required ConflictSide Discarded { get; init; }

    /// <summary>Whether the discarded value can be replayed.</summary>
    [Id(8)]
    public required bool IsReplayable { get; init; }

    /// <summary>Cursor for paging past it.</summary>
    [Id(9)]
    public required string Place { get; init; }

    /// <summary>When the discarded value was last replayed at this site; null if never, or if a thousand other replays followed.</summary>
    [Id(10)]
    internal DateTimeOffset? ReplayedAt { get; init; }
}

/// <summary>One of the two writes of a conflict.</summary>
/// <param name="Site">Site that made it.</param>
/// <param name="Write">Its id: life and number.</param>
/// <param name="At">When it was made, by that site's clock; null where the type keeps no time.</param>
/// <param name="Value">The value, truncated to 200 characters; hexadecimal if the type has no text form.</param>
[GenerateSerializer, Immutable, Alias("aa.ConflictSide")]
public sealed record ConflictSide(
    [property: Id(0)] string Site, [property: Id(1)] string Write, [property: Id(2)] DateTimeOffset? At, [property: Id(3)] string Value);
