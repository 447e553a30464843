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
internal sealed partial class OwnershipEngine : IOwnershipSteps, IDisposable
{
    private readonly StrongDiagnostics _diagnostics;
    private readonly ILogger _logger;
    private readonly ILivenessEvidence _evidence;
    private readonly SwitchingArbiter? _switching;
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
    private MonotonicTime _steppedAt;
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
        _started = time.GetTimestamp();
        Affinity = AffinityRule.Parse(options.Affinity);
        (Waiting, Windows) = (waiting, new(options, waiting));
        metrics.Observe(waiting);
        Format = new(this, arbiter, logger);
        Sites = new(this, arbiter);
        Export = new(logger);
        StalledPeers = new(this);
        _tidiers = [.. options.Sites.Select(other => new StoreTidier(this, other, logger))];
        _ownership = CreateOwnership();
        (_requests, _trace) = (new(this, arbiter, logger), new(this, _started, logger));
        _senders = new(this, _requests);
        (Locator, Cells, Reports) = (new(this), new(this, logger), new(this, logger));
        Transactions = new(options, Format, time, grains, metrics, logger);
        Outboxes = new(this, diagnostics, grains, logger);
        metrics.Expect(options.Sites);
        Reports.Observe(metrics.Meter);
    }

    public event Action<MonotonicTime>? Stepped;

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

    /// <summary>The one lock. Whoever holds it sees the state between two steps.</summary>
    public Lock Gate => _gate;

    /// <summary>The current incarnation's state machine. Read it under <see cref="Gate"/>; change it only in a step.</summary>
    public SiloOwnership Machine => _ownership;

    /// <summary>The holds. Read them under <see cref="Gate"/>.</summary>
    public IReadOnlyDictionary<GroupId, HeldGroup> Held => _held;

    /// <summary>Why the machine last had to restart, for the health check; null if it never did.</summary>
    public string? Trouble => Volatile.Read(ref _trouble);

    /// <summary>The present on this process's monotonic clock.</summary>
    public MonotonicTime Now => new(Clock.GetElapsedTime(_started));

    public TimeSpan LeaseRemaining => TimeSpan.FromTicks(Math.Max(0, Volatile.Read(ref _deadlineTicks) - Now.SinceStart.Ticks));

    public bool HasEnded
    {
        get
        {
            lock (_gate) return _ownership.HasEnded;
        }
    }

    /// <summary>Whether it takes no more steps.</summary>
    public bool IsStopped => _isStopped;

    public GroupId GroupOf(GrainId grain) => Affinity.GroupOf(grain, Options.Groups);

    /// <summary>Whether a site follows the others now.</summary>
    public bool IsFar(SiteId site)
    {
        lock (_gate) return _ownership.IsFar(site);
    }

    /// <summary>Lets time pass.</summary>
    public void Tick() => Step(now =>
    {
        _senders.Tick(now);
        _ownership.AllowsHeartbeats = Format.IsTwo && _switching?.StillDecides(_ownership.SessionRevision) != false;
        _ownership.Tick(now);
        foreach (var held in _held.Values) held.Trim(now, Options);
        foreach (var tidier in _tidiers) tidier.Tick(now);
        Reports.TellUnowned(now);
        StalledPeers.Tick(now);
    });

    public void OnHint() => Step(_ => _ownership.OnHint());

    /// <summary>Hands over what is held and ends the session.</summary>
    public void Leave() => Step(now =>
    {
        _isLeaving = true;
        _ownership.Leave(now);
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

    /// <inheritdoc/>
    public void Dispose() => _requests.Dispose();

    /// <summary>The hold of a group, in whatever phase; null when it is not held here.</summary>
    public HeldGroup? FindHeld(GroupId group)
    {
        lock (_gate) return _held.GetValueOrDefault(group);
    }

    /// <summary>Within a step: defers an action until the lock is released.</summary>
    public void AfterStep(Action effect) => _effects.Add(effect);

    /// <summary>One change of the machine.</summary>
    /// <param name="change">The input.</param>
    /// <param name="only">The only holds that it can affect, if any are given. The others, possibly hundreds, are then skipped.</param>
    public void Step(Action<MonotonicTime> change, params ReadOnlySpan<HeldGroup> only)
    {
        Action[] effects;
        lock (_gate)
        {
            if (_isStopped) return;
            var now = _steppedAt = Now;
            try
            {
                change(now);
                if (only.IsEmpty) CarryOut();
                foreach (var held in only)
                    while (CarryOut(held)) { }
                foreach (var held in _senders.Flush(now)) CarryOut(held);
                _senders.Send(now);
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
            if (hasChanged) Stepped?.Invoke(now);
            _trace.Write(now);
            effects = [.. _effects];
            _effects.Clear();
        }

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

    private void CarryOut()
    {
        bool isQuiet;
        do
        {
            isQuiet = true;
            foreach (var output in _ownership.TakeOutput())
            {
                isQuiet = false;
                CarryOut(output);
            }

            foreach (var held in _held.Values.ToArray()) isQuiet &= !CarryOut(held);
        }
        while (!isQuiet);
    }

    /// <summary>Executes a holder's outputs; returns whether there were any.</summary>
    private bool CarryOut(HeldGroup held)
    {
        var outputs = held.Holder.TakeOutput();
        for (var i = 0; i < outputs.Count; i++) CarryOut(held, outputs[i]);
        if (held.Holder.HasUnsent) _senders.OnReady(held);
        return outputs.Count > 0;
    }

    private void CarryOut(OwnershipOutput output)
    {
        var ownership = _ownership;
        switch (output)
        {
            case ReadOwnership read:
                _effects.Add(() => _ = _requests.ReadAsync(ownership, read.Request));
                break;
            case CommitOwnership commit:
                _effects.Add(() => _ = _requests.CommitAsync(ownership, commit));
                break;
            case ProbeStore:
                var sentAt = Now;
                _effects.Add(() => _ = _requests.ProbeAsync(ownership, sentAt));
                break;
            case LookAtLog look:
                _effects.Add(() => _ = _requests.LookAsync(ownership, look));
                break;
            case RebalanceGroup or RenewEpoch or RefuseSilo:
                _effects.Add(() => ToHost(output));
                break;
            case HoldGroup hold:
                var incarnation = ownership.RecordOf(hold.Holder.Group)!.InSync.First(m => m.Site == Site).StoreIncarnation;
                if (_held.Remove(hold.Holder.Group, out var previous)) Close(previous, previous.Holder.Closed);
                hold.Holder.WaitsForFlush = true;
                _held.Add(hold.Holder.Group, new HeldGroup(hold.Holder, incarnation, Options.ResultFilterBytes) { Since = Now });
                Locator.TellArrival(hold.Holder.Group);
                Metrics.Held();
                _diagnostics.Raise(new StrongEvent.Held(hold.Holder.Group, hold.Holder.Epoch));
                LogHeld(_logger, hold.Holder.Group, hold.Holder.Epoch);
                break;
            case IncarnationEnded ended:
                LogIncarnationEnded(_logger, ownership.Self.ToString(), ended.Reason);
                foreach (var held in _held.Values.ToArray()) Close(held, ended.Reason);
                _diagnostics.Raise(new StrongEvent.IncarnationEnded(ended.Reason));
                if (!_isLeaving) _ownership = CreateOwnership();
                break;
        }
    }

    private void CarryOut(HeldGroup held, HolderOutput output)
    {
        switch (output)
        {
            case SendToStore send when StoreSenders.Take(held, send):
                _senders.Add(held, send, _steppedAt);
                break;
            case SendToStore send:
                _effects.Add(() => _ = _requests.SendAsync(held, send.Site, send.Request));
                break;
            case HolderRecovered recovered:
                Keep(held, () => held.OnRecovered(recovered.Log));
                break;
            case HolderCommitted committed:
                Keep(held, () => held.OnCommitted(committed.Entries));
                break;
            case HolderServing when held.Holder.Phase != HolderPhase.Closed:
                _diagnostics.Raise(new StrongEvent.Serving(held.Group, held.Holder.Epoch));
                LogServing(_logger, held.Group, held.Holder.Epoch, held.Holder.Committed);
                break;
            case HolderClosed closed:
                Close(held, closed.Reason);
                break;
        }
    }

    /// <summary>Entries from a newer version close only their own group; a silo that can read them takes it over.</summary>
    private void Keep(HeldGroup held, Action keep)
    {
        try
        {
            keep();
        }
        catch (FormatException error)
        {
            LogUnreadable(_logger, held.Group, error.Message);
            held.Holder.Close(CloseReason.Unreadable);
        }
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

    [LoggerMessage(EventId = 1, Level = LogLevel.Information, Message = "group {Group}: held here under {Epoch}")]
    private static partial void LogHeld(ILogger logger, GroupId group, Epoch epoch);

    [LoggerMessage(EventId = 2, Level = LogLevel.Information,
        Message = "group {Group}: served here under {Epoch}, {Committed} entries committed")]
    private static partial void LogServing(ILogger logger, GroupId group, Epoch epoch, long committed);

    [LoggerMessage(EventId = 3, Level = LogLevel.Information, Message = "group {Group}: no longer held here under {Epoch}: {Reason}")]
    private static partial void LogClosed(ILogger logger, GroupId group, Epoch epoch, CloseReason reason);

    [LoggerMessage(EventId = 4, Level = LogLevel.Warning,
        Message = "silo incarnation {Incarnation} has ended ({Reason}) and no longer holds any group")]
    private static partial void LogIncarnationEnded(ILogger logger, string incarnation, CloseReason reason);

    [LoggerMessage(EventId = 8, Level = LogLevel.Critical,
        Message = "the ownership state machine failed; all groups held here were released, and a new incarnation starts")]
    private static partial void LogAbandoned(ILogger logger, Exception bug);

    [LoggerMessage(EventId = 10, Level = LogLevel.Error,
        Message = "group {Group} cannot be served by this version: {Reason} Stop this silo, so that a newer one takes the group over")]
    private static partial void LogUnreadable(ILogger logger, GroupId group, string reason);

    [LoggerMessage(EventId = 12, Level = LogLevel.Error, Message = "an ownership-lost callback failed")]
    private static partial void LogEffectFailed(ILogger logger, Exception error);
}
