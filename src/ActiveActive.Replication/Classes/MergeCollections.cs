using System.Buffers;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>Writes the change of a dictionary, set or list: its removals, inserts and moves, and changes within entries.</summary>
internal sealed class MergeCollections(MergeWriting writing, MutationContext mutation)
{
    /// <summary>Inserts that always halve the same gap make places longer. Beyond this, the entries after the gap move.</summary>
    private const int LongestPlace = 96;

    /// <summary>Of an entry's made-up name.</summary>
    private const int NameBytes = 6;

    private MergedEdits Edits => writing.Edits;

    /// <inheritdoc cref="MergeWriting.Write"/>
    public MergedValue Write(MergeShape shape, MergedView at, in PartChange change)
    {
        var stored = MergeReading.Entries(shape, at);
        var entries = shape.Kind switch
        {
            MergeKind.Entries => EntryMatching.OfDictionary(stored, change),
            MergeKind.Items => EntryMatching.OfSet(shape, stored, change, entry => TextOf(shape, entry)),
            _ => EntryMatching.OfList(shape, stored, change),
        };
        var places = shape.KeepsOrder ? PlacesOf(stored, entries, change.IsWeak ? Places.Common : Places.TagOf(mutation.Life.Site)) : null;
        var (changes, isKept) = (new Dictionary<string, MergedValue>(StringComparer.Ordinal), new bool[stored.Count]);
        foreach (var entry in entries)
            if (entry.From >= 0) isKept[entry.From] = true;
        // A set shows as one what another version of the class tells apart: by another member, or as entries of a list.
        var hasOnlyShrunk = change.IsWeak && shape.Kind == MergeKind.Items && Array.TrueForAll(entries, static entry => entry.From >= 0);
        for (var from = 0; from < stored.Count; from++)
            if (!isKept[from] && !(hasOnlyShrunk && (!stored[from].View.IsItem || stored[from].Name.StartsWith('{'))))
                Put(changes, stored[from], Edits.Remove(stored[from].View));
        HashSet<string>? names = null;
        for (var to = 0; to < entries.Length; to++)
        {
            var entry = entries[to];
            if (entry.From >= 0)
            {
                var kept = stored[entry.From];
                Put(changes, kept, Change(shape, kept, places?[to], change.Into(kept.Name, entry.Before, entry.After, entry.Was, to)));
                continue;
            }

            var name = NameOf(entry, change.IsWeak, names ??= [.. stored.Where((_, from) => isKept[from]).Select(kept => kept.Name)]);
            var view = changes.TryGetValue(name, out var removed) ? at.Inside(removed) : at.Part(name);
            view = view.With(Edits.Insert(view, shape.Kind == MergeKind.Items, places?[to] ?? "", change.Rank));
            changes[name] = shape.Kind == MergeKind.Items
                ? view.Value : writing.Create(shape.Entry, view, change.Into(name, default, entry.After, -1, to));
        }

        return changes.Count == 0 ? at.Value : at.Value.WithParts([.. changes]);
    }

    private static void Put(Dictionary<string, MergedValue> changes, StoredEntry entry, MergedValue value)
    {
        if (ReferenceEquals(value, entry.View.Value)) return;
        changes[entry.Name] = value;
        foreach (var spelling in entry.Spellings ?? []) changes[spelling] = MergedValue.Empty;
    }

    private static string TextOf(MergeShape set, StoredEntry entry)
    {
        if (entry.View.IsItem) return entry.Name;
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, new() { Encoder = set.Contract!.Options.Encoder }))
            new MergeReading(json).WriteEntry(set, entry);
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    /// <summary>A place for each entry that is new or has moved; null for the others.</summary>
    private static string?[] PlacesOf(List<StoredEntry> stored, MatchedEntry[] entries, int tag)
    {
        var (stays, places, low) = (EntryMatching.Unmoved(entries), new string?[entries.Length], "");
        for (int to = 0, next = 0; to < entries.Length; to++)
        {
            if (stays[to])
            {
                low = stored[entries[to].From].Place;
                continue;
            }

            for (next = Math.Max(next, to); ; stays[next] = false)
            {
                while (next < entries.Length && !stays[next]) next++;
                var high = next < entries.Length ? stored[entries[next].From].Place : null;
                // Two entries may share a place.
                if (high is not null && string.CompareOrdinal(low, high) >= 0) continue;
                places[to] = Places.Between(low, high, tag);
                if (high is null || places[to]!.Length <= Math.Max(LongestPlace, low.Length)) break;
            }

            low = places[to]!;
        }

        return places;
    }

    private MergedValue Change(MergeShape shape, StoredEntry entry, string? place, in PartChange change)
    {
        var view = entry.View;
        if (shape.Kind == MergeKind.Entries || (shape.Kind == MergeKind.List && !view.IsItem))
            view = view.With(writing.Write(shape.Entry, view, change));
        if (entry.View.Value.HasOld && !ReferenceEquals(view.Value, entry.View.Value))
            view = view.With(Edits.KeepEntry(entry.View, view.Value));
        return place is null ? view.Value : Edits.Move(view, place, change.Rank);
    }

    /// <summary>The name of a new entry: its key, or one that is made up.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="isRepeatable">Whether another site may write the same entry, which must then have the same name.</param>
    /// <param name="taken">The names of the others; it is added.</param>
    private string NameOf(MatchedEntry entry, bool isRepeatable, HashSet<string> taken)
    {
        if (entry.Key is { } key && taken.Add(MergeReading.NameOf(key))) return MergeReading.NameOf(key);
        var seed = SHA256.HashData(
            Encoding.UTF8.GetBytes(isRepeatable ? Json.Text(entry.After) : $"{new Dot(mutation.Life, mutation.Last + 1)}"));
        var name = Base64Url.EncodeToString(seed.AsSpan(0, NameBytes));
        for (var repeat = isRepeatable ? entry.Repeat : 0; ; repeat++)
            if ((repeat == 0 ? name : $"{name}{repeat}") is var numbered && taken.Add(numbered)) return numbered;
    }
}
