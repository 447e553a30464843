using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>Builds the JSON from which a state class is deserialized.</summary>
/// <remarks>A part is read in the form that it was stored in, whatever the class says of it now. Only format 1 needs the class.</remarks>
internal sealed class MergeReading(Utf8JsonWriter json)
{
    /// <summary>The list of a large collection would be on the large object heap, once for every change.</summary>
    [ThreadStatic]
    private static List<StoredEntry>? _spare;

    private bool _isInWhole;

    /// <summary>Whether a counter of format 1 has started from the class's initial value, which is not stored yet.</summary>
    public bool HasUsedInitial { get; private set; }

    /// <summary>Whether the state may hold changes that a removal has hidden.</summary>
    public bool HasHidden { get; private set; }

    /// <summary>The stored name of a key. Those that begin with U+0000 get another, because the state's own notes begin with one.</summary>
    public static string NameOf(string key) => key.StartsWith('\0') ? $"\0{key}" : key;

    /// <summary>Whether there is a value for a member or entry. Format 1 has left behind what no longer fitted its class.</summary>
    public static bool Says(MergeShape shape, MergedView at) => at.Form switch
    {
        Form.None => false,
        Form.Old => shape.Inside.Form != Form.Value || shape.Kind == MergeKind.Sum || at.Assigned is not null,
        Form.Value when at.Assigned is not { Value.IsOld: false } => shape.Kind switch
        {
            MergeKind.Value => true,
            MergeKind.Sum => at.SumFrom(0) is not null,
            _ => at.Text is Json.Null || at.Text.StartsWith(shape.Form == Form.List ? '[' : '{'),
        },
        _ => true,
    };

    /// <summary>The entries of a collection that show, in order.</summary>
    /// <param name="shape">How it merges.</param>
    /// <param name="at">The collection.</param>
    /// <param name="entries">An empty list to put them in; null for a new one.</param>
    public static List<StoredEntry> Entries(MergeShape shape, MergedView at, List<StoredEntry>? entries = null)
    {
        var (parts, isList) = (at.Value.Parts, at.Form == Form.List || (at.Form == Form.Old && shape.Form == Form.List));
        var (isSorted, last) = (true, "");
        (entries ??= []).EnsureCapacity(parts.Count);
        var spellings = shape.Comparer is null ? null : new Dictionary<string, int>(shape.Comparer);
        for (var i = 0; i < parts.Count; i++)
        {
            var (name, view) = (parts.KeySpan[i], at.Inside(parts.ValueSpan[i]));
            if (!view.IsEntry || (name.StartsWith('\0') && !view.IsMarkedEntry) || !((isList && view.IsItem) || Says(shape.Entry, view)))
                continue;
            if (spellings?.TryAdd(name, entries.Count) == false)
            {
                // Two sites have spelled one key differently, such as "Tea" and "tea".
                var first = entries[spellings[name]];
                view = at.Inside(first.View.Value.Union(view.Value));
                entries[spellings[name]] = first with { View = view, Spellings = [.. first.Spellings ?? [], name] };
                continue;
            }

            var place = view.Place;
            if (place is "" && shape.KeepsOrder) place = Places.OfName(name, isInList: isList && !view.IsItem);
            entries.Add(new(name, view, place));
            (isSorted, last) = (isSorted && string.CompareOrdinal(last, place) <= 0, place);
        }

        if (!isSorted) Sort(CollectionsMarshal.AsSpan(entries));
        return entries;
    }

    /// <summary>A number as the class shows it: a sum beyond the member's range stays at its end.</summary>
    public static decimal? Sum(MergeShape shape, MergedView at) =>
        at.SumFrom(shape.Initial) is { } sum ? Math.Clamp(sum, shape.Least, shape.Most) : null;

    public void Write(MergeShape shape, MergedView at)
    {
        var (inside, wasInWhole) = (shape.Inside, _isInWhole);
        _isInWhole |= shape.Form == Form.Value;
        if (at.Form == Form.Value || (at.Form == Form.Old && shape.Form == Form.Value && (at.Assigned is not null || inside == shape)))
            WriteValue(shape, at);
        else if ((at.Form == Form.Old ? inside.Form : at.Form) == Form.List) WriteList(inside, at);
        else if ((at.Form == Form.Old ? inside.Form : at.Form) == Form.Map) WriteMap(inside, at);
        else WriteObject(inside, at);
        _isInWhole = wasInWhole;
    }

    public void WriteEntry(MergeShape list, StoredEntry entry)
    {
        if (entry.View.IsItem) WriteRaw(entry.Name);
        else Write(list.Entry, entry.View);
    }

