namespace ActiveActive.InMemory;

/// <summary>A simulated network between sites in one process, with controllable cuts, delay and connection loss. Thread-safe.</summary>
/// <param name="time">The clock that times delays.</param>
/// <param name="seed">Decides which connections break.</param>
internal sealed class VolatileNetwork(TimeProvider time, int seed) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Random _chance = new(seed);
    private CancellationTokenSource _standing = new();
    private TaskCompletionSource _healed = Completed();
    private TimeSpan _delay;
    private double _loss;

    /// <summary>Whether the network is cut.</summary>
    public bool IsCut => !_healed.Task.IsCompleted;

    /// <summary>Cancelled when the network is cut: messages in flight never arrive.</summary>
    public CancellationToken Standing
    {
        get
        {
            lock (_gate) return _standing.Token;
        }
    }

    /// <summary>Blocks all traffic.</summary>
    public void Cut()
    {
        CancellationTokenSource ended;
        lock (_gate)
        {
            if (IsCut) return;
            (ended, _standing) = (_standing, new CancellationTokenSource());
            _healed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        ended.Cancel();
    }

    /// <summary>Delays all further messages by this much.</summary>
    public void Delay(TimeSpan delay)
    {
        lock (_gate) _delay = delay;
    }

    /// <summary>From now on, drops this fraction of messages, along with their connections.</summary>
    public void Lose(double share)
    {
        lock (_gate) _loss = share;
    }

    /// <summary>Removes all faults.</summary>
    public void Heal()
    {
        lock (_gate)
        {
            (_delay, _loss) = (TimeSpan.Zero, 0);
            _healed.TrySetResult();
        }
    }

    /// <summary>Completes when the network is not cut.</summary>
    public Task WhenHealedAsync(CancellationToken cancellationToken)
    {
        lock (_gate) return _healed.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Completes when a message sent now has arrived.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>False when it was lost.</returns>
    public async ValueTask<bool> PassAsync(CancellationToken cancellationToken)
    {
        TimeSpan delay;
        lock (_gate)
        {
            if (IsCut || (_loss > 0 && _chance.NextDouble() < _loss)) return false;
            delay = _delay;
        }

        if (delay > TimeSpan.Zero) await Task.Delay(delay, time, cancellationToken).ConfigureAwait(false);
        return true;
    }

    /// <inheritdoc/>
    public void Dispose() => _standing.Dispose();

    private static TaskCompletionSource Completed()
    {
        var completed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        completed.SetResult();
        return completed;
    }
}
