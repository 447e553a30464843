using System.Globalization;
using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

public sealed partial class GrainReplica<T>
{
    private int _singles;

    /// <summary>The stored bytes, if they matter to the next write.</summary>
    private PatchBase? _stored;

    /// <summary>Whether a small change of a large state may be stored as a <see cref="StatePatch"/>. Default false.</summary>
    internal bool WritesPatches { get; set; }

    /// <summary>The limits that the format in force and the site link set.</summary>
    internal StateSizes Sizes { get; set; } = StateSizes.Any;

    /// <summary>Builds the next write from the waiting changes, and completes those that need none.</summary>
    private ReplicaStep Begin(DateTimeOffset now)
    {
        while (_queue is { Count: > 0 } queue)
        {
            // Another activation may have written since: bury what the store has now.
            if (queue.Peek() is BurialChange<T> burial && burial.AskedAt == _readings)
            {
                Unload();
                return Next(now);
            }

            if (MustLookUp(queue.Peek(), now))
            {
                // A lookup that fails takes the waiting changes with it.
                AnswerRepeated(queue, now);
                return BeginLookUp(queue, now);
            }

            if (NeedsLife(queue))
            {
                AnswerRepeated(queue, now);
                if (!NeedsLife(queue)) continue;
                if (_spare is not { } spare || spare.Incarnation != _incarnation)
                {
                    _phase = Phase.Reserving;
                    return new ReplicaStep(ReplicaStepKind.ReserveLife);
                }

                BeginLife(spare);
            }

            var batch = Gather(queue, now, _singles > 0 ? 1 : _limits.MaxChangesPerWrite);
            if (_singles > 0) _singles--;
            if (batch.HasEffect && !TryCompose(batch, now)) continue;
            if (batch.Write is null)
            {
                if (!IsConfirmed(batch))
                {
                    _batch = batch;
                    return BeginComparison();
                }

                batch.Complete();
                continue;
            }

            _batch = batch;
            (_attempts, _settling) = (0, TimeSpan.Zero);
            _phase = Phase.Writing;
            return new ReplicaStep(ReplicaStepKind.Write, batch.Write);
        }

        _queue = null;
        _lookedUp = null;
        return _isComparisonWanted ? BeginComparison() : default;
    }

    private bool NeedsLife(Queue<ReplicaChange<T>> queue) =>
        (_life is not { } life || life.Incarnation != _incarnation || _isLifeOver) && queue.Any(change => change is LocalChange<T>);

    private void AnswerRepeated(Queue<ReplicaChange<T>> queue, DateTimeOffset now)
    {
        for (var left = queue.Count; left > 0; left--)
        {
            var change = queue.Dequeue();
            if (!TryAnswer(change, now)) queue.Enqueue(change);
        }
    }

    /// <summary>Answers a retry of a durable operation, regardless of the outcome of the changes it was queued with.</summary>
    private bool TryAnswer(ReplicaChange<T> change, DateTimeOffset now)
    {
        if (change is not LocalChange<T> { Operation: { } operation } local || !TryFind(operation, now, out var fingerprint)
            || !local.Matches(fingerprint)) return false;
        change.Complete(ChangeOutcome.AlreadyApplied, null);
        return true;
    }

