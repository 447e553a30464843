namespace ActiveActive.Silo.Import;

/// <summary>
/// How far a site has imported one <see cref="ImportSource"/> from its provider (S37). A pass visits the rows in the order of their keys'
/// hashes. Stored, and sent to other sites: do not change names or types.
/// </summary>
internal sealed record ImportRecord
{
    /// <summary>The time of a pass that never comes.</summary>
    public const long Never = long.MaxValue;

    /// <summary>The pauses before the passes that follow a complete one, in case the old application still runs.</summary>
    private static readonly TimeSpan[] Rechecks = [TimeSpan.FromMinutes(1), TimeSpan.FromHours(1), TimeSpan.FromDays(1)];

    /// <summary>What is known without a pass: the provider is empty, or an operator has imported all of it.</summary>
    public static ImportRecord Done { get; } = new() { IsComplete = true, DueAt = Never };

    /// <summary>Whether strong state has every row that the provider had at the last pass.</summary>
    public bool IsComplete { get; init; }

    /// <summary>When the next pass begins, in milliseconds of Unix time.</summary>
    public long DueAt { get; init; }

    /// <summary>The pass that is under way; null between passes.</summary>
    public ImportPass? Pass { get; init; }

    /// <summary>Why the last pass has left rows out; null if it has not.</summary>
    public string? Obstacle { get; init; }

    /// <summary>The <see cref="ImportPass.Digest"/> of the last pass that imported all rows.</summary>
    public ulong Digest { get; init; }

    /// <summary>How many passes in a row have ended like the one before.</summary>
    public int Repeats { get; init; }

    /// <summary>Whether rows have lately changed after their import, which the sites do not see.</summary>
    public bool WasWritten { get; init; }

    /// <summary>The record after a pass has visited its last row.</summary>
    /// <param name="pass">The pass.</param>
    /// <param name="now">The time.</param>
    /// <param name="wasExported">Whether an export may be what has written the rows.</param>
    public ImportRecord After(ImportPass pass, DateTimeOffset now, bool wasExported)
    {
        if (pass.Obstacle is not null)
        {
            var failures = Obstacle is null ? 0 : Repeats + 1;
            var retryAt = (now + new Backoff(Rechecks[0], Rechecks[^1]).After(failures + 1)).ToUnixTimeMilliseconds();
            return this with { IsComplete = false, Pass = null, Obstacle = pass.Obstacle, Repeats = failures, DueAt = retryAt };
        }

        var repeats = IsComplete && pass.Digest == Digest ? Repeats + 1 : 0;
        // Rows that come to an empty database were only late, and are imported like any other.
        var hasChanged = Digest != 0 && pass.Digest != Digest && !wasExported;
        return new()
        {
            IsComplete = true,
            Digest = pass.Digest,
            Repeats = repeats,
            WasWritten = hasChanged || (WasWritten && repeats < Rechecks.Length - 1),
            DueAt = repeats < Rechecks.Length ? (now + Rechecks[repeats]).ToUnixTimeMilliseconds() : Never,
        };
    }
}

/// <summary>What a pass has visited so far.</summary>
internal sealed record ImportPass
{
    /// <summary>The hash of the last key; null before the first.</summary>
    public ulong? Cursor { get; init; }

    public long Rows { get; init; }

    /// <summary>The sum of the digests of the rows' keys and ETags; 0 for no rows.</summary>
    public ulong Digest { get; init; }

    /// <summary>Why its first row that failed was left out; null if none has.</summary>
    public string? Obstacle { get; init; }
}
