using System.Collections.Concurrent;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// Strong state's steps in a <see cref="SiloStop"/> (S12). Each goes on while it makes progress; what is left is
/// <see cref="UnfinishedWork"/>. Thread-safe.
/// </summary>
internal sealed partial class GracefulStop(
    IOwnership engine, GroupHandOvers handOvers, HolderLink holders, IServiceProvider services, ILogger logger)
{
    /// <summary>A call that Orleans is passing from a grain to its relay is counted nowhere, so one quiet look proves nothing.</summary>
    private const int QuietLooks = 10;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentQueue<(HeldGroup Held, long Committed)> _moved = [];
    private volatile bool _hasBegun;
    private volatile bool _hasLeft;
    private volatile bool _isOver;
    private int _passing;

    public bool HasBegun => _hasBegun;

    /// <summary>Whether it has handed over what it could.</summary>
    public bool HasLeft => _hasLeft;

    /// <summary>Whether it sends nothing any more.</summary>
    public bool IsOver => _isOver;

    /// <summary>
    /// Whether it has left, and so have the other silos of its site. It reads the arbiter no more, and may still take one of them for a
    /// group's holder.
    /// </summary>
    public bool HasSiteLeft => HasLeft && Siblings == 0;

    private ISiloStatusOracle Members => field ??= services.GetRequiredService<ISiloStatusOracle>();

    private int Siblings => Members.GetActiveSilos().Count(silo => !silo.Equals(Members.SiloAddress));

    private bool HasFarSite => engine.Options.FarSite is var far && !far.IsNone && engine.Reports.IsFar(far);

    private OneWayCalls OneWay => field ??= services.GetRequiredService<OneWayCalls>();

    private UnfinishedWork? Unfinished => services.GetService<UnfinishedWork>();

    /// <summary>Counts a call that is on its way through this silo, until the result is disposed of.</summary>
    public Passing Pass()
    {
        Interlocked.Increment(ref _passing);
        return new(this);
    }

    /// <summary>Counts an activation that begins or ends like such a call: it may have some in its queue.</summary>
    public void WaitFor(Task change)
    {
        var passing = Pass();
        change.ContinueWith(_ => passing.Dispose(), TaskScheduler.Default).Ignore();
    }

    public void TakePartIn(SiloStop stop)
    {
        stop.On(StopPhase.Workers, FlushWorkersAsync);
        stop.On(StopPhase.Grains, LeaveGroupsAsync);
        stop.On(StopPhase.QueuedCalls, (_, cancellationToken) => PassCallsOnAsync(cancellationToken));
        stop.On(StopPhase.Announcement, (_, _) =>
        {
            StoppingLocator.Install(services);
            return Task.CompletedTask;
        });
        stop.On(StopPhase.Callers, EndAsync);
    }

    /// <inheritdoc cref="SiloStop.HasSuccessor"/>
    public async Task<bool> HasSuccessorAsync()
    {
        // A silo that has just joined is not known until the arbiter is read.
        if (!HasOtherSilos()) await engine.Locator.RefreshAsync().ConfigureAwait(false);
        return HasOtherSilos();

        bool HasOtherSilos() => engine.Read(static silo => silo.Machine.HasOtherSilos(silo.Now));
    }

    /// <summary>Nobody sees how a worker gets on with its queue. But it holds up no caller either: the groups are still served.</summary>
    private async Task FlushWorkersAsync(TimeSpan share, CancellationToken cancellationToken)
    {
        _hasBegun = true;
        var workers = services.GetRequiredService<StatelessWorkers>().Deactivate(engine.Pacer, cancellationToken);
        await WaitAsync(workers, share, cancellationToken).ConfigureAwait(false);
        Unfinished?.Add("stateless workers that did not deactivate in time to flush", workers());
    }

    /// <summary>Others take over after the lease what it does not hand over.</summary>
    private async Task LeaveGroupsAsync(TimeSpan share, CancellationToken cancellationToken)
    {
        // A deploy stops this silo as soon as its successor is ready. Unknown here, that would have all its grains recalled.
        // And one that has just left may still be listed, and would be given groups that nobody then serves.
        var listed = engine.Read(own => own.Machine.OtherSilos(own.Now).Count(silo => silo.Site == engine.Site));
        if (Siblings is var active && (listed > active || (handOvers.WouldRecallGuests && active > 0)))
            await engine.Locator.RefreshAsync().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        var patience = share < engine.Options.DeactivationTimeout ? share : engine.Options.DeactivationTimeout;
        var unsaved = await handOvers.DeactivateAllAsync(patience, share, BeforeHandOverAsync, cancellationToken).ConfigureAwait(false);
        Unfinished?.Add("grains that did not deactivate in time to save", unsaved);

        await FeedFarSiteAsync(() => engine.Read(silo => FarLag(silo.Held.Values)), patience, cancellationToken)
            .ConfigureAwait(false);
        var last = engine.Read(static silo => silo.Held.Values.ToArray());
        engine.Leave();
        var limit = share < engine.Options.HandOverTimeout ? share : engine.Options.HandOverTimeout;
        if (!await WaitAsync(() => engine.Read(static silo => silo.Machine.HasEnded ? 0 : 1), limit, cancellationToken)
            .ConfigureAwait(false))
            LogNotHandedOver(logger, limit);
        _hasLeft = true;

        // Also of groups that were handed over: their next holder may be stopping too.
        if (HasFarSite)
            Unfinished?.Add(
                "strong writes that the far site may lack", FarLag(last) + FarLag(_moved.Where(one => !last.Contains(one.Held))));

        // What the grains that go on as guests write later is for the next holder to ship.
        Task BeforeHandOverAsync(HeldGroup held)
        {
            var saved = (held, held.Tail.End);
            _moved.Enqueue(saved);
            return FeedFarSiteAsync(() => FarLag([saved]), patience, cancellationToken);
        }
    }

    private async Task PassCallsOnAsync(CancellationToken cancellationToken)
    {
        var quiet = 0;
        await WaitAsync(
            () =>
            {
                var calls = Volatile.Read(ref _passing) + OneWay.Count + holders.Occupied + engine.Pacer.Waiting;
                quiet = calls > 0 ? 0 : quiet + 1;
                return quiet < QuietLooks ? calls + 1 : 0;
            },
            engine.Options.ServingWait, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Runs when Orleans has deactivated all other grains, which may have made calls.</summary>
    private async Task EndAsync(TimeSpan share, CancellationToken cancellationToken)
    {
        await WaitAsync(() => OneWay.Count + engine.Pacer.Waiting, engine.Options.ServingWait, cancellationToken).ConfigureAwait(false);
        if (HasBegun) await Task.WhenAll(Members.GetActiveSilos()
            .Select(silo => OutlastCallsAsync(silo, share, cancellationToken))).ConfigureAwait(false);
        _isOver = true;
        if (HasBegun) Unfinished?.Add("one-way calls that were not passed on", OneWay.Count);
    }

    /// <summary>
    /// Any silo may turn out to be the city's last, and a cut needs all groups served. So each waits for a cut before it gives a group
    /// away, and until it leaves takes the groups of those that have had theirs.
    /// </summary>
    private async Task FeedFarSiteAsync(Func<long> lag, TimeSpan limit, CancellationToken cancellationToken)
    {
        var far = engine.Options.FarSite;
        if (!HasFarSite) return;

        var patience = engine.Options.HandOverTimeout + (2 * services.GetRequiredService<FarSiteOptions>().Interval);
        await WaitAsync(() => engine.Stores.IsConnected(far) ? lag() : 0, patience < limit ? patience : limit, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>A silo that does not answer is not waited for.</summary>
    private async Task OutlastCallsAsync(SiloAddress caller, TimeSpan share, CancellationToken cancellationToken)
    {
        var silos = services.GetRequiredService<SiloServices<IDeploymentService>>();
        var forgets = true;
        await CallerDrain.AskAsync(AskAsync, share, engine.Clock).ConfigureAwait(false);

        async Task<long?> AskAsync()
        {
            var calls = silos.At(caller).CountCallsAsync(silos.Self, forgets);
            calls.Ignore();
            await ((Task)calls).WaitAsync(engine.Options.HandOverTimeout, engine.Clock, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!calls.IsCompletedSuccessfully || cancellationToken.IsCancellationRequested) return null;

            // Going through all cached addresses is too much work for each question.
            var open = await calls.ConfigureAwait(false);
            forgets = open == 0;
            return open;
        }
    }

    private long FarLag(IEnumerable<HeldGroup> holds) => FarLag(holds.Select(held => (held, held.Holder.Committed)));

    private long FarLag(IEnumerable<(HeldGroup Held, long Committed)> holds) =>
        engine.Read(_ => holds.Sum(one => Math.Max(0, one.Committed - one.Held.Far.Kept)));

    /// <summary>Waits while a count reaches new lows.</summary>
    /// <returns>Whether it has reached 0.</returns>
    private async Task<bool> WaitAsync(Func<long> count, TimeSpan patience, CancellationToken cancellationToken)
    {
        for (var (least, since) = (long.MaxValue, engine.Now); count() is > 0 and var left;)
        {
            if (left < least) (least, since) = (left, engine.Now);
            if (engine.Now - since >= patience || cancellationToken.IsCancellationRequested) return false;
            await Task.Delay(LookEvery, engine.Clock, CancellationToken.None).ConfigureAwait(false);

            // Timers overtake the work that is queued.
            await Task.Yield();
        }

        return true;
    }

    internal readonly struct Passing(GracefulStop stop) : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref stop._passing);
    }

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning,
        Message = "not every group was handed over within {Limit}; others take the rest over after the lease")]
    private static partial void LogNotHandedOver(ILogger logger, TimeSpan limit);
}
