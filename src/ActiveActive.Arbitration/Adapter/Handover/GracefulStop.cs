using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.Arbitration;

/// <summary>
/// The steps in which a stopping silo finishes its work and gives up its groups (S12). Each goes on while it makes progress; what is left
/// is <see cref="UnfinishedWork"/>. Thread-safe.
/// </summary>
internal sealed partial class GracefulStop(
    OwnershipEngine engine, GroupHandOvers handOvers, HolderLink holders, IServiceProvider services, ILogger logger)
{
    /// <summary>A call that Orleans is passing from a grain to its relay is counted nowhere, so one quiet look proves nothing.</summary>
    private const int QuietLooks = 10;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);

    private volatile Task? _leaving;
    private volatile bool _hasLeft;
    private volatile bool _isOver;
    private int _passing;

    public bool HasBegun => _leaving is not null;

    /// <summary>Whether it has handed over what it could.</summary>
    public bool HasLeft => _hasLeft;

    /// <summary>Whether it sends nothing any more.</summary>
    public bool IsOver => _isOver;

    private OneWayCalls OneWay => field ??= services.GetRequiredService<OneWayCalls>();

    private UnfinishedWork? Unfinished => services.GetService<UnfinishedWork>();

    private TimeSpan Whole => services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout is { Ticks: > 0 } limit
        ? limit
        : TimeSpan.MaxValue;

    /// <summary>One step that is stuck must leave time for the others.</summary>
    private TimeSpan Patience => Whole / 2 < engine.Options.DeactivationTimeout ? Whole / 2 : engine.Options.DeactivationTimeout;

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

    /// <summary>Runs once, while Orleans still activates grains. Others take over after the lease what it does not hand over.</summary>
    public Task LeaveAsync(CancellationToken cancellationToken) => _leaving ??= RunAsync(cancellationToken);

    /// <summary>Runs when Orleans has deactivated all other grains, which may have made calls.</summary>
    public async Task EndAsync(CancellationToken cancellationToken)
    {
        await WaitAsync(() => OneWay.Count + engine.Pacer.Waiting, engine.Options.ServingWait, cancellationToken).ConfigureAwait(false);
        if (HasBegun) await Task.WhenAll(services.GetRequiredService<ISiloStatusOracle>().GetActiveSilos()
            .Select(silo => OutlastCallsAsync(silo, cancellationToken))).ConfigureAwait(false);
        _isOver = true;
        if (HasBegun) Unfinished?.Add("one-way calls that were not passed on", OneWay.Count);
    }

    private async Task RunAsync(CancellationToken cancellationToken)
    {
        // Nobody sees how a worker gets on with its queue. But it holds up no caller either: the groups are still served.
        var workers = services.GetRequiredService<StatelessWorkers>().Deactivate(engine.Pacer, cancellationToken);
        await WaitAsync(workers, Whole / 3, cancellationToken).ConfigureAwait(false);
        Unfinished?.Add("stateless workers that did not deactivate in time to flush", workers());

        // A deploy stops this silo as soon as its successor is ready. Unknown here, that would have all its grains recalled.
        if (handOvers.WouldRecallGuests && services.GetRequiredService<ISiloStatusOracle>().GetActiveSilos().Length > 1)
            await engine.Locator.RefreshAsync().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        var unsaved = await handOvers.DeactivateAllAsync(Patience, cancellationToken).ConfigureAwait(false);
        Unfinished?.Add("grains that did not deactivate in time to save", unsaved);

        var held = await FeedFarSiteAsync(cancellationToken).ConfigureAwait(false);
        engine.Leave();
        if (!await WaitAsync(() => engine.HasEnded ? 0 : 1, engine.Options.HandOverTimeout, cancellationToken).ConfigureAwait(false))
            LogNotHandedOver(logger, engine.Options.HandOverTimeout);
        _hasLeft = true;

        // Also of groups that were handed over: their next holder may be stopping too.
        Unfinished?.Add("strong writes that the far site may lack", FarLag(held));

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

    /// <summary>
    /// Any silo may turn out to be the city's last, and a cut needs all groups served. So each waits for a cut before it leaves, and until
    /// then takes the groups of those that have had theirs.
    /// </summary>
    /// <returns>The holds that a far site follows.</returns>
    private async Task<HeldGroup[]> FeedFarSiteAsync(CancellationToken cancellationToken)
    {
        var far = engine.Options.FarSite;
        if (far.IsNone || !engine.IsFar(far)) return [];

        var patience = engine.Options.HandOverTimeout + (2 * services.GetRequiredService<FarSiteOptions>().Interval);
        await WaitAsync(
            () => engine.Stores.IsConnected(far) ? FarLag(engine.Held.Values) : 0, patience < Patience ? patience : Patience,
            cancellationToken).ConfigureAwait(false);
        lock (engine.Gate) return [.. engine.Held.Values];
    }

    /// <summary>See <see cref="IDeploymentService.CountCallsAsync"/>. A silo that does not answer is not waited for.</summary>
    private async Task OutlastCallsAsync(SiloAddress caller, CancellationToken cancellationToken)
    {
        var (silos, until) = (services.GetRequiredService<SiloServices<IDeploymentService>>(), engine.Now + Patience);

        // A call that was being placed during one look is counted in the next.
        for (var (quiet, forgets) = (0, true); quiet < 2 && engine.Now < until; forgets = quiet > 0)
        {
            var calls = silos.At(caller).CountCallsAsync(silos.Self, forgets);
            calls.Ignore();
            await ((Task)calls).WaitAsync(engine.Options.HandOverTimeout, engine.Clock, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!calls.IsCompletedSuccessfully || cancellationToken.IsCancellationRequested) return;
            quiet = await calls.ConfigureAwait(false) == 0 ? quiet + 1 : 0;
            await Task.Delay(LookEvery, engine.Clock, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private long FarLag(IEnumerable<HeldGroup> holds)
    {
        lock (engine.Gate) return holds.Sum(held => Math.Max(0, held.Holder.Committed - held.Far.Kept));
    }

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
