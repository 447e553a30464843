using System.Globalization;
using System.Text.Json;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>
/// Turns an object into a delta of format 1 that is older than any write: later writes are kept, and two sites that import the same object
/// converge.
/// </summary>
internal static class FormatOneImport
{
    /// <summary>The delta for the missing parts of a whole state.</summary>
    public static MergedValue Write(MergeShape shape, MergedValue now, JsonElement former, MutationContext mutation) =>
        WriteInside(shape, now, former, mutation).And(FormatOneWriting.MarkThere(now, mutation));

    /// <summary>The delta for what is missing in one part.</summary>
    public static MergedValue WritePart(MergeShape shape, MergedValue now, JsonElement former, MutationContext mutation)
    {
        if (former.ValueKind == JsonValueKind.Undefined) return MergedValue.Empty;
        // Later additions count on top of it.
        if (shape.Kind is MergeKind.Value or MergeKind.Sum || former.ValueKind == JsonValueKind.Null)
            return now.Assigned is null && (shape.Kind == MergeKind.Sum || now.IsEmpty)
                ? MergedValue.Begin(mutation, former.GetRawText()) : MergedValue.Empty;
        var parts = WriteInside(shape, now, former, mutation);
        return parts.IsEmpty && now.IsEmpty ? MergedValue.Begin(mutation, "", isMark: true) : parts;
    }

    private static MergedValue WriteInside(MergeShape shape, MergedValue now, JsonElement former, MutationContext mutation)
    {
        if (shape.Kind == MergeKind.Members)
            return MergedValue.OfParts([.. shape.Members.Select(member => KeyValuePair.Create(
                member.Name, WritePart(member.Shape, now.Part(member.Name), Json.Member(former, member.Name), mutation)))]);
        return MergedValue.OfParts([.. FormatOneWriting.Named(shape, former).Select((entry, at) =>
        {
            var there = now.Part(entry.Key);
            var delta = shape.Kind == MergeKind.Items ? MergedValue.Empty : WritePart(shape.Entry, there, entry.Value, mutation);
            // An empty entry still exists, and a list entry has its position.
            var isMarked = shape.Kind == MergeKind.List ? there.Assigned is null : there.IsEmpty && delta.IsEmpty;
            var place = shape.Kind == MergeKind.List ? (at + 1).ToString(CultureInfo.InvariantCulture) : "";
            return KeyValuePair.Create(entry.Key, isMarked ? MergedValue.Begin(mutation, place, isMark: true).And(delta) : delta);
        })]);
    }
}
