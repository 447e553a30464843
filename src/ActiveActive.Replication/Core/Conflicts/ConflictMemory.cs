using System.ComponentModel;
using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// Assigns a grain's conflicts to slots, each a field of the grain's hash. A record keeps its slot for
/// <see cref="ConflictRules.Retention"/>, unless the grain is at its limit. A conflict that recurs, or supersedes one that a site has since
/// resolved locally, reuses that slot, so the ledger's content does not depend on batching.
/// </summary>
/// <remarks>Holds ids, times and sizes only; the records stay in the store. Not thread-safe.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ConflictMemory
{
    /// <summary>Records are read with their grain. Beyond so many bytes of them, a new one lacks the data to replay it.</summary>
    internal const int MostBytes = 4 << 20;

    private readonly string _key;
    private readonly Dictionary<int, Held> _slots = [];

    /// <summary>Restores what was stored.</summary>
    /// <param name="key">The grain's key in the store, the same in all sites.</param>
    /// <param name="slots">The filled slots.</param>
    /// <param name="count">Total records ever written.</param>
    public ConflictMemory(string key, IReadOnlyList<ConflictSlot> slots, long count)
    {
        _key = key;
        Put(slots);
        Count = count;
    }

    /// <summary>Total records ever written.</summary>
    public long Count { get; private set; }

    /// <summary>Assigns slots to conflicts. Nothing is remembered yet.</summary>
    /// <param name="found">The conflicts of one write, in the order of its merges.</param>
    /// <param name="schema">Schema of the state.</param>
    /// <param name="isOneField">Whether the state has one field only.</param>
    /// <param name="rules">Names and limits.</param>
    /// <param name="now">Wall time now.</param>
    public ConflictEntries Place(IReadOnlyList<MergeConflict> found, int schema, bool isOneField, ConflictRules rules, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(found);
        ArgumentNullException.ThrowIfNull(rules);
        var recorded = found.Where(conflict => !conflict.LosesNothing || rules.RecordsCombined).ToList();
        if (recorded.Count == 0) return new ConflictEntries([], Count, 0, found);
        var draft = new Draft(_slots, rules.PerGrain, ExpiredBefore(rules, now));
        var placed = new SortedDictionary<int, ConflictSlot>();
        var count = Count;
        var lost = 0;
        foreach (var conflict in recorded)
        {
            var id = conflict.IdIn(_key);
            var known = draft.Find(id) ?? draft.Find(conflict.ReplacedIdIn(_key));
            var slot = known ?? draft.Next();
            if (known is null) count++;
            if (known is null && draft.IsInUse(slot)) lost++;
            var record = ConflictRecord.Of(conflict, id, schema, isOneField, rules, now);
            if (draft.BytesWithout(slot) > MostBytes) record = record with { Replay = null };
            if (record.Replay is null && !conflict.LosesNothing) lost++;
            placed[slot] = new ConflictSlot(slot, now.ToUnixTimeMilliseconds(), record.Encode());
            draft.Put(slot, new Held(id, placed[slot].At, placed[slot].Content.Length));
        }

        return new ConflictEntries([.. placed.Values], count, lost, found);
    }

    /// <summary>Remembers what was stored.</summary>
    public void Keep(ConflictEntries stored)
    {
        ArgumentNullException.ThrowIfNull(stored);
        Put(stored.Slots);
        Count = stored.Count;
    }

    /// <summary>Whether a record is younger than the retention, so that its grain must stay in the store.</summary>
    internal bool HasRecent(ConflictRules rules, DateTimeOffset now) => _slots.Values.Any(held => held.At >= ExpiredBefore(rules, now));

    private static long ExpiredBefore(ConflictRules rules, DateTimeOffset now) =>
        now.ToUnixTimeMilliseconds() - (long)rules.Retention.TotalMilliseconds;

    private void Put(IReadOnlyList<ConflictSlot> slots)
    {
        foreach (var (slot, _, content) in slots)
            _slots[slot] = new Held(ConflictRecord.IdOf(content.Span) ?? "", ConflictRecord.TimeOf(content.Span), content.Length);
    }

    private readonly record struct Held(string Id, long At, int Bytes);

    /// <summary>The slots while one write fills them.</summary>
    private sealed class Draft
    {
        private readonly Dictionary<int, Held> _slots = [];
        private readonly Dictionary<string, int> _byId = new(StringComparer.Ordinal);
        private readonly PriorityQueue<(int Slot, Held Held), (long At, int Order)> _oldest = new();
        private readonly int _most;
        private readonly long _expiredBefore;
        private long _bytes;
        private int _order;
        private int _free;

        public Draft(Dictionary<int, Held> stored, int most, long expiredBefore)
        {
            _most = most;
            _expiredBefore = expiredBefore;
            foreach (var (slot, held) in stored.OrderBy(static pair => pair.Key)) Put(slot, held);
        }

        public int? Find(string? id) => id is not null && _byId.TryGetValue(id, out var slot) && _slots[slot].Id == id ? slot : null;

        public bool IsInUse(int slot) => _slots.TryGetValue(slot, out var held) && held.At >= _expiredBefore;

        public long BytesWithout(int slot) => _bytes - _slots.GetValueOrDefault(slot).Bytes;

        /// <summary>The slot of an expired record, or else an empty one, or else that of the oldest record.</summary>
        public int Next()
        {
            while (_oldest.TryPeek(out var first, out _) && _slots[first.Slot] != first.Held) _oldest.Dequeue();
            while (_slots.ContainsKey(_free)) _free++;
            return _oldest.TryPeek(out var oldest, out _) && (_free >= _most || !IsInUse(oldest.Slot)) ? oldest.Slot : _free;
        }

        public void Put(int slot, Held held)
        {
            _bytes = BytesWithout(slot) + held.Bytes;
            _slots[slot] = held;
            _byId[held.Id] = slot;
            _oldest.Enqueue((slot, held), (held.At, _order++));
        }
    }
}

