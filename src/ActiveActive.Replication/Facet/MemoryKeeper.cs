using System.Collections.Concurrent;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>
/// Confirms the memory of grains in use with the store, in batches and ahead of their calls. So calls find it recent enough (G8) and need
/// no comparison of their own. If the store does not answer in time, the calls compare by themselves.
/// </summary>
/// <remarks><see cref="TryKeep"/> may be called from any thread.</remarks>
internal sealed class MemoryKeeper(ReplicationRuntime runtime) : IDisposable
{
    /// <summary>Short enough that no memory gets too old between two turns.</summary>
    private readonly TimeSpan _pause = runtime.Options.MaxMemoryAge / 10;

    private readonly ConcurrentQueue<IKeptMemory> _new = new();
    private readonly List<IKeptMemory> _kept = [];
    private readonly WakeSignal _signal = new();
    private int _count;

    /// <summary>States that are kept young now.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Looks after a state from now on, until it <see cref="IKeptMemory.Leave"/>s.</summary>
    /// <returns>False when there are as many as may be: its calls look after it then.</returns>
    public bool TryKeep(IKeptMemory memory)
    {
        if (Interlocked.Increment(ref _count) > runtime.Options.MaxGrainsKeptRecent)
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
                await Task.Delay(_pause, runtime.Time, cancellationToken);
                await TurnAsync();
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception)
            {
                // Calls that need the answer ask for it themselves, and are told why there is none.
            }
        }
    }

    /// <summary>Asks about what is growing old, once.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task TurnAsync()
    {
        while (_new.TryDequeue(out var memory)) _kept.Add(memory);
        var now = runtime.Time.GetTimestamp();
        var aging = new List<IKeptMemory>();
        _kept.RemoveAll(memory =>
        {
            if (!memory.IsActive || !runtime.Memory.IsInUse(memory.CalledAt, now))
            {
                memory.Leave();
                Interlocked.Decrement(ref _count);
                return true;
            }

            if (runtime.Memory.IsAging(memory.ConfirmedAt, now)) aging.Add(memory);
            return false;
        });
        // No more at once than may wait for one partition: the store sheds the rest.
        foreach (var together in aging.Chunk(runtime.Options.Store.QueueLength))
        {
            // It is as old as the question, and of the store that was known when it was asked.
            var (sent, incarnation) = (runtime.Time.GetTimestamp(), runtime.Store.Incarnation.Value);
            var found = await Task.WhenAll(together.Select(memory => runtime.Store.LookAsync(memory.Partition, memory.Key)));
            for (var i = 0; i < together.Length; i++) together[i].OnFound(found[i], incarnation, sent);
        }
    }

    public void Dispose() => _signal.Dispose();
}

/// <summary>What an activation remembers of its store, as <see cref="MemoryKeeper"/> sees it. Safe for concurrent use.</summary>
internal interface IKeptMemory
{
    /// <summary>Whether the activation takes calls.</summary>
    bool IsActive { get; }

    int Partition { get; }

    string Key { get; }

    /// <summary>When a call began last.</summary>
    long CalledAt { get; }

    /// <summary>Before the question was sent by whose answer the store last confirmed it.</summary>
    long ConfirmedAt { get; }

    /// <summary>What the store has of the grain.</summary>
    /// <param name="found">Version, name of the last write and digest; null when they are damaged.</param>
    /// <param name="incarnation">The store's incarnation, as known before it was asked.</param>
    /// <param name="sent">Before the question was sent.</param>
    void OnFound(GrainRecord? found, string incarnation, long sent);

    /// <summary>It is not kept any more; its next call may ask for it again.</summary>
    void Leave();
}
