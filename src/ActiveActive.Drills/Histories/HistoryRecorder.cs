using System.Collections.Concurrent;

namespace ActiveActive.Drills.Histories;

/// <summary>Records what clients do and see during faults. Thread-safe.</summary>
/// <param name="time">Its timestamp is the clock of the history; all recorders of one history must share it.</param>
public sealed class HistoryRecorder(TimeProvider time)
{
    private readonly ConcurrentQueue<RecordedOperation> _operations = new();

    /// <summary>Everything recorded so far, in order of completion.</summary>
    public IReadOnlyList<RecordedOperation> Operations => [.. _operations];

    /// <summary>Adds a previously recorded operation.</summary>
    internal void Take(RecordedOperation operation) => _operations.Enqueue(operation);

    /// <summary>Runs a call and records it. If the call throws, records it as unknown and rethrows.</summary>
    /// <param name="intent">Client, key, kind and arguments; outcome and times are filled in here.</param>
    /// <param name="call">Makes the call and returns what the client observed: the intent with outcome and result.</param>
    public async Task<RecordedOperation> RecordAsync(RecordedOperation intent, Func<RecordedOperation, Task<RecordedOperation>> call)
    {
        var invokedAt = time.GetTimestamp();
        var told = intent with { Outcome = RecordedOutcome.Unknown };
        try
        {
            told = await call(intent);
            return told;
        }
        finally
        {
            _operations.Enqueue(told with { InvokedAt = invokedAt, ReturnedAt = time.GetTimestamp() });
        }
    }
}

/// <summary>Records what clients of replicated state do and see during faults. Thread-safe.</summary>
/// <param name="time">Its timestamp is the clock of the history.</param>
public sealed class ReplicatedRecorder(TimeProvider time)
{
    private readonly ConcurrentQueue<ReplicatedOperation> _operations = new();

    /// <summary>Everything recorded so far, in order of completion.</summary>
    public IReadOnlyList<ReplicatedOperation> Operations => [.. _operations];

    /// <summary>Runs an attempt and records it. If the call throws, records it as unknown and rethrows.</summary>
    /// <param name="intent">The request and its target; outcome and times are filled in here.</param>
    /// <param name="call">Makes the call and returns what the client observed: the intent with outcome and what was read.</param>
    public async Task<ReplicatedOperation> RecordAsync(
        ReplicatedOperation intent, Func<ReplicatedOperation, Task<ReplicatedOperation>> call)
    {
        var invokedAt = time.GetTimestamp();
        var told = intent with { Outcome = RecordedOutcome.Unknown };
        try
        {
            told = await call(intent);
            return told;
        }
        finally
        {
            _operations.Enqueue(told with { InvokedAt = invokedAt, ReturnedAt = time.GetTimestamp() });
        }
    }
}
