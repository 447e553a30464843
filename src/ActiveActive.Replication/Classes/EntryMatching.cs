using System.Text.Json;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Tells which of a collection's entries after a change are which of the stored ones. Pure.</summary>
internal static class EntryMatching
{
    private const int LongestQuote = 200;

    public static MatchedEntry[] OfDictionary(List<StoredEntry> stored, in PartChange change)
    {
        var (before, after) = (Json.Properties(change.Before), Json.Properties(change.After));
        var entries = new MatchedEntry[after.Length];
        Dictionary<string, int>? inStore = null, inBefore = null;
        for (var to = 0; to < after.Length; to++)
        {
            // Most entries are where they were.
            var isThere = to < stored.Count && after[to].NameEquals(stored[to].Key);
            var key = isThere ? stored[to].Key : after[to].Name;
            var from = isThere ? to : (inStore ??= Index(stored.Select(entry => entry.Key))).GetValueOrDefault(key, -1);
            var was = from < 0 ? -1 : from < before.Length && before[from].NameEquals(key)
                ? from : (inBefore ??= Index(before.Select(entry => entry.Name))).GetValueOrDefault(key, -1);
            entries[to] = new(was < 0 ? -1 : from, was < 0 ? default : before[was].Value, after[to].Value, key) { Was = was };
        }

        return entries;
    }

    /// <summary>Matches a set's items by their text.</summary>
    /// <param name="shape">The set's.</param>
    /// <param name="stored">Its stored items.</param>
    /// <param name="change">The change.</param>
    /// <param name="textOf">A stored item as JSON.</param>
    public static MatchedEntry[] OfSet(MergeShape shape, List<StoredEntry> stored, in PartChange change, Func<StoredEntry, string> textOf)
    {
        var (items, entries) = (new Dictionary<string, int>(StringComparer.Ordinal), new List<MatchedEntry>());
        foreach (var item in Json.Entries(change.After))
        {
            var text = item.GetRawText();
            if (items.TryAdd(text, entries.Count)) entries.Add(new(-1, item, item, text));
            else if (!change.IsWeak)
                throw new StateNotKeptException(
                    $"a set of {NameOf(shape)} has two items that would both be stored as {Quote(text)}. Use a list. Nothing was changed.");
        }

        var others = new List<int>();
        for (var from = 0; from < stored.Count; from++)
            if (!Match(textOf(stored[from]), from)) others.Add(from);
        if (entries.Exists(static entry => entry.From < 0))
            foreach (var from in others) Match(shape.Respell(textOf(stored[from])), from);
        return [.. entries];

        bool Match(string text, int from)
        {
            if (!items.Remove(text, out var to)) return false;
            entries[to] = entries[to] with { From = from };
            return true;
        }
    }

    /// <exception cref="StateNotKeptException">The application has added an entry with a missing or repeated key.</exception>
    public static MatchedEntry[] OfList(MergeShape shape, List<StoredEntry> stored, in PartChange change)
    {
        var (before, after) = (Json.Entries(change.Before), Json.Entries(change.After));
        var from = new int[after.Length];
        Array.Fill(from, -1);
        var keys = shape.Keys is [] ? null : Array.ConvertAll(after, shape.KeyOf);
        var matching = new Matching(from, new bool[before.Length]);
        if (keys is null) MatchObjects(shape, change, matching);
        else matching.ByText(was => shape.KeyOf(before[was]), to => keys[to]);
        // With keys, these are only entries whose key is null.
        matching.Ends((was, to) => Json.AreSame(before[was], after[to]));
        matching.ByText(was => Json.Text(before[was]), to => Json.Text(after[to]));
        // What the class has made of the entries as they were read, such as another member with its initial value.
        if (change.IsWeak && before.Length == after.Length) matching.InOrder();
        var (entries, repeats) = (new MatchedEntry[after.Length], new Dictionary<string, int>(StringComparer.Ordinal));
        for (var to = 0; to < after.Length; to++)
        {
            var was = from[to];
            // An item of what was a set has no parts to change.
            if (was >= 0 && !change.IsWeak && stored[was].View.IsItem && !Json.AreSame(before[was], after[to])) was = -1;
            entries[to] = new(was, was < 0 ? default : before[was], after[to], keys?[to]) { Was = was };
            if (was < 0 && change.IsWeak && Json.Text(after[to]) is var text)
                entries[to] = entries[to] with { Repeat = repeats[text] = repeats.GetValueOrDefault(text, -1) + 1 };
        }

        if (keys is not null && !change.IsWeak) RequireKeys(shape, entries);
        return entries;
    }

    /// <summary>Which entries need not move: the longest run of them that is in its old order.</summary>
    public static bool[] Unmoved(MatchedEntry[] entries)
    {
        var (ends, earlier) = (new List<int>(), new int[entries.Length]);
        for (var to = 0; to < entries.Length; to++)
        {
            var from = entries[to].From;
            if (from < 0) continue;
            var (low, high) = (ends.Count > 0 && entries[ends[^1]].From < from ? ends.Count : 0, ends.Count);
            while (low < high)
                if (entries[ends[(low + high) / 2]].From < from) low = ((low + high) / 2) + 1;
                else high = (low + high) / 2;
            earlier[to] = low > 0 ? ends[low - 1] : -1;
            if (low == ends.Count) ends.Add(to);
            else ends[low] = to;
        }

        var stays = new bool[entries.Length];
        for (var to = ends.Count > 0 ? ends[^1] : -1; to >= 0; to = earlier[to]) stays[to] = true;
        return stays;
    }

