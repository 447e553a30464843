using System.Collections.Concurrent;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>Grain life numbers, reserved in blocks: one round trip per block, not per new grain. Thread-safe.</summary>
internal sealed class LifeNumbers(StoreConnection connection) : IDisposable
{
    private const int Block = 64;

    private readonly Counter[] _counters = [.. Enumerable.Range(0, ReplicatedKeys.MostPartitions).Select(_ => new Counter())];

    /// <summary>A life never used before; null when the store's incarnation changed meanwhile.</summary>
    /// <exception cref="Store.StoreException">The store did not answer.</exception>
    public async Task<GrainLife?> TakeAsync(int partition)
    {
        var counter = _counters[partition];
        await counter.Gate.WaitAsync();
        try
        {
            var incarnation = connection.Store.IncarnationOf(partition);
            while (counter.Unused.TryDequeue(out var unused))
                if (unused.Incarnation == incarnation) return unused;
            if (counter.Next > counter.Last || counter.Incarnation != incarnation)
            {
                if (await connection.Store.ReserveLivesAsync(partition, Block) is not { } block) return null;
                (counter.Incarnation, counter.Next, counter.Last) = (block.Incarnation, block.First, block.Last);
            }

            return new GrainLife(connection.Site, counter.Incarnation, (ulong)counter.Next++);
        }
        finally
        {
            counter.Gate.Release();
        }
    }

    /// <summary>Takes back a life that was never written under.</summary>
    public void Return(int partition, GrainLife life) => _counters[partition].Unused.Enqueue(life);

    public void Dispose()
    {
        foreach (var counter in _counters) counter.Dispose();
    }

    private sealed class Counter : IDisposable
    {
        public readonly SemaphoreSlim Gate = new(1, 1);
        public readonly ConcurrentQueue<GrainLife> Unused = new();
        public string Incarnation = "";
        public long Next = 1;
        public long Last;

        public void Dispose() => Gate.Dispose();
    }
}
