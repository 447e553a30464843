using System.Text.Json.Serialization;

namespace ActiveActive.Drills.Histories;

/// <summary>
/// One attempt of an operation on replicated state, as its client saw it. Attempts with one operation id at one site are one operation.
/// </summary>
public sealed record ReplicatedOperation
{
    /// <summary>The caller, for display.</summary>
    public required string Client { get; init; }

    /// <summary>The site that was called.</summary>
    public required string Site { get; init; }

    /// <summary>The object.</summary>
    public required string Key { get; init; }

    /// <summary>What was asked for.</summary>
    public required ReplicatedAction Action { get; init; }

    /// <summary>The element of a set; null for others.</summary>
    public string? Item { get; init; }

    /// <summary>The summand of a counter.</summary>
    public long Delta { get; init; }

    /// <summary>The id by which the site deduplicates the operation; null for no deduplication.</summary>
    public string? Operation { get; init; }

    /// <summary>What a read of a set returned; null for others.</summary>
    public IReadOnlyList<string>? Items { get; init; }

    /// <summary>What a read of a counter returned; null for others.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Number { get; init; }

    /// <summary>The version in the response, which grows with every change the site has seen. Null if there was none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Version { get; init; }

    /// <summary>The silo that was called directly; null for a gateway.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Silo { get; init; }

    /// <summary>Whether any site could accept it, not just the caller's own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AnySite { get; init; }

    /// <summary>Whether it changes nothing.</summary>
    [JsonIgnore]
    public bool IsRead => Action is ReplicatedAction.ReadSet or ReplicatedAction.ReadNumber;

    /// <summary>The outcome the client saw.</summary>
    public required RecordedOutcome Outcome { get; init; }

    /// <summary>When the call was made, on one monotonic clock for the whole history; any unit.</summary>
    public required long InvokedAt { get; init; }

    /// <summary>When the response arrived, on the same clock. Meaningless if the outcome is unknown.</summary>
    public required long ReturnedAt { get; init; }
}

/// <summary>What a client asked of replicated state.</summary>
public enum ReplicatedAction
{
    /// <summary>The elements of a set.</summary>
    ReadSet = 0,

    /// <summary>Add <see cref="ReplicatedOperation.Item"/> to a set.</summary>
    AddItem = 1,

    /// <summary>Remove the additions of <see cref="ReplicatedOperation.Item"/> that the site has seen from a set.</summary>
    RemoveItem = 2,

    /// <summary>Add <see cref="ReplicatedOperation.Delta"/> to a counter.</summary>
    AddNumber = 3,

    /// <summary>The value of a counter.</summary>
    ReadNumber = 4,
}
