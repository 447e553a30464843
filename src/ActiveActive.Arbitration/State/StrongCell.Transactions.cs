namespace ActiveActive.Arbitration;

/// <content>The cell as transactions use it.</content>
internal sealed partial class StrongCell<T> : IParticipantCell
{
    private static readonly TimeSpan RoomPause = TimeSpan.FromMilliseconds(5);

    private volatile Participant? _participant;

    /// <summary>Whether a batch is in flight; it may predate the lock.</summary>
    private bool _isWriting;

    /// <summary>Made when it is first needed, so that a state without transactions pays nothing for them.</summary>
    public Participant Participant
    {
        get
        {
            if (_participant is { } participant) return participant;
            lock (_gate) return _participant ??= new(this, _engine.Transactions.Participants, found: null, _isWriting);
        }
    }

    /// <inheritdoc cref="Participant.IsInDoubt"/>
    public bool IsInDoubt => _participant is { IsInDoubt: true };

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Committed
    {
        get
        {
            lock (_gate) return _state;
        }
    }

    /// <inheritdoc/>
    public bool IsServed => _engine.Serves(Held);

    /// <inheritdoc/>
    public CancellationToken OwnershipLost => Held.OwnershipLost;

    /// <inheritdoc/>
    public ActiveActiveException Refusal() => _engine.Refusal(Held.Group);

    /// <inheritdoc/>
    public void Adopt(ReadOnlyMemory<byte> state)
    {
        lock (_gate) (_state, _value) = (state, null);
    }

    /// <inheritdoc/>
    public Task StoreAsync(PreparedState prepared) => prepared.Length <= _engine.Options.MaxUncommittedBytes
        ? RetainedAsync(() => SubmitAsync(new CommitBody(Name, [], [], prepared.Encode()).Encode()))
        : throw new TransactionRefusedException(
            TransactionRefusal.TooLarge,
            $"{Name} has {prepared.Length} bytes before and after the transaction together, and {_engine.Options.MaxUncommittedBytes} "
            + "are allowed.");

    /// <inheritdoc/>
    public Task RewriteAsync() => RetainedAsync(
        () => RunAsync(new StrongOperation<T, bool>(default, state => (state, true), changesInPlace: false), CancellationToken.None));

    /// <summary>Waits for room in the log: the same transaction may be filling it, and would be refused every time.</summary>
    private async Task SubmitAsync(byte[] body)
    {
        var began = _engine.Clock.GetTimestamp();
        while (true)
        {
            try
            {
                await (_engine.Submit(Held, default, body) ?? throw Refusal());
                return;
            }
            catch (OverloadedException) when (_engine.Clock.GetElapsedTime(began) < _engine.Options.Timings.Duration)
            {
                await Task.Delay(RoomPause, _engine.Clock, CancellationToken.None);
            }
        }
    }

    /// <summary>Writes may come after the activation has ended. A second cell of this name would know nothing of them.</summary>
    private async Task RetainedAsync(Func<Task> write)
    {
        if (!_engine.Retain(this)) throw new OwnerUnreachableException($"the activation that had {Name} has ended.");
        try
        {
            await write();
        }
        finally
        {
            _engine.Detach(this);
        }
    }
}
