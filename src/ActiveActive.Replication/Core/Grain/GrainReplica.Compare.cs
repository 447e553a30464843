using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace ActiveActive.Protocol.Replication;

/// <remarks>Memory can silently fall behind the store: a second activation wrote, an abandoned commit landed late, or the store went back
/// in time.</remarks>
public sealed partial class GrainReplica<T>
{
    /// <summary>
    /// Identifies the write that produced <see cref="State"/>: a version the store lost may since have been reused by another write.
    /// </summary>
    private ulong _madeBy;

    private bool _isComparisonWanted;

    /// <summary>
    /// How often the store has confirmed <see cref="State"/>: by a read, an accepted write, or a comparison. The send time of the latest
    /// such request determines how long the state can be trusted.
    /// </summary>
    public long Confirmations { get; private set; }

    /// <summary>Requests a comparison of the loaded state with the store, unless a write confirms it first.</summary>
    public void Compare() => _isComparisonWanted = true;

    /// <summary>What the store has, in answer to a step that <see cref="ReplicaStep.IsComparison"/>.</summary>
    /// <param name="found">The stored grain; version, last write name and digest suffice.</param>
    /// <param name="incarnation">The store's incarnation, as known before it was asked.</param>
    /// <returns>Whether <see cref="State"/> matches. If not, the next step reads it, and waiting changes are reapplied to the
    /// result.</returns>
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
    /// Whether <see cref="State"/> matches what the store had when it answered. Also works for requests that no step made, such as a batch
    /// query; those change nothing here.
    /// </summary>
    /// <param name="found">The stored grain; version, last write name and digest suffice.</param>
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

    /// <summary>Records which confirmations count for a change: a request already in flight predates the change.</summary>
    private void Stamp(ReplicaChange<T> change) =>
        change.AskedAfter = Confirmations
        + (_phase is Phase.Reading or Phase.Comparing or Phase.Writing or Phase.SettleReading or Phase.SettleWriting ? 1 : 0);

    /// <summary>Whether the store has confirmed the base state since all these changes were requested.</summary>
    private bool IsConfirmed(Batch batch) => batch.Changes.TrueForAll(made => Confirmations > made.Change.AskedAfter);
}
