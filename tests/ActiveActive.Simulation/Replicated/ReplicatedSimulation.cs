using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>
/// One schedule: sites, each with silos, a store and a hub, plus links, clients, and faults drawn from the seed. After healing, all
/// sites must converge with no acknowledged write lost and nothing removed back. The same options give the same trace.
/// </summary>
public sealed class ReplicatedSimulation
{
    private readonly HashSet<(int, int)> _cuts = [];
    private readonly SimulatedStore[] _stores;
    private readonly SimulatedHub[] _hubs;
    private readonly TimeSpan[] _skew;
    private readonly SimulatedSilo[][] _silos;
    private readonly int[] _shipper;
    private readonly int[] _reader;
    private readonly List<SimulatedSilo> _evicted = [];
    private int _runs;
    private bool _two;

    private ReplicatedSimulation(ReplicatedOptions options)
    {
        Options = options;
        Sites = [.. Enumerable.Range(0, options.Sites).Select(site => SiteId.Parse($"{(char)('a' + site)}"))];
        (_skew, _shipper, _reader) = (new TimeSpan[options.Sites], new int[options.Sites], new int[options.Sites]);
        World = new World(options.Seed, options.Trace);
        Invariants = new ReplicatedInvariants();
        var powerSafe = World.Chance(0.3);
        _stores = [.. Sites.Select(site => new SimulatedStore(World, this, site) { IsPowerSafe = powerSafe })];
        _hubs = [.. Sites.Select(_ => new SimulatedHub(World))];
        _silos = [.. Sites.Select(
            site => Enumerable.Range(0, options.SilosPerSite).Select(n => new SimulatedSilo(this, site, n, _runs++)).ToArray())];
    }

    internal ReplicatedOptions Options { get; }
    internal World World { get; }
    internal ReplicatedInvariants Invariants { get; }
    internal List<RecordedChange> History { get; } = [];
    internal int Gaps { get; set; }
    internal int Merges { get; private set; }
    internal int Incarnations { get; set; }
    internal int Removed { get; set; }
    internal int Patches { get; set; }
    internal int FoundInArchive { get; set; }
    internal (int All, int Old) Reads { get; set; }

    private SiteId[] Sites { get; }

    /// <summary>Runs one schedule.</summary>
    public static ReplicatedResult Run(ReplicatedOptions options)
    {
        var simulation = new ReplicatedSimulation(options);
        string? violation = null;
        try
        {
            simulation.Run();
        }
        catch (InvariantBrokenException broken)
        {
            violation = $"{simulation.World.Now / 1_000_000.0:f3} s: {broken.Message}";
        }

        var acknowledged = simulation.History.Count(c => c.IsAcknowledged);
        return new ReplicatedResult(
            options.Seed, violation, simulation.World.Events, acknowledged,
            simulation.History.Count(c => !c.IsAcknowledged && c.MayBeApplied),
            simulation.Merges, simulation.Gaps, simulation.Incarnations, simulation.World.Digest, simulation.World.Trace)
        {
            Removed = simulation.Removed, Reads = simulation.Reads, Patches = simulation.Patches, FoundInArchive = simulation.FoundInArchive
        };
    }

    internal SiteId[] PeersOf(SiteId site) => [.. Sites.Where(other => other != site)];

    internal bool IsCut(SiteId one, SiteId other) => _cuts.Contains(LinkOf(Index(one), Index(other)));

    internal SimulatedStore StoreOf(SiteId site) => _stores[Index(site)];

    internal IEnumerable<SimulatedSilo> SilosOf(SiteId site) => _silos[Index(site)].Where(silo => silo.IsAlive);

    internal SimulatedHub HubOf(SiteId site) => _hubs[Index(site)];

    internal TimeSpan SkewOf(SiteId site) => _skew[Index(site)];

    /// <summary>Whether this silo ships its site's partition; for a while two may think so.</summary>
    internal bool ShipsFrom(SimulatedSilo silo) => silo.IsAlive && (_shipper[Index(silo.Site)] == silo.Number || _two);

