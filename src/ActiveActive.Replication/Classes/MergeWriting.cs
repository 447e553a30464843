using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>Turns the changes to an object into a delta that touches nothing else, so that the other site's changes survive.</summary>
/// <remarks>For one mutation.</remarks>
internal sealed class MergeWriting(MutationContext mutation)
{
    /// <summary>
    /// Values rewritten along with a change. If the other site removes the entry concurrently, the whole entry survives, not just the
    /// changed member.
    /// </summary>
    private enum Again
    {
        /// <summary>Nothing: the state itself is never removed.</summary>
        Nothing = 0,

        /// <summary>The members of an object, but no entries of its collections.</summary>
        Members,

        /// <summary>All of an entry.</summary>
        Everything,
    }

    /// <summary>The delta of a change of a whole state.</summary>
    /// <param name="shape">How it merges.</param>
    /// <param name="state">The state, before and after the change.</param>
    /// <exception cref="StateNotKeptException">List entries have missing or duplicate keys.</exception>
    public MergedValue Write(MergeShape shape, MergePart state) =>
        shape.Kind == MergeKind.Members ? Members(shape, state, Again.Nothing) : Of(shape, state, Again.Nothing);

    private static string Text(JsonElement json) => MergePart.IsThere(json) ? json.GetRawText() : "null";

    private static decimal Number(JsonElement json) => MergePart.IsThere(json) ? json.GetDecimal() : 0;

    /// <summary>The delta of a change of a part.</summary>
    private MergedValue Of(MergeShape shape, MergePart part, Again again)
    {
        var now = part.Now;
        if (part.IsSame && again == Again.Nothing) return MergedValue.Empty;
        if (part.IsSame && again == Again.Everything) return now.Carry(mutation);
        if (part.IsSame && shape.Kind != MergeKind.Members) return now.CarryAssigned(mutation);
        switch (shape.Kind)
        {
            case MergeKind.Sum:
                return now.Add(mutation, Number(part.After) - Number(part.Before)).And(Marked(now, again));
            case MergeKind.Value:
                return now.Assign(mutation, Text(part.After));
            case var _ when !MergePart.IsThere(part.After):
                return part.IsSame ? now.CarryAssigned(mutation) : now.Assign(mutation, Text(part.After));
            // A collection that the other site created meanwhile keeps its contents.
            case var _ when !MergePart.IsThere(part.Before) && (shape.Kind == MergeKind.Members || !MergePart.IsThere(part.Shown)):
                ReplaceRest(part);
                return New(shape, part.After, default);
            case MergeKind.Members:
                return Members(shape, part, again == Again.Nothing ? Again.Members : again).And(Marked(now, Again.Members));
            case MergeKind.Entries:
                return Entries(shape, part, again);
            case MergeKind.Items:
                return Items(shape, part, again);
            default:
                return List(shape, part, again);
        }
    }

    private MergedValue Marked(MergedValue now, Again again) => again == Again.Nothing ? MergedValue.Empty : now.CarryAssigned(mutation);

    private MergedValue Members(MergeShape shape, MergePart part, Again again)
    {
        var deltas = new List<KeyValuePair<string, MergedValue>>();
        // An object initialized by its owner: its own class does not know its contents, so all of them must be written.
        var isBegun = again != Again.Nothing && part.Now.Parts.IsEmpty;
        foreach (var (name, member) in shape.Members)
        {
            var of = part.Member(name);
            var delta = Of(member, of, again);
            if (isBegun && (delta.IsEmpty || member.Kind == MergeKind.Sum))
                // A sum uses its current value: the other site may have cleared it.
                delta = delta.And(
                    MergeImport.Write(member, MergedValue.Empty, member.Kind == MergeKind.Sum ? of.Shown : of.Before, mutation));
            deltas.Add(new(name, delta));
        }

        if (again != Again.Nothing)
        {
            // Includes members that only newer code has.
            var known = shape.Members.Select(member => member.Key).ToHashSet(StringComparer.Ordinal);
            foreach (var name in part.Now.Parts.Keys.Where(name => !known.Contains(name)))
            {
                var unknown = part.Part(name);
                deltas.Add(new(name, again == Again.Everything ? unknown.Carry(mutation) : unknown.CarryAssigned(mutation)));
            }
        }

        return MergedValue.OfParts(deltas);
    }

