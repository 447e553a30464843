using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <content>Calls to the arbiter and the stores. Each ends in a step or in silence, never in an exception that nobody sees.</content>
internal sealed partial class OwnershipEngine
{
    private async Task ReadAsync(SiloOwnership ownership, long request)
    {
        using var deadline = Deadline();
        ArbiterRead read;
        try
        {
            read = await _arbiter.ListAsync(OwnershipKeys.Root, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            read = ArbiterRead.Unavailable("no answer in time");
        }

        if (!read.IsAvailable)
        {
            _metrics.ArbiterFailed("read");
            LogArbiterSilent(_logger, "a read", read.Reason);
        }

        Step(now =>
        {
            ownership.OnRead(request, read, now);
            TellArrivals(now);
        });
        Interlocked.Exchange(ref _listed, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
    }

    private async Task CommitAsync(SiloOwnership ownership, CommitOwnership commit)
    {
        using var deadline = Deadline();
        ArbiterCommit outcome;
        try
        {
            outcome = await _arbiter.CommitAsync(commit.Transaction, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            outcome = ArbiterCommit.Unknown("no answer in time");
        }

        if (outcome.Status is ArbiterCommitStatus.Unknown or ArbiterCommitStatus.Unavailable)
        {
            _metrics.ArbiterFailed(outcome.Status.ToString());
            LogArbiterSilent(_logger, "a transaction", $"{outcome.Status}: {outcome.Reason}");
        }

        Step(now => ownership.OnCommit(commit.Request, outcome, now));
    }

    private async Task ProbeAsync(SiloOwnership ownership, MonotonicTime sentAt)
    {
        using var deadline = Deadline();
        try
        {
            var incarnation = await _stores.Own.ProbeAsync(_silo, deadline.Token).ConfigureAwait(false);
            Step(_ => ownership.OnStoreWritten(incarnation, sentAt));
        }
        catch (Exception error)
        {
            _metrics.StoreFailed(_site);
            LogSilence(_site, "a probe", error);
        }
    }

    private async Task SendAsync(HeldGroup held, SiteId site, StoreRequest request)
    {
        try
        {
            var reply = request.Kind == StoreRequestKind.Install
                ? await _stores.InstallAsync(site, held.Group, request, _options.Timings.JoinTimeout, OnPart, held.OwnershipLost)
                .ConfigureAwait(false)
                : await _stores.ExecuteAsync(site, held.Group, request, held.OwnershipLost).ConfigureAwait(false);
            if (reply is null) return;
            Step(now =>
            {
                if (request.Kind == StoreRequestKind.Trim && reply.Status == LogStatus.Accepted)
                    held.OnTrimmed(site, _site, reply.Confirmed);
                held.Holder.OnReply(site, request, reply, now);
            }, held);
        }
        catch (Exception error)
        {
            // The state machine is built for silence: it resends, and detects failures by timeout.
            _metrics.StoreFailed(site);
            LogSilence(site, request.Kind.ToString(), error);
        }

        bool OnPart()
        {
            var isGoingOn = false;
            Step(now => isGoingOn = held.Holder.OnCopyAdvanced(site, request.Attempt, now), held);
            return isGoingOn;
        }
    }

    /// <summary>Network failures are expected; anything else is a bug that they would mask.</summary>
    private void LogSilence(SiteId site, string what, Exception error)
    {
        if (error is ActiveActiveException or OperationCanceledException) LogStoreSilent(_logger, site, what, error.Message);
        else LogStoreFailed(_logger, error, site, what);
    }

    private CancellationTokenSource Deadline()
    {
        var deadline = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        deadline.CancelAfter(_options.Timings.ArbiterTimeout);
        return deadline;
    }
}
