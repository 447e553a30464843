using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// Drives this silo's <see cref="SiloOwnership"/> and its holders: sends their outputs to the arbiter and the stores, feeds back answers
/// and time, and keeps committed entries for the cells.
/// </summary>
/// <remarks>
/// <para>The state machine is guarded by one lock. Every change is a step: apply the input, take the outputs, publish what other threads
/// read. Requests leave the process after the lock is released. Reads are authorized without the lock, from the published deadline and
/// phase.</para>
/// <para>A bug in the machine ends the incarnation and all its holds, and starts a new one: it fails closed.</para>
/// </remarks>
internal sealed partial class OwnershipEngine : IDisposable
{
    private readonly StrongStateOptions _options;
    private readonly SiteId _site;
    private readonly string _silo;
    private readonly IArbiter _arbiter;
    private readonly GroupStores _stores;
    private readonly TimeProvider _time;
    private readonly StrongMetrics _metrics;
    private readonly StrongDiagnostics _diagnostics;
    private readonly ILogger _logger;
    private readonly long _started;
    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, HeldGroup> _held = [];
    private readonly Dictionary<GroupId, NotOwnerException> _redirects = [];
    private readonly Dictionary<GroupId, CancellationTokenSource> _arrivals = [];
    private readonly List<Action> _effects = [];
    private readonly CancellationTokenSource _stopping = new();
    private TaskCompletionSource _listed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SiloOwnership _ownership;
    private long _deadlineTicks = long.MinValue;
    private MonotonicTime _unownedSince;
    private MonotonicTime _unownedToldAt;
    private MonotonicTime _unownedLookedAt;
    private bool _isLeaving;
    private bool _isStopped;
    private string? _trouble;

    public OwnershipEngine(
        StrongStateOptions options,
        SiteId site,
        string silo,
        IArbiter arbiter,
        GroupStores stores,
        TimeProvider time,
        StrongMetrics metrics,
        StrongDiagnostics diagnostics,
        ILogger logger)
    {
        (_options, _site, _silo, _arbiter, _stores, _time, _metrics, _diagnostics, _logger) =
            (options, site, silo, arbiter, stores, time, metrics, diagnostics, logger);
        _started = time.GetTimestamp();
        _ownership = CreateOwnership();
        metrics.Expect(options.Sites);
        metrics.Meter.CreateObservableGauge(
            "activeactive.strong.groups.held", () => Count(static g => true), "{group}", "Groups this silo holds.");
        metrics.Meter.CreateObservableGauge(
            "activeactive.strong.groups.serving", () => Count(static g => g.IsServing), "{group}", "Groups this silo serves.");
        metrics.Meter.CreateObservableGauge(
            "activeactive.strong.groups.alone", () => Count(g => g.Holder.Required.Count < options.Sites.Count), "{group}",
            "Groups this silo holds that not every site's store has.");
        metrics.Meter.CreateObservableGauge(
            "activeactive.strong.groups.unowned", CountUnowned, "{group}", "Groups without a live holder in any site, as this silo knows.");
        metrics.Meter.CreateObservableGauge(
            "activeactive.strong.uncommitted", () => Sum(static g => g.Uncommitted), "{entry}", "Entries under way.");
        metrics.Meter.CreateObservableGauge(
            "activeactive.strong.tail", () => Sum(static g => g.TailEntries), "{entry}",
            "Committed entries that are in the log and not yet in the own store's cells.");
        metrics.Meter.CreateObservableGauge(
            "activeactive.strong.lease.remaining", () => Math.Max(0, LeaseRemaining.TotalSeconds), "s",
            "How long this silo may serve without another renewal.");
    }

    public SiteId Site => _site;

    public string Silo => _silo;

    public StrongStateOptions Options => _options;

    public TimeProvider Clock => _time;

    public StrongMetrics Metrics => _metrics;

    public GroupStores Stores => _stores;

    public required TransactionRuntime Transactions { get; init; }

    /// <summary>Why the machine last had to restart, for the health check; null if it never did.</summary>
    public string? Trouble => Volatile.Read(ref _trouble);

    /// <summary>The present on this process's monotonic clock.</summary>
    public MonotonicTime Now => new(_time.GetElapsedTime(_started));

    public TimeSpan LeaseRemaining => TimeSpan.FromTicks(Math.Max(0, Volatile.Read(ref _deadlineTicks) - Now.SinceStart.Ticks));

    public bool HasEnded
    {
        get
        {
            lock (_gate) return _ownership.HasEnded;
        }
    }

    /// <summary>Whether a hold may be read and written at this instant (S4). Any thread, without the lock.</summary>
    public bool Serves(HeldGroup held) => held.IsServing && Now.SinceStart.Ticks < Volatile.Read(ref _deadlineTicks);

    /// <summary>Lets time pass.</summary>
    public void Tick() => Step(now =>
    {
        _ownership.Tick(now);
        foreach (var held in _held.Values) held.Trim(now, _options);
        TellUnowned(now);
    });

    public void OnHint() => Step(_ => _ownership.OnHint());

    /// <summary>Hands over what is held and ends the session.</summary>
    public void Leave() => Step(now =>
    {
        _isLeaving = true;
        _ownership.Leave(now);
    });

    /// <summary>Begins a hand-over.</summary>
    /// <returns>False when it is impossible; then nothing changes.</returns>
    public bool HandOver(GroupId group, SiteId to)
    {
        var begun = false;
        Step(now => begun = _ownership.HandOver(group, to, now));
        if (begun) LogHandOver(_logger, group, to);
        return begun;
    }

