using System.Globalization;
using System.Text.Json;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>
/// Turns an object into a delta older than any write: later writes are kept, and two sites that import the same object converge.
/// </summary>
internal static class MergeImport
{
    /// <summary>The delta for the missing parts of a whole state.</summary>
    public static MergedValue WriteState(MergeShape shape, MergedValue now, JsonElement former, MutationContext mutation)
    {
        return shape.Kind switch
        {
            MergeKind.Members => Parts(shape.Members.Where(member => former.TryGetProperty(member.Key, out _))
                .Select(member => (member.Key, member.Value, former.GetProperty(member.Key), (string?)null))),
            MergeKind.Entries => Parts(former.EnumerateObject().Select(entry => (entry.Name, shape.Entry, entry.Value, (string?)""))),
            MergeKind.Items => Parts(former.EnumerateArray().Select(item => item.GetRawText()).Distinct(StringComparer.Ordinal)
                .Select(item => (item, MergeShape.Value, default(JsonElement), (string?)""))),
            _ => Parts(MergeWriting.Keyed(shape, former)
                .Select((entry, at) => (entry.Key, shape.Entry, entry.Value, (string?)(at + 1).ToString(CultureInfo.InvariantCulture)))),
        };

        MergedValue Parts(IEnumerable<(string Name, MergeShape Shape, JsonElement Former, string? Place)> parts) =>
            MergedValue.OfParts([.. parts.Select(part =>
            {
                var there = now.Parts.TryGet(part.Name, out var found) ? found : MergedValue.Empty;
                var delta = Write(part.Shape, there, part.Former, mutation);
                // An empty entry still exists, and a list entry has its position.
                var isMarked = part.Place switch { null => false, "" => there.IsEmpty && delta.IsEmpty, _ => there.Assigned is null };
                return KeyValuePair.Create(part.Name, isMarked ? MergedValue.Begin(mutation, part.Place!, isMark: true).And(delta) : delta);
            })]);
    }

    /// <summary>The delta for what is missing in one part.</summary>
    public static MergedValue Write(MergeShape shape, MergedValue now, JsonElement former, MutationContext mutation)
    {
        if (former.ValueKind == JsonValueKind.Undefined) return MergedValue.Empty;
        // Later additions count on top of it.
        if (shape.Kind is MergeKind.Value or MergeKind.Sum || former.ValueKind == JsonValueKind.Null)
            return now.Assigned is null && (shape.Kind == MergeKind.Sum || now.IsEmpty)
                ? MergedValue.Begin(mutation, former.GetRawText()) : MergedValue.Empty;
        var parts = WriteState(shape, now, former, mutation);
        return parts.IsEmpty && now.IsEmpty ? MergedValue.Begin(mutation, "", isMark: true) : parts;
    }
}
