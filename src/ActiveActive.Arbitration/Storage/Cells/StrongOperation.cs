namespace ActiveActive.Arbitration;

/// <summary>A function of a state, which runs in its caller's context. Only for a <see cref="StrongCell{T}"/>.</summary>
/// <param name="id">Makes it safe to repeat.</param>
/// <param name="operation">The function.</param>
/// <param name="changesInPlace">Whether it may mutate its input or keep its output, which must then be a private copy.</param>
internal sealed class StrongOperation<T, TResult>(OperationId id, Func<T, (T State, TResult Result)> operation, bool changesInPlace)
    : CellOperation<TResult>(id) where T : class, new()
{
    private readonly CapturedContext _caller = CapturedContext.Capture();
    private TResult? _result;

    public override Exception? Apply(CellBatch batch)
    {
        var cell = (StrongCell<T>)batch.Cell;
        var codec = cell.Codec;
        if (batch.IsBlank) batch.Initial ??= cell.Encode(cell.IsNew ? cell.Value : new T());

        // A copy is never used twice: the operation may have thrown halfway, or kept a part of it.
        var before = changesInPlace ? cell.Decode(batch.State is { IsEmpty: false } stored ? stored : batch.Initial)
            : (T)(batch.Shared ??= batch.HasChanged ? cell.Decode(batch.State) : cell.Value);
        using var events = new ChangeEvents(mayPublish: true);
        T after;
        byte[]? result;
        try
        {
            using var pump = _caller.Enter();
            (after, _result) = operation(before);
            if (after is null) throw new StateNotKeptException($"a change of {typeof(T).Name} returned null. Nothing was changed.");
            result = Id.IsNone ? null : codec.Encode(_result);
        }
        catch (Exception error)
        {
            return error;
        }

        if (batch.RefuseResult(this, result) is { } tooLarge) return tooLarge;
        if (!ReferenceEquals(after, before)) codec.Follow(before, after);
        return batch.Change(after, isShared: !changesInPlace, this, result);
    }

    protected override TResult ResultIn(StrongCell cell) => _result!;
}