    /// <summary>Ends every hold at once and forgets the machine: the process is about to end, or the machine is broken.</summary>
    public void Stop()
    {
        Step(_ =>
        {
            CloseAll(CloseReason.LeaseLapsed);
            _isStopped = true;
        });
        _stopping.Cancel();
    }

    /// <inheritdoc/>
    public void Dispose() => _stopping.Dispose();

    /// <summary>The hold of a group, in whatever phase; null when it is not held here.</summary>
    public HeldGroup? FindHeld(GroupId group)
    {
        lock (_gate) return _held.GetValueOrDefault(group);
    }

    /// <summary>Where a call for a group should go, redirects that came in since included.</summary>
    public GroupLocation Locate(GroupId group)
    {
        lock (_gate)
        {
            var location = _ownership.Locate(group, Now);
            if (location.Whereabouts == GroupWhereabouts.Here || !_redirects.TryGetValue(group, out var redirect)) return location;
            if (redirect.Epoch > location.Epoch.Value)
                return new(GroupWhereabouts.Elsewhere, new SiloIncarnation(redirect.OwnerSite, redirect.OwnerSilo, string.Empty),
                    new Epoch(redirect.Epoch));
            _redirects.Remove(group); // the arbiter has caught up with it
            return location;
        }
    }

    /// <summary>Trusts a redirect until the arbiter's listing catches up.</summary>
    public void Learn(NotOwnerException redirect)
    {
        if (redirect.Group.Value >= _options.Groups) return;
        lock (_gate)
            if (!_redirects.TryGetValue(redirect.Group, out var known) || known.Epoch < redirect.Epoch)
                _redirects[redirect.Group] = redirect;
    }

    /// <summary>Changes a hold within a step.</summary>
    public void With(HeldGroup held, Action<HeldGroup> change)
    {
        lock (_gate) change(held);
    }

    /// <summary>Puts an entry into a group's log.</summary>
    /// <param name="held">The hold.</param>
    /// <param name="operation">Names the entry.</param>
    /// <param name="body">The encoded <see cref="CommitBody"/>.</param>
    /// <returns>Completes with the commit; null when the group is not served here now, and then the entry is known not applied.</returns>
    /// <exception cref="OverloadedException">Too much is in flight.</exception>
    public Task? Submit(HeldGroup held, OperationId operation, byte[] body)
    {
        Task? committed = null;
        var isFull = false;
        Step(now =>
        {
            if (!_ownership.Serves(held.Group, now) || _held.GetValueOrDefault(held.Group) != held) return;
            isFull = !held.HasRoom(body.Length, _options);
            if (isFull) return;
            if (held.Holder.Submit(operation, body, now) is { } place) committed = held.AddPending(place, body.Length);
        }, held);
        return isFull
            ? throw new OverloadedException(
                $"group {held.Group} has {_options.MaxUncommittedEntries} entries or "
                + $"{_options.MaxUncommittedBytes} bytes under way.", _options.Timings.ResendEvery)
            : committed;
    }

    /// <summary>One change of the machine.</summary>
    /// <param name="change">The input.</param>
    /// <param name="only">The only hold it can affect; the others, possibly hundreds, are then skipped.</param>
    private void Step(Action<MonotonicTime> change, HeldGroup? only = null)
    {
        Action[] effects;
        lock (_gate)
        {
            if (_isStopped) return;
            var now = Now;
            try
            {
                change(now);
                if (only is null) CarryOut();
                else while (CarryOut(only)) { }
            }
            catch (Exception bug)
            {
                // Whatever the machine throws is a bug in it, and the only safe answer is to hold nothing any more.
                Abandon(bug);
                only = null;
            }

            if (only is null) Publish();
            else only.Publish();
            TellLeases(now);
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
        if (deadline > _deadlineTicks && _held.Count > 0 && LeaseRemaining < _options.Timings.HolderSpan / 5) _metrics.RenewedLate();
        Volatile.Write(ref _deadlineTicks, deadline);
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
        foreach (var output in outputs) CarryOut(held, output);
        return outputs.Count > 0;
    }

    private void CarryOut(OwnershipOutput output)
    {
        var ownership = _ownership;
        switch (output)
        {
            case ReadOwnership read:
                _effects.Add(() => _ = ReadAsync(ownership, read.Request));
                break;
            case CommitOwnership commit:
                _effects.Add(() => _ = CommitAsync(ownership, commit));
                break;
            case ProbeStore:
                var sentAt = Now;
                _effects.Add(() => _ = ProbeAsync(ownership, sentAt));
                break;
            case HoldGroup hold:
                var incarnation = ownership.RecordOf(hold.Holder.Group)!.InSync.First(m => m.Site == _site).StoreIncarnation;
                if (_held.Remove(hold.Holder.Group, out var previous)) Close(previous, CloseReason.Superseded);
                _held.Add(hold.Holder.Group, new HeldGroup(hold.Holder, incarnation));
                TellArrival(hold.Holder.Group);
                _metrics.Held();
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
            case SendToStore send:
                _effects.Add(() => _ = SendAsync(held, send.Site, send.Request));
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
        _metrics.Closed(reason);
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
        _metrics.MachineFailed();
        Volatile.Write(ref _trouble, bug.Message);
        _effects.Clear();
        CloseAll(CloseReason.LeaseLapsed); // whoever holds on to a group is still to be told
        _ownership = CreateOwnership();
    }

    private SiloOwnership CreateOwnership() =>
        new(new SiloIncarnation(_site, _silo, Convert.ToHexStringLower(System.Security.Cryptography.RandomNumberGenerator.GetBytes(8))),
            [.. _options.Sites], _options.Timings);
}
