using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>
/// Reads and applies another site's hub from one silo, and records gaps, like the product's applier and stream provider.
/// </summary>
internal sealed class SimulatedApplier(SimulatedSilo silo, SiteId peer)
{
    private PartitionInbox? _inbox;
    private string _inboxIncarnation = "";
    private string _hub = "";
    private long _next = -1;
    private bool _busy;

    private ReplicatedSimulation Simulation => silo.Simulation;

    private SimulatedHub Hub => Simulation.HubOf(peer);

    /// <summary>One turn of the reader; called again and again.</summary>
    public void Poll()
    {
        if (_busy || !silo.IsAlive || Hub.IsAway || !Simulation.ReadsIn(silo)) return;
        _busy = true;
        var store = silo.Store;
        if (_inbox is null || _hub != Hub.Identity)
        {
            var incarnation = store.Incarnation;
            store.Run(() => store.Content, content => Go(() => Begin(content, incarnation)), _ => Back());
            return;
        }

        if (_next < Hub.Start)
        {
            AskThen(() => _next = Hub.Start);
            return;
        }

        var events = Hub.Read(_next, 3);
        if (events.Count == 0)
        {
            _busy = false;
            return;
        }

        Apply(events);
    }

    private void Begin(StoreContent content, string incarnation)
    {
        _inboxIncarnation = incarnation;
        var stored = content.From(peer);
        _inbox = new PartitionInbox(stored.Incarnation == incarnation ? stored.Checkpoint : null);
        var isAnother = _hub.Length > 0 && _hub != Hub.Identity;
        _hub = Hub.Identity;
        var known = stored.Incarnation == incarnation && stored.Hub == _hub ? stored.Offset : -1;
        _next = known < 0 ? Hub.Start : known + 1;
        if (isAnother || _next < Hub.Start || _next > Hub.End) AskThen(() => _next = Hub.Start);
    }

    private void Apply(IReadOnlyList<ShippedDelta> events)
    {
        var inbox = _inbox!;
        var (first, hub) = (_next, _hub);
        var gap = false;
        var toApply = new List<ShippedDelta>();
        foreach (var single in events)
        {
            if (Simulation.Options.Mutant == ReplicatedMutant.DiscardByShipNumber
                && single.Number.Number <= inbox.Highest(single.Incarnation)) continue;
            gap |= inbox.Meet(single.Incarnation, single.Number);
            toApply.Add(single);
        }

        if (Simulation.Options.Mutant == ReplicatedMutant.CheckpointBeforeApply)
        {
            var checkpoint = inbox.Advance(hub, first + events.Count - 1);
            silo.Store.Run(() => silo.Store.Update(_inboxIncarnation, c => Advance(c, checkpoint, hub, first + events.Count - 1)), _ => { },
                _ => { });
        }

        if (gap && Simulation.Options.Mutant != ReplicatedMutant.GapIgnored)
        {
            Simulation.Gaps++;
            silo.World.Note("gap", first, () => $"{silo} at {first}");
            AskThen(() => Merge(toApply, inbox, hub, first + events.Count), stayBusy: true);
        }
        else
        {
            Merge(toApply, inbox, hub, first + events.Count);
        }
    }

    private void Merge(List<ShippedDelta> events, PartitionInbox inbox, string hub, long next)
    {
        var open = events.Count;
        var good = true;
        var parked = new List<ShippedDelta>();
        if (open == 0) Finish();
        foreach (var single in events)
        {
            Simulation.Merge(silo, single.Grain, Causal<Basket>.Decode(single.Delta), (outcome, farFuture) =>
            {
                if (farFuture) parked.Add(single);
                else good &= outcome is ChangeOutcome.Applied or ChangeOutcome.AlreadyApplied;
                if (--open == 0) Finish();
            });
        }

        void Finish()
        {
            if (!silo.IsAlive) return;
            if (!good)
            {
                // Redelivered from the durable checkpoint.
                _inbox = null;
                Back();
                return;
            }

            var checkpoint = inbox.Advance(hub, next - 1);
            var incarnation = _inboxIncarnation;
            silo.Store.Run(
                () => (Known: silo.Store.Update(
                    incarnation, c => Advance(Park(Owe(c, peer, events.Except(parked)), parked), checkpoint, hub, next - 1)), 0),
                answer => Go(() =>
                {
                    if (!answer.Known) _inbox = null;
                    else if (_hub == hub) _next = next;
                }), _ =>
                {
                    _inbox = null;
                    Back();
                });
        }
    }

    /// <summary>
    /// Tells the other site to request state again if events from before its data loss were applied here after its last request.
    /// </summary>
    public void Tell()
    {
        var (incarnation, inbox) = (silo.Store.Incarnation, silo.Store.Content.From(peer));
        if (!silo.IsAlive || inbox.Owed == inbox.Told || silo.Store.IsAway || !Simulation.ShipsFrom(silo) || silo.IsCutFrom(peer)) return;
        var there = Simulation.StoreOf(peer);
        there.Run(() => there.Update(there.Incarnation, silo.Site, i => i with { Asked = i.Asked + 1 }), _ =>
        {
            if (!silo.IsAlive) return;
            silo.Store.Run(
                () => silo.Store.Update(incarnation, peer, i => i with { Told = Math.Max(i.Told, inbox.Owed) }), _ => { }, _ => { });
        }, _ => { });
    }

    public static StoreContent Owe(StoreContent content, SiteId origin, IEnumerable<ShippedDelta> applied) =>
        content.From(origin).PeerIncarnation is { Length: > 0 } asker
        && applied.Any(e => e.Incarnation != asker || GrainLife.Parse(e.Interval.Life).Incarnation != asker)
            ? content.Change(origin, inbox => inbox with { Owed = inbox.Owed + 1 }) : content;

    private StoreContent Park(StoreContent content, List<ShippedDelta> events)
    {
        foreach (var single in events)
            content = content with
            {
                Parked = content.Parked.SetItem(
                $"{peer}/{single.Incarnation}/{single.Number.Number}/{single.Interval.To}", (peer, single))
            };
        return content;
    }

    private StoreContent Advance(StoreContent content, InboxCheckpoint checkpoint, string hub, long offset) => content.Change(
        peer, inbox => inbox.Incarnation == content.Incarnation && inbox.Hub == hub && offset < inbox.Offset
            ? inbox : inbox with { Checkpoint = checkpoint, Incarnation = content.Incarnation, Hub = hub, Offset = offset });

    /// <summary>Durably records that state is needed, then continues.</summary>
    private void AskThen(Action then, bool stayBusy = false)
    {
        if (Simulation.Options.Mutant == ReplicatedMutant.GapIgnored)
        {
            then();
            if (!stayBusy) _busy = false;
            return;
        }

        var incarnation = silo.Store.Incarnation;
        silo.Store.Run(() => silo.Store.Update(incarnation, peer, i => i with { Asked = i.Asked + 1 }), _ =>
        {
            if (!silo.IsAlive) return;
            then();
            if (!stayBusy) _busy = false;
        }, _ =>
        {
            _inbox = null;
            Back();
        });
    }

    private void Go(Action action)
    {
        if (!silo.IsAlive) return;
        _busy = false;
        action();
    }

    private void Back()
    {
        if (!silo.IsAlive) return;
        silo.Later(20, () => _busy = false);
    }
}
