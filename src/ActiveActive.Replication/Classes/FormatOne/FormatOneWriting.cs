using System.Globalization;
using System.Text.Json;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>Writes a change in format 1, as the silos expect it that an update has not reached yet. For one mutation.</summary>
/// <remarks>There a part exists by any dot inside it. So a change rewrites its whole entry, or a concurrent removal would leave half.
/// </remarks>
internal sealed class FormatOneWriting(MutationContext mutation)
{
    /// <summary>Values rewritten along with a change.</summary>
    private enum Again
    {
        Nothing = 0,

        /// <summary>The members of an object, but no entries of its collections.</summary>
        Members,

        /// <summary>All of an entry.</summary>
        Everything,
    }

    /// <summary>The entries of a list by their keys.</summary>
    /// <exception cref="StateNotKeptException">Keys are missing or duplicated.</exception>
    public static OrderedDictionary<string, JsonElement> Keyed(MergeShape shape, JsonElement list)
    {
        var entries = new OrderedDictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (var entry in Json.Entries(list))
            if (shape.KeyOf(entry) is not { } key || !entries.TryAdd(key, entry))
                throw new StateNotKeptException(
                    $"an entry of a list has no '{shape.Keys[0]}', or the same as another. Until all silos are updated, that alone is its "
                    + "key. Nothing was changed.");
        return entries;
    }

    /// <summary>The entries of any collection by their stored names.</summary>
    /// <exception cref="StateNotKeptException">A name cannot be stored.</exception>
    public static OrderedDictionary<string, JsonElement> Named(MergeShape shape, JsonElement collection)
    {
        var entries = shape.Kind == MergeKind.List ? Keyed(shape, collection) : new(StringComparer.Ordinal);
        foreach (var entry in Json.Properties(collection)) entries[entry.Name] = entry.Value;
        foreach (var item in shape.Kind == MergeKind.Items ? Json.Entries(collection) : []) entries[item.GetRawText()] = item;
        return entries.Keys.Any(name => name.StartsWith('\0'))
            ? throw new StateNotKeptException("until all silos are updated, no key can begin with U+0000. Nothing was changed.") : entries;
    }

    /// <summary>The delta that marks a state as written.</summary>
    public static MergedValue MarkThere(MergedValue now, MutationContext mutation) => now.Parts.ContainsKey(MergedValue.There)
        ? MergedValue.Empty : MergedValue.OfParts([new(MergedValue.There, MergedValue.Begin(mutation, "", isMark: true))]);

    /// <summary>The delta of a change of a whole state.</summary>
    /// <exception cref="StateNotKeptException">List entries have missing or duplicate keys.</exception>
    public MergedValue Write(MergeShape shape, FormatOneChange state) =>
        (shape.Kind == MergeKind.Members ? Members(shape, state, Again.Nothing) : Collection(shape, state, Again.Nothing))
        .And(MarkThere(state.Now, mutation));

    private static decimal Number(JsonElement json) => Json.IsThere(json) ? json.GetDecimal() : 0;

    /// <summary>Whether a collection that exists only by its entries loses the last of them.</summary>
    private static bool IsLeftWithoutDot(FormatOneChange part) => part.Now.Assigned is null && Json.Text(part.After) is "[]" or "{}";

    private static decimal? PlaceOf(MergedValue entry) =>
        entry.Assigned is { IsMark: true } mark && MergedView.TryNumber(mark.Text, out var place) ? place : null;

