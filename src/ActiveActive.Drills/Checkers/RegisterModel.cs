using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Checkers;

/// <summary>A register with read, write and compare-and-swap.</summary>
/// <param name="initial">Its first value; null: absent.</param>
public sealed class RegisterModel(long? initial = null) : ISequentialModel<RegisterValue>
{
    /// <inheritdoc/>
    public RegisterValue Initial { get; } = new(initial);

    /// <inheritdoc/>
    public bool TryApply(RegisterValue state, RecordedOperation operation, out RegisterValue next)
    {
        var isKnown = operation.Outcome == RecordedOutcome.Applied;
        next = state;
        switch (operation.Kind)
        {
            case OperationKind.Read:
                return !isKnown || operation.Result == state.Number;
            case OperationKind.Write:
                next = new(operation.Argument);
                return true;
            case OperationKind.CompareAndSwap:
                var swaps = state.Number == operation.Expected;
                if (swaps) next = new(operation.Argument);
                return !isKnown || swaps == operation.Succeeded;
            default:
                throw new ArgumentException($"a register has no {operation.Kind}.", nameof(operation));
        }
    }
}

/// <summary>An object's sequential specification, against which a history is checked.</summary>
/// <typeparam name="TState">Its state; compared by value.</typeparam>
public interface ISequentialModel<TState> where TState : IEquatable<TState>
{
    /// <summary>The state before the first operation.</summary>
    TState Initial { get; }

    /// <summary>Applies an operation to a state.</summary>
    /// <param name="state">The state before it.</param>
    /// <param name="operation">The operation; its result is to be ignored when its outcome is unknown.</param>
    /// <param name="next">The state after it.</param>
    /// <returns>False when an object in this state could not have given the recorded answer.</returns>
    /// <exception cref="ArgumentException">The object has no such operation.</exception>
    bool TryApply(TState state, RecordedOperation operation, out TState next);
}

/// <summary>State of a register: a number, or absent.</summary>
/// <param name="Number">The number; null when absent.</param>
public readonly record struct RegisterValue(long? Number);

/// <summary>A counter that starts at zero. An addition that recorded a result must have returned the sum.</summary>
public sealed class CounterModel : ISequentialModel<long>
{
    /// <inheritdoc/>
    public long Initial => 0;

    /// <inheritdoc/>
    public bool TryApply(long state, RecordedOperation operation, out long next)
    {
        var isKnown = operation.Outcome == RecordedOutcome.Applied;
        next = state;
        switch (operation.Kind)
        {
            case OperationKind.Read:
                return !isKnown || (operation.Result ?? 0) == state;
            case OperationKind.Add:
                next = state + (operation.Argument ?? 0);
                return !isKnown || operation.Result is null || operation.Result == next;
            default:
                throw new ArgumentException($"a counter has no {operation.Kind}.", nameof(operation));
        }
    }
}
