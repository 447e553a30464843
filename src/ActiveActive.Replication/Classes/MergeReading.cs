using System.Globalization;
using System.Text.Json;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>Builds the JSON from which a state class is deserialized.</summary>
internal static class MergeReading
{
    private const string Null = "null";

    /// <summary>Writes a whole state.</summary>
    public static void Write(Utf8JsonWriter json, MergeShape shape, MergedValue value)
    {
        switch (shape.Kind)
        {
            case MergeKind.Value when value.Assigned is { IsMark: false } assigned:
                json.WriteRawValue(assigned.Text);
                break;
            case MergeKind.Value or MergeKind.Sum:
                json.WriteNumberValue(Sum(shape, value));
                break;
            case not MergeKind.Refused when value.Parts.IsEmpty && value.Assigned is { IsMark: false, Text: Null }:
                json.WriteNullValue();
                break;
            case MergeKind.Members:
                json.WriteStartObject();
                foreach (var (name, member) in shape.Members)
                {
                    if (!value.Parts.TryGet(name, out var part) || !Says(member, part)) continue;
                    json.WritePropertyName(name);
                    Write(json, member, part);
                }

                json.WriteEndObject();
                break;
            case MergeKind.Entries:
                json.WriteStartObject();
                foreach (var (key, entry) in Entries(shape, value))
                {
                    json.WritePropertyName(key);
                    Write(json, shape.Entry, entry);
                }

                json.WriteEndObject();
                break;
            case MergeKind.Items:
                json.WriteStartArray();
                foreach (var item in value.Parts.Keys)
                    if (!MergedClass.IsNote(item)) json.WriteRawValue(item);
                json.WriteEndArray();
                break;
            case MergeKind.List:
                json.WriteStartArray();
                // The sort is stable, so ties stay in key order.
                foreach (var (_, entry) in Entries(shape, value).OrderBy(entry => PlaceOf(entry.Value) ?? decimal.MaxValue))
                    Write(json, shape.Entry, entry);
                json.WriteEndArray();
                break;
        }
    }

    /// <summary>The value of a number: the assigned value, or that of a new object, plus all additions.</summary>
    public static decimal Sum(MergeShape shape, MergedValue value)
    {
        var begins = value.Assigned is { IsMark: false } assigned && TryNumber(assigned.Text, out var number) ? number : shape.Initial;
        return Math.Clamp(CounterSums.Sum(begins, value.Added ?? 0), shape.Least, shape.Most);
    }

    /// <summary>An entry's position in its list; null if it has none.</summary>
    public static decimal? PlaceOf(MergedValue entry) =>
        entry.Assigned is { IsMark: true } mark && TryNumber(mark.Text, out var place) ? place : null;

    /// <summary>Whether there is a value of this shape. A member whose shape changed starts over, like a new one.</summary>
    private static bool Says(MergeShape shape, MergedValue value) => shape.Kind switch
    {
        MergeKind.Value => value.Assigned is { IsMark: false } || value.Added is not null,
        MergeKind.Sum =>
            value.Added is not null || value.Assigned is { IsMark: true } || (value.Assigned is { } a && TryNumber(a.Text, out _)),
        MergeKind.Refused => false,
        _ => !value.Parts.IsEmpty || value.Assigned is { IsMark: true } or { Text: Null },
    };

    private static IEnumerable<KeyValuePair<string, MergedValue>> Entries(MergeShape shape, MergedValue value)
    {
        foreach (var key in value.Parts.Keys)
            if (!MergedClass.IsNote(key) && value.Parts.TryGet(key, out var entry) && Says(shape.Entry, entry))
                yield return new(key, entry);
    }

    private static bool TryNumber(string text, out decimal number) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out number);
}