    internal SimulatedSilo? ShipperOf(SiteId site) => _silos[Index(site)][_shipper[Index(site)]] is { IsAlive: true } silo ? silo : null;

    internal bool ReadsIn(SimulatedSilo silo) => silo.IsAlive && (_reader[Index(silo.Site)] == silo.Number || _two);

    /// <summary>The silo that hosts a grain; occasionally another, which creates a duplicate activation.</summary>
    internal SimulatedSilo? RouteTo(SiteId site, string grain)
    {
        if (EvictedIn(site) is { } evicted && World.Mishap(0.3)) return evicted;
        SimulatedSilo[] alive = [.. _silos[Index(site)].Where(s => s.IsAlive)];
        return alive.Length == 0 ? null : World.Mishap(0.05) ? World.Pick(alive) : alive[(grain[^1] - '0') % alive.Length];
    }

    /// <summary>Merges a delta at its grain, as the extension does.</summary>
    internal void Merge(
        SimulatedSilo from, string grain, Causal<Basket> delta, Action<ChangeOutcome, bool> done, string? incarnation = null)
    {
        var open = true;
        void Once(ChangeOutcome outcome, bool farFuture)
        {
            if (!open) return;
            open = false;
            if (from.IsAlive) done(outcome, farFuture);
        }

        World.At(World.Between(1500, 2500), () => Once(ChangeOutcome.Unknown, false));
        Attempt();

        void Attempt()
        {
            if (!open) return;
            if (RouteTo(from.Site, grain) is not { } silo) Once(ChangeOutcome.NotApplied, false);
            else silo.Do(() => MergeAt(silo));
        }

        void MergeAt(SimulatedSilo silo)
        {
            var activation = silo.Activate(grain);
            if (incarnation is not null && Options.Mutant != ReplicatedMutant.StaleActivationAnswers)
                activation.Replica.Expect(incarnation);
            incarnation = null;
            activation.Pump();
            if (!activation.Replica.IsLoaded)
            {
                activation.Replica.Load();
                activation.Pump();
                World.At(World.Between(3, 10), Attempt);
                return;
            }

            // As in the product, a stamp that is too far ahead is merged, and only not followed.
            _ = activation.Replica.Accepts(delta.Value.LatestStamp, silo.WallClock);
            activation.Arrived = delta;
            activation.Enqueue(new MergeCall(delta, outcome =>
            {
                if (outcome == ChangeOutcome.Applied) Merges++;
                Once(outcome, false);
            }));
        }
    }

    /// <summary>
    /// A store lost these writes (null: all). Changes that rest on them alone may be gone, or may have been shipped already.
    /// </summary>
    internal void Lost(SiteId site, HashSet<GrainWrite>? writes)
    {
        var operations = writes?.SelectMany(w => w.Operations).Select(o => o.Operation).ToHashSet();
        foreach (var change in History.Where(
            c => c.Site == site && (writes is null || c.Writes.Any(writes.Contains) || operations!.Contains(c.Digest))))
        {
            change.IsAcknowledged = false;
            change.MayBeApplied = true;
            change.TimesLost++;
        }
    }

    private static (int, int) LinkOf(int one, int other) => (Math.Min(one, other), Math.Max(one, other));

    private int Index(SiteId site) => Array.IndexOf(Sites, site);

