using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

public sealed partial class GrainReplica<T>
{
    /// <summary>
    /// Whether the write with unknown outcome may still be applied. If so it is resent, and one of the two raises the version.
    /// </summary>
    private bool StillOpen(GrainRecord record, string incarnation)
    {
        var write = _batch!.Write!;
        if (incarnation != write.Incarnation || record.Version != write.ExpectedVersion
            || (write.Retired is { } seen && seen != _retired.Version)) return false;
        _phase = Phase.SettleWrite;
        return true;
    }

    /// <summary>The version or the incarnation changed, so the write was applied or never will be. Determines which, if possible.</summary>
    private void Settle(GrainRecord record)
    {
        var batch = _batch!;
        var write = batch.Write!;
        _batch = null;
        _attempts = 0;
        if (record.WriteName == write.Name)
        {
            batch.Complete();
            return;
        }

        if (batch.Delta is null || IsKnownNotApplied(record, write))
        {
            // Merges are idempotent; if another write took this one's place, or its dot is absent and so was never minted, it was not
            // applied.
            PutBack(batch);
            return;
        }

        // Either the dot is there and more was written since (it is this write's, unless another activation minted it from the same
        // version), or the store lost its tail.
        var told = batch.TakeLocal();
        PutBack(batch);
        foreach (var change in told)
        {
            var isKnown = change.Operation is { } operation && TryFind(operation, DateTimeOffset.UnixEpoch, out _);
            if (isKnown) change.Complete(ChangeOutcome.Applied, null);
            else change.Complete(
                ChangeOutcome.Unknown, new OutcomeUnknownException("the store did not answer, and others have written since."));
        }
    }

    private bool IsKnownNotApplied(GrainRecord record, GrainWrite write)
    {
        var life = GrainLife.Parse(write.Life);
        // A rolled-back store may have had the write and already shipped it. A grain removed since does not remember what it had.
        if (_incarnation != write.Incarnation || record.Version < write.ExpectedVersion || _retired.Lives.Contains(life)) return false;
        return record.Version == write.Version || !State.Context.Contains(new Dot(life, (ulong)write.LastDot));
    }

    /// <summary>Fails the waiting changes that were never sent.</summary>
    private void SendAway(Exception reason)
    {
        _unanswered = reason;
        if (_queue is not { } waiting) return;
        _queue = new Queue<ReplicaChange<T>>(waiting.Where(change => !NeedNotWait(change)));
        foreach (var change in waiting.Where(NeedNotWait)) change.Complete(ChangeOutcome.NotApplied, reason);
    }

    /// <summary>
    /// Whether a waiting change is known not to be applied. False for a retry of an operation that was applied, may be in the
    /// archive, or is part of the write in doubt. Remote merges have nowhere else to go.
    /// </summary>
    private bool NeedNotWait(ReplicaChange<T> change) => change is LocalChange<T> local
        && !(local.Operation is { } operation
            && (TryFind(operation, DateTimeOffset.UnixEpoch, out _) || MayBeArchived(operation, DateTimeOffset.UnixEpoch)
                || (_batch?.Changes.Exists(c => c.Change is LocalChange<T> sent && sent.Operation == operation) ?? false)));

    private void GiveUp(Exception error)
    {
        Unload();
        _loadWanted = true;
        Finish(ChangeOutcome.Unknown, error);
    }
}
