using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Testing;

/// <summary>
/// Records calls and their responses during faults, and checks that they are linearizable, so no acknowledged write was lost or applied
/// twice. Thread-safe.
/// </summary>
public sealed class CallHistory
{
    private readonly HistoryRecorder _recorder = new(TimeProvider.System);

    /// <summary>Records a call that adds to a number, initially 0.</summary>
    /// <param name="key">The number.</param>
    /// <param name="summand">The amount to add; may be negative.</param>
    /// <param name="call">Makes the call, and returns the number afterwards.</param>
    /// <returns>Whether it is known to have taken effect.</returns>
    public Task<bool> AddAsync(string key, long summand, Func<Task<long>> call) =>
        RecordAsync(key, OperationKind.Add, summand, async told => told with { Result = await call().ConfigureAwait(false) });

    /// <summary>A call that writes a value.</summary>
    /// <param name="key">The value's name.</param>
    /// <param name="value">What it writes.</param>
    /// <param name="call">Makes the call.</param>
    /// <returns>Whether it is known to have taken effect.</returns>
    public Task<bool> WriteAsync(string key, long value, Func<Task> call) => RecordAsync(key, OperationKind.Write, value, async told =>
    {
        await call().ConfigureAwait(false);
        return told;
    });

    /// <summary>Records a read of a number, or of a value (initially absent).</summary>
    /// <param name="key">Its name.</param>
    /// <param name="call">Makes the call, and returns what it read.</param>
    /// <returns>Whether it was answered.</returns>
    public Task<bool> ReadAsync(string key, Func<Task<long?>> call) =>
        RecordAsync(key, OperationKind.Read, null, async told => told with { Result = await call().ConfigureAwait(false) });

    /// <summary>Searches for an impossible response.</summary>
    /// <returns>A description of the anomaly; null if there is none.</returns>
    public string? FindAnomaly()
    {
        var keys = _recorder.Operations.ToLookup(operation => operation.Key, StringComparer.Ordinal);
        var (numbers, values) = (keys.Where(IsNumber).SelectMany(key => key), keys.Where(key => !IsNumber(key)).SelectMany(key => key));
        var found = new[]
        {
            LinearizabilityChecker.Check(numbers, new CounterModel()).Explanation,
            LinearizabilityChecker.Check(values, new RegisterModel()).Explanation,
        };
        return Array.Find(found, text => text.Length > 0);
    }

    private static bool IsNumber(IEnumerable<RecordedOperation> key) => key.Any(operation => operation.Kind == OperationKind.Add);

    private async Task<bool> RecordAsync(
        string key, OperationKind kind, long? argument, Func<RecordedOperation, Task<RecordedOperation>> call)
    {
        var intent = new RecordedOperation
        {
            Client = $"{Environment.CurrentManagedThreadId}", Key = key, Kind = kind, Argument = argument,
            Outcome = RecordedOutcome.Applied, InvokedAt = 0, ReturnedAt = 0,
        };
        var told = await _recorder.RecordAsync(intent, async operation =>
        {
            try
            {
                return await call(operation).ConfigureAwait(false);
            }
            catch (ActiveActiveException error)
            {
                return operation with
                {
                    Outcome = error.Outcome switch
                    {
                        CallOutcome.NotApplied => RecordedOutcome.NotApplied,
                        CallOutcome.Applied => RecordedOutcome.Applied,
                        _ => RecordedOutcome.Unknown,
                    },
                };
            }
            catch (Exception error) when (error is TimeoutException or OperationCanceledException or OrleansException)
            {
                return operation with { Outcome = RecordedOutcome.Unknown };
            }
        }).ConfigureAwait(false);
        return told.Outcome == RecordedOutcome.Applied;
    }
}