    private void Run()
    {
        foreach (var site in Sites)
        {
            for (var i = 0; i < Options.Clients; i++) new SimulatedClient(this, site, i).Start();
            for (var i = 0; Options.Memory && i < Options.Clients; i++) new SimulatedReader(this, site).Next();
            if (Options.Busy) new SimulatedRepeater(this, site).Next();
        }

        if (Options.Memory)
        {
            World.At(World.Between(500, 2000), HaltSilo);
            if (Options.Mutant != ReplicatedMutant.MemoryNeverCompared)
                Every(ReplicatedInvariants.MostAge / 10_000, () => Each(silo => silo.Look()));
        }

        Every(20, () => Each(silo => silo.Appliers.ForEach(applier => applier.Poll())));
        Every(200, () => Each(silo => silo.Repairs.ForEach(repair => repair.Receive())));
        if (Options.Background) Every(1500, () => Each(silo => silo.Repairs.ForEach(repair => repair.Look())));
        Every(200, () => Each(silo => silo.Appliers.ForEach(applier => applier.Tell())));
        Every(300, () => Each(silo => silo.Relay.Sweep()));
        Every(500, ReplayParked);
        if (Options.Tombstones) Every(60, () => Each(silo => silo.Collector.Turn()));
        Every(800, () => Each(silo =>
        {
            // Activations must live long enough for their cache to go stale.
            if (World.Chance(Options.Memory ? 0.01 : 0.3)) silo.Deactivate();
        }));
        World.At(World.Between(100, 600), Fault);
        World.RunUntil((long)Options.Faults.TotalMicroseconds, () => { });
        Heal();
        // Wait out timestamps from a clock that was ten minutes ahead.
        World.RunUntil((long)(Options.Faults + Options.Healing + TimeSpan.FromMinutes(11)).TotalMicroseconds, () => { });
        new FinalStateChecker(_stores, History).Check(Options.Tombstones);
    }

    /// <summary>Repeats an action; less often once the run only waits for a skewed clock.</summary>
    private void Every(double milliseconds, Action action)
    {
        var pace = World.Now > (Options.Faults + Options.Healing).TotalMicroseconds ? 25 : 1;
        World.At((long)(milliseconds * 1000 * pace), () =>
        {
            Every(milliseconds, action);
            action();
        });
    }

    private void Each(Action<SimulatedSilo> action)
    {
        foreach (var silo in _silos.SelectMany(s => s).Where(s => s is { IsAlive: true, IsHalted: false })) action(silo);
    }

    private void ReplayParked()
    {
        foreach (var site in Sites)
        {
            if (ShipperOf(site) is not { } silo || silo.Store.IsAway) continue;
            foreach (var (id, (origin, parked)) in silo.Store.Content.Parked.OrderBy(p => p.Key, StringComparer.Ordinal))
            {
                Merge(silo, parked.Grain, Causal<Basket>.Decode(parked.Delta), (outcome, farFuture) =>
                {
                    if (farFuture || outcome is not (ChangeOutcome.Applied or ChangeOutcome.AlreadyApplied)) return;
                    var incarnation = silo.Store.Incarnation;
                    silo.Store.Run(() => silo.Store.Update(
                        incarnation, c => SimulatedApplier.Owe(c, origin, [parked]) with { Parked = c.Parked.Remove(id) }),
                        _ => { }, _ => { });
                });
            }
        }
    }

    private void Fault()
    {
        if (World.IsCalm) return;
        World.At(World.Between(100, 1200), Fault);
        var site = World.Random.Next(Sites.Length);
        switch (World.Random.Next(14))
        {
            case 0:
                KillSilo(site, World.Random.Next(Options.SilosPerSite));
                break;
            case 1 or 2:
                RestartStore(site);
                break;
            case 3:
                World.Note("hub away", site);
                _hubs[site].IsAway = true;
                World.At(World.Between(100, 3000), () => _hubs[site].IsAway = false);
                break;
            case 4:
                World.Note("hub forgets", site);
                _hubs[site].ForgetHead();
                break;
            case 5 when World.Chance(0.4):
                World.Note("hub anew", site);
                _hubs[site].MakeAnew();
                break;
            case 6:
                World.Note("link cut");
                var link = LinkOf(site, (site + 1) % Sites.Length);
                _cuts.Add(link);
                World.At(World.Between(200, 4000), () => _cuts.Remove(link));
                break;
            case 7 or 8:
                World.Note("partition moves", site);
                _shipper[site] = World.Random.Next(Options.SilosPerSite);
                _reader[site] = World.Random.Next(Options.SilosPerSite);
                break;
            case 9:
                World.Note("two at once");
                _two = true;
                World.At(World.Between(100, 2000), () => _two = false);
                break;
            case 10 when World.Chance(0.5):
                LeaveForLong(site);
                break;
            case 11 when World.Chance(0.5):
                World.Note("cold start");
                for (var each = 0; each < Sites.Length; each++)
                {
                    for (var silo = 0; silo < Options.SilosPerSite; silo++) KillSilo(each, silo);
                    RestartStore(each);
                }

                break;
            case 12 when World.Chance(0.3):
                RestartStore(site, isEmptied: true);
                break;
            default:
                _skew[site] = TimeSpan.FromMinutes(World.Random.Next(3) switch { 0 => -10, 1 => 10, _ => 0 });
                World.Note("clock", (long)_skew[site].TotalMinutes);
                break;
        }
    }