    private MergedValue Entries(MergeShape shape, MergePart part, Again again)
    {
        var deltas = new List<KeyValuePair<string, MergedValue>>();
        foreach (var entry in part.After.EnumerateObject())
        {
            var of = part.Member(entry.Name);
            if (of.IsRemoved) continue;
            deltas.Add(new(entry.Name, of.IsNew ? NewEntry(shape.Entry, of) : Changed(shape.Entry, of, again)));
        }

        return Collection(
            shape, part, deltas, Names(part.Before).Select(name => KeyValuePair.Create(name, part.Member(name))), Names(part.Shown), again);

        static IEnumerable<string> Names(JsonElement json) =>
            MergePart.IsThere(json) ? json.EnumerateObject().Select(entry => entry.Name) : [];
    }

    private MergedValue Items(MergeShape shape, MergePart part, Again again)
    {
        var deltas = new Dictionary<string, MergedValue>(StringComparer.Ordinal);
        var (were, shown) = (Texts(part.Before).ToHashSet(StringComparer.Ordinal), Texts(part.Shown).ToHashSet(StringComparer.Ordinal));
        foreach (var text in Texts(part.After))
        {
            var item = part.Part(text);
            // The other site has removed it, and this change did not add it.
            if (item.IsEmpty && were.Contains(text) && !shown.Contains(text)) continue;
            deltas[text] = item.IsEmpty || !were.Contains(text) ? item.Mark(mutation)
                : again == Again.Everything ? item.Carry(mutation) : MergedValue.Empty;
        }

        return Collection(
            shape, part, deltas, were.Select(text => KeyValuePair.Create(text, new MergePart(part.Part(text), default, default, default))),
            shown, again);

        static IEnumerable<string> Texts(JsonElement json) =>
            MergePart.IsThere(json) ? json.EnumerateArray().Select(item => item.GetRawText()).Distinct(StringComparer.Ordinal) : [];
    }

    private MergedValue List(MergeShape shape, MergePart part, Again again)
    {
        var (shown, were) = (Keyed(shape, part.Shown), Keyed(shape, part.Before));
        var entries = Keyed(shape, part.After).Select(entry => KeyValuePair.Create(
            entry.Key,
            new MergePart(part.Part(entry.Key), shown.GetValueOrDefault(entry.Key), were.GetValueOrDefault(entry.Key), entry.Value)))
            .Where(entry => !entry.Value.IsRemoved).ToArray();
        var places = MergePlaces.Of([.. entries.Select(entry => entry.Value.IsNew ? null : MergeReading.PlaceOf(entry.Value.Now))]);
        var deltas = new List<KeyValuePair<string, MergedValue>>();
        foreach (var ((key, entry), place) in entries.Zip(places))
        {
            if (!entry.IsNew && MergeReading.PlaceOf(entry.Now) == place)
            {
                deltas.Add(new(key, Changed(shape.Entry, entry, again)));
                continue;
            }

            if (entry.IsNew) ReplaceRest(entry);
            var members = entry.IsNew ? New(shape.Entry, entry.After, entry.Before) : Members(shape.Entry, entry, Again.Everything);
            deltas.Add(new(key, entry.Now.Mark(mutation, place.ToString(CultureInfo.InvariantCulture)).And(members)));
        }

        var before = were.Select(entry => KeyValuePair.Create(
            entry.Key, new MergePart(part.Part(entry.Key), shown.GetValueOrDefault(entry.Key), entry.Value, default)));
        return Collection(shape, part, deltas, before, shown.Keys, again);
    }

    /// <summary>The entries of a list by their keys.</summary>
    /// <exception cref="StateNotKeptException">Keys are missing or duplicated.</exception>
    public static OrderedDictionary<string, JsonElement> Keyed(MergeShape shape, JsonElement list)
    {
        var entries = new OrderedDictionary<string, JsonElement>(StringComparer.Ordinal);
        if (!MergePart.IsThere(list)) return entries;
        foreach (var entry in list.EnumerateArray())
            if (!entries.TryAdd(shape.KeyOf(entry), entry))
                throw new StateNotKeptException(
                    $"a list has two entries whose '{shape.Key}' is '{shape.KeyOf(entry)}', and that is their key. Nothing was changed.");
        return entries;
    }

