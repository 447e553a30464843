namespace ActiveActive.Drills.Histories;

/// <summary>One operation as its client saw it.</summary>
public sealed record RecordedOperation
{
    /// <summary>The caller, for display.</summary>
    public required string Client { get; init; }

    /// <summary>The object. Linearizability is checked per key, which suffices (Herlihy and Wing 1990, locality).</summary>
    public required string Key { get; init; }

    /// <summary>What was asked for.</summary>
    public required OperationKind Kind { get; init; }

    /// <summary>New value of a write or swap, summand of an addition; null for a read, and for a write that clears.</summary>
    public long? Argument { get; init; }

    /// <summary>What a compare-and-swap compared with; null: absent.</summary>
    public long? Expected { get; init; }

    /// <summary>What a read returned (null: absent), or the value an addition returned, null when it returned none.</summary>
    public long? Result { get; init; }

    /// <summary>Whether a compare-and-swap swapped. True for everything else.</summary>
    public bool Succeeded { get; init; } = true;

    /// <summary>The outcome the client saw.</summary>
    public required RecordedOutcome Outcome { get; init; }

    /// <summary>When the call was made, on one monotonic clock for the whole history; any unit.</summary>
    public required long InvokedAt { get; init; }

    /// <summary>When the response arrived, on the same clock. Meaningless if the outcome is unknown.</summary>
    public required long ReturnedAt { get; init; }

    /// <inheritdoc/>
    public override string ToString()
    {
        var call = Kind switch
        {
            OperationKind.Read => "read()",
            OperationKind.Write => $"write({Show(Argument)})",
            OperationKind.CompareAndSwap => $"cas({Show(Expected)}, {Show(Argument)})",
            _ => $"add({Show(Argument)})",
        };
        var answer = Outcome switch
        {
            RecordedOutcome.Unknown => "unknown",
            RecordedOutcome.NotApplied => "not applied",
            _ => Kind switch
            {
                OperationKind.Read or OperationKind.Add => Show(Result),
                OperationKind.CompareAndSwap =>
                Succeeded ? "swapped" : "kept",
                _ => "done"
            },
        };
        return $"{Client} {Key} {call} = {answer} [{InvokedAt}, {(Outcome == RecordedOutcome.Unknown ? "…" : ReturnedAt)}]";
    }

    private static string Show(long? value) => value?.ToString(System.Globalization.CultureInfo.InvariantCulture) ?? "absent";
}

/// <summary>What a recorded operation asked for.</summary>
public enum OperationKind
{
    /// <summary>The current value.</summary>
    Read = 0,

    /// <summary>Replace the value by <see cref="RecordedOperation.Argument"/>.</summary>
    Write = 1,

    /// <summary>Replace the value by <see cref="RecordedOperation.Argument"/> if it is <see cref="RecordedOperation.Expected"/>.</summary>
    CompareAndSwap = 2,

    /// <summary>Add <see cref="RecordedOperation.Argument"/> to the value.</summary>
    Add = 3,
}

/// <summary>The outcome the client saw.</summary>
public enum RecordedOutcome
{
    /// <summary>No response, or an unknown outcome: it may take effect at any time after its invocation, or never.</summary>
    Unknown = 0,

    /// <summary>It took effect between invocation and return, with the recorded result.</summary>
    Applied = 1,

    /// <summary>It took no effect and never will. A history in which it did is not linearizable.</summary>
    NotApplied = 2,
}