    private Batch Gather(Queue<ReplicaChange<T>> queue, DateTimeOffset now, int most)
    {
        var batch = new Batch { State = State, Pending = _pending };
        while (batch.Changes.Count < most && queue.TryPeek(out var change))
        {
            // A change that ends a life or the grain gets a write of its own.
            var isLast = change is BurialChange<T> or ForgettingChange<T>;
            if ((isLast && batch.Changes.Count > 0) || MustLookUp(change, now) || !HasRoom(batch, change)) break;
            queue.Dequeue();
            if (TryAnswer(change, now)) continue;
            try
            {
                batch.Changes.Add(new Made(change, change switch
                {
                    LocalChange<T> local => Mutate(batch, local, now),
                    MergeChange<T> merge => Merge(batch, merge, now),
                    BurialChange<T> burial => Bury(batch, burial, now),
                    ForgettingChange<T> forgetting => Forget(batch, forgetting),
                    _ => throw new InvalidOperationException($"{change.GetType()} is not a replica change."),
                }));
            }
            catch (CausalGapException) when (change is LocalChange<T>)
            {
                batch.Changes.Add(new Made(change, ChangeOutcome.NotApplied, new ConflictException(
                    $"the state would have more than {CausalContext.MaxIntervals} gaps in the writes it has seen "
                    + "(CausalContext.MaxIntervals): try again once the other site's writes have arrived, or run 'activeactive repair'.")));
            }
            catch (Exception error)
            {
                // The change itself failed. Its caller gets the error once that is certain; the others continue.
                batch.Changes.Add(new Made(change, ChangeOutcome.NotApplied, error));
            }

            if (isLast) break;
        }

        return batch;
    }

    private bool HasRoom(Batch batch, ReplicaChange<T> change) => change is MergeChange<T> { Operations.Length: > 0 and var count }
        ? batch.Operations.Count + count <= _limits.OperationsPerMerge : batch.Operations.Count < _limits.RingSlots;

    private ChangeOutcome Mutate(Batch batch, LocalChange<T> change, DateTimeOffset now)
    {
        if (change.Operation is { } operation && TryFind(batch, operation, now, out var fingerprint))
        {
            return change.Matches(fingerprint)
                ? ChangeOutcome.AlreadyApplied
                : throw new ConflictException("the operation id was used for another change.");
        }

        // A stamp from a clock that was wrong is not handed on. Dots, not stamps, say which write replaces which.
        if (!_clock.TryObserve(_clock.Last, now)) _clock = new HybridLogicalClock(_limits.MaxClockAhead);
        var mutation = batch.State.Mutate(_life!.Value, change.Mutate, _clock.Next(now));
        // Remember no-ops too: an earlier attempt may still be in flight and find something to change later. But no grain is created just
        // for that.
        if (change.Operation is { } applied && !mutation.State.Context.IsEmpty)
        {
            batch.Operations.Add(EnsureOperations().Place(batch.Operations.Count, applied, change.Fingerprint, now));
            (batch.OwnOperations ??= []).Add(batch.Operations[^1]);
        }

        if (mutation.Delta.IsEmpty) return ChangeOutcome.Applied;
        foreach (var conflict in mutation.Findings?.Conflicts ?? []) FindingsOf(batch).Add(conflict);
        batch.State = mutation.State;
        batch.Delta = batch.Delta is null ? mutation.Delta : batch.Delta.FollowedBy(mutation);
        return ChangeOutcome.Applied;
    }

    /// <summary>
    /// Duplicates are recognized only by changing nothing (G4). Having seen every dot of a delta is not enough: a dot may have been seen
    /// because a later delta replaced it, while its own removals have not arrived.
    /// </summary>
    private ChangeOutcome Merge(Batch batch, MergeChange<T> change, DateTimeOffset now)
    {
        var delta = Living(batch, change.Delta);
        var merged = batch.State.Merge(delta);
        var isDuplicate = batch.State.Context.Covers(delta.Context)
            && (ReferenceEquals(merged.Value, batch.State.Value) || merged.Encode().AsSpan().SequenceEqual(batch.State.Encode()));
        if (!isDuplicate)
        {
            merged.Compare(batch.State, delta, FindingsOf(batch));
            batch.State = merged;
            batch.HasMerge = true;
        }

        // Also of a duplicate: its writes may have come first without them.
        Remember(batch, change.Operations, now);
        return isDuplicate ? ChangeOutcome.AlreadyApplied : ChangeOutcome.Applied;
    }

    private MergeFindings FindingsOf(Batch batch) =>
        batch.Findings ??= _life is { } life ? new MergeFindings(life, (ulong)Math.Max(_pending.Shipped, _underWay)) : new MergeFindings();

