using System.Collections.Concurrent;
using ActiveActive.Protocol.Replication;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Revalidates the memory of grains in use against the store, in batches and ahead of their calls, so calls find it fresh enough (G8) and
/// need no comparison of their own. If the store does not answer in time, the calls compare by themselves.
/// </summary>
/// <remarks><see cref="TryKeep"/> may be called from any thread.</remarks>
internal sealed class MemoryKeeper(StoreConnection connection, IOptions<ReplicationOptions> options, TimeProvider time) : IDisposable
{
    /// <summary>Short enough that no memory gets too old between two turns.</summary>
    private readonly TimeSpan _pause = options.Value.MaxMemoryAge / 10;

    private readonly ConcurrentQueue<IKeptMemory> _new = new();
    private readonly List<IKeptMemory> _kept = [];
    private readonly WakeSignal _signal = new();
    private int _count;

    /// <summary>States currently kept fresh.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary><see cref="ReplicationOptions.MaxMemoryAge"/> in the clock's own units.</summary>
    public MemoryAge Age { get; } = new((long)(options.Value.MaxMemoryAge.TotalSeconds * time.TimestampFrequency));

    /// <summary>The call's own bound, if it is stricter. A request sent when the call begins always meets it.</summary>
    public MemoryAge Within(TimeSpan age) =>
        age >= options.Value.MaxMemoryAge ? Age : new((long)(Math.Max(0, age.TotalSeconds) * time.TimestampFrequency) + 1);

    /// <summary>Keeps a state fresh until it <see cref="IKeptMemory.Leave"/>s.</summary>
    /// <returns>False if the limit is reached; its calls then check it themselves.</returns>
    public bool TryKeep(IKeptMemory memory)
    {
        if (Interlocked.Increment(ref _count) > options.Value.MaxGrainsKeptRecent)
        {
            Interlocked.Decrement(ref _count);
            return false;
        }

        _new.Enqueue(memory);
        _signal.Wake();
        return true;
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                // An idle silo sleeps.
                if (Count == 0) await _signal.WaitAsync(cancellationToken);
                await Task.Delay(_pause, time, cancellationToken);
                await TurnAsync();
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception)
            {
                // Calls that need the answer ask themselves, and get the error.
            }
        }
    }

    /// <summary>Revalidates aging states, once.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task TurnAsync()
    {
        while (_new.TryDequeue(out var memory)) _kept.Add(memory);
        var now = time.GetTimestamp();
        var aging = new List<IKeptMemory>();
        _kept.RemoveAll(memory =>
        {
            if (!memory.IsActive || !Age.IsInUse(memory.CalledAt, now))
            {
                memory.Leave();
                Interlocked.Decrement(ref _count);
                return true;
            }

            if (Age.IsAging(memory.ConfirmedAt, now)) aging.Add(memory);
            return false;
        });
        // No more at once than one partition's queue holds: the store sheds the rest.
        foreach (var together in aging.Chunk(options.Value.Store.QueueLength)) await Task.WhenAll(together.Select(LookAsync));
    }

    public void Dispose() => _signal.Dispose();

    private async Task LookAsync(IKeptMemory memory)
    {
        // The answer is as old as the request, and belongs to the store known at that time.
        var (sent, incarnation) = (time.GetTimestamp(), connection.Store.IncarnationOf(memory.Partition));
        memory.OnFound(await connection.Store.LookAsync(memory.Partition, memory.Key), incarnation, sent);
    }
}

/// <summary>An activation's copy of the stored state, as <see cref="MemoryKeeper"/> sees it. Thread-safe.</summary>
internal interface IKeptMemory
{
    /// <summary>Whether the activation takes calls.</summary>
    bool IsActive { get; }

    int Partition { get; }

    string Key { get; }

    /// <summary>When the last call began.</summary>
    long CalledAt { get; }

    /// <summary>Just before the request that last confirmed it was sent.</summary>
    long ConfirmedAt { get; }

    /// <summary>Reports the stored grain.</summary>
    /// <param name="found">Version, name of the last write and digest; null when they are damaged.</param>
    /// <param name="incarnation">The store's incarnation, as known before it was asked.</param>
    /// <param name="sent">Just before the request was sent.</param>
    void OnFound(GrainRecord? found, string incarnation, long sent);

    /// <summary>It is no longer kept fresh; its next call may request that again.</summary>
    void Leave();
}
