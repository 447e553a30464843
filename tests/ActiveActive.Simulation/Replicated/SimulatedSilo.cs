using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>One run of a silo. Killing it loses its memory and every message on its way to it.</summary>
internal sealed class SimulatedSilo
{
    private readonly Dictionary<string, SimulatedActivation> _activations = new(StringComparer.Ordinal);
    private readonly Queue<GrainLife> _unused = new();
    private readonly Queue<Action> _held = new();
    private (string Incarnation, RetiredLives Lives) _retired = ("", RetiredLives.None);

    public SimulatedSilo(ReplicatedSimulation simulation, SiteId site, int number, int run)
    {
        (Simulation, Site, Number, Run) = (simulation, site, number, run);
        Relay = new SimulatedRelay(this);
        Appliers = [.. simulation.PeersOf(site).Select(peer => new SimulatedApplier(this, peer))];
        Repairs = [.. simulation.PeersOf(site).Select(peer => new SimulatedRepair(this, peer))];
        Collector = new SimulatedCollector(this);
    }

    public ReplicatedSimulation Simulation { get; }
    public SiteId Site { get; }
    public int Number { get; }
    public int Run { get; }
    public bool IsAlive { get; private set; } = true;

    /// <summary>Whether the process is paused; messages to it queue up.</summary>
    public bool IsHalted { get; private set; }
    public SimulatedRelay Relay { get; }
    public List<SimulatedApplier> Appliers { get; }
    public List<SimulatedRepair> Repairs { get; }
    public SimulatedCollector Collector { get; }
    public World World => Simulation.World;
    public SimulatedStore Store => Simulation.StoreOf(Site);

    /// <summary>The site's wall clock, which may be wrong.</summary>
    public DateTimeOffset WallClock => DateTimeOffset.UnixEpoch.AddDays(1).AddMicroseconds(World.Now) + Simulation.SkewOf(Site);

    public bool IsCutFrom(SiteId peer) => Simulation.IsCut(Site, peer);

    public SimulatedActivation Activate(string grain)
    {
        if (!_activations.TryGetValue(grain, out var activation)) _activations[grain] = activation = new SimulatedActivation(this, grain);
        return activation;
    }

    /// <summary>Asks the store what it has of the grains in use.</summary>
    public void Look()
    {
        foreach (var activation in _activations.Values.ToArray()) activation.Look();
    }

    public SimulatedActivation? Find(string grain) => _activations.GetValueOrDefault(grain);

    /// <summary>Deactivates idle grains, as Orleans does; the next call reads the store. An unused life goes to the next grain.</summary>
    public void Deactivate()
    {
        foreach (var (grain, activation) in _activations.Where(a => a.Value.Replica.IsIdle).ToArray())
        {
            _activations.Remove(grain);
            // Harmless when no life is ever retired, and known failing seeds keep their schedules.
            if (Simulation.Options.Tombstones && activation.UnusedLife is { } life) _unused.Enqueue(life);
        }
    }

    /// <summary>A life that came back; null when there is none of this incarnation.</summary>
    public GrainLife? TakeUnused(string incarnation)
    {
        while (_unused.TryDequeue(out var life))
            if (life.Incarnation == incarnation) return life;
        return null;
    }

    /// <summary>This silo's cached retired lives, reread when the store reports more.</summary>
    public void WithRetired(Action<RetiredLives> then, Action<bool> failed)
    {
        var incarnation = Store.Incarnation;
        if (!Simulation.Options.Tombstones || _retired.Incarnation == incarnation) then(_retired.Lives);
        else Store.Run(() => Store.Content, content =>
        {
            KeepRetired(content.Incarnation, content.Retired);
            then(content.Retired);
        }, failed);
    }

    public void KeepRetired(string incarnation, RetiredLives lives)
    {
        if (_retired.Incarnation != incarnation || _retired.Lives.Version < lives.Version) _retired = (incarnation, lives);
    }

    public void ForgetRetired() => _retired = ("", RetiredLives.None);

    public void Kill() => IsAlive = false;

    public void Halt() => IsHalted = true;

    public void GoOn()
    {
        IsHalted = false;
        while (!IsHalted && _held.TryDequeue(out var action)) Do(action);
    }

    /// <summary>Runs an action in this process: now, when it resumes, or never.</summary>
    public void Do(Action action)
    {
        if (IsHalted) _held.Enqueue(action);
        else if (IsAlive) action();
    }

    public void Later(double milliseconds, Action action) => World.At((long)(milliseconds * 1000), () => Do(action));

    public override string ToString() => $"{Site}-{Number}.{Run}";
}
