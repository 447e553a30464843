namespace ActiveActive.Operations;

/// <summary>
/// Durations as people write them in a configuration: <c>24h</c>, <c>1m30s</c>, <c>500ms</c>, <c>24:00:00</c>, <c>1.12:00:00</c>.
/// </summary>
/// <remarks><see cref="TimeSpan.Parse(string)"/> is no match for people: it reads <c>24:00:00</c> as 24 days, because a day has no hour 24,
/// and <c>5</c> as five days.</remarks>
public static class Duration
{
    /// <summary>The legal forms, for messages.</summary>
    public const string Forms =
        "a duration with its units, such as 500ms, 5s, 10m, 24h or 7d, or as hours:minutes:seconds, such as 00:00:01.500";

    /// <summary>Reads a duration.</summary>
    /// <param name="text">The text; blanks around it do not count.</param>
    /// <param name="duration">What it says.</param>
    /// <returns>False when it is none, is longer than a <see cref="TimeSpan"/> can be, or could be read in more than one way, as <c>5</c>
    /// and <c>90:00</c>.</returns>
    public static bool TryParse(string? text, out TimeSpan duration) => DurationText.TryParse(text, out duration);
}
