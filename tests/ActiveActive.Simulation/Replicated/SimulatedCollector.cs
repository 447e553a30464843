using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>
/// Buries and forgets tombstones, like the partition's owner in the product: asks every site, then retires the lives at the other sites
/// first.
/// </summary>
internal sealed class SimulatedCollector(SimulatedSilo silo)
{
    private int _round;
    private bool _busy;

    private ReplicatedSimulation Simulation => silo.Simulation;

    private SiteId[] Asked => Simulation.PeersOf(silo.Site)[Simulation.Options.Mutant == ReplicatedMutant.ThirdSiteNotAsked ? ..1 : ..];

    /// <summary>One turn; called again and again.</summary>
    public void Turn()
    {
        var content = silo.Store.Content;
        if (_busy || !silo.IsAlive || silo.Store.IsAway || !Simulation.ShipsFrom(silo) || !silo.Store.IsWhole) return;
        var round = ++_round;
        _busy = true;
        // Covers steps that get no reply: a silo or a reply can be lost at any point.
        silo.Later(6_000, () => End(round));
        if (content.IsUnswept)
        {
            Sweep(content, round);
            return;
        }

        var limit = silo.World.Now - (long)Simulation.Options.LeastAge.TotalMicroseconds;
        string[] due = [.. content.Graves.Where(g => g.Value <= limit).OrderBy(g => g.Value).ThenBy(g => g.Key, StringComparer.Ordinal)
            .Take(3).Select(g => g.Key)];
        if (due.Length == 0) End(round);
        else Ask(silo.Site, due, burials => Bury(due, burials, round));
    }

    /// <summary>Retires lives in a site's store, and lets its grains forget them.</summary>
    public static void Retire(SimulatedSilo at, LifeSet lives, IReadOnlyList<string> grains, Action<bool> done)
    {
        var incarnation = at.Store.Incarnation;
        at.Store.Run(() => (Lives: at.Store.Retire(incarnation, lives), 0), answer =>
        {
            if (!at.IsAlive || answer.Lives is not { } retired)
            {
                done(false);
                return;
            }

            at.KeepRetired(incarnation, retired);
            Forget(at, incarnation, retired, grains, done);
        }, _ => done(false));
    }

    private static void Forget(SimulatedSilo at, string incarnation, RetiredLives retired, IReadOnlyList<string> grains, Action<bool> done)
    {
        var (open, good) = (grains.Count, true);
        if (open == 0) done(true);
        foreach (var grain in grains)
        {
            if (at.Simulation.RouteTo(at.Site, grain) is not { } silo)
            {
                done(false);
                return;
            }

            var activation = silo.Activate(grain);
            activation.Replica.Expect(incarnation);
            activation.Enqueue(new ForgettingCall(retired, outcome =>
            {
                good &= outcome is ChangeOutcome.Applied or ChangeOutcome.AlreadyApplied;
                if (--open == 0) done(good);
            }));
        }
    }

    private void Bury(string[] grains, Burial[] here, int round)
    {
        if (!silo.IsAlive || round != _round) return;
        var isEarly = Simulation.Options.Mutant == ReplicatedMutant.TombstoneCollectedEarly;
        var plan = new CollectionPlan(silo.Site, grains, here, isEarly ? [] : Asked);
        if (plan.Tombstones.Count == 0 || isEarly)
        {
            Retire(plan, round);
            return;
        }

        var open = Asked.Length;
        foreach (var peer in Asked.Where(peer => !silo.IsCutFrom(peer)))
        {
            silo.Later(silo.World.Between(2, 10) / 1000.0, () => Ask(peer, plan.Tombstones, there =>
            {
                if (!silo.IsAlive || round != _round || silo.IsCutFrom(peer)) return;
                plan.Answer(peer, there);
                if (--open == 0) Confirm(plan, new Queue<(SiteId, IReadOnlyList<string>)>(plan.Doubtful), round);
            }));
        }
    }

    private void Confirm(CollectionPlan plan, Queue<(SiteId Site, IReadOnlyList<string> Grains)> doubtful, int round)
    {
        if (!silo.IsAlive || round != _round) return;
        if (!doubtful.TryDequeue(out var next)) Retire(plan, round);
        else if (!silo.IsCutFrom(next.Site))
            Ask(next.Site, next.Grains, again =>
            {
                plan.Confirm(next.Grains, again);
                Confirm(plan, doubtful, round);
            });
    }

