using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Starts a burst of work no faster than the thread pool gets through it: so many pieces each time that the pool's queue has gone round.
/// Leases, membership and the stores' answers wait in that queue too. Thread-safe.
/// </summary>
/// <remarks>It limits starts, not what is running, so work that waits for other work cannot deadlock here. Each sender has a line, and
/// the lines take turns.</remarks>
internal sealed class Pacer : IThreadPoolWorkItem
{
    /// <summary>The line of grains that are told to deactivate.</summary>
    public static readonly GrainId Deactivations = GrainId.Create("aa.pacer", "deactivations");

    /// <summary>The same with and without a backlog, or a steady load that has once fallen behind would never catch up.</summary>
    private static readonly int PerRound = 64 * Environment.ProcessorCount;

    private readonly Lock _gate = new();
    private readonly Dictionary<GrainId, Queue<TaskCompletionSource>> _lines = [];
    private readonly Queue<GrainId> _turns = [];

    /// <summary>By a hash of the sender: those that share a place only wait more often.</summary>
    private readonly int[] _waitingBySender = new int[1024];

    private volatile bool _hasLines;
    private int _started;
    private int _waiting;
    private bool _isQueued;

    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Whether a piece may start at once. If not, it goes through <see cref="StartAsync{T}"/>.</summary>
    public bool TryStart() => Waiting == 0 && TryCount();

    /// <summary>The same for a piece that need only keep its own sender's order.</summary>
    /// <remarks>
    /// Under a steady load some grain has always been given its turn and not yet taken it. If that held up the others, every call would
    /// queue, from the first full round on.
    /// </remarks>
    public bool TryStart(GrainId sender) => !_hasLines && Volatile.Read(ref WaitingOf(sender)) == 0 && TryCount();

    /// <summary>Starts a piece when its turn has come, in its grain's turns if it has any.</summary>
    public Task<T> StartAsync<T>(GrainId sender, Func<T> start)
    {
        // Its continuation runs within the round, which keeps a sender's order.
        var turn = new TaskCompletionSource();
        var started = StartInTurnAsync(sender, turn.Task, start);
        lock (_gate)
        {
            if (!_lines.TryGetValue(sender, out var line))
            {
                _lines.Add(sender, line = []);
                _turns.Enqueue(sender);
            }

            line.Enqueue(turn);
            _hasLines = true;
            QueueRound();
        }

        return started;
    }

    /// <summary>Starts a piece that nobody waits for, now or in its turn.</summary>
    public void Post(GrainId sender, Action start)
    {
        if (TryStart()) start();
        else StartAsync(sender, Start).Ignore();

        bool Start()
        {
            start();
            return true;
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        for (var i = 0; i < PerRound && Next() is { } turn; i++) turn.SetResult();
        lock (_gate)
        {
            (_isQueued, _started, _hasLines) = (false, 0, _turns.Count > 0);
            if (_hasLines) QueueRound();
        }
    }

    /// <summary>It counts as waiting until it has started, or its sender's next piece could overtake it.</summary>
    private async Task<T> StartInTurnAsync<T>(GrainId sender, Task turn, Func<T> start)
    {
        Interlocked.Increment(ref _waiting);
        Interlocked.Increment(ref WaitingOf(sender));
        try
        {
            await turn.ConfigureAwait(TaskScheduler.Current != TaskScheduler.Default);
            return start();
        }
        finally
        {
            Interlocked.Decrement(ref WaitingOf(sender));
            Interlocked.Decrement(ref _waiting);
        }
    }

    private ref int WaitingOf(GrainId sender) => ref _waitingBySender[sender.GetUniformHashCode() % _waitingBySender.Length];

    private bool TryCount()
    {
        var started = Interlocked.Increment(ref _started);
        if (started == PerRound / 2)
            lock (_gate) QueueRound();
        return started <= PerRound;
    }

    private TaskCompletionSource? Next()
    {
        lock (_gate)
        {
            if (!_turns.TryDequeue(out var sender)) return null;
            var line = _lines[sender];
            if (line.Count > 1) _turns.Enqueue(sender);
            else _lines.Remove(sender);
            return line.Dequeue();
        }
    }

    private void QueueRound()
    {
        if (!_isQueued) ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        _isQueued = true;
    }
}
