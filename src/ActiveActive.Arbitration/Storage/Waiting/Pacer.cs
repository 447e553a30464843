using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Starts a burst of work no faster than the thread pool gets through it: so many pieces each time that the pool's queue has gone round.
/// Leases, membership and the stores' answers wait in that queue too. Thread-safe.
/// </summary>
/// <remarks>It limits starts, not what is running, so work that waits for other work cannot deadlock here. Each sender has a line, and
/// the lines take turns. All senders together have as many turns as <see cref="Deactivations"/>, and as <see cref="Redirected"/>: any of
/// the three can be thousands, and must not starve the others.</remarks>
internal sealed class Pacer : IThreadPoolWorkItem
{
    /// <summary>The line of grains that are told to deactivate. A handover's callers wait for it.</summary>
    public static readonly GrainId Deactivations = GrainId.Create("aa.pacer", "deactivations");

    /// <summary>The line of calls that are sent again. They keep coming until a handover ends.</summary>
    public static readonly GrainId Redirected = GrainId.Create("aa.pacer", "redirected");

    /// <summary>The same with and without a backlog, or a steady load that has once fallen behind would never catch up.</summary>
    private static readonly int PerRound = 64 * Environment.ProcessorCount;

    private static readonly TimeSpan QuickRound = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<GrainId, Queue<TaskCompletionSource>> _lines = [];
    private readonly Queue<GrainId> _turns = [];
    private readonly Queue<TaskCompletionSource> _deactivations = [];
    private readonly Queue<TaskCompletionSource> _redirected = [];
    private volatile int _allowed = PerRound;
    private long _queuedAt;
    private int _started;
    private int _waiting;
    private int _share;
    private bool _isQueued;

    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>How many pieces start after a round that took so long.</summary>
    /// <remarks>
    /// Costly pieces make long rounds, and a guest's renewal needs about ten within its lease. The processors stay busy with fewer, since
    /// an idle pool goes round at once. The least is for a pool that other work keeps busy.
    /// </remarks>
    public static int AllowedAfter(TimeSpan round) =>
        round <= QuickRound ? PerRound : Math.Max(PerRound / 8, (int)(PerRound * (QuickRound / round)));

    /// <summary>Whether a piece may start at once. If not, it goes through <see cref="StartAsync{T}"/>.</summary>
    public bool TryStart() => Waiting == 0 && TryCount();

    /// <summary>Starts a piece when its turn has come, on the thread pool.</summary>
    public Task<T> StartAsync<T>(GrainId sender, Func<T> start)
    {
        // Its continuation runs within the round, which keeps a sender's order.
        var turn = new TaskCompletionSource();
        var started = StartInTurnAsync(turn.Task, start);
        lock (_gate)
        {
            LineOf(sender).Enqueue(turn);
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
        // The pool takes real time, whatever the silo's clock is.
        _allowed = AllowedAfter(TimeProvider.System.GetElapsedTime(_queuedAt));
        for (var i = 0; i < _allowed && Next() is { } turn; i++) turn.SetResult();
        lock (_gate)
        {
            (_isQueued, _started) = (false, 0);
            if (_turns.Count + _deactivations.Count + _redirected.Count > 0) QueueRound();
        }
    }

    /// <summary>It counts as waiting until it has started, or its sender's next piece could overtake it.</summary>
    private async Task<T> StartInTurnAsync<T>(Task turn, Func<T> start)
    {
        Interlocked.Increment(ref _waiting);
        try
        {
            await turn.ConfigureAwait(false);
            return start();
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    private bool TryCount()
    {
        var started = Interlocked.Increment(ref _started);
        if (started == _allowed / 2)
            lock (_gate) QueueRound();
        return started <= _allowed;
    }

    private Queue<TaskCompletionSource> LineOf(GrainId sender)
    {
        if (sender == Deactivations) return _deactivations;
        if (sender == Redirected) return _redirected;
        if (_lines.TryGetValue(sender, out var line)) return line;
        _turns.Enqueue(sender);
        return _lines[sender] = [];
    }

    private TaskCompletionSource? Next()
    {
        const int Shares = 3;
        lock (_gate)
        {
            for (var tried = 0; tried < Shares; tried++)
            {
                _share = (_share + 1) % Shares;
                var line = _share switch { 0 => _deactivations, 1 => _redirected, _ => NextSendersLine() };
                if (line is { Count: > 0 }) return line.Dequeue();
            }

            return null;
        }
    }

    private Queue<TaskCompletionSource>? NextSendersLine()
    {
        if (!_turns.TryDequeue(out var sender)) return null;
        var line = _lines[sender];
        if (line.Count > 1) _turns.Enqueue(sender);
        else _lines.Remove(sender);
        return line;
    }

    private void QueueRound()
    {
        if (_isQueued) return;
        (_isQueued, _queuedAt) = (true, TimeProvider.System.GetTimestamp());
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}
