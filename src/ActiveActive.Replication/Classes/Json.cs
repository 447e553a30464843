using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActiveActive.Replication;

/// <summary>Questions about JSON in which something that is missing counts as null.</summary>
internal static class Json
{
    public const string Null = "null";

    /// <summary>Whether there is a value other than null.</summary>
    public static bool IsThere(JsonElement json) => json.ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null);

    public static bool AreSame(JsonElement left, JsonElement right) => IsThere(left) && IsThere(right)
        ? JsonMarshal.GetRawUtf8Value(left).SequenceEqual(JsonMarshal.GetRawUtf8Value(right)) : IsThere(left) == IsThere(right);

    /// <summary>Whether a value lacks a member or an entry that another has, at any depth.</summary>
    public static bool Lacks(JsonElement json, JsonElement other) => other.ValueKind switch
    {
        JsonValueKind.Object => json.ValueKind != JsonValueKind.Object || LacksMember(json, other),
        JsonValueKind.Array => json.ValueKind != JsonValueKind.Array || json.GetArrayLength() < other.GetArrayLength()
            || json.EnumerateArray().Zip(other.EnumerateArray()).Any(pair => Lacks(pair.First, pair.Second)),
        _ => false,
    };

    private static bool LacksMember(JsonElement json, JsonElement other)
    {
        // TryGetProperty searches from end to end, and a value may be a large dictionary.
        var members = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (var member in json.EnumerateObject()) members[member.Name] = member.Value;
        return other.EnumerateObject().Any(
            member => IsThere(member.Value) && (!members.TryGetValue(member.Name, out var own) || Lacks(own, member.Value)));
    }

    public static string Text(JsonElement json) => IsThere(json) ? json.GetRawText() : Null;

    /// <summary>A member of an object; undefined when it has none.</summary>
    public static JsonElement Member(JsonElement of, string name) =>
        of.ValueKind == JsonValueKind.Object && of.TryGetProperty(name, out var member) ? member : default;

    /// <summary>The entries of an array; none for anything else.</summary>
    public static JsonElement[] Entries(JsonElement of) => of.ValueKind == JsonValueKind.Array ? [.. of.EnumerateArray()] : [];

    /// <summary>The properties of an object; none for anything else.</summary>
    public static JsonProperty[] Properties(JsonElement of) => of.ValueKind == JsonValueKind.Object ? [.. of.EnumerateObject()] : [];
}
