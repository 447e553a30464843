using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>
/// Reads and applies the other site's hub from one silo, and records gaps, like the product's applier and stream provider.
/// </summary>
internal sealed class SimulatedApplier(SimulatedSilo silo)
{
    private PartitionInbox? _inbox;
    private string _inboxIncarnation = "";
    private string _hub = "";
    private long _next = -1;
    private bool _busy;

    private ReplicatedSimulation Simulation => silo.Simulation;

    private SimulatedHub Hub => Simulation.HubOf(ReplicatedSimulation.PeerOf(silo.Site));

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
        _inbox = new PartitionInbox(content.InboxIncarnation == incarnation ? content.Inbox : null);
        var isAnother = _hub.Length > 0 && _hub != Hub.Identity;
        _hub = Hub.Identity;
        var known = content.CheckpointIncarnation == incarnation && content.CheckpointHub == _hub ? content.CheckpointOffset : -1;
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
                    incarnation, c => Advance(Park(Owe(c, events.Except(parked)), parked), checkpoint, hub, next - 1)), 0),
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
        var content = silo.Store.Content;
        if (!silo.IsAlive || content.Owed == content.Told || silo.Store.IsAway || !Simulation.ShipsFrom(silo) || Simulation.LinkIsCut)
            return;
        var (incarnation, owed) = (content.Incarnation, content.Owed);
        var peer = Simulation.StoreOf(ReplicatedSimulation.PeerOf(silo.Site));
        peer.Run(() => peer.Update(peer.Incarnation, c => c with { Asked = c.Asked + 1 }), _ =>
        {
            if (silo.IsAlive)
                silo.Store.Run(() => silo.Store.Update(incarnation, c => c with { Told = Math.Max(c.Told, owed) }), _ => { }, _ => { });
        }, _ => { });
    }

    public static StoreContent Owe(StoreContent content, IEnumerable<ShippedDelta> applied) =>
        content.PeerIncarnation.Length > 0
        && applied.Any(e => e.Incarnation != content.PeerIncarnation
            || GrainLife.Parse(e.Interval.Life).Incarnation != content.PeerIncarnation)
            ? content with { Owed = content.Owed + 1 } : content;

    private static StoreContent Park(StoreContent content, List<ShippedDelta> events)
    {
        foreach (var single in events)
            content = content with
            {
                Parked = content.Parked.SetItem(
                $"{single.Incarnation}/{single.Number.Number}/{single.Interval.To}", single)
            };
        return content;
    }

    private static StoreContent Advance(StoreContent content, InboxCheckpoint checkpoint, string hub, long offset)
    {
        var isSame = content.CheckpointIncarnation == content.Incarnation && content.CheckpointHub == hub;
        if (isSame && offset < content.CheckpointOffset) return content;
        return content with
        {
            Inbox = checkpoint,
            InboxIncarnation = content.Incarnation,
            CheckpointHub = hub,
            CheckpointIncarnation = content.Incarnation,
            CheckpointOffset = offset,
        };
    }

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
        silo.Store.Run(() => silo.Store.Update(incarnation, c => c with { Asked = c.Asked + 1 }), _ =>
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