    /// <summary>
    /// Encodes the write, unless a single change makes it too large; false if it must be retried in smaller steps to find that change.
    /// </summary>
    private bool TryCompose(Batch batch, DateTimeOffset now)
    {
        var last = _life is { } life ? (long)batch.State.Context.Highest(life) : 0;
        byte[] state = [];
        PendingDelta? pending = null;
        Exception? unwritable = null;
        try
        {
            state = batch.Ends == Ending.Grain ? [] : batch.State.Encode();
            pending = batch.Ends == Ending.Grain || (batch.Delta is null && !_isPendingOlder)
                ? null : AddPending(batch, state, last, now.ToUnixTimeMilliseconds());
        }
        catch (Exception error)
        {
            // An unwritable value, e.g. an unpaired surrogate: only the offending change is rejected.
            unwritable = error;
        }

        unwritable ??= TooLarge(batch, state.Length, pending?.Delta.Length ?? 0);
        if (unwritable is null)
        {
            // A tombstone has no digest that would show a missing patch.
            (var patch, batch.Patches) =
                WritesPatches && _stored is not null && !batch.State.Value.IsEmpty ? _stored.Next(state) : default;
            // Everything pending is shipped under this life, even what predates it.
            if (pending is not null) _unsent = null;
            batch.Write = new GrainWrite
            {
                Key = _key, Name = string.Create(CultureInfo.InvariantCulture, $"{_activation:x}.{++_writes:x}"),
                Incarnation = _incarnation, ExpectedVersion = Version, Schema = _schema, State = state,
                Life = _lifeName, BeginsLife = pending is not null && _lifeName != _storedLife, EndsLife = batch.Ends == Ending.Life,
                IsTombstone = batch.State.Value.IsEmpty,
                Retired = Version == 0 || batch.BringsLife || batch.Ends == Ending.Grain ? _retired.Version : null,
                LastDot = last,
                DigestBefore = _digest, Digest = batch.State.Value.IsEmpty ? GrainDigest.Absent : GrainDigest.Of(_digestKey, state),
                Pending = pending, Operations = batch.Operations, OperationCount = (_operations?.Count ?? 0) + batch.Operations.Count,
                Eviction = _limits.ArchivesOperations ? _operations?.Evict(batch.Operations.Count, now) : null,
                Lost = _operations?.Unrecorded,
                Patch = patch, ReplacedPatches = patch is null ? _stored?.Patches.Count ?? 0 : 0,
                Conflicts = batch.Findings is { Count: > 0 } found
                ? (_conflicts ?? new ConflictMemory(_key, [], 0)).Place(found.Conflicts, _schema, T.FieldCount == 1, _rules, now) : null,
            };
            return true;
        }

        if (batch.Changes.Count > 1)
        {
            _singles = batch.Changes.Count;
            PutBack(batch);
            return false;
        }

        batch.Changes[0] = new Made(batch.Changes[0].Change, ChangeOutcome.NotApplied, unwritable);
        return true;
    }

    private PendingDelta? AddPending(Batch batch, byte[] state, long last, long now)
    {
        var before = _pending;
        var operations = batch.OwnOperations is { } own ? new SentOperations([.. own]) : SentOperations.None;
        try
        {
            if (batch.Delta is { } delta) batch.Pending = before.Add(delta, operations, last, now, _underWay);
            return batch.Pending.ToPending(batch.State, state);
        }
        catch (CausalGapException)
        {
            // The deltas have too many gaps together. The state covers them all.
            batch.Pending = PendingParts<T>.Of(
                before.Shipped, batch.State, before.Operations.FollowedBy(operations), last, before.Since ?? now);
            return batch.Pending.ToPending(batch.State, state);
        }
    }

