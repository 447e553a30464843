using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;
using Orleans.Transactions;

namespace ActiveActive.Arbitration;

/// <summary>A facet as the call filter sees it.</summary>
internal interface IStrongFacet : ILifecycleObserver
{
    /// <summary>
    /// Whether the state is loaded and its group served here. Skips the lease: <see cref="IStrongState{T}.Value"/> checks it at the instant
    /// of the read (S4), and reading the clock is not free.
    /// </summary>
    bool IsReady { get; }

    /// <summary>Makes the state ready for a call; throws, known not applied, when it is not owned here.</summary>
    ValueTask ReadyAsync();

    string Name { get; }

    /// <summary>Whether it was never written.</summary>
    bool IsNew { get; }

    /// <summary>Its part in transactions; throws, known not applied, when it is not owned here.</summary>
    Participant Participant { get; }

    /// <summary>Whether a call outside transactions has to wait before it can read <see cref="IStrongState{T}.Value"/>.</summary>
    bool IsInDoubt { get; }

    /// <summary>Whether an operation is queued or in flight.</summary>
    bool IsWriting { get; }

    /// <summary>Its part in transactions; null while none has used it.</summary>
    Participant? ParticipantIfAny { get; }

    /// <summary>How the grain has declared it.</summary>
    StrongStateForm Form { get; }

    /// <summary>Whether the committed state reflects an event of the outbox.</summary>
    bool Has(Receipt receipt);
}

/// <summary>
/// The strong state of one activation, loaded before the application's <c>OnActivateAsync</c> runs.
/// </summary>
internal sealed class StrongStateFacet<T> : IStrongState<T>, IStrongFacet where T : class, new()
{
    /// <summary>Its author promises that an operation leaves such an object as it is, so it needs no copy.</summary>
    private static readonly bool IsImmutable = typeof(T).IsDefined(typeof(ImmutableAttribute), inherit: false);

    private readonly IStateHost _engine;
    private readonly IStrongStateCodec _codec;
    private readonly IGrainContext _context;
    private readonly DeclaredStrongState<T> _state;
    private readonly GroupId _group;
    private StrongCell<T>? _cell;
    private Task? _attaching;
    private TransactionalAccess<T>? _access;
    private bool _isOver;

    public StrongStateFacet(IStateHost engine, IGrainContext context, DeclaredStrongState<T> state)
    {
        (_engine, _codec, _context, _state) = (engine, state.Codec, context, state);
        _group = engine.GroupOf(context.GrainId);
    }

    /// <summary>Those of its grain's group, which count its writes while they leave.</summary>
    public GroupActivations? Residents { private get; init; }

    /// <inheritdoc/>
    public bool IsReady => _cell is { Held.IsServing: true };

    /// <inheritdoc/>
    public StrongStateForm Form => StrongStateForm.Strong;

    /// <inheritdoc/>
    public string Name => _state.Name;

    /// <inheritdoc/>
    public Participant Participant => Require().Participant;

    /// <inheritdoc/>
    public bool IsInDoubt => _cell is { IsInDoubt: true };

    /// <inheritdoc/>
    public bool IsWriting => _cell is { IsIdle: false };

    /// <inheritdoc/>
    public Participant? ParticipantIfAny => _cell?.ParticipantIfAny;

    /// <inheritdoc/>
    public T Value => Readable().Value;

    private TransactionalAccess<T> Access => _access ??= TransactionalAccess<T>.Open(_context, this, _codec, _engine.Format);

    public bool IsNew => Require().IsNew;

    /// <inheritdoc/>
    public FencingToken Token => Require().Held.Token;

    /// <inheritdoc/>
    public CancellationToken OwnershipLost =>
        _cell is null ? throw _engine.Locator.Refusal(_group) : _context.GetComponent<IGrainLease>()!.OwnershipLost;

    /// <inheritdoc/>
    public async Task<TResult> ReadAsync<TResult>(Func<T, TResult> read)
    {
        ArgumentNullException.ThrowIfNull(read);
        if (TransactionContext.GetTransactionInfo() is { } attempt)
            return await Access.RunAsync(attempt, writes: false, state => (state, read(state)));
        while (!IsReady || IsInDoubt) await CallEffects.OfRead(WaitAsync());
        return read(Value);

        async Task WaitAsync()
        {
            await ReadyAsync();
            if (IsInDoubt) await Participant.WhenCertainAsync();
        }
    }

    /// <inheritdoc/>
    public bool Has(Receipt receipt) => _cell?.Envelope.Has(receipt) == true;

    /// <summary>The cell, if its committed state may be shown at this instant.</summary>
    /// <exception cref="ActiveActiveException">It may not; not applied.</exception>
    public StrongCell<T> Readable()
    {
        TransactionFailures.RefuseWithin("the Value of", Name, _context, "It cannot wait for a lock: use ReadAsync.");
        var cell = Require();
        return !cell.IsInDoubt ? cell : throw CallEffects.Refuse(new TransactionRefusedException(
            TransactionRefusal.Interrupted,
            $"a transaction has prepared '{Name}' of {_context.GrainId} since this call began. Read it with ReadAsync, which waits."));
    }

    /// <summary>The remembered result of a committed operation; null when there is none.</summary>
    public async ValueTask<TResult?> RecallAsync<TResult>(OperationId operation) where TResult : class =>
        await Require().RecallAsync(operation) is { } result ? _codec.DecodeResult<TResult>(result) : null;

