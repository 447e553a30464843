using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// Drives this silo's <see cref="SiloOwnership"/> and its holders: carries out their outputs, feeds back answers and time, and keeps
/// committed entries for the cells.
/// </summary>
/// <remarks>
/// <para>The state machine is guarded by one lock. Every change is a step: apply the input, take the outputs, publish what other threads
/// read. Requests leave the process after the lock is released. Reads are authorized without the lock, from the published deadline and
/// phase.</para>
/// <para>A bug in the machine ends the incarnation and all its holds, and starts a new one: it fails closed.</para>
/// </remarks>
internal sealed partial class OwnershipEngine : IStateHost
{
    private readonly StrongDiagnostics _diagnostics;
    private readonly ILogger _logger;
    private readonly ILivenessEvidence _evidence;
    private readonly SwitchingArbiter? _switching;
    private readonly TimeProvider _leaseClock;
    private readonly long _started;
    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, HeldGroup> _held = [];
    private readonly List<Action> _effects = [];
    private readonly OwnershipRequests _requests;
    private readonly StoreSenders _senders;
    private readonly LeaseTrace _trace;
    private readonly StoreTidier[] _tidiers;
    private SiloOwnership _ownership;
    private long _deadlineTicks = long.MinValue;
    private bool _isLeaving;
    private volatile bool _isStopped;
    private string? _trouble;

    public OwnershipEngine(
        StrongStateOptions options, SiteId site, string silo, IArbiter arbiter, GroupStores stores, ILivenessEvidence evidence,
        TimeProvider time, StrongMetrics metrics, StrongDiagnostics diagnostics, Lazy<IGrainFactory> grains,
        WaitingWork waiting, ILogger logger)
    {
        (Options, Site, Silo, Stores, Clock, Metrics, _diagnostics, _logger) =
            (options, site, silo, stores, time, metrics, diagnostics, logger);
        _evidence = evidence;
        _switching = arbiter as SwitchingArbiter;
        _leaseClock = LeaseClock.For(time);
        _started = _leaseClock.GetTimestamp();
        var startedOnMachine = time.GetTimestamp();
        Affinity = AffinityRule.Parse(options.Affinity);
        (Waiting, Windows) = (waiting, new(options, waiting));
        metrics.Observe(waiting);
        Format = new(this, arbiter, logger);
        Sites = new(this, arbiter);
        Export = new(logger);
        StalledPeers = new(this);
        _tidiers = [.. options.Sites.Select(other => new StoreTidier(this, other, logger))];
        _ownership = CreateOwnership();
        (_requests, _trace) = (new(this, arbiter, logger), new(this, startedOnMachine, logger));
        _senders = new(this, _requests);
        (Locator, Cells, Reports) = (new(this), new(this, logger), new(this, logger));
        Transactions = new(options, Format, time, grains, metrics, logger);
        Outboxes = new(this, diagnostics, grains, logger);
        metrics.Expect(options.Sites);
        Reports.Observe(metrics.Meter);
    }

    public event Action<SiloView>? Stepped;

    public SiteId Site { get; }
    public string Silo { get; }
    public StrongStateOptions Options { get; }
    public AffinityRule Affinity { get; }
    public TimeProvider Clock { get; }
    public StrongMetrics Metrics { get; }
    public GroupStores Stores { get; }
    public StrongFormat Format { get; }
    public SiteList Sites { get; }
    public ExportPause Export { get; }

    public WaitingWork Waiting { get; }

    public StoreWindows Windows { get; }

    public Pacer Pacer { get; } = new();
    public TransactionRuntime Transactions { get; }
    public Outboxes Outboxes { get; }
    /// <summary>Takes a <see cref="RebalanceGroup"/>, a <see cref="RenewEpoch"/> or a <see cref="RefuseSilo"/>.</summary>
    public required Action<OwnershipOutput> ToHost { private get; init; }
    public GroupLocator Locator { get; }
    public StalledPeers StalledPeers { get; }
    public CellLoader Cells { get; }
    public OwnershipReports Reports { get; }

    public int Groups => Options.Groups;

    public string? Trouble => Volatile.Read(ref _trouble);

    public MonotonicTime Now => new(_leaseClock.GetElapsedTime(_started));

    public TimeSpan LeaseRemaining => TimeSpan.FromTicks(Math.Max(0, Volatile.Read(ref _deadlineTicks) - Now.SinceStart.Ticks));

    public bool IsStopped => _isStopped;

    public GroupId GroupOf(GrainId grain) =>
        grain.Type == GroupLocator.GroupGrain && grain.TryGetIntegerKey(out var number, out _) && number >= 0 && number < Groups
            ? new((int)number) : Affinity.GroupOf(grain, Groups);

    public void Tick() => Step(silo =>
    {
        _senders.Tick(silo.Now);
        _ownership.AllowsHeartbeats = Format.IsTwo && _switching?.StillDecides(_ownership.SessionRevision) != false;
        _ownership.Tick(silo.Now);
        foreach (var held in _held.Values) held.Trim(silo.Now, Options);
        foreach (var tidier in _tidiers) tidier.Tick(silo);
        Reports.TellUnowned(silo);
        StalledPeers.Tick(silo);
    });

    public void Leave() => Step(silo =>
    {
        _isLeaving = true;
        _ownership.Leave(silo.Now);
    });