    /// <summary>Gives list entries ascending positions, keeping those already in order.</summary>
    /// <param name="known">Where each was before; null for a new one.</param>
    private static decimal[] PlacesOf(decimal?[] known)
    {
        var places = new decimal[known.Length];
        var next = new decimal?[known.Length + 1]; // the nearest known one behind each
        for (var at = known.Length - 1; at >= 0; at--) next[at] = known[at] ?? next[at + 1];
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

    private MergedValue Of(MergeShape shape, FormatOneChange part, Again again)
    {
        var now = part.Now;
        if (part.IsSame && again == Again.Nothing) return MergedValue.Empty;
        if (part.IsSame && again == Again.Everything) return now.Carry(mutation);
        if (part.IsSame && (shape.Kind != MergeKind.Members || !Json.IsThere(part.After))) return now.CarryAssigned(mutation);
        if (shape.Kind == MergeKind.Sum) return now.Add(mutation, Number(part.After) - Number(part.Before)).And(Marked(now, again));
        if (shape.Kind == MergeKind.Value || !Json.IsThere(part.After)) return now.Assign(mutation, Json.Text(part.After));
        // It is new, or was stored as a whole.
        if (!Json.IsThere(part.Before) || now is { Parts.IsEmpty: true, Assigned.IsMark: false })
        {
            if (part.IsSame) return now.CarryAssigned(mutation);
            now.Replace(mutation);
            return New(shape, part.After);
        }

        return shape.Kind == MergeKind.Members
            ? Members(shape, part, again == Again.Nothing ? Again.Members : again).And(Marked(now, Again.Members))
            : Collection(shape, part, again).And(IsLeftWithoutDot(part) ? now.Mark(mutation) : MergedValue.Empty);
    }

    private MergedValue Marked(MergedValue now, Again again) => again == Again.Nothing ? MergedValue.Empty : now.CarryAssigned(mutation);

    private MergedValue Members(MergeShape shape, FormatOneChange part, Again again)
    {
        var deltas = new List<KeyValuePair<string, MergedValue>>();
        // An object initialized by its owner: its own class does not know its contents, so all of them must be written.
        var isBegun = again != Again.Nothing && part.Now.Parts.IsEmpty;
        foreach (var member in shape.Members)
        {
            var (before, after) = (Json.Member(part.Before, member.Name), Json.Member(part.After, member.Name));
            var of = new FormatOneChange(
                part.Now.Part(member.Name), Json.IsThere(before) ? before : member.Omitted, Json.IsThere(after) ? after : member.Omitted);
            var delta = Of(member.Shape, of, again);
            if (isBegun && (delta.IsEmpty || member.Shape.Kind == MergeKind.Sum))
                delta = delta.And(FormatOneImport.WritePart(member.Shape, MergedValue.Empty, before, mutation));
            deltas.Add(new(member.Name, delta));
        }

        // Includes members that only newer code has.
        foreach (var name in again == Again.Nothing ? [] : part.Now.Parts.Keys.Where(name => shape.Find(name) is null))
        {
            var unknown = part.Now.Part(name);
            deltas.Add(new(name, again == Again.Everything ? unknown.Carry(mutation) : unknown.CarryAssigned(mutation)));
        }

        return MergedValue.OfParts(deltas);
    }

    private MergedValue Collection(MergeShape shape, FormatOneChange part, Again again)
    {
        var (before, after) = (Named(shape, part.Before), Named(shape, part.After));
        var places = shape.Kind != MergeKind.List ? null
            : PlacesOf([.. after.Keys.Select(name => before.ContainsKey(name) ? PlaceOf(part.Now.Part(name)) : null)]);
        var deltas = new List<KeyValuePair<string, MergedValue>>();
        foreach (var (at, (name, value)) in after.Index())
        {
            var entry = new FormatOneChange(part.Now.Part(name), before.GetValueOrDefault(name), value);
            MergedValue delta;
            if (entry.Now.IsEmpty || !before.ContainsKey(name))
            {
                entry.Now.Replace(mutation);
                delta = NewEntry(shape, value, places?[at]);
            }
            else if (places is not null && PlaceOf(entry.Now) != places[at])
            {
                delta = entry.Now.Mark(mutation, places[at].ToString(CultureInfo.InvariantCulture))
                    .And(Members(shape.Entry, entry, Again.Everything));
            }
            else
            {
                delta = entry.IsSame && again != Again.Everything ? MergedValue.Empty : Of(shape.Entry, entry, Again.Everything);
            }

            deltas.Add(new(name, delta));
        }

        // Also another site's spelling of a key, which the object does not show.
        foreach (var name in part.Now.Parts.Keys.Where(name => !name.StartsWith('\0') && !after.ContainsKey(name)))
            part.Now.Part(name).Replace(mutation);
        // It was null, and is not any more.
        var mark = part.Now.Assigned is { IsMark: false } ? part.Now.Mark(mutation) : Marked(part.Now, again);
        return mark.And(MergedValue.OfParts(deltas));
    }

    private MergedValue NewEntry(MergeShape collection, JsonElement value, decimal? place)
    {
        var made = collection.Kind == MergeKind.Items ? MergedValue.Empty : New(collection.Entry, value);
        return place is null && !made.IsEmpty
            ? made : MergedValue.Empty.Mark(mutation, place?.ToString(CultureInfo.InvariantCulture) ?? "").And(made);
    }

    /// <summary>The delta of a value where there is none.</summary>
    private MergedValue New(MergeShape shape, JsonElement value)
    {
        var none = MergedValue.Empty;
        if (shape.Kind == MergeKind.Sum)
            return (shape.Initial == 0 ? none : none.Assign(mutation, "0")).And(none.Add(mutation, Number(value)));
        if (shape.Kind == MergeKind.Value || !Json.IsThere(value)) return none.Assign(mutation, Json.Text(value));
        var parts = shape.Kind == MergeKind.Members
            ? shape.Members.Where(member => value.TryGetProperty(member.Name, out _))
                .Select(member => KeyValuePair.Create(member.Name, New(member.Shape, value.GetProperty(member.Name))))
            : Named(shape, value).Select((entry, at) =>
                KeyValuePair.Create(entry.Key, NewEntry(shape, entry.Value, shape.Kind == MergeKind.List ? at + 1 : null)));
        return none.Mark(mutation).And(MergedValue.OfParts([.. parts]));
    }
}

/// <summary>A part of a state while a change to it is diffed.</summary>
/// <param name="Now">Its merged value.</param>
/// <param name="Before">The same, as the object exposed it.</param>
/// <param name="After">Its value after the change.</param>
internal readonly record struct FormatOneChange(MergedValue Now, JsonElement Before, JsonElement After)
{
    public bool IsSame => Json.AreSame(Before, After);
}