    /// <summary>An entry that is there before and after.</summary>
    private MergedValue Changed(MergeShape shape, MergePart entry, Again again) =>
        entry.IsSame
            ? again == Again.Everything ? entry.Now.Carry(mutation) : MergedValue.Empty
            : Of(shape, entry, Again.Everything);

    /// <summary>The delta of a collection: changes to its entries, and removal of those that are gone.</summary>
    /// <param name="shape">How it merges.</param>
    /// <param name="part">The collection.</param>
    /// <param name="deltas">The delta of each remaining entry.</param>
    /// <param name="before">The entries before the change.</param>
    /// <param name="shown">The current entries that the object exposes.</param>
    /// <param name="again">What to rewrite.</param>
    private MergedValue Collection(
        MergeShape shape, MergePart part, IReadOnlyCollection<KeyValuePair<string, MergedValue>> deltas,
        IEnumerable<KeyValuePair<string, MergePart>> before, IEnumerable<string> shown, Again again)
    {
        var all = new Dictionary<string, MergedValue>(deltas, StringComparer.Ordinal);
        foreach (var (key, entry) in before)
        {
            if (all.ContainsKey(key)) continue;
            // The removal does not cover what the other site has written since the read.
            if (!entry.IsWrittenSince) entry.Now.Replace(mutation);
            else if (shape.Entry.Kind == MergeKind.Sum) all[key] = entry.Now.Add(mutation, -Number(entry.Before));
            all.TryAdd(key, MergedValue.Empty);
        }

        // Two sites may have spelled one entry differently, such as "Tea" and "tea" with a case-insensitive comparer. The object exposes
        // one; the hidden one must not surface when that is removed.
        var seen = shown.ToHashSet(StringComparer.Ordinal);
        if (seen.Count > 0)
            foreach (var key in part.Now.Parts.Keys.Where(key => !MergedClass.IsNote(key) && !seen.Contains(key) && !all.ContainsKey(key)))
                part.Part(key).Replace(mutation);
        // It was null, and is not any more.
        var mark = part.Now.Assigned is { IsMark: false } ? part.Now.Mark(mutation) : Marked(part.Now, again);
        return mark.And(MergedValue.OfParts(all));
    }

    /// <summary>A newly added entry.</summary>
    private MergedValue NewEntry(MergeShape shape, MergePart entry)
    {
        ReplaceRest(entry);
        var made = New(shape, entry.After, entry.Before);
        return made.IsEmpty ? made.Mark(mutation) : made;
    }

    /// <summary>
    /// Removes the remains of an earlier entry that a concurrent change partly kept. Anything the other site wrote under the same key
    /// meanwhile is an entry like this one, and merges with it.
    /// </summary>
    private void ReplaceRest(MergePart entry)
    {
        if (!MergePart.IsThere(entry.Shown)) entry.Now.Replace(mutation);
    }

