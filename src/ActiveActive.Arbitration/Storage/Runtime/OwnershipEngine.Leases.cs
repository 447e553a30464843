using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <content>The leases of the holds, as other threads see them.</content>
internal sealed partial class OwnershipEngine
{
    private bool _isSuspended;
    private volatile bool _isArbiterAway;

    public bool IsArbiterAway => _isArbiterAway;

    public long DeadlineTicksOf(HeldGroup held) => Math.Max(Volatile.Read(ref _deadlineTicks), held.HeartbeatDeadlineTicks);

    public bool HasLease(HeldGroup held) => Now.SinceStart.Ticks < DeadlineTicksOf(held);

    public bool Serves(HeldGroup held)
    {
        // The thread may pause between the reads. A later deadline could be the next incarnation's, and an earlier time could be from
        // before a handover was taken back.
        var deadline = DeadlineTicksOf(held);
        return held.IsServing && Now.SinceStart.Ticks < deadline;
    }

    public bool HasOrExpectsLease(GroupId group)
    {
        lock (_gate) return _ownership.HasOrExpectsLease(group, Now);
    }

    public async Task<bool> WaitAsync(HeldGroup held)
    {
        var until = Now + Options.ServingWait;
        while (true)
        {
            var changed = held.Changed;
            if (Serves(held)) return true;
            if (!HasLease(held)) until = Now + Options.ServingWait;
            var left = until - Now;
            if (held.IsClosed || left <= TimeSpan.Zero || !HasOrExpectsLease(held.Group)) return false;

            // Nothing signals the end of that expectation.
            await changed.WaitAsync(left < Options.Timings.ResendEvery ? left : Options.Timings.ResendEvery, Clock)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    /// <summary>At the end of a step.</summary>
    private void NoteArbiter()
    {
        var isAway = !_ownership.HasEnded && _ownership.IsArbiterAway(Now);
        if (isAway == _isArbiterAway) return;
        _isArbiterAway = isAway;
        if (isAway) LogArbiterAway(_logger);
        else if (LeaseRemaining > TimeSpan.Zero) LogArbiterBack(_logger);
    }

    /// <summary>At the end of a step.</summary>
    private void NoteSuspension()
    {
        var suspended = LeaseRemaining > TimeSpan.Zero ? 0 : _held.Values.Count(held => !HasLease(held));
        var isSuspended = suspended > 0;
        if (isSuspended == _isSuspended) return;
        _isSuspended = isSuspended;
        if (isSuspended) LogSuspended(_logger, suspended);
        else if (_held.Count > 0) LogResumed(_logger, _held.Count);
    }

    [LoggerMessage(EventId = 36, Level = LogLevel.Warning,
        Message = "the arbiter takes no renewals. Until it does, nothing can be taken over here: restart no silo or store")]
    private static partial void LogArbiterAway(ILogger logger);

    [LoggerMessage(EventId = 37, Level = LogLevel.Information, Message = "the arbiter takes renewals again")]
    private static partial void LogArbiterBack(ILogger logger);

    [LoggerMessage(EventId = 34, Level = LogLevel.Warning,
        Message = "the lease has lapsed: {Groups} groups are suspended, and their calls wait. This silo, its store or the arbiter is slow")]
    private static partial void LogSuspended(ILogger logger, int groups);

    [LoggerMessage(EventId = 35, Level = LogLevel.Information, Message = "the lease is renewed: all {Groups} groups go on")]
    private static partial void LogResumed(ILogger logger, int groups);
}
