using System.Collections.ObjectModel;
using System.Globalization;

namespace ActiveActive.Drills.Histories;

/// <summary>
/// One transaction over registers, as its client saw it; all attempts under one id are one. A plain read or write of one register is a
/// transaction, too. Registers begin absent, and no value is written to one twice, so that a read names the write it saw.
/// </summary>
internal sealed record RecordedTransaction
{
    /// <summary>Who called; for people.</summary>
    public required string Client { get; init; }

    /// <summary>What it found, before its own writes; null: absent. Of no meaning unless it was applied.</summary>
    public IReadOnlyDictionary<string, long?> Reads { get; init; } = ReadOnlyDictionary<string, long?>.Empty;

    /// <summary>What it was to write.</summary>
    public IReadOnlyDictionary<string, long> Writes { get; init; } = ReadOnlyDictionary<string, long>.Empty;

    /// <summary>What the client was told.</summary>
    public required RecordedOutcome Outcome { get; init; }

    /// <summary>When the first attempt was made, on one monotonic clock for the whole history.</summary>
    public required long InvokedAt { get; init; }

    /// <summary>When the last answer came, on the same clock. Of no meaning when the outcome is unknown.</summary>
    public required long ReturnedAt { get; init; }

    /// <inheritdoc/>
    public override string ToString()
    {
        var steps = (Outcome == RecordedOutcome.Applied ? Reads.Select(r => $"read {Show(r.Key, r.Value)}") : [])
            .Concat(Writes.Select(w => $"write {Show(w.Key, w.Value)}"));
        var end = Outcome switch
        {
            RecordedOutcome.Applied => $"{ReturnedAt}]",
            RecordedOutcome.NotApplied => $"{ReturnedAt}] not applied",
            _ => "…] unknown",
        };
        return $"{Client} {{{string.Join(", ", steps)}}} [{InvokedAt}, {end}";
    }

    /// <summary>A register with a value, for people.</summary>
    public static string Show(string key, long? value) => $"{key}={value?.ToString(CultureInfo.InvariantCulture) ?? "absent"}";
}
