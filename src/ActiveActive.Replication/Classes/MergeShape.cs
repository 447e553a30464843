using System.Text.Json;

namespace ActiveActive.Replication;

/// <summary>How a value of a state class merges.</summary>
internal enum MergeKind
{
    /// <summary>As a whole: last writer wins.</summary>
    Value = 0,

    /// <summary>Increments and decrements add up.</summary>
    Sum,

    /// <summary>An object, member by member.</summary>
    Members,

    /// <summary>A dictionary, entry by entry.</summary>
    Entries,

    /// <summary>A set: each item is present or absent.</summary>
    Items,

    /// <summary>A list whose entries have a key, entry by entry and in order.</summary>
    List,

    /// <summary>Not at all; <see cref="MergeShape.Reason"/> says why.</summary>
    Refused,
}

/// <summary>How a part of a state class merges, and what it is made of.</summary>
internal sealed class MergeShape(MergeKind kind)
{
    private readonly Lazy<IReadOnlyList<KeyValuePair<string, MergeShape>>>? _members;
    private readonly Lazy<MergeShape>? _entry;

    /// <summary>An object.</summary>
    public MergeShape(Lazy<IReadOnlyList<KeyValuePair<string, MergeShape>>> members) : this(MergeKind.Members) => _members = members;

    /// <summary>A collection.</summary>
    public MergeShape(MergeKind kind, Lazy<MergeShape> entry) : this(kind) => _entry = entry;

    /// <summary>A value as a whole.</summary>
    public static MergeShape Value { get; } = new(MergeKind.Value);

    public MergeKind Kind => kind;

    /// <summary>The members by their names in the store.</summary>
    public IReadOnlyList<KeyValuePair<string, MergeShape>> Members => _members?.Value ?? [];

    /// <summary>A collection's element shape. Resolved lazily, because classes may be recursive.</summary>
    public MergeShape Entry => _entry?.Value ?? Value;

    /// <summary>Stored name of the member that identifies a list's entries.</summary>
    public string Key { get; init; } = "";

    /// <summary>A sum's value in a new object.</summary>
    public decimal Initial { get; init; }

    /// <summary>Largest number that a sum's member holds; the smallest is <see cref="Least"/>.</summary>
    public decimal Most { get; init; } = decimal.MaxValue;

    /// <summary>Smallest number that a sum's member holds.</summary>
    public decimal Least { get; init; } = decimal.MinValue;

    /// <summary>Why it cannot merge, and what to do.</summary>
    public string Reason { get; init; } = "";

    /// <summary>The key of an entry of a list.</summary>
    /// <exception cref="StateNotKeptException">It has none.</exception>
    public string KeyOf(JsonElement entry)
    {
        if (entry.ValueKind == JsonValueKind.Object && entry.TryGetProperty(Key, out var key) && key.ValueKind != JsonValueKind.Null)
            return key.ValueKind == JsonValueKind.String ? key.GetString()! : key.GetRawText();
        throw new StateNotKeptException($"an entry of a list has no '{Key}', which is its key: {Cut(entry)}. Nothing was changed.");
    }

    private static string Cut(JsonElement entry) => entry.ValueKind == JsonValueKind.Undefined ? "null"
        : entry.GetRawText() is { Length: > 200 } text ? $"{text.AsSpan(0, 200)}…" : entry.GetRawText();
}
