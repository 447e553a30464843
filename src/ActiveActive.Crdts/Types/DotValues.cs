using System.Runtime.InteropServices;

namespace ActiveActive.Crdts;

/// <summary>Values by the dot that wrote each: the part that registers and counters are made of ("DotFun" in the literature).</summary>
/// <typeparam name="TValue">The values.</typeparam>
/// <typeparam name="TCodec">How they are written.</typeparam>
internal readonly struct DotValues<TValue, TCodec> where TCodec : IValueCodec<TValue>
{
    private readonly KeyValuePair<Dot, TValue>[]? _entries; // sorted by dot

    private DotValues(KeyValuePair<Dot, TValue>[] entries) => _entries = entries;

    public ReadOnlySpan<KeyValuePair<Dot, TValue>> Entries => _entries;
    public bool IsEmpty => _entries is null or [];

    public static DotValues<TValue, TCodec> Of(Dot dot, TValue value) => new([KeyValuePair.Create(dot, value)]);

    /// <summary>Several, in order of their dots.</summary>
    public static DotValues<TValue, TCodec> Of(KeyValuePair<Dot, TValue>[] sorted) => new(sorted);

    public bool IsSame(DotValues<TValue, TCodec> other) => ReferenceEquals(_entries, other._entries);

    /// <summary>Index of the latest value by stamp, with ties broken by dot; -1 if there is none.</summary>
    public int Latest(Func<TValue, HlcTimestamp> stampOf)
    {
        var entries = Entries;
        var latest = -1;
        for (var i = 0; i < entries.Length; i++)
            if (latest < 0 || stampOf(entries[i].Value).CompareTo(stampOf(entries[latest].Value)) >= 0) latest = i;
        return latest;
    }

    /// <summary>The join of both; returns one of the inputs if it is already the result.</summary>
    public DotValues<TValue, TCodec> Join(DotValues<TValue, TCodec> other, CausalContext seen, CausalContext otherSeen)
    {
        var mine = Entries;
        var theirs = other.Entries;
        // Nearly all of a large state is untouched by a delta.
        if (theirs.IsEmpty && !IsAnyIn(otherSeen)) return this;
        var joined = new List<KeyValuePair<Dot, TValue>>(mine.Length + theirs.Length);
        var (fromMine, fromTheirs) = (0, 0);
        for (int i = 0, j = 0; i < mine.Length || j < theirs.Length;)
        {
            var order = i == mine.Length ? 1 : j == theirs.Length ? -1 : mine[i].Key.CompareTo(theirs[j].Key);
            if (order == 0 || (order < 0 && !otherSeen.Contains(mine[i].Key)))
            {
                joined.Add(mine[i]);
                fromMine++;
                if (order == 0) fromTheirs++;
            }
            else if (order > 0 && !seen.Contains(theirs[j].Key))
            {
                joined.Add(theirs[j]);
                fromTheirs++;
            }

            if (order <= 0) i++;
            if (order >= 0) j++;
        }

        if (fromMine == mine.Length && joined.Count == fromMine) return this;
        return fromTheirs == theirs.Length && joined.Count == fromTheirs ? other : new DotValues<TValue, TCodec>([.. joined]);
    }

    /// <summary>Reports each value that a merge left concurrent with the kept one, unless that pair existed before.</summary>
    /// <param name="before">The values before the merge.</param>
    /// <param name="rule">How the type resolves them.</param>
    /// <param name="kept">Which value is the kept one.</param>
    /// <param name="keptBefore">Which one was before; -1 for none.</param>
    /// <param name="stampOf">When a value was written.</param>
    /// <param name="isSame">Whether two sites wrote the same value, which is not a conflict.</param>
    /// <param name="findings">Receives them.</param>
    public void Compare(
        DotValues<TValue, TCodec> before, MergeRule rule, int kept, int keptBefore, Func<TValue, HlcTimestamp> stampOf,
        Func<TValue, TValue, bool> isSame, MergeFindings findings)
    {
        var shown = Entries[kept];
        var wasShown = keptBefore >= 0 && before.Entries[keptBefore].Key == shown.Key;
        for (var i = 0; i < Entries.Length; i++)
        {
            var other = Entries[i];
            if (i == kept || (wasShown && before.Holds(other.Key)) || isSame(other.Value, shown.Value)) continue;
            var value = MergeFindings.Encode(writer => TCodec.Write(writer, other.Value));
            findings.Add(new MergeConflict
            {
                Rule = rule, Value = value, Replaced = LoserReplacedSince(before, keptBefore),
                Kept = new ConflictingWrite(shown.Key, stampOf(shown.Value), MergeFindings.Text<TValue, TCodec>(shown.Value)),
                Other = new ConflictingWrite(other.Key, stampOf(other.Value), MergeFindings.Text<TValue, TCodec>(other.Value)),
            });
        }
    }

    /// <summary>A value that was concurrent with the kept one, and that its own site replaced without seeing the kept one.</summary>
    private Dot? LoserReplacedSince(DotValues<TValue, TCodec> before, int keptBefore)
    {
        if (keptBefore < 0 || !Holds(before.Entries[keptBefore].Key)) return null;
        foreach (var (dot, _) in before.Entries)
            if (!Holds(dot)) return dot;
        return null;
    }

    /// <summary>With a value under a dot that it does not hold.</summary>
    public DotValues<TValue, TCodec> With(Dot dot, TValue value)
    {
        var entries = Entries;
        var at = entries.Length;
        while (at > 0 && entries[at - 1].Key.CompareTo(dot) > 0) at--;
        return new([.. entries[..at], KeyValuePair.Create(dot, value), .. entries[at..]]);
    }

    /// <summary>The entries that meet a condition; itself if all do.</summary>
    public DotValues<TValue, TCodec> Where(Predicate<KeyValuePair<Dot, TValue>> isKept) =>
        IsEmpty || Array.TrueForAll(_entries!, isKept) ? this : new(Array.FindAll(_entries!, isKept));

    /// <summary>Without the entries that meet a condition, which the mutation replaces.</summary>
    public DotValues<TValue, TCodec> Without(MutationContext mutation, Predicate<KeyValuePair<Dot, TValue>> isReplaced)
    {
        var count = 0;
        foreach (var entry in Entries)
        {
            if (!isReplaced(entry)) continue;
            mutation.Replace(entry.Key);
            count++;
        }

        return count == 0 ? this : count == Entries.Length ? default : Where(entry => !isReplaced(entry));
    }

    public bool HoldsSameDots(DotValues<TValue, TCodec> other)
    {
        if (IsSame(other)) return true;
        if (Entries.Length != other.Entries.Length) return false;
        for (var i = 0; i < Entries.Length; i++)
            if (Entries[i].Key != other.Entries[i].Key) return false;
        return true;
    }

    private bool IsAnyIn(CausalContext context)
    {
        foreach (var (dot, _) in Entries)
            if (context.Contains(dot)) return true;
        return false;
    }

    public bool Holds(Dot dot)
    {
        foreach (var (held, _) in Entries)
            if (held == dot) return true;
        return false;
    }

    public void Replace(MutationContext mutation)
    {
        foreach (var (dot, _) in Entries) mutation.Replace(dot);
    }

    public void Write(CrdtWriter writer)
    {
        writer.WriteVarint((ulong)Entries.Length);
        foreach (var (dot, value) in Entries)
        {
            writer.WriteDot(dot);
            TCodec.Write(writer, value);
        }
    }

    public static DotValues<TValue, TCodec> Read(CrdtReader reader)
    {
        var entries = new List<KeyValuePair<Dot, TValue>>();
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            var dot = reader.ReadDot();
            if (entries.Count > 0 && CollectionsMarshal.AsSpan(entries)[^1].Key.CompareTo(dot) >= 0)
                throw new CrdtFormatException("dots are not in order.");
            entries.Add(KeyValuePair.Create(dot, TCodec.Read(reader)));
        }

        return new DotValues<TValue, TCodec>([.. entries]);
    }
}