    /// <summary>Sorts by place, and equal places stay in the order of their names. Entries are too large to be swapped often.</summary>
    private static void Sort(Span<StoredEntry> entries)
    {
        var rented = ArrayPool<SortKey>.Shared.Rent(entries.Length);
        var order = rented.AsSpan(0, entries.Length);
        for (var at = 0; at < order.Length; at++) order[at] = new(entries[at].Place, at);
        order.Sort();
        for (var start = 0; start < order.Length; start++)
        {
            var (first, at) = (entries[start], start);
            while (order[at].From >= 0)
            {
                var from = order[at].From;
                (entries[at], order[at]) = (from == start ? first : entries[from], new("", -1));
                at = from;
            }
        }

        ArrayPool<SortKey>.Shared.Return(rented);
    }

    /// <summary>The deserializer checks it.</summary>
    private void WriteRaw(string text) => json.WriteRawValue(text, skipInputValidation: true);

    private void WriteEntries(MergeShape shape, MergedView at, bool hasKeys)
    {
        (var entries, _spare) = (Entries(shape, at, _spare), null);
        HasHidden |= entries.Count < at.Value.Parts.Count;
        foreach (var entry in entries)
        {
            if (hasKeys) json.WritePropertyName(entry.Key);
            if (hasKeys) Write(shape.Entry, entry.View);
            else WriteEntry(shape, entry);
        }

        entries.Clear();
        _spare = entries;
    }

    private void WriteValue(MergeShape shape, MergedView at)
    {
        HasHidden |= !at.Value.Parts.IsEmpty || Share.HasEndedSeries(at.Value.Shares);
        if ((at.IsCounter || at.Assigned is null) && Sum(shape, at) is { } sum)
        {
            HasUsedInitial |= at.Assigned is null;
            // A class that has a whole number could not read the scale that another has given it.
            json.WriteRawValue((shape.Most < decimal.MaxValue && decimal.IsInteger(sum) ? decimal.Truncate(sum) : sum)
                .ToString(CultureInfo.InvariantCulture));
        }
        else
        {
            WriteRaw(at.Assigned?.Value.Text ?? Json.Null);
        }
    }

    private void WriteList(MergeShape shape, MergedView at)
    {
        json.WriteStartArray();
        WriteEntries(shape, at, hasKeys: false);
        json.WriteEndArray();
    }

    private void WriteMap(MergeShape shape, MergedView at)
    {
        json.WriteStartObject();
        WriteEntries(shape, at, hasKeys: true);
        json.WriteEndObject();
    }

    private void WriteObject(MergeShape shape, MergedView at)
    {
        json.WriteStartObject();
        var known = 0;
        foreach (var member in shape.Members)
        {
            var part = at.Part(member.Name);
            if (part.Form != Form.None) known++;
            if (!Says(member.Shape, part)) continue;
            json.WritePropertyName(member.Name);
            Write(member.Shape, part);
        }

        HasHidden |= known < at.Value.Parts.Count;
        for (var i = 0; known < at.Value.Parts.Count && i < at.Value.Parts.Count; i++)
        {
            var (name, part) = (at.Value.Parts.KeySpan[i], at.Inside(at.Value.Parts.ValueSpan[i]));
            var member = shape.Find(name);
            var of = member?.Shape ?? shape.Entry;
            // What only other code knows stays where it is stored, unless the object is written as a whole.
            var isRead = member is not null ? at.Value.Part(member.Name).IsEmpty : _isInWhole || shape.HasProperty(name);
            if (!isRead || name.StartsWith('\0') || !Says(of, part)) continue;
            json.WritePropertyName(name);
            Write(of, part);
        }

        json.WriteEndObject();
    }

    private readonly record struct SortKey(string Place, int From) : IComparable<SortKey>
    {
        /// <summary>The first characters of its place, which has seven bits in each. They decide nearly every comparison.</summary>
        private readonly ulong _start = StartOf(Place);

        public int CompareTo(SortKey other) => _start != other._start ? _start.CompareTo(other._start)
            : string.CompareOrdinal(Place, other.Place) is not 0 and var order ? order : From.CompareTo(other.From);

        private static ulong StartOf(string place)
        {
            var start = 0UL;
            for (var at = 0; at < sizeof(ulong); at++) start = (start << 8) | (at < place.Length ? Math.Min(place[at], 0xFFUL) : 0);
            return start;
        }
    }
}

/// <summary>An entry of a collection, as it is stored.</summary>
/// <param name="Name">Its name in the state.</param>
/// <param name="View">Its value.</param>
/// <param name="Place">Its place.</param>
/// <param name="Spellings">Other names that the dictionary takes for the same; null if there are none.</param>
internal readonly record struct StoredEntry(string Name, MergedView View, string Place, string[]? Spellings = null)
{
    /// <summary>Its key in a dictionary.</summary>
    public string Key => Name.StartsWith('\0') ? Name[1..] : Name;
}