    private static Dictionary<string, int> Index(IEnumerable<string> names)
    {
        var index = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var (at, name) in names.Index()) index[name] = at;
        return index;
    }

    private static void MatchObjects(MergeShape shape, in PartChange change, Matching matching)
    {
        if (change is not { Was: { } was, Is: { } now }) return;
        var objects = new Dictionary<object, int>(ReferenceEqualityComparer.Instance);
        for (var from = was.Parts.Length - 1; from >= 0; from--)
            if (was.Parts[from]?.Instance is { } entry) objects[entry] = from;
        for (var to = 0; to < now.Parts.Length; to++)
            if (now.Parts[to]?.Instance is { } entry && objects.Remove(entry, out var from)) matching.Pair(from, to);
        if (!shape.Collection!.IsArray || !ReferenceEquals(was.Instance, now.Instance)) return;
        for (var at = 0; at < matching.From.Length; at++) matching.Pair(at, at);
    }

    /// <summary>Entries that were stored stay as they are: the class may have had no key then.</summary>
    private static void RequireKeys(MergeShape shape, MatchedEntry[] entries)
    {
        if (!Array.Exists(entries, static entry => entry.From < 0)) return;
        var keys = entries.Where(entry => entry.From >= 0).Select(entry => entry.Key).ToHashSet();
        var (list, names) = ($"a list of {NameOf(shape)}", string.Join("', '", shape.Keys));
        foreach (var entry in entries.Where(entry => entry.From < 0))
        {
            if (entry.Key is null)
                throw new StateNotKeptException(
                    $"an entry of {list} has no '{names}', which is its key: {Quote(Json.Text(entry.After))}. Nothing was changed.");
            if (!keys.Add(entry.Key))
                throw new StateNotKeptException(
                    $"{list} has two entries whose '{names}' is '{Quote(entry.Key)}', and that is their key. Nothing was changed.");
        }
    }

    private static string NameOf(MergeShape collection) => StateTypeCheck.NameOf(collection.Contract!.Type);

    private static string Quote(string text) => text.Length > LongestQuote ? $"{text.AsSpan(0, LongestQuote)}…" : text;

    /// <summary>The pairs found so far.</summary>
    /// <param name="From">For each entry afterwards, its position before; -1 while it has none.</param>
    /// <param name="IsUsed">For each entry before, whether it is in a pair.</param>
    private readonly record struct Matching(int[] From, bool[] IsUsed)
    {
        /// <summary>Pairs two entries, unless one of them is taken.</summary>
        public void Pair(int from, int to)
        {
            if (from < IsUsed.Length && to < From.Length && !IsUsed[from] && From[to] < 0) (From[to], IsUsed[from]) = (from, true);
        }

        /// <summary>Pairs what is equal at the start and at the end, so that among equal entries nothing seems to have moved.</summary>
        public void Ends(Func<int, int, bool> areSame)
        {
            var (shorter, start) = (Math.Min(From.Length, IsUsed.Length), 0);
            for (; start < shorter && (From[start] == start || areSame(start, start)); start++) Pair(start, start);
            for (var (from, to) = (IsUsed.Length - 1, From.Length - 1); Math.Min(from, to) >= start && areSame(from, to); from--, to--)
                Pair(from, to);
        }

        /// <summary>Pairs each entry with the next one of the same text, or else an earlier one.</summary>
        public void ByText(Func<int, string?> before, Func<int, string?> after)
        {
            if (!From.Contains(-1)) return;
            var free = new Dictionary<string, List<int>>(StringComparer.Ordinal);
            for (var from = 0; from < IsUsed.Length; from++)
                if (!IsUsed[from] && before(from) is { } text && !free.TryAdd(text, [from])) free[text].Add(from);
            for (int to = 0, last = -1; to < From.Length && free.Count > 0; last = From[to] < 0 ? last : From[to], to++)
            {
                if (From[to] >= 0 || after(to) is not { } text || free.GetValueOrDefault(text) is not [_, ..] equal) continue;
                var next = Math.Min(~equal.BinarySearch(last), equal.Count - 1);
                Pair(equal[next], to);
                equal.RemoveAt(next);
            }
        }

        /// <summary>Pairs what is left.</summary>
        public void InOrder()
        {
            for (int to = 0, from = 0; to < From.Length; to++)
                for (; From[to] < 0 && from < IsUsed.Length; from++) Pair(from, to);
        }
    }
}

/// <summary>An entry of a collection after a change.</summary>
/// <param name="From">Its position among the stored entries; -1 if it is new.</param>
/// <param name="Before">Its value before.</param>
/// <param name="After">Its value now.</param>
/// <param name="Key">What identifies it; null if nothing does.</param>
internal readonly record struct MatchedEntry(int From, JsonElement Before, JsonElement After, string? Key)
{
    /// <summary>Its position in the object before.</summary>
    public int Was { get; init; }

    /// <summary>How many new entries before it are equal to it.</summary>
    public int Repeat { get; init; }
}
