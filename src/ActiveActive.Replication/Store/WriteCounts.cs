using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Replication;

/// <summary>
/// What the store has acknowledged to this silo under one incarnation. Each write raises a count in the same script and is told the result,
/// so a store with a lower count has lost writes, whatever its server says of itself (G3, G5). Thread-safe.
/// </summary>
/// <remarks>
/// <para>A count that several writers raise proves little: on a copy that lags, one writer's new writes would make up for another's lost
/// ones. So each silo has its own, one for each commit that may be in flight and one for reservations.</para>
/// <para>Where a script cannot span partitions, each partition has a hash of counts. Otherwise partition 0 has the only one.</para>
/// </remarks>
/// <param name="incarnation">The incarnation that acknowledged.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WriteCounts(string incarnation)
{
    /// <summary>Bounds the fields that silos leave behind. Two silos with one number may miss a loss, but never imagine one.</summary>
    public const int Writers = 4_096;

    /// <summary>Commits in flight on one hash of counts. Each takes a slot below this.</summary>
    public const int CommitSlots = 2;

    public const int Slots = CommitSlots + 1;

    private readonly Lock _gate = new();
    private readonly long[] _acknowledged = new long[ReplicatedKeys.MostPartitions * Slots];
    private readonly bool[] _isTaken = new bool[ReplicatedKeys.MostPartitions * Slots];

    internal string Incarnation => incarnation;

    /// <summary>Takes a slot for a write.</summary>
    /// <returns>The slot whose count it raises, and what the store must have in each.</returns>
    public (int Slot, long[] Acknowledged) Begin(int partition, bool isCommit)
    {
        var first = partition * Slots;
        lock (_gate)
        {
            var own = isCommit ? 0 : CommitSlots;
            while (own < CommitSlots && _isTaken[first + own]) own++;
            _isTaken[first + own] = true;
            return (own, _acknowledged[first..(first + Slots)]);
        }
    }

    /// <summary>A write has ended.</summary>
    /// <param name="partition">Where it was counted.</param>
    /// <param name="slot">What <see cref="Begin"/> gave it.</param>
    /// <param name="count">What the store answered; 0 if it did not.</param>
    public void End(int partition, int slot, long count)
    {
        slot += partition * Slots;
        lock (_gate)
        {
            _isTaken[slot] = false;
            _acknowledged[slot] = Math.Max(_acknowledged[slot], count);
        }
    }

    /// <summary>Whether a store has every count that was acknowledged before this call.</summary>
    /// <param name="read">Reads this silo's counts in a partition.</param>
    internal async Task<bool> AreInAsync(Func<int, Task<long[]>> read)
    {
        long[] acknowledged;
        lock (_gate) acknowledged = [.. _acknowledged];
        var checks = acknowledged.Chunk(Slots).Index().Where(hash => hash.Item.Any(count => count > 0)).Select(async hash =>
            (await read(hash.Index).ConfigureAwait(false)).Zip(hash.Item).All(count => count.First >= count.Second));
        return (await Task.WhenAll(checks).ConfigureAwait(false)).All(isThere => isThere);
    }
}
