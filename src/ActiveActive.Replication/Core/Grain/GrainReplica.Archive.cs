namespace ActiveActive.Protocol.Replication;

/// <remarks>An operation that is not in the ring is new only if the archive lacks it too. The archive's answer holds for one version of
/// the grain: any later write, of any activation, may have moved the operation there. A write made from an answer names that version, so
/// the store rejects it if another came in between.</remarks>
public sealed partial class GrainReplica<T>
{
    /// <summary>What was looked up since the last read or write, with the fingerprint of each that the archive has.</summary>
    private Dictionary<UInt128, ulong?>? _lookedUp;

    /// <summary>The durable operations; null if there are none. Each read makes a new one.</summary>
    internal OperationMemory? Operations => _operations;

    /// <summary>The archive's answer to a <see cref="ReplicaStepKind.LookUp"/>.</summary>
    /// <param name="found">Those of the step's operations that it has, expired or not.</param>
    /// <param name="now">Wall time now.</param>
    internal void OnLookedUp(IReadOnlyList<OperationSlot> found, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(found);
        if (_phase != Phase.LookingUp) throw new InvalidOperationException($"nothing was looked up in phase {_phase}.");
        foreach (var slot in found)
            if (!OperationMemory.HasExpired(slot.At, now) && !_operations!.WasLost(slot)) _lookedUp![slot.Operation] = slot.Fingerprint;
        _phase = Phase.Ready;
    }

    private bool MustLookUp(ReplicaChange<T> change, DateTimeOffset now) =>
        change is LocalChange<T> { Operation: { } operation } && MayBeArchived(operation, now) && !TryFind(operation, now, out _);

    private bool MayBeArchived(UInt128 operation, DateTimeOffset now) =>
        _limits.ArchivesOperations && _operations?.HasArchive(now) == true && _lookedUp?.ContainsKey(operation) != true;

    /// <summary>Asks for the operations of the next write.</summary>
    private ReplicaStep BeginLookUp(Queue<ReplicaChange<T>> queue, DateTimeOffset now)
    {
        _lookedUp = null;
        var asked = new Dictionary<UInt128, ulong?>(Math.Min(queue.Count, _limits.MaxChangesPerWrite));
        foreach (var change in queue.Take(_limits.MaxChangesPerWrite))
            if (MustLookUp(change, now)) asked[((LocalChange<T>)change).Operation!.Value] = null;
        _lookedUp = asked;
        _phase = Phase.LookingUp;
        return new ReplicaStep(ReplicaStepKind.LookUp) { Operations = [.. asked.Keys] };
    }

    private bool TryFind(Batch batch, UInt128 operation, DateTimeOffset now, out ulong fingerprint)
    {
        foreach (var slot in batch.Operations)
        {
            if (slot.Operation != operation) continue;
            fingerprint = slot.Fingerprint;
            return true;
        }

        return TryFind(operation, now, out fingerprint);
    }

    private bool TryFind(UInt128 operation, DateTimeOffset now, out ulong fingerprint)
    {
        fingerprint = 0;
        if (_operations?.TryFind(operation, now, out fingerprint) == true) return true;
        if (_lookedUp?.GetValueOrDefault(operation) is not { } archived) return false;
        fingerprint = archived;
        return true;
    }

    private OperationMemory EnsureOperations() => _operations ??= new OperationMemory([], 0, default, _limits.RingSlots);

    /// <summary>Puts another site's operations into the write that has their changes. The archive may get one twice, at no harm.</summary>
    private void Remember(Batch batch, OperationSlot[] theirs, DateTimeOffset now)
    {
        // No grain is created just for that.
        if (batch.State.Context.IsEmpty) return;
        foreach (var slot in theirs)
            if (slot.At > 0 && !OperationMemory.HasExpired(slot.At, now) && !TryFind(batch, slot.Operation, now, out _))
                batch.Operations.Add(EnsureOperations().Place(batch.Operations.Count, slot, now));
    }

    private void TakeOperations(GrainRecord record)
    {
        _lookedUp = null;
        _operations = null;
        if (record is { OperationCount: 0, Lost: null }) return;
        var lost = record.Lost ?? LostOperations.None;
        if (record.LostSince > 0)
            lost = lost.With(record.LostSince, record.Operations.Select(slot => slot.At).Append(record.Archived.Newest).Max() + 1);
        var ring = lost == LostOperations.None ? record.Operations : [.. record.Operations.Where(slot => !lost.Contains(slot.At))];
        _operations = new OperationMemory(ring, record.OperationCount, record.Archived, _limits.RingSlots)
        {
            Lost = lost,
            Unrecorded = record.LostSince > 0 ? lost : null,
        };
    }

    private void KeepOperations(GrainWrite write)
    {
        _lookedUp = null;
        _operations?.Keep(write.Operations);
        if (write.Eviction is { } eviction) _operations!.Archived = eviction.Mark;
    }
}
