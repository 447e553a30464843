using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Simulation.Strong;

/// <summary>
/// Draws faults one after another: cuts in one direction or both, isolation, pauses, kills, zombies, store failures, arbiter outages, and
/// the operator's hand-overs and departures.
/// </summary>
internal sealed class FaultPlan(StrongSimulation simulation)
{
    private readonly World _world = simulation.World;
    private SimulatedSilo? _leaving;
    private long _outageEndsAt;

    public void Begin() => _world.At(_world.Between(3_000, 6_000), simulation.Options.OnlyTheArbiterFails ? FailArbiter : Next);

    private void Next()
    {
        if (simulation.IsHealing) return;
        Inject();
        // Most faults end heartbeats, so outages get fewer of them.
        var longest = simulation.Options.HasOutages ? 12_000 : 4_000;
        _world.At(simulation.Options.OnlyStalls ? _world.Between(13_000, 14_000) : _world.Between(200, longest), Next);
    }

    private void Inject()
    {
        var site = _world.Pick(simulation.Sites);
        if (simulation.Options.OnlyWritesAreTorn)
        {
            HolderOr(site)?.KillWithinNextWrite();
            return;
        }

        if (simulation.Options.OnlyHandOvers)
        {
            Move(site);
            return;
        }

        if (simulation.Options.OnlyStalls)
        {
            Stall();
            return;
        }

        if (simulation.Options.OnlyHoldersSleep)
        {
            HolderOr(site)?.PauseAfterNextSend(_world.Between(5_000, 12_000));
            return;
        }

        if (simulation.Options.HasOutages && _world.Now >= _outageEndsAt)
        {
            BeginOutage(HolderOr(site)?.Site ?? site);
            return;
        }

        if (simulation.Options.HasCells && _world.Chance(0.3))
        {
            // Mostly what makes a store return: it misses writes, or goes its own way.
            var chosen = new GroupId(_world.Random.Next(simulation.Options.Groups));
            var inSync = simulation.Invariants.Record(chosen).InSync;
            if (inSync.Count > 1) Cut(_world.Between(1_200, 4_000), (inSync[0].Site.Value, inSync[^1].Site.Value));
            else if (_world.Chance(0.5)) simulation.Force(chosen, simulation.OtherThan(inSync[0].Site));
            else simulation.Route(chosen)?.Leave();
            return;
        }

        if (simulation.Sites.Count > 2 && !simulation.Options.OnlyTheSiteLinkFails && _world.Chance(0.25))
        {
            InjectIntoOneOfMany(site);
            return;
        }

        var other = simulation.OtherThan(site);
        var number = simulation.Options.Stores > 1 ? _world.Random.Next(simulation.Options.Stores) : 0;
        var store = simulation.Store(site, number);
        if (simulation.Options.Stores > 1 && _world.Chance(0.4))
        {
            InjectIntoOneOfSeveral(site, number);
            return;
        }

        switch (_world.Random.Next(simulation.Options.OnlyTheSiteLinkFails ? 2 : simulation.Options.ArbiterForgets ? 15 : 14))
        {
            case 0:
                Cut(_world.Between(300, 9_000), (site.Value, other.Value), (other.Value, site.Value));
                break;
            case 1:
                Cut(_world.Between(300, 9_000), (site.Value, other.Value));
                break;
            case 2:
                Cut(_world.Between(300, 12_000), (site.Value, Links.Arbiter), (Links.Arbiter, site.Value));
                break;
            case 3:
                Cut(_world.Between(300, 9_000), (Links.Arbiter, site.Value));
                break;
            case 4:
                Cut(_world.Between(1_000, 12_000), (site.Value, other.Value), (other.Value, site.Value), (site.Value, Links.Arbiter),
                    (Links.Arbiter, site.Value));
                break;
            case 5 or 6:
                if (_world.Chance(0.5)) HolderOr(site)?.Pause(_world.Between(50, 12_000));
                else HolderOr(site)?.PauseAfterNextSend(_world.Between(3_000, 12_000));
                break;
            case 7:
                if (HolderOr(site) is not { } killed) break;
                killed.Kill();
                simulation.Restart(killed);
                break;
            case 8:
                // A supervisor replaced a process that was only paused: its successor has the same name.
                if (HolderOr(site) is not { } sleeper) break;
                sleeper.Pause(_world.Between(3_000, 12_000));
                simulation.Restart(sleeper);
                break;
            case 9:
                store.IsDown = true;
                _world.Note("store down", 0, () => site.Value);
                _world.At(_world.Between(100, 8_000), () => store.IsDown = false);
                break;
            case 10 when !simulation.Options.ArbiterForgets:
                store.IsDown = true;
                _world.Note("store loses its tail", 0, () => site.Value);
                store.LoseTail();
                _world.At(_world.Between(100, 3_000), () => store.IsDown = false);
                break;
            case 11:
                store.Slowness = _world.Random.Next(10, 900);
                _world.At(_world.Between(500, 5_000), () => store.Slowness = 0);
                break;
            case 12:
                var group = new GroupId(_world.Random.Next(simulation.Options.Groups));
                if (simulation.Route(group) is { } holder)
                {
                    if (_world.Chance(0.2)) holder.Leave();
                    else holder.HandOver(group, _world.Pick(simulation.Sites));
                }

                break;
            case 13:
                simulation.Arbiter.IsDown = true;
                _world.Note("arbiter down");
                _world.At(_world.Between(200, 7_000), () => simulation.Arbiter.IsDown = false);
                break;
            case 10:
            default:
                simulation.Arbiter.Forget(_world.Random.Next(1, 6));
                break;
        }
    }

