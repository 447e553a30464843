using System.Net.Sockets;
using ActiveActive.Drills.Nemesis;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Supervision;
using ActiveActive.World;
using Microsoft.Extensions.Logging;

namespace ActiveActive.LocalWorld.Faults;

/// <summary>
/// Enforces the fault table: applies the difference between desired and last applied state to each process, whenever a fault starts or
/// ends, or an affected process is replaced.
/// </summary>
/// <remarks>Thread-safe; changes are serialized. Disposal leaves nothing stopped or held.</remarks>
internal sealed partial class FaultInjector : IAsyncDisposable
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShortestSiloFault = TimeSpan.FromSeconds(FaultRules.MinSeconds);

    private readonly Lock _tableGate = new();
    private readonly SemaphoreSlim _doing = new(1, 1);
    private readonly SemaphoreSlim _wake = new(0, 1);
    private readonly CancellationTokenSource _ending = new();
    private readonly FaultTable _table = new();
    private readonly Dictionary<(string Silo, int Incarnation, string Peer), LinkFault> _links = [];
    private readonly Supervisor _supervisor;
    private readonly FaultRules _rules;
    private readonly ISiloFaults _silos;
    private readonly HubDisorders _hubs;
    private readonly TimeProvider _time;
    private readonly long _origin;
    private readonly ILogger _logger;
    private readonly Task _loop;
    private readonly List<Task> _releases = [];
    private IReadOnlySet<(string Process, int Incarnation)> _paused = new HashSet<(string, int)>();
    /// <summary>The state of a silo that could not be reached: it matches no desired state, so the command is resent.</summary>
    private static readonly (string Mode, TimeSpan Ends) NotKnown = ("unknown", default);

    /// <summary>The last connection and activation modes sent to each silo.</summary>
    private readonly Dictionary<(string Process, int Incarnation), (string Mode, TimeSpan Ends)> _connections = [];
    private readonly Dictionary<(string Process, int Incarnation), (string Mode, TimeSpan Ends)> _activations = [];

    private readonly StoreFaults _stores;
    private IReadOnlySet<string> _held = new HashSet<string>();
    private bool _disposed;

    public FaultInjector(Supervisor supervisor, FaultRules rules, ISiloFaults silos, HubDisorders hubs, TimeProvider time, ILogger logger)
    {
        _supervisor = supervisor;
        _rules = rules;
        _silos = silos;
        _hubs = hubs;
        _stores = new StoreFaults(supervisor);
        _time = time;
        _origin = time.GetTimestamp();
        _logger = logger;
        foreach (var process in supervisor.Processes) process.Changed += OnProcessChanged;
        _loop = RunAsync(_ending.Token);
    }

    private FaultTime Now => new(_time.GetUtcNow(), _time.GetElapsedTime(_origin));

    /// <summary>Raised after every change of the table, outside any lock.</summary>
    public event Action<FaultStatus>? Changed;

    /// <summary>All faults, oldest first.</summary>
    public IReadOnlyList<FaultStatus> All
    {
        get
        {
            lock (_tableGate) return [.. _table.All.Select(Status)];
        }
    }

    /// <summary>Events that hubs redelivered due to <see cref="FaultKinds.Disorder"/> faults.</summary>
    public long EventsRepeated => _hubs.Repeated;

    /// <summary>An incarnation's status under the active faults: <c>paused</c>, <c>partitioned</c>, or null if unaffected.</summary>
    public string? StatusOf(string process, int incarnation)
    {
        lock (_tableGate)
        {
            var desired = _table.Desired();
            if (desired.Paused.Contains((process, incarnation))) return WorldStatus.Paused;
            return desired.Connections.ContainsKey((process, incarnation)) ? WorldStatus.Partitioned : null;
        }
    }

    /// <summary>Validates a fault without injecting it.</summary>
    /// <exception cref="InvalidRequestException">It is not legal.</exception>
    public void Check(FaultRequest request) => _rules.Check(request);

    /// <summary>Starts a fault and returns once it is in effect.</summary>
    /// <exception cref="InvalidRequestException">It is not legal.</exception>
    /// <exception cref="ConflictException">None of its target processes is running.</exception>
    /// <exception cref="OverloadedException">Too many are active.</exception>
    public async Task<FaultStatus> InjectAsync(FaultRequest request, CancellationToken cancellationToken)
    {
        var order = _rules.Check(request);
        await _doing.WaitAsync(cancellationToken);
        try
        {
            Fault fault;
            lock (_tableGate) fault = _table.Add(order, Running(order), Now);
            if (order.Kind == FaultKinds.Erase) _supervisor.Find(order.Target)!.Erase();
            else if (order.Kind == DrillFaultKinds.Stop) _supervisor.Find(order.Target)!.Restart();
            else if (order.IsInstant) _supervisor.Find(order.Target)!.Kill();
            var failures = await ReconcileAsync();
            if (failures.Count > 0)
            {
                lock (_tableGate) fault = _table.Fail(fault.Id, string.Join("; ", failures), Now)!;
                await ReconcileAsync();
            }

            LogFault(fault.Id, order.Kind, order.Target, fault.State, fault.Detail);
            Wake();
            return Publish(fault);
        }
        finally
        {
            _doing.Release();
        }
    }

    /// <summary>Ends a fault now. A no-op if it has already ended.</summary>
    /// <exception cref="NotFoundException">There is none of that id.</exception>
    public async Task<FaultStatus> HealAsync(string id, CancellationToken cancellationToken)
    {
        await _doing.WaitAsync(cancellationToken);
        try
        {
            Fault fault;
            lock (_tableGate) fault = _table.Heal(id, Now) ?? throw new NotFoundException($"there is no fault '{id}'.");
            await ReconcileAsync();
            LogFault(fault.Id, fault.Order.Kind, fault.Order.Target, fault.State, fault.Detail);
            // The loop retries whatever could not be undone just now.
            Wake();
            return Publish(fault);
        }
        finally
        {
            _doing.Release();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_disposed) return;
        _disposed = true;
        foreach (var process in _supervisor.Processes) process.Changed -= OnProcessChanged;
        await _ending.CancelAsync();
        try
        {
            await _loop;
        }
        finally
        {
            // However the loop ended, nothing stays stopped.
            foreach (var (process, incarnation) in _paused) _supervisor.Find(process)?.Signal(incarnation, PosixSignal.Continue);
        }

        await _hubs.DisposeAsync();
        await Task.WhenAll(_releases);
        _ending.Dispose();
        _doing.Dispose();
        _wake.Dispose();
    }

    private async Task RunAsync(CancellationToken ending)
    {
        var failed = false;
        try
        {
            while (true)
            {
                TimeSpan? next;
                lock (_tableGate) next = _table.NextEnd;
                var wait = next is null ? Timeout.InfiniteTimeSpan : Max(next.Value - Now.Running, TimeSpan.Zero);
                if (failed && (next is null || wait > RetryAfter)) wait = RetryAfter;
                await WaitAsync(wait, ending);

                await _doing.WaitAsync(ending);
                try
                {
                    IReadOnlyList<Fault> ended;
                    lock (_tableGate) ended = _table.Expire(Now);
                    failed = (await ReconcileAsync()).Count > 0;
                    foreach (var fault in ended)
                    {
                        LogFault(fault.Id, fault.Order.Kind, fault.Order.Target, fault.State, fault.Detail);
                        Publish(fault);
                    }
                }
                finally
                {
                    _doing.Release();
                }
            }
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The world is shutting down; DisposeAsync resumes whatever is still stopped.
        }
    }

    /// <summary>Applies the difference between desired and applied state. The caller must hold <see cref="_doing"/>.</summary>
    /// <returns>What could not be done.</returns>
    private async Task<IReadOnlyList<string>> ReconcileAsync()
    {
        DesiredFaults desired;
        lock (_tableGate) desired = _table.Desired();
        ReconcilePaused(desired);
        ReconcileHeld(desired);
        _hubs.Reconcile(desired.Disordered);
        string?[] failures =
        [
            .. await ReconcileSilosAsync(_connections, desired.Connections, "open", desired, _silos.SetConnectionsAsync),
            .. await ReconcileSilosAsync(_activations, desired.Activations, "allow", desired, _silos.SetActivationsAsync),
            .. await ReconcileLinksAsync(desired), .. await _stores.ReconcileAsync(desired.Stores, _ending.Token),
        ];
        return [.. failures.OfType<string>()];
    }

    private void ReconcilePaused(DesiredFaults desired)
    {
        foreach (var (process, incarnation) in _paused.Except(desired.Paused)) _supervisor.Find(process)?.Signal(
            incarnation, PosixSignal.Continue);
        foreach (var (process, incarnation) in desired.Paused.Except(_paused)) _supervisor.Find(process)?.Signal(
            incarnation, PosixSignal.Stop);
        _paused = desired.Paused;
    }

    private void ReconcileHeld(DesiredFaults desired)
    {
        var released = _held.Except(desired.HeldSites).ToArray();
        foreach (var site in desired.HeldSites.Except(_held)) _supervisor.HoldSite(site);
        _held = desired.HeldSites;
        foreach (var site in released) _releases.Add(ReleaseAsync(site));
        _releases.RemoveAll(r => r.IsCompleted);
    }

    private async Task ReleaseAsync(string site)
    {
        try
        {
            await _supervisor.ReleaseSiteAsync(site, _ending.Token);
        }
        catch (OperationCanceledException)
        {
            // The world shut down while the site was coming back.
        }
    }

    /// <param name="told">What was last sent to each silo; updated here.</param>
    /// <param name="wanted">What they are to do.</param>
    /// <param name="none">The mode that clears the fault on a silo.</param>
    /// <param name="desired">All desired faults.</param>
    /// <param name="tell">Sends a silo, by address, the mode and its expiry.</param>
    private async Task<IReadOnlyList<string?>> ReconcileSilosAsync(
        Dictionary<(string Process, int Incarnation), (string Mode, TimeSpan Ends)> told,
        IReadOnlyDictionary<(string Process, int Incarnation), (string Mode, TimeSpan Ends)> wanted, string none, DesiredFaults desired,
        Func<string, string, TimeSpan, CancellationToken, Task> tell)
    {
        var now = Now.Running;
        var changes = told.Keys.Except(wanted.Keys).Select(k => (Key: k, Mode: none, For: ShortestSiloFault))
            .Concat(wanted.Where(w => !told.TryGetValue(w.Key, out var done) || done != w.Value)
                .Select(w => (w.Key, w.Value.Mode, For: Max(w.Value.Ends - now, ShortestSiloFault)))).ToArray();
        // A paused silo cannot be reached; it is updated when it resumes.
        var tellable = changes.Where(c => !desired.Paused.Contains(c.Key)).ToArray();
        var failures = await Task.WhenAll(tellable.Select(c => TellAsync(
            c.Key.Process, c.Key.Incarnation, (url, cancel) => tell(url, c.Mode, c.For, cancel))));

        told.Clear();
        foreach (var (key, value) in wanted) told[key] = value;
        foreach (var change in changes.Except(tellable.Where((_, i) => failures[i] is null))) told[change.Key] = NotKnown;
        return failures;
    }

    private async Task<IReadOnlyList<string?>> ReconcileLinksAsync(DesiredFaults desired)
    {
        var now = Now.Running;
        var tellable = _supervisor.Processes.Where(p => p.Spec.Role == ProcessRole.Silo)
            .Select(p => (p.Spec.Name, p.Spec.Site, p.State))
            .Where(p => p.State.Status == WorldStatus.Up && !desired.Paused.Contains((p.Name, p.State.Incarnation))).ToArray();
        foreach (var old in _links.Keys.Where(k => _supervisor.Find(k.Silo)!.State.Incarnation != k.Incarnation).ToArray())
            _links.Remove(old);

        var work = new List<Task<string?>>();
        foreach (var (name, site, state) in tellable)
        {
            var peers = desired.Links.Keys.Where(l => l.From == site).Select(l => l.To)
                .Union(_links.Keys.Where(k => k.Silo == name).Select(k => k.Peer)).ToArray();
            foreach (var peer in peers)
            {
                var wanted = desired.Links.GetValueOrDefault((site, peer));
                if (_links.GetValueOrDefault((name, state.Incarnation, peer)) == wanted) continue;
                work.Add(TellLinkAsync(
                    name, state.Incarnation, peer, wanted, wanted is null ? ShortestSiloFault : Max(wanted.Ends - now, ShortestSiloFault)));
            }
        }

        return await Task.WhenAll(work);
    }

    private async Task<string?> TellLinkAsync(string silo, int incarnation, string peer, LinkFault? wanted, TimeSpan duration)
    {
        var failure = await TellAsync(silo, incarnation, (url, cancel) =>
            _silos.SetLinkAsync(url, peer, wanted?.Cut ?? false, wanted?.Delay ?? TimeSpan.Zero, duration, cancel));
        lock (_links)
        {
            if (failure is null && wanted is not null) _links[(silo, incarnation, peer)] = wanted;
            else if (failure is null) _links.Remove((silo, incarnation, peer));
        }

        return failure;
    }

    /// <summary>Null on success, or if that incarnation has ended.</summary>
    private async Task<string?> TellAsync(string silo, int incarnation, Func<string, CancellationToken, Task> tell)
    {
        var process = _supervisor.Find(silo)!;
        if (process.State.Incarnation != incarnation || process.State.Identity is null) return null;
        try
        {
            await tell(process.Spec.OperationsUrl!, _ending.Token);
            return null;
        }
        catch (Exception error) when (error is HttpRequestException or SocketException)
        {
            if (process.State.Incarnation != incarnation || process.State.Identity is null) return null;
            LogCannotTell(error, silo);
            return $"{silo}: {error.Message}";
        }
    }

    private Dictionary<string, int> Running(FaultOrder order)
    {
        var running = order.Resolved.Processes.Select(n => _supervisor.Find(n)!).Where(p => p.State.Identity is not null)
            .ToDictionary(p => p.Spec.Name, p => p.State.Incarnation);
        var needsOne = order.Resolved.Processes.Count > 0 && !(order.Kind == FaultKinds.Kill && order.Resolved.Site is not null);
        return needsOne && running.Count == 0 ? throw new ConflictException($"{order.Target} is not running.") : running;
    }

    private void OnProcessChanged(SupervisedProcess process, ProcessState state)
    {
        if (state.Status == WorldStatus.Up && process.Spec.Role == ProcessRole.Silo) Wake();
    }

    private FaultStatus Publish(Fault fault)
    {
        var status = Status(fault);
        Changed?.Invoke(status);
        return status;
    }

    private FaultStatus Status(Fault fault) =>
        fault.ToStatus(site => _supervisor.OfSite(site).Where(p => p.Spec.Role == ProcessRole.Silo).Select(p => p.Spec.Name));

    private async Task WaitAsync(TimeSpan wait, CancellationToken ending)
    {
        using var timer = CancellationTokenSource.CreateLinkedTokenSource(ending);
        var woken = _wake.WaitAsync(timer.Token);
        await Task.WhenAny(woken, Task.Delay(wait, _time, timer.Token));
        await timer.CancelAsync();
        try
        {
            await woken;
        }
        catch (OperationCanceledException)
        {
            ending.ThrowIfCancellationRequested();
        }
    }

    private void Wake()
    {
        try
        {
            _wake.Release();
        }
        catch (SemaphoreFullException)
        {
            // Already woken.
        }
    }

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;

    [LoggerMessage(1, LogLevel.Information, "fault {Id}: {Kind} {Target} is {State} {Detail}")]
    private partial void LogFault(string id, string kind, string target, string state, string? detail);

    [LoggerMessage(2, LogLevel.Warning, "{Silo} could not be notified of a fault")]
    private partial void LogCannotTell(Exception error, string silo);
}
