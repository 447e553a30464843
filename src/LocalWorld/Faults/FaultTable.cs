using ActiveActive.Drills.Nemesis;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Faults;

/// <summary>
/// This world's active and ended faults, and the combined effect of the active ones. Pure: the clocks are an input. Not thread-safe.
/// </summary>
/// <remarks>Bounded: <see cref="MaxActive"/> active ones, and <see cref="MaxOver"/> that are over.</remarks>
internal sealed class FaultTable
{
    /// <summary>Maximum active faults.</summary>
    public const int MaxActive = 32;

    /// <summary>Ended faults that are still listed.</summary>
    public const int MaxOver = 100;

    private readonly List<Fault> _faults = [];
    private int _lastId;

    /// <summary>All faults, oldest first.</summary>
    public IReadOnlyList<Fault> All => _faults;

    /// <summary>When the next one ends by itself; null when none is active.</summary>
    public TimeSpan? NextEnd => _faults.Where(f => f.State == Fault.Active).Min(f => (TimeSpan?)f.Ends);

    /// <summary>Adds a fault that starts now.</summary>
    /// <param name="order">What is ordered.</param>
    /// <param name="incarnations">The running incarnations of its target processes.</param>
    /// <param name="now">The time.</param>
    /// <exception cref="OverloadedException">Too many are active.</exception>
    public Fault Add(FaultOrder order, IReadOnlyDictionary<string, int> incarnations, FaultTime now)
    {
        if (_faults.Count(f => f.State == Fault.Active) >= MaxActive)
            throw new OverloadedException(
                $"{MaxActive} faults are active: end some of them first.", TimeSpan.FromSeconds(FaultRules.DefaultSeconds));
        var length = order.IsInstant ? TimeSpan.Zero : order.Duration;
        var fault = new Fault(
            $"f{++_lastId}", order, incarnations, now.Wall, now.Wall + length, now.Running + length,
            order.IsInstant ? Fault.Expired : Fault.Active, null);
        _faults.Add(fault);
        Forget();
        return fault;
    }

    /// <summary>The fault of that id; null when there is none.</summary>
    public Fault? Find(string id) => _faults.Find(f => f.Id == id);

    /// <summary>Ends a fault early. A no-op if it has already ended.</summary>
    /// <returns>The fault as it is now; null when there is none of that id.</returns>
    public Fault? Heal(string id, FaultTime now) =>
        Find(id) is { } fault ? fault.State == Fault.Active ? Replace(fault with { State = Fault.Healed, Until = now.Wall }) : fault : null;

    /// <summary>The fault could not be carried out.</summary>
    public Fault? Fail(string id, string detail, FaultTime now) =>
        Find(id) is { } fault ? Replace(fault with { State = Fault.Failed, Detail = detail, Until = now.Wall }) : null;

    /// <summary>Ends the expired faults.</summary>
    /// <returns>The faults that ended.</returns>
    public IReadOnlyList<Fault> Expire(FaultTime now) =>
        [.. _faults.Where(f => f.State == Fault.Active && f.Ends <= now.Running).ToArray()
            .Select(f => Replace(f with { State = Fault.Expired }))];

    /// <summary>The combined effect of the active faults.</summary>
    public DesiredFaults Desired()
    {
        var active = _faults.Where(f => f.State == Fault.Active).ToArray();
        var held = active.Where(f => f.Order is { Kind: FaultKinds.Kill, Resolved.Site: not null }).Select(f => f.Order.Resolved.Site!);
        var paused = active.Where(f => f.Order.Kind == FaultKinds.Pause).SelectMany(f => f.Incarnations.Select(i => (i.Key, i.Value)));
        var links = active.SelectMany(f => f.Order.Resolved.Links.Select(l => (Link: l, Fault: f))).GroupBy(p => p.Link, p => p.Fault)
            .ToDictionary(g => g.Key, Combine);
        var disordered = active.Where(f => f.Order.Kind == FaultKinds.Disorder).Select(f => f.Order.Target);
        var stores = active.Where(f => f.Order.Kind is DrillFaultKinds.Demote or FaultKinds.Fill)
            .Select(f => (f.Order.Target, f.Order.Kind));
        return new DesiredFaults(
            held.ToHashSet(), paused.ToHashSet(), ToldTo(active, FaultKinds.Stall, FaultKinds.Refuse),
            ToldTo(active, FaultKinds.Abort, FaultKinds.Hold), links, disordered.ToHashSet(), stores.ToHashSet());
    }

