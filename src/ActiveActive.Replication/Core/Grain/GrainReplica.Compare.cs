using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace ActiveActive.Protocol.Replication;

/// <remarks>Memory can silently fall behind the store: a second activation wrote, an abandoned commit landed late, or the store went back
/// in time.</remarks>
public sealed partial class GrainReplica<T>
{
    /// <summary>
    /// Tells the write that made <see cref="State"/> from all others: a version that a store lost may have been given to another write
    /// since.
    /// </summary>
    private ulong _madeBy;

    private bool _isComparisonWanted;

    /// <summary>
    /// How often the store has answered that <see cref="State"/> is what it has: by a reading, a write that it took, or a comparison. When
    /// the question behind the latest of them was sent is for how long the state can be relied on.
    /// </summary>
    public long Confirmations { get; private set; }

    /// <summary>Asks that what is loaded be compared with the store, unless a write does that first.</summary>
    public void Compare() => _isComparisonWanted = true;

    /// <summary>What the store has, in answer to a step that <see cref="ReplicaStep.IsComparison"/>.</summary>
    /// <param name="found">The grain as the store has it, of which version, name of the last write and digest are enough.</param>
    /// <param name="incarnation">The store's incarnation, as known before it was asked.</param>
    /// <returns>Whether <see cref="State"/> is that. If not, the next step reads it, and what waits is made anew on what is read.</returns>
    public bool OnCompared(GrainRecord found, string incarnation)
    {
        ArgumentNullException.ThrowIfNull(found);
        if (_phase != Phase.Comparing) throw new InvalidOperationException($"nothing was compared in phase {_phase}.");
        if (!IsWhatStoreHas(found, incarnation))
        {
            Distrust();
            return false;
        }

        var batch = _batch;
        (_batch, _phase) = (null, Phase.Ready);
        Confirm();
        batch?.Complete();
        return true;
    }

    /// <summary>
    /// Whether <see cref="State"/> is what the store had when it answered. Also for answers to questions that no step asked, such as one
    /// about many grains; they change nothing here.
    /// </summary>
    /// <param name="found">The grain as the store has it, of which version, name of the last write and digest are enough.</param>
    /// <param name="incarnation">The store's incarnation, as known before it was asked.</param>
    public bool IsWhatStoreHas(GrainRecord found, string incarnation)
    {
        ArgumentNullException.ThrowIfNull(found);
        return IsLoaded && incarnation == _incarnation && found.Version == Version && found.Digest == _digest
            && NameOf(found.WriteName) == _madeBy;
    }

    private static ulong NameOf(string write) => XxHash64.HashToUInt64(MemoryMarshal.AsBytes(write.AsSpan()));

    private ReplicaStep BeginComparison()
    {
        _phase = Phase.Comparing;
        return new ReplicaStep(ReplicaStepKind.Read) { IsComparison = true };
    }

    private void Confirm()
    {
        Confirmations++;
        _isComparisonWanted = false;
    }

    /// <summary>Memory is stale: changes that relied on it wait until the state is read again.</summary>
    private void Distrust()
    {
        if (_batch is not null) Requeue();
        Unload();
        _loadWanted = true;
    }

    /// <summary>
    /// Notes from when on an answer of the store counts for a change: a question that is under way was sent before it was asked for.
    /// </summary>
    private void Stamp(ReplicaChange<T> change) =>
        change.AskedAfter = Confirmations
        + (_phase is Phase.Reading or Phase.Comparing or Phase.Writing or Phase.SettleReading or Phase.SettleWriting ? 1 : 0);

    /// <summary>Whether the store has said since all of these were asked for that they were made from what it has.</summary>
    private bool IsConfirmed(Batch batch) => batch.Changes.TrueForAll(made => Confirmations > made.Change.AskedAfter);
}