    private StateTooLargeException? TooLarge(Batch batch, int state, int pending)
    {
        // What is merged was acknowledged elsewhere, so it may take all the room that can be read again (G2). A lost or damaged state
        // is taken back whatever the format: it would be shown as empty otherwise.
        var limit = batch.Delta is not null
            ? SizeLimit.Configured(_limits.MaxStateBytes).Min(Sizes.Grown)
            : new SizeLimit(_limits.ReadableBytes, "shrink it in one site").Min(State.IsEmpty ? SizeLimit.None : Sizes.Merged);
        // A state written under a higher limit may still shrink and forget retired lives.
        if (state > Math.Max(limit.Bytes, _size)) return new(state, limit);
        // Merges may have grown it beyond the site link. Then its changes must fit the hub.
        return batch.Delta is not null && state > Sizes.Carried.Bytes
            && pending > Math.Max(Sizes.HubBytes, _shipment?.Delta.Delta.Length ?? 0) ? new(state, Sizes.Carried) : null;
    }

    private void FailQueue(Exception error)
    {
        if (_queue is not { } failed) return;
        _queue = null;
        foreach (var change in failed) change.Complete(ChangeOutcome.NotApplied, error);
    }

    private void Finish(ChangeOutcome outcome, Exception? error)
    {
        var batch = _batch!;
        _batch = null;
        // A refused change is not part of the write, whatever the write's outcome.
        foreach (var made in batch.Changes) made.Change.Complete(made.Error is null ? outcome : ChangeOutcome.NotApplied, error);
    }

    private void Requeue()
    {
        var batch = _batch!;
        _batch = null;
        PutBack(batch);
    }

    private void PutBack(Batch batch) => PutInFront(batch.Changes.Select(c => c.Change));

    private void PutInFront(IEnumerable<ReplicaChange<T>> changes)
    {
        var later = _queue;
        _queue = new Queue<ReplicaChange<T>>(changes);
        foreach (var change in later ?? []) _queue.Enqueue(change);
    }

    /// <summary>The outbox is full: local writes are rejected, remote merges continue.</summary>
    private void RefuseLocal()
    {
        var batch = _batch!;
        _batch = null;
        var refused = batch.TakeLocal();
        PutBack(batch);
        // The only possible obstacle was a delta left pending by older code, which the store no longer has.
        if (refused.Count == 0) Unload();
        foreach (var change in refused)
        {
            change.Complete(ChangeOutcome.NotApplied, new OverloadedException(
                "the outbox of this partition is full (Replication:MaxDirtyGrains): the hub has not accepted writes for too long.",
                TimeSpan.FromSeconds(5)));
        }
    }

    /// <summary>The changes in one write, and the resulting state.</summary>
    private sealed class Batch
    {
        public List<Made> Changes { get; } = [];
        public List<OperationSlot> Operations { get; } = [];
        public List<OperationSlot>? OwnOperations { get; set; }
        public required Causal<T> State { get; set; }
        public required PendingParts<T> Pending { get; set; }
        public Causal<T>? Delta { get; set; }
        public bool HasMerge { get; set; }
        public MergeFindings? Findings { get; set; }
        public bool BringsLife { get; set; }
        public Ending Ends { get; set; }
        public GrainWrite? Write { get; set; }
        public StoredPatches Patches { get; set; }
        public bool HasEffect => Delta is not null || HasMerge || Operations.Count > 0;

        public void Complete()
        {
            foreach (var (change, outcome, error) in Changes) change.Complete(outcome, error);
        }

        /// <summary>Takes out the local writes, whose outcome differs from the rest.</summary>
        public List<LocalChange<T>> TakeLocal()
        {
            List<LocalChange<T>> taken =
                [.. Changes.Where(made => made.Error is null).Select(made => made.Change).OfType<LocalChange<T>>()];
            Changes.RemoveAll(made => made.Error is null && made.Change is LocalChange<T>);
            return taken;
        }
    }

    /// <summary>The outcome of a change if the write succeeds, or if the store confirms the state it was made from.</summary>
    private readonly record struct Made(ReplicaChange<T> Change, ChangeOutcome Outcome, Exception? Error = null);
}