    /// <summary>Each silo's mode while a fault of either of two kinds is active: the later fault wins.</summary>
    private static Dictionary<(string, int), (string, TimeSpan)> ToldTo(Fault[] active, string one, string other)
    {
        var told = new Dictionary<(string, int), (string, TimeSpan)>();
        foreach (var fault in active.Where(f => f.Order.Kind == one || f.Order.Kind == other))
            foreach (var (process, incarnation) in fault.Incarnations) told[(process, incarnation)] = (fault.Order.Kind, fault.Ends);
        return told;
    }

    /// <summary>
    /// A direction is cut while any fault cuts it, and delayed by the longest delay; the combination changes whenever one of them ends.
    /// </summary>
    private static LinkFault Combine(IEnumerable<Fault> faults)
    {
        var all = faults.ToArray();
        return new LinkFault(all.Any(f => f.Order.Kind == FaultKinds.Cut), all.Max(f => f.Order.Delay), all.Max(f => f.Ends));
    }

    private Fault Replace(Fault fault) => _faults[_faults.FindIndex(f => f.Id == fault.Id)] = fault;

    private void Forget()
    {
        foreach (var old in _faults.Where(f => f.State != Fault.Active).SkipLast(MaxOver).ToArray()) _faults.Remove(old);
    }
}

/// <summary>One fault of the table. Immutable.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Order">What was ordered.</param>
/// <param name="Incarnations">The incarnations it targets: their replacements are healthy.</param>
/// <param name="Since">When it began, for display.</param>
/// <param name="Until">When it expires or ended; for display only.</param>
/// <param name="Ends">When it expires, on the monotonic clock.</param>
/// <param name="State">As in <see cref="FaultStatus.State"/>.</param>
/// <param name="Detail">As in <see cref="FaultStatus.Detail"/>.</param>
internal sealed record Fault(
    string Id, FaultOrder Order, IReadOnlyDictionary<string, int> Incarnations, DateTimeOffset Since, DateTimeOffset Until, TimeSpan Ends,
    string State,
    string? Detail)
{
    public const string Active = "active";
    public const string Expired = "expired";
    public const string Healed = "healed";
    public const string Failed = "failed";

    /// <summary>As operators read it.</summary>
    public FaultStatus ToStatus(Func<string, IEnumerable<string>> silosOf) => new()
    {
        Id = Id,
        Kind = Order.Kind,
        Target = Order.Target,
        Processes = [.. Order.Resolved.Processes.Concat(Order.Resolved.Links.SelectMany(l => silosOf(l.From))).Distinct()],
        State = State,
        Detail = Detail,
        Since = Since,
        Until = Until,
    };
}

/// <summary>One moment on both clocks.</summary>
/// <param name="Wall">The wall clock, which may jump: for display.</param>
/// <param name="Running">Time since an origin on the monotonic clock, which measures fault durations.</param>
internal readonly record struct FaultTime(DateTimeOffset Wall, TimeSpan Running);

/// <summary>
/// The combined effect of all active faults at one moment. Overlaps are resolved here, so ending one fault never lifts another.
/// </summary>
/// <param name="HeldSites">Sites whose processes are kept down.</param>
/// <param name="Paused">Incarnations that are stopped.</param>
/// <param name="Connections">Per incarnation of a silo: the mode of its cluster connections, and when it ends, as
/// <see cref="FaultTime.Running"/>.</param>
/// <param name="Activations">Per silo incarnation: the activation mode of some grains, and when it ends, likewise.</param>
/// <param name="Links">Per direction of the site link: its fault, and when it ends.</param>
/// <param name="Disordered">Hubs that deliver old events again.</param>
/// <param name="Stores">Stores that are replicas, or full: the store and the kind of its fault.</param>
internal sealed record DesiredFaults(
    IReadOnlySet<string> HeldSites,
    IReadOnlySet<(string Process, int Incarnation)> Paused,
    IReadOnlyDictionary<(string Process, int Incarnation), (string Mode, TimeSpan Ends)> Connections,
    IReadOnlyDictionary<(string Process, int Incarnation), (string Mode, TimeSpan Ends)> Activations,
    IReadOnlyDictionary<(string From, string To), LinkFault> Links,
    IReadOnlySet<string> Disordered,
    IReadOnlySet<(string Store, string Kind)> Stores);

/// <summary>The fault on one direction of the site link.</summary>
/// <param name="Cut">Nothing gets through.</param>
/// <param name="Delay">The added delay.</param>
/// <param name="Ends">When this ends or changes by itself, as <see cref="FaultTime.Running"/>.</param>
internal sealed record LinkFault(bool Cut, TimeSpan Delay, TimeSpan Ends);
