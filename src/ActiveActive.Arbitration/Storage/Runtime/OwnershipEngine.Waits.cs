using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <content>Waiting for a hold that is not served now.</content>
internal sealed partial class OwnershipEngine
{
    private bool _isSuspended;

    /// <inheritdoc cref="Protocol.Ownership.SiloOwnership.HasOrExpectsLease"/>
    public bool HasOrExpectsLease
    {
        get
        {
            lock (_gate) return _ownership.HasOrExpectsLease(Now);
        }
    }

    /// <summary>Waits until a hold is served again: for a short while, or for as long as a late renewal is expected.</summary>
    /// <returns>Whether it is served now.</returns>
    public async Task<bool> WaitAsync(HeldGroup held)
    {
        var until = Now + Options.ServingWait;
        while (true)
        {
            var changed = held.Changed;
            if (Serves(held)) return true;
            if (LeaseRemaining == TimeSpan.Zero) until = Now + Options.ServingWait;
            var left = until - Now;
            if (held.IsClosed || left <= TimeSpan.Zero || !HasOrExpectsLease) return false;

            // Nothing signals the end of that expectation.
            await changed.WaitAsync(left < Options.Timings.ResendEvery ? left : Options.Timings.ResendEvery, Clock)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    /// <summary>At the end of a step.</summary>
    private void NoteSuspension()
    {
        var isSuspended = _held.Count > 0 && LeaseRemaining == TimeSpan.Zero;
        if (isSuspended == _isSuspended) return;
        _isSuspended = isSuspended;
        if (isSuspended) LogSuspended(_logger, _held.Count);
        else if (_held.Count > 0) LogResumed(_logger, _held.Count);
    }

    [LoggerMessage(EventId = 34, Level = LogLevel.Warning,
        Message = "the lease has lapsed: {Groups} groups are suspended, and their calls wait. This silo, its store or the arbiter is slow")]
    private static partial void LogSuspended(ILogger logger, int groups);

    [LoggerMessage(EventId = 35, Level = LogLevel.Information, Message = "the lease is renewed: {Groups} suspended groups go on")]
    private static partial void LogResumed(ILogger logger, int groups);
}
