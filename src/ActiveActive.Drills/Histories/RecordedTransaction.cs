using System.Collections.ObjectModel;
using System.Globalization;

namespace ActiveActive.Drills.Histories;

/// <summary>
/// One transaction over registers as its client saw it, covering all attempts under one id. A plain read or write of one register is a
/// transaction too. Registers start absent and never get the same value twice, so a read identifies the write it saw.
/// </summary>
internal sealed record RecordedTransaction
{
    /// <summary>The caller, for display.</summary>
    public required string Client { get; init; }

    /// <summary>What it read, before its own writes; null: absent. Meaningless unless it was applied.</summary>
    public IReadOnlyDictionary<string, long?> Reads { get; init; } = ReadOnlyDictionary<string, long?>.Empty;

    /// <summary>What it tried to write.</summary>
    public IReadOnlyDictionary<string, long> Writes { get; init; } = ReadOnlyDictionary<string, long>.Empty;

    /// <summary>The outcome the client saw.</summary>
    public required RecordedOutcome Outcome { get; init; }

    /// <summary>When the first attempt was made, on one monotonic clock for the whole history.</summary>
    public required long InvokedAt { get; init; }

    /// <summary>When the last response arrived, on the same clock. Meaningless if the outcome is unknown.</summary>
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

    /// <summary>A register and its value, for display.</summary>
    public static string Show(string key, long? value) => $"{key}={value?.ToString(CultureInfo.InvariantCulture) ?? "absent"}";
}
