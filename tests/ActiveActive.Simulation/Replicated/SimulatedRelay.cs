using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>
/// Ships the partition from one silo, as the product's relay does: takes deltas from the activations that live here, else from the store.
/// </summary>
internal sealed class SimulatedRelay(SimulatedSilo silo)
{
    private readonly PartitionOutbox _outbox = new(2);
    private string _incarnation = "";
    private bool _busy;

    public void Mark(string grain)
    {
        if (silo.Simulation.ShipsFrom(silo)) _outbox.Mark(grain);
        else silo.Simulation.ShipperOf(silo.Site)?.Relay._outbox.Mark(grain);
        Pump();
    }

    /// <summary>Looks in the store for what others left.</summary>
    public void Sweep()
    {
        if (!silo.Simulation.ShipsFrom(silo)) return;
        foreach (var grain in silo.Store.Content.Dirty.Order(StringComparer.Ordinal)) _outbox.Mark(grain);
        Pump();
    }

    public void Pump()
    {
        if (_busy || !silo.IsAlive) return;
        var step = _outbox.Next();
        if (step.Kind == OutboxStepKind.None) return;
        _busy = true;
        if (step.Kind == OutboxStepKind.ReserveNumbers) Reserve();
        else Take(step.Grains);
    }

    private void Reserve()
    {
        var incarnation = silo.Store.Incarnation;
        silo.Store.Run(() => silo.Store.ReserveShipNumbers(incarnation, 3), numbers => Go(() =>
        {
            if (numbers is not { } block)
            {
                _outbox.OnFailed();
                return;
            }

            if (_incarnation != incarnation && _incarnation.Length > 0) _outbox.OnNewIncarnation();
            _incarnation = incarnation;
            _outbox.OnNumbers(block.First, block.Last, block.Confirmed);
        }), _ => Back());
    }

    private void Take(IReadOnlyList<string> grains)
    {
        var store = silo.Store;
        store.Run(
            () => grains.ToDictionary(g => g, g => store.Content.Grains.GetValueOrDefault(g) ?? GrainRecord.None, StringComparer.Ordinal),
            records => Go(() => Ship(grains, records), pump: false), _ => Back());
    }

    private void Ship(IReadOnlyList<string> grains, Dictionary<string, GrainRecord> records)
    {
        var events = new List<ShippedDelta>();
        var marks = new List<(string Grain, string Life, long Dot)>();
        var confirmed = 0L;
        foreach (var grain in grains)
        {
            var record = records[grain];
            var pending = silo.Find(grain)?.Replica.Pending
                ?? (record.Delta.IsEmpty
                    ? null : new PendingShipment(record.Life, new PendingDelta(record.Delta, record.From, record.To, record.Since)));
            if (pending is null)
            {
                marks.Add((grain, record.Life, record.Shipped));
                continue;
            }

            var number = _outbox.TakeNumber();
            silo.Simulation.Invariants.Numbered(_incarnation, number);
            confirmed = number.Number;
            silo.Find(grain)?.Replica.OnShipping(pending.Life, pending.Delta.To);
            marks.Add((grain, pending.Life, pending.Delta.To));
            events.Add(new ShippedDelta
            {
                Origin = silo.Site, Incarnation = _incarnation, Partition = 0, Number = number, Grain = grain, State = "basket", Schema = 1,
                Interval = new ShipInterval(pending.Life, pending.Delta.From, pending.Delta.To), Since = pending.Delta.Since,
                Delta = pending.Delta.Delta,
            });
        }

        var incarnation = _incarnation;
        silo.Later(silo.World.Between(0.5, 5) / 1000, () =>
        {
            if (events.Count > 0 && !silo.Simulation.HubOf(silo.Site).Append(events)) Back();
            else Record(incarnation, confirmed, marks);
        });
    }

    private void Record(string incarnation, long confirmed, List<(string Grain, string Life, long Dot)> marks) => silo.Store.Run(
        () => (Known: silo.Store.MarkShipped(incarnation, confirmed, marks), 0), answer => Go(() =>
        {
            _outbox.OnShipped();
            if (!answer.Known) _outbox.OnNewIncarnation();
            foreach (var (grain, life, dot) in marks)
                if (answer.Known) silo.Find(grain)?.Replica.OnShipped(life, dot);
            // Writes made meanwhile are still dirty.
            foreach (var (grain, _, _) in marks)
                if (silo.Store.Content.Dirty.Contains(grain)) _outbox.Mark(grain);
        }), _ => Back());

    private void Go(Action action, bool pump = true)
    {
        if (!silo.IsAlive) return;
        if (pump) _busy = false;
        action();
        if (pump) Pump();
    }

    private void Back()
    {
        if (!silo.IsAlive) return;
        _outbox.OnFailed();
        silo.Later(50, () =>
        {
            _busy = false;
            Pump();
        });
    }
}