    private void Retire(CollectionPlan plan, int round)
    {
        var (lives, grains) = (plan.Retired, plan.Forgetting);
        if (grains.Count == 0)
        {
            Unmark(plan, done: true, round);
            return;
        }

        silo.World.Note("retire", lives.Intervals, () => $"{silo}: {string.Join(" ", grains)}: {Convert.ToHexString(lives.Encode())}");
        // Record it here first: whichever store loses the record can then learn it from the other.
        Retire(silo, lives, [], noted =>
        {
            if (!noted || !silo.IsAlive || round != _round) return;
            var others = Simulation.PeersOf(silo.Site);
            var open = others.Length;
            foreach (var peer in others.Where(site => !silo.IsCutFrom(site)).Select(Simulation.ShipperOf).OfType<SimulatedSilo>())
            {
                Retire(peer, lives, grains, forgotten =>
                {
                    // Keep the local record until the other sites have forgotten too: it triggers the retry.
                    if (forgotten && silo.IsAlive && round == _round && !silo.IsCutFrom(peer.Site) && --open == 0)
                        Retire(silo, lives, grains, done => Unmark(plan, done, round));
                });
            }
        });
    }

    /// <summary>Asks one site to bury tombstones. No reply comes if it cannot.</summary>
    private void Ask(SiteId site, IReadOnlyList<string> grains, Action<Burial[]> done)
    {
        var store = Simulation.StoreOf(site);
        if (store.IsAway || !store.IsWhole || Simulation.ShipperOf(site) is not { } asked) return;
        var (burials, open, incarnation) = (new Burial[grains.Count], grains.Count, store.Incarnation);
        store.Run(() => store.Content, content =>
        {
            if (content.Incarnation != incarnation || !asked.IsAlive) return;
            if (Simulation.Options.Mutant == ReplicatedMutant.BuriedLifeGoesOn)
            {
                done([.. grains.Select(grain => Look(content, grain))]);
                return;
            }

            for (var i = 0; i < grains.Count; i++)
            {
                var at = i;
                if (Simulation.RouteTo(site, grains[i]) is not { } host) return;
                var activation = host.Activate(grains[i]);
                activation.Replica.Expect(incarnation);
                activation.Enqueue(new BurialCall(content.Retired, (burial, outcome) =>
                {
                    if (outcome is not (ChangeOutcome.Applied or ChangeOutcome.AlreadyApplied)) return;
                    burials[at] = new Burial(burial.Found, burial.Lives, activation.Replica.Version);
                    if (--open == 0) done(burials);
                }));
            }
        }, _ => { });
    }

    /// <summary>A dry run of the burial.</summary>
    private static Burial Look(StoreContent content, string grain)
    {
        if (content.Grains.GetValueOrDefault(grain) is not { } record) return new Burial(BurialOutcome.Buried, LifeSet.Empty, 0);
        var state = Causal<Basket>.Decode(record.State);
        return new Burial(
            !state.Value.IsEmpty ? BurialOutcome.Alive : record.Delta.IsEmpty ? BurialOutcome.Buried : BurialOutcome.Busy,
            LifeSet.Of(state.Context.Lives.ToArray()), record.Version);
    }

    /// <summary>
    /// Unmarks grains that have data here. Those with data at the other site go to the back of the queue, so that the oldest do not block
    /// the rest.
    /// </summary>
    private void Unmark(CollectionPlan plan, bool done, int round)
    {
        var (incarnation, now) = (silo.Store.Incarnation, silo.World.Now);
        silo.Store.Run(() => silo.Store.Update(incarnation, c => c with
        {
            Graves = c.Graves.SetItems(plan.Postponed.Where(c.Graves.ContainsKey).Select(g => KeyValuePair.Create(g, now)))
            .RemoveRange(plan.Living.Where(g => done && c.Grains.GetValueOrDefault(g.Grain)?.Version == g.Version).Select(g => g.Grain))
        }), _ => End(round), _ => End(round));
    }

    /// <summary>After lives were learned from the other site in bulk, visits every grain that may still refer to one.</summary>
    private void Sweep(StoreContent content, int round)
    {
        var incarnation = content.Incarnation;
        string[] held = [.. content.Grains.Where(
            g => Causal<Basket>.Decode(g.Value.State).Context.Lives.ToArray().Any(content.Retired.Lives.Contains)).Select(g => g.Key)
            .Order(StringComparer.Ordinal)];
        silo.World.Note("sweep", held.Length);
        Forget(silo, incarnation, content.Retired, held, good =>
        {
            if (good && silo.IsAlive)
                silo.Store.Run(() => silo.Store.Update(
                    incarnation, c => c with { IsUnswept = c.IsUnswept && c.Learned != content.Learned }), _ => End(round),
                    _ => End(round));
            else End(round);
        });
    }

    private void End(int round)
    {
        if (round == _round) _busy = false;
    }

    private sealed class BurialCall(RetiredLives retired, Action<BurialCall, ChangeOutcome> done) : BurialChange<Basket>(retired)
    {
        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => done(this, outcome);
    }

    private sealed class ForgettingCall(RetiredLives retired, Action<ChangeOutcome> done) : ForgettingChange<Basket>(retired)
    {
        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => done(outcome);
    }
}