    /// <summary>The delta of a value where there is none.</summary>
    /// <param name="shape">How it merges.</param>
    /// <param name="value">The value.</param>
    /// <param name="before">Its value when the change began, if the other site has removed it since: for a sum, only the difference
    /// counts.</param>
    private MergedValue New(MergeShape shape, JsonElement value, JsonElement before)
    {
        var none = MergedValue.Empty;
        if (shape.Kind == MergeKind.Sum)
        {
            var sum = none.Add(mutation, Number(value) - Number(before));
            return shape.Initial == 0 ? sum : none.Assign(mutation, "0").And(sum);
        }

        if (shape.Kind == MergeKind.Value || !MergePart.IsThere(value)) return none.Assign(mutation, Text(value));
        var was = shape.Kind == MergeKind.List ? Keyed(shape, before) : [];
        var parts = shape.Kind switch
        {
            MergeKind.Members => shape.Members.Where(member => value.TryGetProperty(member.Key, out _))
                .Select(member =>
                    KeyValuePair.Create(member.Key, New(member.Value, value.GetProperty(member.Key), MergePart.Find(before, member.Key)))),
            MergeKind.Entries => value.EnumerateObject().Select(
                entry => KeyValuePair.Create(
                    entry.Name, NewEntry(shape.Entry, new MergePart(none, default, MergePart.Find(before, entry.Name), entry.Value)))),
            MergeKind.Items => value.EnumerateArray().Select(item => item.GetRawText()).Distinct(StringComparer.Ordinal)
                .Select(item => KeyValuePair.Create(item, none.Mark(mutation))),
            _ => Keyed(shape, value).Select((entry, at) => KeyValuePair.Create(
                entry.Key, none.Mark(mutation, (at + 1).ToString(CultureInfo.InvariantCulture))
                    .And(New(shape.Entry, entry.Value, was.GetValueOrDefault(entry.Key))))),
        };
        return none.Mark(mutation).And(MergedValue.OfParts([.. parts]));
    }
}

/// <summary>A part of a state while a change to it is diffed.</summary>
/// <param name="Now">Its current merged value.</param>
/// <param name="Shown">The same, as the object exposes it.</param>
/// <param name="Before">Its value when the change began: the same, unless something was merged since.</param>
/// <param name="After">Its value after the change.</param>
internal readonly record struct MergePart(MergedValue Now, JsonElement Shown, JsonElement Before, JsonElement After)
{
    /// <summary>Whether the change left it as it was.</summary>
    public bool IsSame => IsEqual(Before, After);

    /// <summary>Whether an entry was not there before the change.</summary>
    public bool IsNew => Now.IsEmpty || Before.ValueKind == JsonValueKind.Undefined;

    /// <summary>Whether the other site has removed an entry that the change left as it was.</summary>
    public bool IsRemoved =>
        Now.IsEmpty && Shown.ValueKind == JsonValueKind.Undefined && Before.ValueKind != JsonValueKind.Undefined && IsSame;

    /// <summary>Whether the other site has written to an entry since the change was begun.</summary>
    public bool IsWrittenSince => IsThere(Shown) && IsThere(Before) && !IsEqual(Shown, Before);

    /// <summary>Whether there is a non-null value.</summary>
    public static bool IsThere(JsonElement json) => json.ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null);

    /// <summary>A member or entry, by its name in the object.</summary>
    public MergePart Member(string name) => new(Part(name), Find(Shown, name), Find(Before, name), Find(After, name));

    /// <summary>A part's current value.</summary>
    public MergedValue Part(string name) => Now.Parts.TryGet(name, out var part) ? part : MergedValue.Empty;

    private static bool IsEqual(JsonElement left, JsonElement right) => IsThere(left) && IsThere(right)
        ? JsonMarshal.GetRawUtf8Value(left).SequenceEqual(JsonMarshal.GetRawUtf8Value(right)) : IsThere(left) == IsThere(right);

    /// <summary>A member of an object; undefined when it has none.</summary>
    public static JsonElement Find(JsonElement of, string name) =>
        of.ValueKind == JsonValueKind.Object && of.TryGetProperty(name, out var member) ? member : default;
}

/// <summary>Gives list entries ascending positions, keeping those already in order.</summary>
internal static class MergePlaces
{
    /// <summary>The positions of all entries.</summary>
    /// <param name="known">Where each was before; null for a new one.</param>
    public static decimal[] Of(IReadOnlyList<decimal?> known)
    {
        var places = new decimal[known.Count];
        var next = new decimal?[known.Count + 1]; // the nearest known one behind each
        for (var at = known.Count - 1; at >= 0; at--) next[at] = known[at] ?? next[at + 1];
        var last = 0m;
        for (var at = 0; at < places.Length; at++)
        {
            if (known[at] is { } place && place > last) last = place;
            else last = next[at + 1] is { } limit && (last + limit) / 2 is var middle && middle > last && middle < limit
                ? middle : decimal.Floor(last) + 1;
            places[at] = last;
        }

        return places;
    }
}