    private void KillSilo(int site, int number, double longest = 1500)
    {
        var silo = _silos[site][number];
        if (!silo.IsAlive) return;
        World.Note("kill", silo.Run, silo.ToString);
        silo.Kill();
        World.At(World.Between(50, longest), () => _silos[site][number] = new SimulatedSilo(this, Sites[site], number, _runs++));
    }

    /// <summary>An evicted silo that does not know it yet still gets calls from others that do not know either.</summary>
    private SimulatedSilo? EvictedIn(SiteId site) =>
        _evicted.Find(silo => silo is { IsAlive: true, IsHalted: false } && silo.Site == site);

    /// <summary>
    /// Pauses a silo for seconds and evicts it meanwhile. After resuming, it keeps writing for a few seconds until it finds out.
    /// </summary>
    private void HaltSilo()
    {
        if (World.IsCalm) return;
        World.At(World.Between(1000, 6000), HaltSilo);
        var (site, number) = (World.Random.Next(Sites.Length), World.Random.Next(Options.SilosPerSite));
        var silo = _silos[site][number];
        if (!silo.IsAlive || silo.IsHalted) return;
        World.Note("halt", silo.Run, silo.ToString);
        silo.Halt();
        World.At(World.Between(500, 2000), () =>
        {
            if (_silos[site][number] != silo || !silo.IsAlive) return;
            _evicted.Add(silo);
            _silos[site][number] = new SimulatedSilo(this, Sites[site], number, _runs++);
        });
        World.At(World.Between(2000, 12000), () =>
        {
            World.Note("goes on", silo.Run, silo.ToString);
            silo.GoOn();
            World.At(World.Between(2000, 4000), () =>
            {
                if (_evicted.Remove(silo)) silo.Kill();
            });
        });
    }

    /// <summary>A site is down for longer than either hub retains events.</summary>
    private void LeaveForLong(int site)
    {
        World.Note("long absence", site);
        for (var silo = 0; silo < Options.SilosPerSite; silo++) KillSilo(site, silo, 5000);
        World.At(World.Between(500, 5000), () =>
        {
            foreach (var hub in _hubs) hub.ForgetAll();
        });
    }

    private void RestartStore(int site, bool isEmptied = false)
    {
        var store = _stores[site];
        if (store.IsAway) return;
        World.Note("store down", site);
        store.IsAway = true;
        World.At(World.Between(50, 1000), () =>
        {
            store.Restart();
            if (isEmptied) store.Empty();
            store.IsAway = false;
            World.Note("store up", site);
        });
    }

    private void Heal()
    {
        World.Note("heal");
        World.IsCalm = true;
        _cuts.Clear();
        _two = false;
        for (var site = 0; site < Sites.Length; site++)
        {
            _skew[site] = TimeSpan.Zero;
            _hubs[site].IsAway = false;
        }
    }

    private sealed class MergeCall(Causal<Basket> delta, Action<ChangeOutcome> done) : MergeChange<Basket>(delta)
    {
        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => done(outcome);
    }
}
