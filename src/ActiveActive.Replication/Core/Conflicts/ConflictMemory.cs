using System.ComponentModel;
using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

/// <summary>
/// Assigns a grain's conflicts to a ring of slots, each a field of the grain's hash. A conflict that recurs, or supersedes one that a site
/// has since resolved locally, reuses that slot, so the ring's content does not depend on batching.
/// </summary>
/// <remarks>Holds ids only; the records stay in the store. Not thread-safe.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ConflictMemory
{
    private readonly string _key;
    private readonly string?[] _ids = new string?[ConflictRules.MostPerGrain];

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
        var placed = new SortedDictionary<int, (string Id, MergeConflict Conflict)>();
        var (count, lost) = (Count, 0);
        foreach (var conflict in found)
        {
            if (conflict.LosesNothing && !rules.RecordsCombined) continue;
            var id = conflict.IdIn(_key);
            var slot = Find(placed, id);
            if (slot < 0 && conflict.ReplacedIdIn(_key) is { } replaced) slot = Find(placed, replaced);
            if (slot < 0)
            {
                slot = (int)(count++ % rules.PerGrain);
                if (placed.ContainsKey(slot) || _ids[slot] is not null) lost++;
            }

            placed[slot] = (id, conflict);
        }

        var slots = new List<ConflictSlot>(placed.Count);
        foreach (var (slot, (id, conflict)) in placed)
        {
            var record = ConflictRecord.Of(conflict, id, schema, isOneField, rules, now);
            if (record.Replay is null && !conflict.Replay.IsEmpty) lost++;
            slots.Add(new ConflictSlot(slot, now.ToUnixTimeMilliseconds(), record.Encode()));
        }

        return new ConflictEntries(slots, count, lost, found);
    }

    /// <summary>Remembers what was stored.</summary>
    public void Keep(ConflictEntries stored)
    {
        ArgumentNullException.ThrowIfNull(stored);
        Put(stored.Slots);
        Count = stored.Count;
    }

    private void Put(IReadOnlyList<ConflictSlot> slots)
    {
        foreach (var slot in slots) _ids[slot.Slot] = ConflictRecord.IdOf(slot.Content.Span);
    }

    private int Find(SortedDictionary<int, (string Id, MergeConflict Conflict)> placed, string id)
    {
        foreach (var (slot, (other, _)) in placed)
            if (other == id) return slot;
        for (var slot = 0; slot < _ids.Length; slot++)
            if (_ids[slot] == id && !placed.ContainsKey(slot)) return slot;
        return -1;
    }
}

/// <summary>One record of the conflict ledger and where its grain keeps it.</summary>
/// <param name="Slot">Place in the grain's ring, 0 to <see cref="ConflictRules.MostPerGrain"/> - 1.</param>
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
    /// <summary>Upper limit on records per grain.</summary>
    public const int MostPerGrain = 64;

    /// <summary>The defaults.</summary>
    public static ConflictRules Default { get; } = new();

    /// <summary>Records kept per grain; a new one replaces the oldest. Default 16, at most <see cref="MostPerGrain"/>.</summary>
    public int PerGrain { get; init; } = 16;

    /// <summary>
    /// Largest discarded value kept, in encoded bytes. A longer one is recorded truncated and cannot be replayed. Default 64 KiB.
    /// </summary>
    public int MaxValueBytes { get; init; } = 64 << 10;

    /// <summary>Whether to also record writes that a merge combined without loss. They are counted either way. Default false.</summary>
    public bool RecordsCombined { get; init; }

    /// <summary>Names of the state's fields, in order.</summary>
    public IReadOnlyList<string> FieldNames { get; init; } = [];
}
