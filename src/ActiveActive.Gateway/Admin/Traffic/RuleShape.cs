using System.Globalization;
using System.Text.Json;
using ActiveActive.Gateway.Requests;

namespace ActiveActive.Gateway.Admin.Traffic;

/// <summary>Explains unreadable rules in terms of their file; the serializer's errors name program types. Pure.</summary>
internal static class RuleShape
{
    private static readonly Kind Text = new("a string", v => v.ValueKind is JsonValueKind.String or JsonValueKind.Null);
    private static readonly Kind Percent = new("a whole number from 0 to 100", v => v.ValueKind == JsonValueKind.Null || IsWhole(v));
    private static readonly Kind Pairs = new("""an object of strings, e.g. { "Plan": "gold" }""", v => IsObjectOf(v, Text.Fits));

    private static readonly Dictionary<string, Kind> OfRule = new(StringComparer.OrdinalIgnoreCase)
    {
        ["name"] = Text with { Fits = v => v.ValueKind == JsonValueKind.String }, ["site"] = Text, ["forbid"] = Text,
        ["only"] = new("true or false", v => v.ValueKind is JsonValueKind.True or JsonValueKind.False),
        ["shares"] = new("""an object with an integer for each site, e.g. { "a": 3, "b": 1 }""", v => IsObjectOf(v, IsWhole)),
        ["match"] = new("""an object of conditions, e.g. { "tenant": "acme" }""", v => IsObjectOf(v, _ => true)),
    };

    private static readonly Dictionary<string, Kind> OfMatch = new(StringComparer.OrdinalIgnoreCase)
    {
        ["route"] = Text, ["grain"] = Text, ["key"] = Text, ["keyFrom"] = Text, ["keyTo"] = Text, ["tenant"] = Text,
        ["percentFrom"] = Percent, ["percentTo"] = Percent, ["headers"] = Pairs, ["claims"] = Pairs,
        ["networks"] = new(
            """an array of strings, e.g. ["10.0.0.0/8"]""",
            v => v.ValueKind == JsonValueKind.Null || (v.ValueKind == JsonValueKind.Array && v.EnumerateArray().All(Text.Fits))),
    };

    /// <summary>The first invalid element in an array of rules; null if there is none.</summary>
    public static InvalidRequestException? Mistake(JsonElement rules) => rules.EnumerateArray().Select((rule, i) =>
        rule.ValueKind != JsonValueKind.Object ? new($"rules[{i}]", "a rule must be an object.")
        : Mistake(rule, $"rules[{i}]", OfRule)
            ?? (Member(rule, "match") is { ValueKind: JsonValueKind.Object } match ? Mistake(match, $"rules[{i}].match", OfMatch) : null)
            ?? (Member(rule, "name") is null ? new($"rules[{i}]", "name is missing.") : null))
        .FirstOrDefault(mistake => mistake is not null);

    /// <summary>The conditions that are written as null, with the number of their rule.</summary>
    public static IReadOnlyList<(int Rule, string Condition)> Nulls(JsonElement rules) =>
    [
        .. rules.EnumerateArray().SelectMany((rule, i) => Member(rule, "match") is { ValueKind: JsonValueKind.Object } match
            ? match.EnumerateObject().Where(m => m.Value.ValueKind == JsonValueKind.Null).Select(m => (i, m.Name)) : []),
    ];

    private static InvalidRequestException? Mistake(JsonElement written, string path, Dictionary<string, Kind> kinds)
    {
        var seen = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (var member in written.EnumerateObject())
        {
            var (name, field) = (member.Name, $"{path}.{JsonFields.Shown(member.Name)}");
            if (!kinds.TryGetValue(name, out var kind))
                return new(field, kinds == OfRule && OfMatch.ContainsKey(name)
                    ? $"{name} is a condition: it belongs in match." : $"unknown member.{NearestName.Ask(name, kinds.Keys)}");
            if (!seen.Add(name)) return new(field, "the member appears twice.");
            if (!kind.Fits(member.Value)) return new(field, $"{name} must be {kind.Words}.");
        }

        return null;
    }

    private static JsonElement? Member(JsonElement of, string name) => of.EnumerateObject()
        .Where(m => string.Equals(m.Name, name, StringComparison.OrdinalIgnoreCase)).Select(m => (JsonElement?)m.Value).FirstOrDefault();

    /// <summary>Quoted too, since the serializer accepts that.</summary>
    private static bool IsWhole(JsonElement value) => value.ValueKind is JsonValueKind.Number or JsonValueKind.String
        && int.TryParse(value.ToString(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _);

    private static bool IsObjectOf(JsonElement value, Func<JsonElement, bool> fits) => value.ValueKind == JsonValueKind.Null
        || (value.ValueKind == JsonValueKind.Object && value.EnumerateObject().All(m => fits(m.Value)));

    private sealed record Kind(string Words, Func<JsonElement, bool> Fits);
}