    /// <summary>One silo of each site goes on: a site of which nothing answers is taken over.</summary>
    private void Stall()
    {
        foreach (var site in simulation.Sites)
        {
            var spared = _world.Pick([.. simulation.Processes.Where(p => p.Site == site)]);
            foreach (var silo in simulation.Processes.Where(p => p.Site == site && p != spared && _world.Chance(0.5)))
                silo.Pause(Length());
            if (_world.Chance(0.2)) Cut(Length(), (site.Value, Links.Arbiter), (Links.Arbiter, site.Value));
            simulation.Store(site).IsDown = _world.Chance(0.3);
            _world.At(Length(), () => simulation.Store(site).IsDown = false);
        }

        simulation.Arbiter.IsDown = _world.Chance(0.4);
        _world.At(Length(), () => simulation.Arbiter.IsDown = false);

        long Length() => _world.Between(1_000, 10_000);
    }

    private void FailArbiter()
    {
        if (simulation.IsHealing) return;
        simulation.Invariants.ExpectsService = true;
        var length = _world.Between(1_000, 60_000);
        var site = _world.Pick(simulation.Sites);
        var kind = _world.Random.Next(4);
        simulation.Arbiter.IsDown = kind == 0;
        simulation.Arbiter.IsFull = kind == 1;
        if (kind == 2) Cut(length, (site.Value, Links.Arbiter), (Links.Arbiter, site.Value));
        if (_world.Chance(0.3)) _world.At(length / 4, () => simulation.AddSilo(simulation.OtherThan(site)));
        _world.At(length, FailArbiter);
    }

    private void BeginOutage(SiteId site)
    {
        var group = new GroupId(_world.Random.Next(simulation.Options.Groups));
        var length = _world.Between(5_000, 20_000);
        _outageEndsAt = _world.Now + length;
        // Where only the answers are lost, the handover happens without its holder's knowledge.
        Cut(length, _world.Chance(0.5) ? (site.Value, Links.Arbiter) : (Links.Arbiter, site.Value));
        if (_world.Chance(0.5)) simulation.Route(group)?.HandOver(group, _world.Pick(simulation.Sites));
        if (_world.Chance(0.3)) Cut(_world.Between(3_000, 10_000), (Links.Arbiter, simulation.OtherThan(site).Value));
    }

    private void Move(SiteId to)
    {
        var group = new GroupId(_world.Random.Next(simulation.Options.Groups));
        if (_leaving is { IsAlive: true } || _world.Chance(0.7)) simulation.Route(group)?.HandOver(group, to);
        else (_leaving = simulation.Route(group))?.Leave();
    }

    private void InjectIntoOneOfSeveral(SiteId site, int number)
    {
        var (store, group) = (simulation.Store(site, number), new GroupId(_world.Random.Next(simulation.Options.Groups)));
        if (_world.Chance(0.3))
        {
            simulation.Move(site, group, number);
            return;
        }

        // It returns about when its groups are released, and one of them arrives just before.
        store.IsDown = true;
        _world.Note("store down", number, () => $"{site}/{number}");
        _world.At(_world.Between(4_000, 8_000), () => store.IsDown = false);
        _world.At(_world.Between(3_500, 6_000), () => simulation.Route(group)?.HandOver(group, site));
    }

    /// <summary>A whole site goes away, while the others still reach each other.</summary>
    private void InjectIntoOneOfMany(SiteId site)
    {
        if (_world.Chance(0.4))
        {
            simulation.SetRemoved(site, true);
            _world.At(_world.Between(500, 9_000), () => simulation.SetRemoved(site, false));
            return;
        }

        var ends = simulation.Sites.Where(other => other != site).Select(other => other.Value).Append(Links.Arbiter);
        Cut(_world.Between(4_000, 14_000), [.. ends.SelectMany(end => new[] { (site.Value, end), (end, site.Value) })]);
    }

    private void Cut(long duration, params (string From, string To)[] ways)
    {
        _world.Note("cut", duration, () => $"{string.Join(' ', ways.Select(w => $"{w.From}>{w.To}"))} for {duration / 1000} ms");
        foreach (var (from, to) in ways) simulation.Links.Cut(from, to, true);
        _world.At(duration, () =>
        {
            foreach (var (from, to) in ways) simulation.Links.Cut(from, to, false);
        });
    }

    /// <summary>Usually pick a silo that matters.</summary>
    private SimulatedSilo? HolderOr(SiteId site)
    {
        var group = new GroupId(_world.Random.Next(simulation.Options.Groups));
        if (_world.Chance(0.7) && simulation.Processes.FirstOrDefault(p => p.IsAlive && p.WouldRead(group)) is { } holder) return holder;
        var there = simulation.Processes.Where(p => p.IsAlive && p.Site == site).ToArray();
        return there.Length == 0 ? null : _world.Pick(there);
    }
}
