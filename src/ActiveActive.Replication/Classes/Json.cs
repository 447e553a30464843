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

    public static string Text(JsonElement json) => IsThere(json) ? json.GetRawText() : Null;

    /// <summary>A member of an object; undefined when it has none.</summary>
    public static JsonElement Member(JsonElement of, string name) =>
        of.ValueKind == JsonValueKind.Object && of.TryGetProperty(name, out var member) ? member : default;

    /// <summary>The entries of an array; none for anything else.</summary>
    public static JsonElement[] Entries(JsonElement of) => of.ValueKind == JsonValueKind.Array ? [.. of.EnumerateArray()] : [];

    /// <summary>The properties of an object; none for anything else.</summary>
    public static JsonProperty[] Properties(JsonElement of) => of.ValueKind == JsonValueKind.Object ? [.. of.EnumerateObject()] : [];
}
