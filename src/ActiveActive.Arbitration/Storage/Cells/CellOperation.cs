using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>One operation on its way through a cell.</summary>
internal abstract class CellOperation(OperationId id)
{
    public OperationId Id { get; } = id;

    /// <inheritdoc cref="RecordRequest.WriteId"/>
    public OperationId WriteId { get; init; }

    /// <inheritdoc cref="CommitBody.Kept"/>
    public CommonRuns.Run Kept { get; init; }

    /// <summary>What is committed with it, besides the events that it publishes itself.</summary>
    public Envelope Envelope { get; set; } = Envelope.None;

    /// <summary>Its caller's.</summary>
    public TaskScheduler Scheduler { get; } = TaskScheduler.Current;

    /// <summary>Whether its caller gave up before it started.</summary>
    public abstract bool IsAbandoned { get; }

    /// <summary>What its caller gets once its batch has committed: why it changed nothing, or else what an earlier run returned.</summary>
    public (Exception? Refusal, ReadOnlyMemory<byte>? Recalled) Outcome { protected get; set; }

    /// <summary>Makes its change in a batch. It may be made again, if that batch comes to nothing.</summary>
    /// <returns>Why it has changed nothing; null if it has.</returns>
    public abstract Exception? Apply(CellBatch batch);

    /// <summary>Its batch has committed.</summary>
    public abstract void Answer(StrongCell cell);

    public abstract void Fail(Exception error);
}

/// <summary>One operation with its result.</summary>
internal abstract class CellOperation<TResult>(OperationId id = default) : CellOperation(id)
{
    private readonly TaskCompletionSource<TResult> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<TResult> Done => _done.Task;

    public sealed override bool IsAbandoned => _done.Task.IsCompleted;

    /// <summary>Waits for it, and abandons it if that is cancelled.</summary>
    public async Task<TResult> WaitAsync(CancellationToken cancellationToken)
    {
        await using var registration = cancellationToken.Register(() => _done.TrySetCanceled(cancellationToken));
        return await Done;
    }

    public sealed override void Answer(StrongCell cell)
    {
        try
        {
            if (Outcome.Refusal is { } refusal) Fail(refusal);
            else _done.TrySetResult(Outcome.Recalled is { } result ? cell.Codec!.DecodeResult<TResult>(result) : ResultIn(cell));
        }
        catch (FormatException)
        {
            Fail(new ConflictException($"operation id '{Id}' was used for an operation with a different result type."));
        }
    }

    public sealed override void Fail(Exception error) => _done.TrySetException(error);

    protected abstract TResult ResultIn(StrongCell cell);
}

/// <summary>A function of a cell's stored form. It is always written.</summary>
/// <param name="change">Null only to have the cell's events stamped or removed.</param>
/// <param name="id">Makes it safe to repeat.</param>
internal sealed class BytesChange(Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? change, OperationId id = default)
    : CellOperation<bool>(id)
{
    public override Exception? Apply(CellBatch batch) =>
        change is null ? batch.Tidy() : batch.Put(change(batch.State), this, Id.IsNone ? null : batch.Cell.Codec!.Encode(true));

    protected override bool ResultIn(StrongCell cell) => true;
}
