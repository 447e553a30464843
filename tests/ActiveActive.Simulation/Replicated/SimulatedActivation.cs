using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>One activation of one grain: carries out what <see cref="GrainReplica{T}"/> decides, as the facet does.</summary>
internal sealed partial class SimulatedActivation
{
    private readonly SimulatedSilo _silo;
    private bool _busy;
    private GrainWrite? _sent;
    private GrainLife? _refused;

    /// <summary>For a mutant: the operations that the archive lacked, since this activation's last commit.</summary>
    private readonly HashSet<UInt128> _absent = [];

    public SimulatedActivation(SimulatedSilo silo, string grain)
    {
        (_silo, Grain) = (silo, grain);
        var isBusy = silo.Simulation.Options.Busy;
        var limits = new ReplicaLimits { SettleAttempts = 3, ArchivesOperations = true, RingSlots = isBusy ? 2 : OperationMemory.Capacity };
        Replica = new GrainReplica<Basket>(grain, 1, limits, (ulong)silo.World.Random.NextInt64(), new() { DelaysBurial = false })
        {
            WritesPatches = isBusy,
        };
    }

    public string Grain { get; }

    public GrainReplica<Basket> Replica { get; }

    /// <summary>Store incarnation of the last read; empty before the first.</summary>
    public string Incarnation { get; private set; } = "";

    /// <summary>A life for another grain, once this activation has ended.</summary>
    public GrainLife? UnusedLife => Replica.UnusedLife ?? _refused;

    /// <summary>The write whose reply is completing changes right now.</summary>
    public GrainWrite? Writing { get; private set; }

    public void Enqueue(ReplicaChange<Basket> change)
    {
        if (!Replica.TryEnqueue(change)) throw new InvalidOperationException("the queue is never full here");
        Pump();
    }

    public void Pump()
    {
        if (_busy || !_silo.IsAlive) return;
        var step = Replica.Next(_silo.WallClock);
        if (step.Kind == ReplicaStepKind.None) return;
        _busy = true;
        _sentAt = _silo.World.Now;
        Perform(step);
    }

    private void Perform(ReplicaStep step)
    {
        var store = _silo.Store;
        switch (step.Kind)
        {
            case ReplicaStepKind.Read when step.IsComparison:
                Compare(store);
                break;
            case ReplicaStepKind.Read:
                // Read the retired lives first: anything then missing from the grain was removed under known lives.
                _silo.WithRetired(retired => Read(store, retired), Fail);
                break;
            case ReplicaStepKind.ReserveLife:
                var under = store.Incarnation;
                if (_silo.TakeUnused(under) is { } unused) Answer(() => Replica.OnLife(unused));
                else store.Run(() => (Life: store.ReserveLife(under), 0), life => Answer(() => Replica.OnLife(life.Life)), Fail);
                break;
            case ReplicaStepKind.LookUp:
                LookUp(store, step.Operations!);
                break;
            case ReplicaStepKind.Write when step.Write is { Eviction.Operations.Count: > 0 } write:
                _sent = write;
                store.Run(() => store.Archive(write), isKept =>
                {
                    if (isKept) _silo.Do(() => Write(store, write));
                    else Answer(() => Replica.OnWritten(new GrainCommit(GrainCommitStatus.NewIncarnation, write.ExpectedVersion, 0)));
                }, Fail);
                break;
            default:
                Write(store, step.Write!);
                break;
        }
    }

    private void LookUp(SimulatedStore store, IReadOnlyList<UInt128> operations) =>
        store.Run(() => store.LookUp(Grain, operations.Where(operation => !_absent.Contains(operation))), found => Answer(() =>
        {
            if (_silo.Simulation.Options.Mutant == ReplicatedMutant.LookUpOutlivesRead)
                _absent.UnionWith(operations.Except(found.Select(slot => slot.Operation)));
            Replica.OnLookedUp(found, _silo.WallClock);
        }), Fail);

    private void Read(SimulatedStore store, RetiredLives retired)
    {
        var incarnation = store.Incarnation;
        store.Run(() => store.Content.Grains.GetValueOrDefault(Grain) ?? GrainRecord.None, record => Answer(() =>
        {
            // A write of unknown outcome may be found to have been carried out.
            Writing = _sent;
            if (_silo.Simulation.Options.Mutant == ReplicatedMutant.PatchOnWrongBase && _sent?.Patch is { } own)
                record = record with { Patches = record.Patches with { Count = own.Number - 1 } };
            (Incarnation, _remembered) = (incarnation, record);
            Replica.OnRead(record, incarnation, retired);
            Writing = null;
        }), Fail);
    }

    private void Write(SimulatedStore store, GrainWrite write)
    {
        if (_silo.Simulation.Options.Mutant == ReplicatedMutant.MergeDropsConcurrentAdds && write.Pending is null && Arrived is { } arrived)
            write = write with { State = DropConcurrent(write, arrived) };
        _sent = write;
        store.Run(() => store.Commit(write), commit => Answer(() =>
        {
            Writing = write;
            if (commit.Status == GrainCommitStatus.LivesRetired)
            {
                _silo.ForgetRetired();
                if (_silo.Simulation.Options.Mutant == ReplicatedMutant.LifeInUseGivenAway && write.Pending is not null)
                    _refused = GrainLife.Parse(write.Life);
            }

            if (commit.Status == GrainCommitStatus.Committed)
                _remembered = new GrainRecord { Version = write.Version, WriteName = write.Name, Digest = write.Digest };
            if (commit.Status == GrainCommitStatus.Committed) _absent.Clear();
            Replica.OnWritten(commit);
            Writing = null;
            if (commit.Status != GrainCommitStatus.Committed || write.Pending is null) return;
            if (_silo.Simulation.Options.Mutant == ReplicatedMutant.OutboxAfterState) _silo.Later(5, () => store.WriteOutbox(write));
            _silo.Relay.Mark(Grain);
        }), Fail, () => store.Tear(write));
    }

    /// <summary>The delta merged last, for a mutant.</summary>
    public Causal<Basket>? Arrived { get; set; }

    private static byte[] DropConcurrent(GrainWrite write, Causal<Basket> arrived)
    {
        var state = Causal<Basket>.Decode(write.State);
        var kept = arrived.Value.First;
        if (kept.IsEmpty || state.Context.Lives.Length == 0) return write.State.ToArray();
        // Removes all of this site's data that the delta lacks, under this site's next dot.
        var life = state.Context.Lives[0];
        return state.Mutate(life, (basket, m) =>
        {
            foreach (var item in basket.First.Items)
                if (!kept.Contains(item)) _ = basket.First.Remove(m, item);
            return Basket.Empty;
        }).State.Encode();
    }

    private void Answer(Action answer) => _silo.Do(() =>
    {
        _busy = false;
        var confirmations = Replica.Confirmations;
        answer();
        if (Replica.Confirmations > confirmations) OnConfirmed(_sentAt);
        Pump();
    });

    private void Fail(bool mayHaveHappened) => _silo.Do(() =>
    {
        Replica.OnStoreFailed(new InvalidOperationException("the store failed"), mayHaveHappened);
        Refuse();
        // Pause first, or an unavailable store would be retried in a tight loop.
        _silo.Later(20, () =>
        {
            _busy = false;
            Pump();
        });
    });
}
