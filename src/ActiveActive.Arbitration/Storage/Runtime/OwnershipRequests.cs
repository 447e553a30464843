using System.Diagnostics.CodeAnalysis;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// Sends the state machine's requests to the arbiter and the stores, outside the engine's lock. Each ends in a step or in silence, never
/// in an exception that nobody sees.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Its token source has no timer, and requests may outlive the silo.")]
internal sealed partial class OwnershipRequests(IStateHost engine, IArbiter arbiter, ILogger logger)
{
    /// <summary>For so long after a silo's start, its site link may still be connecting.</summary>
    private static readonly TimeSpan Starting = TimeSpan.FromSeconds(15);

    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Cancelled when the engine stops.</summary>
    public CancellationToken Stopping => _stopping.Token;

    public async Task ReadAsync(SiloOwnership ownership, long request)
    {
        using var deadline = Deadline();
        ArbiterRead read;
        try
        {
            read = await arbiter.ListAsync(OwnershipKeys.Root, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            read = ArbiterRead.Unavailable("no answer in time");
        }

        if (!read.IsAvailable)
        {
            engine.Metrics.ArbiterFailed("read");
            LogArbiterSilent(logger, "a read", read.Reason);
        }

        // Before a group can be taken on the strength of this listing.
        if (read.IsAvailable) engine.Export.OnListed(read.Entries);
        ListedSites? sites = null;
        engine.Step(silo =>
        {
            ownership.OnRead(request, read, silo.Now);
            engine.Locator.TellArrivals(silo);
            sites = ownership.ListedSites;
        });
        if (read.IsAvailable) engine.Sites.OnListed(sites);
        engine.Format.OnListed(read.IsAvailable);
        engine.Locator.OnListed();
    }

    public async Task CommitAsync(SiloOwnership ownership, CommitOwnership commit)
    {
        using var deadline = Deadline();
        ArbiterCommit outcome;
        try
        {
            outcome = await arbiter.CommitAsync(commit.Transaction, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            outcome = ArbiterCommit.Unknown("no answer in time");
        }

        if (outcome.Status is ArbiterCommitStatus.Unknown or ArbiterCommitStatus.Unavailable)
        {
            engine.Metrics.ArbiterFailed(outcome.Status.ToString());
            LogArbiterSilent(logger, "a transaction", $"{outcome.Status}: {outcome.Reason}");
        }

        engine.Step(silo => ownership.OnCommit(commit.Request, outcome, silo.Now));
    }

    public Task ProbeAsync(SiloOwnership ownership, MonotonicTime sentAt) =>
        Task.WhenAll(engine.Stores.Each.Select(store => ProbeAsync(store, ownership, sentAt)));

    private async Task ProbeAsync(IStrongStore store, SiloOwnership ownership, MonotonicTime sentAt)
    {
        // A busy store's answer keeps the lease for as long as it is fresh.
        var timings = engine.Options.Timings;
        using var deadline = Deadline(timings.StoreFreshness > timings.ArbiterTimeout ? timings.StoreFreshness : null);
        try
        {
            var incarnation = await store.ProbeAsync(engine.Silo, deadline.Token).ConfigureAwait(false);
            engine.Step(_ => ownership.OnStoreWritten(incarnation, sentAt));
        }
        catch (Exception error)
        {
            engine.Metrics.StoreFailed(engine.Site);
            LogSilence(engine.Site, "a probe", error);
            if (error is ActiveActiveException { Outcome: CallOutcome.NotApplied })
                engine.Step(_ => ownership.OnStoreRefused(DurableStrongStore.Behind(store)?.Admission.Number ?? 0));
        }
    }

    public async Task LookAsync(SiloOwnership ownership, LookAtLog look)
    {
        using var deadline = Deadline(engine.Options.Timings.HolderSpan);
        try
        {
            var reply = await engine.Stores.Own.ExecuteAsync(look.Group, look.Request, deadline.Token).ConfigureAwait(false);
            // The next tick acts on it. A step for each group would go through all the others.
            engine.Change(silo => ownership.OnLogSeen(look.Group, reply, silo.Now));
        }
        catch (Exception error)
        {
            LogSilence(engine.Site, "a look at a log", error);
        }
    }

    public async Task SendAsync(HeldGroup held, SiteId site, StoreRequest request)
    {
        try
        {
            var reply = request.Kind switch
            {
                StoreRequestKind.BeginJoin or StoreRequestKind.Install when await IsFormatTwoAsync(held).ConfigureAwait(false) =>
                    await CopyAsync(held, site, request, OnPart).ConfigureAwait(false),
                StoreRequestKind.Install => await engine.Stores.InstallAsync(
                    site, held.Group, request, engine.Options.Timings.JoinTimeout, OnPart, held.OwnershipLost).ConfigureAwait(false),
                StoreRequestKind.Fence => await engine.Stores.FenceAsync(
                    held.Group, request, held.Holder.Required, engine.Now.SinceStart < Starting, held.OwnershipLost)
                    .ConfigureAwait(false),
                _ => await engine.Stores.ExecuteAsync(site, held.Group, request, held.OwnershipLost).ConfigureAwait(false),
            };
            if (reply is null) return;
            engine.Step(silo => held.Holder.OnReply(site, request, reply, silo.Now), held);
        }
        catch (Exception error)
        {
            // The state machine is built for silence: it resends, and detects failures by timeout.
            OnSilence(site, request, error);
        }

        bool OnPart() => engine.Step(request.Attempt, (silo, attempt) => held.Holder.OnCopyAdvanced(site, attempt, silo.Now), held);
    }

    public void OnSilence(SiteId site, StoreRequest request, Exception error)
    {
        engine.Metrics.StoreFailed(site);
        LogSilence(site, request.Kind.ToString(), error);
    }

    /// <summary>Cancels the calls to the arbiter, the probes and the batches.</summary>
    public void Stop() => _stopping.Cancel();

    /// <summary>Format 1 cannot copy a group that another holder has turned into format 2.</summary>
    private async Task<bool> IsFormatTwoAsync(HeldGroup held) => engine.Format.IsTwo || (engine.Stores.OwnCells is { } own
        && await own.DescribeAsync(held.Group, held.Source, held.OwnershipLost).ConfigureAwait(false) is { IsFormatTwo: true });

    private async Task<LogReply?> CopyAsync(HeldGroup held, SiteId site, StoreRequest request, Func<bool> onPart)
    {
        var ends = new CopyEnds(engine.Stores, site, held.Group, held.Source, engine.Options.Timings.JoinTimeout / 4, held.OwnershipLost)
        {
            Advanced = onPart,
            Found = incarnation => held.Joiners[site] = incarnation,
            Overwriting = (incarnation, page) => engine.Cells.Presumed.BeforeCopyAsync(held, new(site, incarnation), page),
            Begun = copy =>
            {
                engine.Metrics.Copied(copy.IsFull);
                LogCopy(logger, held.Group, site, copy.IsFull ? "a full copy" : "the changes that it missed");
            },
        };
        LogReply? reply = null;
        try
        {
            return reply = await Task.Run(new GroupCopier(ends, request).RunAsync).ConfigureAwait(false);
        }
        finally
        {
            if (reply is null)
            {
                engine.Step(silo => held.Holder.OnCopyFailed(site, request, silo.Now), held);
                held.Joiners.TryRemove(site, out _);
            }
        }
    }

    /// <summary>Network failures are expected; anything else is a bug that they would mask.</summary>
    private void LogSilence(SiteId site, string what, Exception error)
    {
        if (error is ActiveActiveException or OperationCanceledException) LogStoreSilent(logger, site, what, error.Message);
        else LogStoreFailed(logger, error, site, what);
    }

    private CancellationTokenSource Deadline(TimeSpan? limit = null)
    {
        var deadline = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        deadline.CancelAfter(limit ?? engine.Options.Timings.ArbiterTimeout);
        return deadline;
    }

    [LoggerMessage(EventId = 6, Level = LogLevel.Debug, Message = "the arbiter gave no definite answer to {What}: {Reason}")]
    private static partial void LogArbiterSilent(ILogger logger, string what, string reason);

    [LoggerMessage(EventId = 7, Level = LogLevel.Debug, Message = "the store of site {Site} gave no answer to {What}: {Reason}")]
    private static partial void LogStoreSilent(ILogger logger, SiteId site, string what, string reason);

    [LoggerMessage(EventId = 33, Level = LogLevel.Information, Message = "group {Group}: the store of site {Site} gets {What}")]
    private static partial void LogCopy(ILogger logger, GroupId group, SiteId site, string what);

    [LoggerMessage(EventId = 9, Level = LogLevel.Error,
        Message = "the request {What} to the store of site {Site} failed unexpectedly")]
    private static partial void LogStoreFailed(ILogger logger, Exception error, SiteId site, string what);
}