    /// <inheritdoc/>
    public Task ClearAsync(OperationId id = default, CancellationToken cancellationToken = default)
    {
        TransactionFailures.RefuseWithin("clearing", Name, _context, "Replace it with a new object, or clear it afterwards.");
        var mark = _state.MarkOfCleared();
        return RunAsync(new BytesChange(_ => mark, id), cancellationToken);
    }

    /// <inheritdoc/>
    public Task<TResult> UpdateAsync<TResult>(
        Func<T, TResult> operation, OperationId id = default, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(operation);
        return RunAsync(state => (state, operation(state)), id, changesInPlace: true, cancellationToken);
    }

    /// <inheritdoc/>
    public Task<TResult> ReplaceAsync<TResult>(
        Func<T, (T State, TResult Result)> operation, OperationId id = default, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(operation);
        return RunAsync(operation, id, changesInPlace: !IsImmutable, cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask ReadyAsync()
    {
        if (_cell is { } cell)
        {
            if (_engine.Serves(cell.Held) || await _engine.WaitAsync(cell.Held)) return;
            throw _engine.Locator.Refusal(_group);
        }

        // The next activation has the state by now; leftover code of this one must not write its stale copy.
        if (_isOver) throw Ended();

        // Calls interleave: one of them attaches for all.
        var attaching = _attaching ??= AttachAsync();
        try
        {
            await attaching;
        }
        catch (Exception) when (attaching == _attaching)
        {
            _attaching = null;
            throw;
        }
    }

    /// <inheritdoc/>
    public async Task OnStart(CancellationToken cancellationToken = default)
    {
        try
        {
            await ReadyAsync();
            if (IsInDoubt) await Participant.WhenCertainAsync(); // OnActivateAsync may read it
        }
        catch (ActiveActiveException refusal)
        {
            ActivationLease.Abandon(_context, refusal);
            cancellationToken.ThrowIfCancellationRequested();
            throw;
        }
    }

    /// <inheritdoc/>
    public Task OnStop(CancellationToken cancellationToken = default)
    {
        _isOver = true;
        if (_cell is { } cell) cell.Release();
        _cell = null;
        return Task.CompletedTask;
    }

    private async Task AttachAsync()
    {
        var cell = await _engine.Cells.AttachAsync<T>(_group, _state.RequireCell(), _codec);
        try
        {
            if (cell.IsNew && await _state.FindFormerAsync() is { } former)
                await cell.RunAsync(new BytesChange(stored => stored.IsEmpty ? former : stored), CancellationToken.None);
            if (_isOver) throw Ended();
        }
        catch (Exception)
        {
            cell.Release();
            throw;
        }

        _cell = cell;
    }

    private OwnerUnreachableException Ended() =>
        new($"the activation of {_context.GrainId} that received this request has ended: call the grain again.");

    private Task<TResult> RunAsync<TResult>(
        Func<T, (T, TResult)> operation, OperationId id, bool changesInPlace, CancellationToken cancellationToken) =>
        TransactionContext.GetTransactionInfo() is { } attempt
            ? JoinAsync(attempt, operation, id)
            : RunAsync(new StrongOperation<T, TResult>(id, operation, changesInPlace), cancellationToken);

    private async Task<TResult> JoinAsync<TResult>(TransactionInfo attempt, Func<T, (T, TResult)> operation, OperationId id)
    {
        if (!id.IsNone)
            TransactionFailures.RefuseWithin(
                "an operation with an id on", Name, _context, "Give the id to the whole transaction: IStrongTransactions.RunAsync.");
        return await Access.RunAsync(attempt, writes: true, operation);
    }

    private Task<TResult> RunAsync<TResult>(CellOperation<TResult> operation, CancellationToken cancellationToken) =>
        CommitScope.Of(_context) is { } scope
            ? EncloseAsync(scope, operation, cancellationToken) : CommitAsync(operation, cancellationToken);

    private Task<TResult> EncloseAsync<TResult>(
        CommitScope scope, CellOperation<TResult> operation, CancellationToken cancellationToken) =>
        scope.WriteAsync(envelope =>
        {
            operation.Envelope = envelope;
            return CommitAsync(operation, cancellationToken);
        });

    private async Task<TResult> CommitAsync<TResult>(CellOperation<TResult> operation, CancellationToken cancellationToken)
    {
        using var span = StateTraces.Begin("strong change", _context.GrainId, _state.Name);
        var step = CallEffects.Current?.BeginStep();
        try
        {
            if (_cell is null) await ReadyAsync(); // which says that the activation has ended
            if (_cell!.ParticipantIfAny is { } locks && OwnLocks.Waiting is { } attempt && locks.IsLockedBy(attempt))
                throw new TransactionRefusedException(
                    TransactionRefusal.CannotTakePart,
                    $"an ordinary write to '{Name}' of {_context.GrainId} would wait for the transaction that has called it and holds the "
                    + "state's lock. Mark the method [Transaction(TransactionOption.Join)], or call it after the transaction.");
            Residents?.OnWrite();
            return await _cell.RunAsync(operation, cancellationToken);
        }
        catch (ActiveActiveException error)
        {
            step?.OnFailed(error);
            IRefusalLog.Tell(_context, error);
            throw;
        }
    }

    private StrongCell<T> Require() =>
        _cell is { } cell && _engine.Serves(cell.Held) ? cell : throw CallEffects.Refuse(_engine.Locator.Refusal(_group));
}
