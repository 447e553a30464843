using ActiveActive.Transactions;
using Orleans.Transactions;

namespace ActiveActive.Arbitration;

/// <summary>
/// Asynchronous code of one grain whose write carries an <see cref="Envelope"/>: the events published before it, and in a subscriber the
/// receipt. Used in that grain's turns.
/// </summary>
internal sealed class CommitScope(StrongActivation activation, Receipt? receipt)
{
    private static readonly AsyncLocal<CommitScope?> Ambient = new();

    private readonly List<Task> _writes = [];
    private readonly HashSet<Guid> _attempts = [];

    /// <summary>A handler's attempt that may still commit. No state shows its receipt before it is prepared.</summary>
    private Guid? _undecided;
    private int _depth;
    private bool _hasWritten;
    private bool _hasDropped;

    /// <summary>Those that wait for the next write.</summary>
    public List<OutboxEvent> Events { get; } = [];

    public bool IsHandler => receipt is not null;

    /// <summary>Whether it has begun to commit more than once.</summary>
    public bool HasTriedAgain => _writes.Count + _attempts.Count > 1;

    private IGrainContext Grain => activation.Context;

    private Receipt[] Receipts => receipt is { } own ? [own] : [];

    /// <summary>The one that the running code of a grain is within.</summary>
    public static CommitScope? Of(IGrainContext? grain) => Ambient.Value is { _depth: > 0 } scope && scope.Grain == grain ? scope : null;

    /// <summary>Runs the code, and waits for the writes that it has begun.</summary>
    public async Task RunAsync(Func<Task> code)
    {
        (Ambient.Value, _depth) = (this, _depth + 1);
        if (IsHandler) StrongTransactionAgent.OnDecided.Value = attempt => _undecided = _undecided == attempt ? null : _undecided;
        try
        {
            await code();
            await Task.WhenAll(_writes.Where(write => !write.IsCompleted));
            // The code may catch what its own change throws, but not acknowledge an event that the store has refused.
            if (_writes is [.., { Exception.InnerException: { } error } last] && !IsAnswer(error)) await last;
            if (Events.Count > 0)
                throw new InvalidOperationException(
                    $"{Grain.GrainId} has published an event that no write of its strong state followed, so the event was dropped. "
                    + $"{(_hasWritten ? "The write before it was stored. " : "")}Publish before WriteStateAsync or RaiseEvent.");
        }
        catch (Exception)
        {
            activation.DistrustMemory();
            await Task.WhenAll(_writes)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            Events.Clear();
            throw;
        }
        finally
        {
            _depth--;
        }
    }

    /// <summary>Begins an ordinary write.</summary>
    /// <param name="write">Commits the envelope with the state.</param>
    /// <param name="isStored">For a write that can decline without throwing.</param>
    public Task<T> WriteAsync<T>(Func<Envelope, Task<T>> write, Func<T, bool>? isStored = null)
    {
        RequireWritable();
        var followsTransaction = IsHandler && _attempts.Count > 0;
        if (_undecided is not null || (followsTransaction && TransactionContext.GetTransactionInfo() is not null)) throw Twice();
        var envelope = new Envelope([.. Events], Receipts);
        var writing = followsTransaction ? UnlessCommittedAsync() : write(envelope);
        Events.RemoveRange(0, envelope.Events.Length);
        _hasWritten = true;
        var watched = WatchAsync(writing, envelope, isStored);
        _writes.Add(watched);
        return watched;

        async Task<T> UnlessCommittedAsync() => await activation.HasAsync(receipt!.Value) ? throw Twice() : await write(envelope);
    }

    /// <inheritdoc cref="WriteAsync{T}"/>
    public Task WriteAsync(Func<Envelope, Task> write)
    {
        return WriteAsync<bool>(envelope => DoneAsync(write(envelope)));

        static async Task<bool> DoneAsync(Task writing)
        {
            await writing;
            return true;
        }
    }

    /// <summary>What a change within a transaction carries.</summary>
    public async Task<Envelope> JoinAsync(Guid attempt)
    {
        RequireWritable();
        if (Events.Count > 0) throw StrongOutbox.OutsideChange();
        _attempts.Add(attempt);
        if (IsHandler && (_undecided ??= attempt) != attempt) throw Twice();
        return _attempts.Count > 1 && receipt is { } own && await activation.HasAsync(own) ? throw Twice() : new([], Receipts);
    }

    private static bool MayBeStored(Exception error) =>
        error is OperationCanceledException or ActiveActiveException { Outcome: not CallOutcome.NotApplied };

    private static bool IsAnswer(Exception error) => !MayBeStored(error) && !CallEffects.InvitesRetry(error)
        && error is not (EventAppliedException or StateNotKeptException or StrongStateTooLargeException
            or Orleans.Storage.InconsistentStateException);

    /// <summary>A failure between two commits would leave the event half applied, and nobody would know.</summary>
    private InvalidOperationException Twice() => new(
        $"{Grain.GrainId} writes a second time for one event, which its first write has acknowledged. "
        + "Make all changes in one write or one transaction.");

    private async Task<T> WatchAsync<T>(Task<T> write, Envelope envelope, Func<T, bool>? isStored)
    {
        try
        {
            var result = await write;
            if (isStored?.Invoke(result) == false) OnNotStored(envelope);
            return result;
        }
        catch (Exception error) when (!MayBeStored(error))
        {
            OnNotStored(envelope);
            throw;
        }
    }

    private void OnNotStored(Envelope envelope) => (_hasWritten, _hasDropped) = (false, _hasDropped || envelope.Events.Length > 0);

    private void RequireWritable()
    {
        if (IsHandler && _hasWritten) throw Twice();
        // It may be a retry, which needs those events, or another change, which must not have them.
        if (_hasDropped)
            throw new InvalidOperationException(
                $"{Grain.GrainId} writes again after publishing events whose write has failed. "
                + "Let the failure pass, or publish within the function that changes the state.");
    }
}
