namespace ActiveActive.Arbitration;

/// <summary>One operation on its way through a cell.</summary>
/// <typeparam name="T">The state.</typeparam>
internal abstract class StrongOperation<T>(OperationId id)
{
    public OperationId Id { get; } = id;

    /// <summary>Whether it may mutate its input or keep its output, which must then be a private copy.</summary>
    public abstract bool ChangesInPlace { get; }

    /// <summary>For an operation on the stored form: gets the current one and returns the next. Null for any other.</summary>
    public Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? Stores { get; private init; }

    /// <inheritdoc cref="RecordRequest.WriteId"/>
    public OperationId WriteId { get; private init; }

    /// <summary>Whether it only has the cell's events stamped or removed.</summary>
    public bool IsTidying { get; private init; }

    /// <summary>What is committed with it, besides the events that it publishes itself.</summary>
    public Envelope Envelope { get; protected set; } = Envelope.None;

    /// <summary>Its caller's.</summary>
    public TaskScheduler Scheduler { get; } = TaskScheduler.Current;

    /// <summary>Whether its caller gave up before it started.</summary>
    public abstract bool IsAbandoned { get; }

    /// <summary>Makes an operation on the stored form. It is always written.</summary>
    public static StrongOperation<T, bool> Storing(
        Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> store, OperationId id = default, OperationId writeId = default) =>
        new(id, static state => (state, true), changesInPlace: false) { Stores = store, WriteId = writeId };

    /// <summary>See <see cref="IsTidying"/>.</summary>
    public static StrongOperation<T, bool> Tidying() =>
        new(default, static state => (state, true), changesInPlace: false) { IsTidying = true };

    /// <summary>Runs it, in its caller's context.</summary>
    /// <returns>The state after it, and the encoded result; null when it threw, which the caller learns with
    /// <see cref="Complete"/>.</returns>
    public abstract (T State, byte[]? Result)? Run(T state, IStrongStateCodec codec);

    /// <summary>Completes with the result of <see cref="Run"/>.</summary>
    public abstract void Complete();

    /// <summary>Completes with an earlier run's result for the same id.</summary>
    public abstract void Complete(ReadOnlyMemory<byte> result, IStrongStateCodec codec);

    /// <summary>Answers a failure.</summary>
    public abstract void Fail(Exception error);
}

/// <summary>One operation with its result.</summary>
internal sealed class StrongOperation<T, TResult>(
    OperationId id, Func<T, (T State, TResult Result)> operation, bool changesInPlace) : StrongOperation<T>(id)
{
    private readonly TaskCompletionSource<TResult> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CapturedContext _caller = CapturedContext.Capture();
    private TResult? _result;
    private Exception? _error;

    public Task<TResult> Done => _done.Task;

    public override bool ChangesInPlace => changesInPlace;

    public override bool IsAbandoned => _done.Task.IsCompleted;

    public StrongOperation<T, TResult> With(Envelope envelope)
    {
        Envelope = envelope;
        return this;
    }

    /// <summary>Waits for it, and abandons it if that is cancelled.</summary>
    public async Task<TResult> WaitAsync(CancellationToken cancellationToken)
    {
        await using var registration = cancellationToken.Register(() => _done.TrySetCanceled(cancellationToken));
        return await Done;
    }

    public override (T State, byte[]? Result)? Run(T state, IStrongStateCodec codec)
    {
        (_result, _error) = (default, null); // it may have been run before, in a batch that came to nothing
        try
        {
            using var pump = _caller.Enter();
            (var next, _result) = operation(state);
            if (next is null) throw new StateNotKeptException($"a change of {typeof(T).Name} returned null. Nothing was changed.");
            return (next, Id.IsNone ? null : codec.Encode(_result));
        }
        catch (Exception error)
        {
            _error = error;
            return null;
        }
    }

    public override void Complete()
    {
        if (_error is not null) _done.TrySetException(_error);
        else _done.TrySetResult(_result!);
    }

    public override void Complete(ReadOnlyMemory<byte> result, IStrongStateCodec codec)
    {
        try
        {
            _done.TrySetResult(codec.DecodeResult<TResult>(result));
        }
        catch (FormatException)
        {
            _done.TrySetException(new ConflictException($"operation id '{Id}' was used for an operation with a different result type."));
        }
    }

    public override void Fail(Exception error) => _done.TrySetException(error);
}
