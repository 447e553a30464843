using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActiveActive.Crdts;
using ActiveActive.Store;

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

    /// <summary>A list, entry by entry and in order.</summary>
    List,

    /// <summary>Not at all; <see cref="MergeShape.Reason"/> says why.</summary>
    Refused,
}

/// <summary>How a part of a state class merges, and what it is made of. Thread-safe.</summary>
/// <remarks>What it is made of is found late, because classes may be recursive.</remarks>
internal sealed class MergeShape(MergeKind kind)
{
    private static readonly JsonElement Zero = JsonElement.Parse("0");

    private bool? _hasIdentities;

    /// <summary>A value of which nothing more is known.</summary>
    public static MergeShape Value { get; } = new(MergeKind.Value);

    public MergeKind Kind => kind;

    /// <summary>The stored form of a container; <see cref="Form.Value"/> for anything else.</summary>
    public Form Form => kind switch
    {
        MergeKind.Members => Form.Object,
        MergeKind.Entries => Form.Map,
        MergeKind.Items or MergeKind.List => Form.List,
        _ => Form.Value,
    };

    /// <summary>The contract of an object, or of a collection's entries.</summary>
    public JsonTypeInfo? Contract { get; init; }

    public Lazy<IReadOnlyList<MergeMember>>? FindMembers { private get; init; }

    public Lazy<MergeShape>? FindEntry { private get; init; }

    /// <summary>For a whole value, how it would merge otherwise: other code may have stored it that way.</summary>
    public Lazy<MergeShape>? FindInside { private get; init; }

    /// <summary>For a whole value, what an object of it is made of; a derived one has more members.</summary>
    public Func<Type, MergeShape>? InsideOf { get; init; }

    public IReadOnlyList<MergeMember> Members => FindMembers?.Value ?? [];

    /// <summary>A collection's element shape.</summary>
    public MergeShape Entry => FindEntry?.Value ?? Value;

    /// <summary>What it is made of, even if it merges as a whole.</summary>
    public MergeShape Inside => FindInside?.Value ?? this;

    /// <summary>Reads and fills a collection.</summary>
    public CollectionAccess? Collection { get; init; }

    /// <summary>Stored names of the members that identify a list's entries.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>Whether a collection enumerates in the order that it was filled in.</summary>
    public bool KeepsOrder { get; init; } = true;

    /// <summary>What a dictionary takes for the same key; null if it is only the same text.</summary>
    public IEqualityComparer<string>? Comparer { get; init; }

    /// <summary>A sum's value in a new object, which format 1 did not store.</summary>
    public decimal Initial { get; init; }

    /// <summary>Largest number that the member holds; the smallest is <see cref="Least"/>.</summary>
    public decimal Most { get; init; } = decimal.MaxValue;

    /// <summary>Smallest number that the member holds.</summary>
    public decimal Least { get; init; } = decimal.MinValue;

    /// <summary>Why it cannot merge, and what to do.</summary>
    public string Reason { get; init; } = "";

    /// <summary>Whether it has entries that only their object identifies, or an array that is changed in place.</summary>
    public bool HasIdentities => _hasIdentities ??= Reaches(static shape => shape is { Kind: MergeKind.List, Keys: [] }
        && (shape.Collection!.IsArray || shape.HasObjects), []);

    /// <summary>Whether a collection's entries can be changed in place.</summary>
    public bool HasObjects => Entry.Form != Form.Value || !(Contract!.Type.IsValueType || StateTypeCheck.IsLeaf(Contract.Type));

    /// <summary>A new one as JSON; undefined for a collection, or if the class cannot make one.</summary>
    public JsonElement New => kind == MergeKind.Sum ? Zero : NewObject.Value;

    private Lazy<JsonElement> NewObject => field ??= new(() =>
        kind == MergeKind.Members && MergeShapes.NewOf(Contract!) is { } made ? Picture(made) : default);

    private Dictionary<string, MergeMember> Named =>
        field ??= Members.ToDictionary(member => member.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>A member by its stored name, which is read in any case; null if the class has none.</summary>
    public MergeMember? Find(string name) => Named.GetValueOrDefault(name);

    /// <summary>Whether an object's contract has a name, if only for a member that is computed or was renamed.</summary>
    public bool HasProperty(string name) =>
        Contract?.Properties.Any(property => string.Equals(property.Name, name, StringComparison.OrdinalIgnoreCase)) == true;

    /// <summary>The name of a list's entry, made of its keys.</summary>
    /// <returns>Null if a key is null.</returns>
    public string? KeyOf(JsonElement entry)
    {
        var keys = new string[Keys.Count];
        for (var i = 0; i < keys.Length; i++)
        {
            var key = Json.Member(entry, Keys[i]) is { ValueKind: not JsonValueKind.Undefined } stored
                ? stored : Json.IsThere(entry) ? Entry.Inside.Find(Keys[i])?.Omitted ?? default : default;
            if (!Json.IsThere(key)) return null;
            keys[i] = keys.Length == 1 && key.ValueKind == JsonValueKind.String ? key.GetString()! : key.GetRawText();
        }

        return string.Join(',', keys);
    }

    /// <summary>A set's item as this class writes it; another version may have written it otherwise.</summary>
    public string Respell(string item) => Picture(JsonSerializer.Deserialize(item, Contract!)).GetRawText();

    /// <summary>Whether it, or anything in it that merges by itself, meets a condition.</summary>
    public bool Reaches(Func<MergeShape, bool> holds, HashSet<MergeShape> seen) => seen.Add(this)
        && (holds(this) || Members.Any(member => member.Shape.Reaches(holds, seen)) || FindEntry?.Value.Reaches(holds, seen) == true);

    private JsonElement Picture(object? value)
    {
        OrleansAttributes.IsComparing = true;
        try
        {
            return JsonSerializer.SerializeToElement(value, Contract!);
        }
        catch (Exception error) when (error is not OutOfMemoryException && kind == MergeKind.Members)
        {
            return default; // the application's own objects may still be fit to store
        }
        finally
        {
            OrleansAttributes.IsComparing = false;
        }
    }
}

/// <summary>A stored member of a class.</summary>
/// <param name="Property">Its contract.</param>
/// <param name="Shape">How it merges.</param>
/// <param name="Index">Its position among the members.</param>
/// <param name="Omitted">Its value if the serializer leaves it out: undefined for null.</param>
internal sealed record MergeMember(JsonPropertyInfo Property, MergeShape Shape, int Index, JsonElement Omitted)
{
    public string Name => Property.Name;
}