    /// <summary>Ends every hold at once and forgets the machine: the process is about to end, or the machine is broken.</summary>
    public void Stop()
    {
        Step(_ =>
        {
            CloseAll(CloseReason.LeaseLapsed);
            _isStopped = true;
        });
        _requests.Stop();
    }

    public HeldGroup? FindHeld(GroupId group)
    {
        lock (_gate) return _held.GetValueOrDefault(group);
    }

    public T Read<T>(Func<SiloView, T> read)
    {
        lock (_gate) return read(ViewAt(Now));
    }

    public T Change<T>(Func<SiloView, T> change) => Read(change);

    public void Change(Action<SiloView> change)
    {
        lock (_gate) change(ViewAt(Now));
    }

    public void Step(Action<SiloView> change, params ReadOnlySpan<HeldGroup> only) => Step(change, static (silo, input) =>
    {
        input(silo);
        return true;
    }, only);

    public TResult? Step<TInput, TResult>(TInput input, Func<SiloView, TInput, TResult> change, params ReadOnlySpan<HeldGroup> only)
    {
        var result = default(TResult);
        Action[] effects;
        lock (_gate)
        {
            if (_isStopped) return result;
            var now = Now;
            try
            {
                result = change(ViewAt(now), input);
                if (only.IsEmpty) CarryOut(now);
                foreach (var held in only)
                    while (CarryOut(held, now)) { }
                foreach (var held in _senders.Flush(now)) CarryOut(held, now);
                _senders.Send(ViewAt(now));
            }
            catch (Exception bug)
            {
                // Whatever the machine throws is a bug in it, and the only safe answer is to hold nothing any more.
                Abandon(bug);
                only = [];
            }

            var hasChanged = only.IsEmpty;
            if (only.IsEmpty) Publish();
            foreach (var held in only) hasChanged |= held.Publish() || held.IsClosed;
            if (hasChanged) Stepped?.Invoke(ViewAt(now));
            _trace.Write(ViewAt(now));
            effects = [.. _effects];
            _effects.Clear();
        }

        Run(effects);
        return result;
    }

    private SiloView ViewAt(MonotonicTime now) => new(_ownership, _held, now, _effects);

    private void Run(Action[] effects)
    {
        foreach (var effect in effects)
        {
            try
            {
                effect();
            }
            catch (Exception error)
            {
                // An application's callback for a lost group threw: the other callbacks must still run.
                LogEffectFailed(_logger, error);
            }
        }
    }

    private void Publish()
    {
        var deadline = _ownership.HasEnded ? long.MinValue : _ownership.LeaseDeadline.SinceStart.Ticks;
        if (deadline > _deadlineTicks && _held.Count > 0 && LeaseRemaining < Options.Timings.HolderSpan / 5) Metrics.RenewedLate();
        Volatile.Write(ref _deadlineTicks, deadline);
        NoteArbiter();
        NoteSuspension();
        foreach (var held in _held.Values) held.Publish();
    }

    private void Close(HeldGroup held, CloseReason reason)
    {
        if (held.IsClosed) return;
        held.OnClosed(reason);
        if (_held.GetValueOrDefault(held.Group) == held) _held.Remove(held.Group);
        Metrics.Closed(reason);
        _diagnostics.Raise(new StrongEvent.Closed(held.Group, held.Holder.Epoch, reason));
        LogClosed(_logger, held.Group, held.Holder.Epoch, reason);
        _effects.Add(held.Cancel);
    }

    private void CloseAll(CloseReason reason)
    {
        foreach (var held in _held.Values.ToArray())
        {
            held.Holder.Close(reason);
            Close(held, reason);
        }
    }

    private void Abandon(Exception bug)
    {
        LogAbandoned(_logger, bug);
        Metrics.MachineFailed();
        Volatile.Write(ref _trouble, bug.Message);
        _effects.Clear();
        _senders.Clear();
        CloseAll(CloseReason.LeaseLapsed); // whoever holds on to a group is still to be told
        _ownership = CreateOwnership();
    }

    private SiloOwnership CreateOwnership() =>
        new(new SiloIncarnation(Site, Silo, Convert.ToHexStringLower(System.Security.Cryptography.RandomNumberGenerator.GetBytes(8))),
            [.. Options.Sites], Options.Timings)
        {
            AsksToRebalance = true, HasSubleases = true, TakesFormatTwo = Format.IsAllowed, FarSite = Options.FarSite,
            HomeSite = Options.HomeSite, Affinity = Affinity, StartGrace = Options.StartGrace, Evidence = _evidence,
        };

    [LoggerMessage(EventId = 3, Level = LogLevel.Information, Message = "group {Group}: no longer held here under {Epoch}: {Reason}")]
    private static partial void LogClosed(ILogger logger, GroupId group, Epoch epoch, CloseReason reason);

    [LoggerMessage(EventId = 8, Level = LogLevel.Critical,
        Message = "the ownership state machine failed; all groups held here were released, and a new incarnation starts")]
    private static partial void LogAbandoned(ILogger logger, Exception bug);

    [LoggerMessage(EventId = 12, Level = LogLevel.Error, Message = "an ownership-lost callback failed")]
    private static partial void LogEffectFailed(ILogger logger, Exception error);
}
