using System.Globalization;
using StackExchange.Redis;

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
/// <param name="writer">This silo's number, below <see cref="Writers"/>.</param>
internal sealed class WriteCounts(string incarnation, int writer)
{
    /// <summary>Bounds the fields that silos leave behind. Two silos with one number may miss a loss, but never imagine one.</summary>
    public const int Writers = 4_096;

    /// <summary>Commits in flight on one hash of counts. Each takes a slot below this.</summary>
    public const int CommitSlots = 2;

    /// <summary>What <c>write-counts.lua</c> adds to a script's arguments.</summary>
    public const int Arguments = 2 * Slots;

    private const int Slots = CommitSlots + 1;

    private readonly RedisValue[] _fields =
        [.. Enumerable.Range(0, Slots).Select(slot => (RedisValue)string.Create(CultureInfo.InvariantCulture, $"{writer}.{slot}"))];

    private readonly Lock _gate = new();
    private readonly long[] _acknowledged = new long[ReplicatedKeys.Partitions * Slots];
    private readonly bool[] _isTaken = new bool[ReplicatedKeys.Partitions * Slots];

    public string Incarnation => incarnation;

    /// <summary>Takes a slot for a write, and fills in the script's last <see cref="Arguments"/>.</summary>
    /// <returns>The slot, for <see cref="End"/>.</returns>
    public int Begin(int partition, bool isCommit, Span<RedisValue> arguments)
    {
        var first = partition * Slots;
        lock (_gate)
        {
            var own = isCommit ? 0 : CommitSlots;
            while (own < CommitSlots && _isTaken[first + own]) own++;
            _isTaken[first + own] = true;
            for (var i = 0; i < Slots; i++)
            {
                arguments[i] = _fields[(own + i) % Slots];
                arguments[Slots + i] = _acknowledged[first + (own + i) % Slots];
            }

            return first + own;
        }
    }

    /// <summary>A write has ended.</summary>
    /// <param name="slot">What <see cref="Begin"/> gave it.</param>
    /// <param name="count">What the store answered; 0 if it did not.</param>
    public void End(int slot, long count)
    {
        lock (_gate)
        {
            _isTaken[slot] = false;
            _acknowledged[slot] = Math.Max(_acknowledged[slot], count);
        }
    }

    /// <summary>Whether a store has every count that was acknowledged before this call.</summary>
    public async Task<bool> AreInAsync(IDatabase store, ReplicatedKeys keys)
    {
        long[] acknowledged;
        lock (_gate) acknowledged = [.. _acknowledged];
        var checks = acknowledged.Chunk(Slots).Index().Where(hash => hash.Item.Any(count => count > 0)).Select(async hash =>
        {
            var found = await store.HashGetAsync(keys.WriteCounts(hash.Index), _fields).ConfigureAwait(false);
            return found.Zip(hash.Item).All(count => (count.First.TryParse(out long number) ? number : 0) >= count.Second);
        });
        return (await Task.WhenAll(checks).ConfigureAwait(false)).All(isThere => isThere);
    }
}
