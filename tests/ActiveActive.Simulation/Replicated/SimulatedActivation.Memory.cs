using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <remarks>The checks that the product makes before a call sees cached state.</remarks>
internal sealed partial class SimulatedActivation
{
    private static readonly MemoryAge Memory = new(ReplicatedInvariants.MostAge);

    private readonly List<(long Began, Action<Causal<Basket>?> Shown)> _readers = [];

    /// <summary>The store's last reply, for mutants.</summary>
    private GrainRecord _remembered = GrainRecord.None;

    private long _calledAt;
    private long _sentAt;
    private long _confirmedAt;

    private ReplicatedMutant Mutant => _silo.Simulation.Options.Mutant;

    /// <summary>A call that reads.</summary>
    /// <param name="shown">Gets what it is shown; null when it is refused.</param>
    public void Read(Action<Causal<Basket>?> shown)
    {
        var began = _calledAt = _silo.World.Now;
        if (!Replica.IsLoaded) Replica.Load();
        else if (!Memory.IsRecent(_confirmedAt, began) && Mutant != ReplicatedMutant.MemoryNeverCompared) Replica.Compare();
        if (MayBeShown(began)) shown(Replica.State);
        else _readers.Add((began, shown));
        Pump();
    }

    /// <summary>The silo's background check, which the product batches over many grains.</summary>
    public void Look()
    {
        var (sent, incarnation) = (_silo.World.Now, _silo.Store.Incarnation);
        if (!Replica.IsLoaded || !Memory.IsInUse(_calledAt, sent) || !Memory.IsAging(_confirmedAt, sent)) return;
        _silo.Store.Run(Found, found => _silo.Do(() =>
        {
            if (sent <= _confirmedAt) return;
            if (Replica.IsWhatStoreHas(found, incarnation) || Mutant == ReplicatedMutant.LookNotCompared) OnConfirmed(sent);
            else Replica.Compare();
            Pump();
        }), _ => { });
    }

    private GrainRecord Found() => _silo.Store.Content.Grains.GetValueOrDefault(Grain) ?? GrainRecord.None;

    private bool MayBeShown(long began) =>
        Replica.IsLoaded && (Memory.MayBeShown(_confirmedAt, began) || Mutant == ReplicatedMutant.MemoryNeverCompared);

    private void Compare(SimulatedStore store)
    {
        var incarnation = store.Incarnation;
        if (Mutant is ReplicatedMutant.NothingDoneOnOldMemory or ReplicatedMutant.StaleActivationAnswers && Replica.Waiting > 0)
        {
            _busy = false;
            Replica.OnCompared(_remembered, Incarnation);
            Pump();
            return;
        }

        // Takes no time unless caching is under test, so that known failing seeds keep their schedules.
        if (!_silo.Simulation.Options.Memory) Answer(() => Replica.OnCompared(Found(), incarnation));
        else store.Run(Found, found => Answer(() => Replica.OnCompared(found, incarnation)), Fail);
    }

    private void OnConfirmed(long sent)
    {
        _confirmedAt = Mutant == ReplicatedMutant.MemoryCountedFromAnswer ? _silo.World.Now : sent;
        foreach (var reader in _readers.Where(r => MayBeShown(r.Began)).ToArray())
        {
            _readers.Remove(reader);
            reader.Shown(Replica.State);
        }

        // The reply is to a request that is too old by now.
        if (_readers.Count > 0) Replica.Compare();
    }

    private void Refuse()
    {
        foreach (var (_, shown) in _readers) shown(null);
        _readers.Clear();
    }
}