/// <summary>One record of the conflict ledger and where its grain keeps it.</summary>
/// <param name="Slot">Place among the grain's records, 0 to <see cref="ConflictRules.MostPerGrain"/> - 1.</param>
/// <param name="At">When it was recorded, in ms of Unix time.</param>
/// <param name="Content">The stored form of a <see cref="ConflictRecord"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ConflictSlot(int Slot, long At, ReadOnlyMemory<byte> Content);

/// <summary>What a write adds to the conflict ledger. Part of the write, so durable exactly when the merge is.</summary>
/// <param name="Slots">The records to store; empty if all writes just added up.</param>
/// <param name="Count">How many records the grain ever had, these included.</param>
/// <param name="Lost">Records evicted because the grain is at its limit, and discarded values too long to keep.</param>
/// <param name="Found">Every conflict of the write, recorded or only counted.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConflictEntries(IReadOnlyList<ConflictSlot> Slots, long Count, int Lost, IReadOnlyList<MergeConflict> Found)
{
    /// <summary>Bytes of the records.</summary>
    public int Size => Slots.Sum(slot => slot.Content.Length);
}

/// <summary>Which conflicts of a grain are kept, and how they are shown.</summary>
public sealed record ConflictRules
{
    /// <summary>Upper limit on records per grain: a write may fill all of them, and Redis takes only so many fields at once.</summary>
    public const int MostPerGrain = 2_048;

    /// <summary>The defaults.</summary>
    public static ConflictRules Default { get; } = new();

    /// <summary>
    /// Records kept per grain; beyond that a new one replaces the oldest, which is counted as lost. Default and at most
    /// <see cref="MostPerGrain"/>.
    /// </summary>
    public int PerGrain { get; init; } = MostPerGrain;

    /// <summary>How long a record stays at least. After that, a new one takes its place, or it goes with its emptied grain.</summary>
    internal TimeSpan Retention { get; init; } = TimeSpan.FromDays(30);

    /// <summary>Whether an emptied grain stays for its records. Default true; a simulation does not run as long as the retention.</summary>
    internal bool DelaysBurial { get; init; } = true;

    /// <summary>
    /// Largest discarded value kept, in encoded bytes. A longer one is recorded truncated and cannot be replayed. Default 64 KiB.
    /// </summary>
    public int MaxValueBytes { get; init; } = 64 << 10;

    /// <summary>Whether to also record writes that a merge combined without loss. They are counted either way. Default false.</summary>
    public bool RecordsCombined { get; init; }

    /// <summary>Names of the state's fields, in order.</summary>
    public IReadOnlyList<string> FieldNames { get; init; } = [];
}
