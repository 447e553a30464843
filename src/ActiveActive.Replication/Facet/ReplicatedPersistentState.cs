using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>
/// Replicated state behind Orleans' own interface, so that an existing grain works unchanged. The grain changes its one object freely, and
/// <see cref="WriteStateAsync()"/> writes the difference. The other site's writes are brought into that object between calls.
/// </summary>
[SuppressMessage("Performance", "CA1812", Justification = "Made by reflection, closed over the state's type.")]
internal sealed class ReplicatedPersistentState<T> : IPersistentState<T>, IHeldState where T : class
{
    private readonly ReplicatedClassState<T> _state;
    private readonly MergeTurns _turns;
    private ClassBasis? _basis;
    private T? _value;

    /// <summary>The writes that the state had seen when the object was last read, written or brought up to date.</summary>
    private CausalContext _seen = CausalContext.Empty;

    /// <summary>Whether some of them are not in the object.</summary>
    private bool _isBehind;

    private Task _writing = Task.CompletedTask;
    private ExceptionDispatchInfo? _failure;

    /// <summary>Why what was merged cannot be shown; null if it can.</summary>
    private StateUnreadableException? _unreadable;

    /// <summary>The state may then have a write that the basis lacks, and the object would get it twice.</summary>
    private bool _isInFlight;

    public ReplicatedPersistentState(ReplicatedClassState<T> state, MergeTurns turns)
    {
        (_state, _turns) = (state, turns);
        turns.Add(this);
    }

    /// <inheritdoc/>
    public T State
    {
        get
        {
            Require();
            return _value;
        }
        set
        {
            if (value is null) throw new StateNotKeptException("a state cannot be null. Clear it, or set a new one.");
            // Not brought up to date: the new object was made from the one that the grain has seen.
            if (_basis is null) Take();
            _value = value;
        }
    }

    /// <inheritdoc/>
    public string? Etag => RecordExists ? $"{_seen.Digest():x16}{(_isBehind ? "-" : "")}" : null;

    /// <inheritdoc/>
    public bool RecordExists
    {
        get
        {
            Require();
            return MergedClass.IsThere(_basis.State);
        }
    }

    /// <inheritdoc/>
    public async Task ReadStateAsync()
    {
        // Or the object would lack a write that its grain has made.
        while (!_writing.IsCompleted) await _writing;
        Take();
    }

    /// <inheritdoc/>
    /// <remarks>After a failed write, all further writes of the activation fail until the state is reread: the object holds changes that
    /// were reported as failed, and that callers may have retried in another site.</remarks>
    public Task WriteStateAsync() => InTurnAsync(async () =>
    {
        try
        {
            _failure?.Throw();
            await WriteAsync();
        }
        catch (Exception error)
        {
            _failure ??= ExceptionDispatchInfo.Capture(error);
            _state.End();
            throw;
        }
    });

    /// <inheritdoc/>
    public Task ClearStateAsync() => InTurnAsync(async () =>
    {
        await _state.ClearAsync();
        Take();
    });

    /// <inheritdoc/>
    public void Refresh()
    {
        if (_basis is null || _isInFlight || _failure is not null) return;
        try
        {
            var now = _state.Stored;
            if (TryCatchUp(now)) return;
            (_value, _basis) = _state.Class.Refresh(_value!, _basis, now);
            (_seen, _isBehind, _unreadable) = (_state.Seen, false, null);
        }
        catch (StateUnreadableException error)
        {
            _unreadable = error;
        }
        catch (ObjectUpdateException error)
        {
            // The next activation reads it anew.
            _failure = ExceptionDispatchInfo.Capture(_unreadable = new($"{error.Message} Nothing was changed."));
            _state.End();
        }
        catch (ActiveActiveException)
        {
            // The state could not be read, which using it tells; or the object cannot be stored, which its write tells.
        }
    }

    /// <summary>One at a time: each reports the outcome of all changes made before its turn.</summary>
    private async Task InTurnAsync(Func<Task> change)
    {
        var (before, turn) = (_writing, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        _writing = turn.Task;
        await before;
        try
        {
            await change();
        }
        finally
        {
            turn.SetResult();
        }
    }

    private async Task WriteAsync()
    {
        var after = _state.Class.Encode(State);
        if (_basis is { Stored: null } && _basis.Shown.IsSame(after) && MergedClass.IsThere(_basis.State))
        {
            _basis = _basis with { Shown = after };
            return;
        }

        _isInFlight = true;
        try
        {
            _basis = await _state.WriteAsync(_basis!, after);
        }
        finally
        {
            _isInFlight = false;
        }

        if (!TryCatchUp(_state.Stored)) (_seen, _isBehind) = (_state.Seen, true);
        // A reentrant grain may be writing whenever a call begins.
        if (_turns.MayRefresh) Refresh();
    }

    /// <returns>Whether the object lacks nothing.</returns>
    private bool TryCatchUp(MergedValue now)
    {
        if (ReferenceEquals(now, _basis!.State)) return true;
        if (!_basis.State.HoldsSameDots(now)) return false;
        (_basis, _seen, _isBehind, _unreadable) = (_basis with { State = now }, _state.Seen, false, null);
        return true;
    }

    [MemberNotNull(nameof(_basis), nameof(_value))]
    private void Require()
    {
        _ = _state.Stored;
        // Code outside any call, such as a loop that the grain has started, has no other moment to get them.
        if (_turns.IsIdle) Refresh();
        if (_basis is null || _value is null) Take();
        if (_unreadable is not null) throw new StateUnreadableException(_unreadable.Message);
    }

    [MemberNotNull(nameof(_basis), nameof(_value))]
    private void Take()
    {
        (_value, _basis) = _state.Class.Open(_state.Stored);
        (_seen, _isBehind, _failure, _unreadable) = (_state.Seen, false, null, null);
    }
}
