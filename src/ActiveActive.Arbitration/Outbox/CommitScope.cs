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
    private int _depth;
    private bool _hasWritten;

    /// <summary>Those that wait for the next write.</summary>
    public List<OutboxEvent> Events { get; } = [];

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
        try
        {
            await code();
            await Task.WhenAll(_writes.Where(write => !write.IsCompleted));
            // The code may catch what its own change throws, but not acknowledge an event that the store has refused.
            if (_writes is [.., { Exception.InnerException: { } error } last] && !IsAnswer(error)) await last;
            if (Events.Count > 0)
                throw new InvalidOperationException(
                    $"{Grain.GrainId} has published an event that no write of its strong state followed, so the event was dropped. "
                    + "In a transaction, publish within the function that changes the state.");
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
        if (receipt is not null && (_hasWritten || _attempts.Count > 0)) throw Twice();
        var envelope = new Envelope([.. Events], Receipts);
        var writing = write(envelope);
        Events.RemoveRange(0, envelope.Events.Length);
        _hasWritten = true;
        var watched = WatchAsync(writing, envelope, isStored);
        _writes.Add(watched);
        return watched;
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
    public Envelope Join(Guid attempt)
    {
        if (receipt is not null && _hasWritten) throw Twice();
        _attempts.Add(attempt);
        return new([], Receipts);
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
            if (isStored?.Invoke(result) == false) TakeBack(envelope);
            return result;
        }
        catch (Exception error) when (!MayBeStored(error))
        {
            TakeBack(envelope);
            throw;
        }
    }

    private void TakeBack(Envelope envelope)
    {
        Events.InsertRange(0, envelope.Events);
        _hasWritten = false;
    }
}
