using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>Loads one activation's state from the store, even if it is incomplete or damaged there. On the grain's scheduler.</summary>
/// <remarks>
/// A damaged state is rebuilt from trusted copies and merged into an empty one, so the next write replaces the damaged bytes. This begins a
/// new life, because only the state knew which dots were used.
/// </remarks>
internal sealed partial class StateLoader<T>(ReplicatedStateFacet<T> facet) where T : class, IDotStore<T>
{
    /// <summary>Whether the store lacked a part of this state, and that part is not written yet.</summary>
    private bool _isIncomplete;

    /// <summary>Shown meanwhile: what this activation knew before the store lost it.</summary>
    private Causal<T>? _shown;

    /// <summary>Another site's copy, if it came with the call that triggers the read. For that read only.</summary>
    private EncodedDelta? _came;

    /// <summary>Completes when the next read has succeeded or failed; null while nobody waits for it.</summary>
    private TaskCompletionSource? _reading;

    /// <summary>Why the state cannot be shown; null when it can.</summary>
    public Exception? Failure { get; set; }

    /// <summary>What callers see, unless there is a <see cref="Failure"/>.</summary>
    public Causal<T> Shown => _shown ?? facet.Replica.State;

    /// <summary>Ensures that what follows runs on a state read under this incarnation.</summary>
    public async Task ExpectAsync(string incarnation)
    {
        await facet.Shared.Store.ExpectAsync(facet.Partition, incarnation);
        if (DamagedStates.IsToBeReadAgain(facet.Key))
        {
            await ReadAgainAsync();
            return;
        }

        if (facet.Replica.Expect(incarnation)) _came = MissingStates.CameWithCall(facet.Key);
        // Not awaited: the queue of a busy grain may never empty. The next request runs after the read anyway.
        _ = facet.RunAsync();
    }

    /// <summary>Refuses early while the partition moves: a write that the store refuses would take callers' changes with it.</summary>
    public async Task PrepareRemovalAsync(string incarnation)
    {
        ConnectedStore.Require(facet.Partition, facet.Shared.Store.Stores.RouteOf(facet.Partition), PartitionNeed.OnlyCopy);
        await ExpectAsync(incarnation);
        await LoadAsync();
    }

    public async Task LoadAsync()
    {
        if (facet.Replica.IsLoaded) return;
        _came = MissingStates.CameWithCall(facet.Key);
        facet.Replica.Load();
        var running = facet.RunAsync();
        // Waits for the read only: the queue of a busy grain may never empty.
        if (!running.IsCompleted) await Task.WhenAny(running, (_reading ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task);
        _came = null;
        if (!facet.Replica.IsLoaded && Failure is { } failure) throw Explain(failure);
    }

    public static ActiveActiveException Explain(Exception failure) => failure as ActiveActiveException
        ?? new SiteUnavailableException($"the stored state cannot be read: {failure.Message}", failure);

    public async Task ReadAsync()
    {
        (var came, _came) = (_came, null);
        string incarnation;
        RetiredLives? retired;
        GrainRecord record;
        do
        {
            incarnation = facet.Shared.Store.IncarnationOf(facet.Partition);
            // Retired lives first, then the grain: if it is missing then, it was removed under lives that are known.
            retired = await facet.Shared.Retired.GetAsync(facet.Partition);
            record = await ReadStoredAsync();
            // The read may find that the incarnation has changed. An emptied store mistaken for the old one would report no such grain, and
            // nobody would ask the other site for it.
        }
        while (facet.Shared.Store.IncarnationOf(facet.Partition) != incarnation);
        var isDamaged = IsDamaged(record);
        if (facet.Replica.IsSettling(incarnation))
        {
            if (isDamaged) throw new SiteUnavailableException(
                "the outcome of a write cannot be determined: the stored state is damaged", new FormatException());
            Take(record, incarnation, retired);
            EndReading();
            return;
        }

        // A copy that cannot be merged now matters only if the store lacks something.
        var missing = came is { } theirs && RemoteMerges.TryDecode(facet, theirs.Schema, theirs.Bytes, out _, out _)
            ? [theirs]
            : await facet.Shared.Missing.FetchAsync(facet.Partition, facet.Key, record.Version > 0, incarnation);
        var known = Failure is null ? Shown : Causal<T>.Empty;
        Restored? restored = null;
        if (isDamaged) (record, restored, missing) = await RestoreAsync(record, known, missing);
        var before = facet.Replica.State;
        Take(record, incarnation, retired);
        // It was merged without this activation.
        if (facet.IsStarted && !before.Context.Covers(facet.Replica.State.Context)) facet.Tell(before.Value);
        (_isIncomplete, _shown) = (false, null);
        if (restored is not null) Complete(restored, known);
        foreach (var state in missing) Complete(state, known);
        // While it is incomplete and nothing was known before, there is nothing to show.
        if (!_isIncomplete || _shown is not null) Failure = null;
        EndReading();
    }

    /// <summary>A step failed. The replica tells the callers; this notes only what the replica cannot know.</summary>
    public void OnStoreFailed(ReplicaStep step, Exception error, bool unknown)
    {
        // The earlier read stays valid while a write's outcome is being determined.
        if (step.Kind == ReplicaStepKind.Read && !facet.Replica.IsLoaded) Failure = error;
        // Without the other site's part the grain would show a wrong state, so it counts as unreadable.
        if (_isIncomplete && !unknown && step.Kind == ReplicaStepKind.Write && facet.Replica.TryAbandon(error))
            (_isIncomplete, _shown, Failure) = (false, null, error);
        if (step.Kind == ReplicaStepKind.Read) EndReading();
    }

    /// <summary>A merge has ended. Unless the store failed, it now has what it lacked, or never will (too large, say).</summary>
    public void OnMerged(ChangeOutcome outcome, Exception? error)
    {
        if (outcome == ChangeOutcome.Applied) facet.HasMerged = true;
        if (error is StoreException or OverloadedException || !_isIncomplete) return;
        (_isIncomplete, _shown, Failure) = (false, null, null);
    }

    /// <summary>Queues what the store lacks ahead of all waiting changes.</summary>
    /// <exception cref="ActiveActiveException">It cannot be merged now, and without it the state would be wrong.</exception>
    private void Complete(EncodedDelta state, Causal<T> known)
    {
        if (!RemoteMerges.TryDecode(facet, state.Schema, state.Bytes, out var decoded, out var refusal))
        {
            if (refusal == MergeAnswer.SchemaTooNew) throw new SchemaTooNewException(facet.Key, state.Schema, facet.Schema);
            return;
        }

        // Each is put before the one that was queued last.
        foreach (var operations in RemoteMerges.PortionsOf(state, facet.Shared.Limits).Reverse())
            Complete(new Missing(decoded, this) { Operations = operations }, known);
    }

    private void Complete(MergeChange<T> missing, Causal<T> known)
    {
        RemoteMerges.Observe(facet, missing.Delta);
        facet.Replica.Precede(missing);
        (_isIncomplete, _shown) = (true, known.Context.IsEmpty ? null : known);
    }

    private void EndReading()
    {
        _reading?.TrySetResult();
        _reading = null;
    }

    /// <summary>Rereads the state unconditionally, and returns once the store has what it lacked.</summary>
    private async Task ReadAgainAsync()
    {
        // No incarnation has this name, so it forces a read.
        facet.Replica.Expect("");
        _came = MissingStates.CameWithCall(facet.Key);
        var behind = new AwaitedMerge<T>(Causal<T>.Empty, this);
        facet.Enqueue(behind);
        await behind.Task;
    }

    private async Task<GrainRecord> ReadStoredAsync()
    {
        var record = await facet.Shared.Store.ReadRenewedAsync(facet.Partition, facet.Key, facet.Shared.Store.ReadAsync);
        if (record.Schema > facet.Schema || record.Delta.IsEmpty || record.Delta.Equals(record.State)
            || Decode(record.Schema, record.Delta) is not null) return record;
        // The state contains the damaged delta, so the whole state is shipped instead.
        LogDeltaDamaged(facet.Logger, facet.Context.GrainId, facet.Name);
        await facet.Shared.Store.Digests.RenewAsync(facet.Partition, facet.Key);
        return await facet.Shared.Store.ReadAsync(facet.Key);
    }

    /// <summary>Gives a record to the replica.</summary>
    /// <exception cref="SiteUnavailableException">The record is intact, but this code cannot read it.</exception>
    private void Take(GrainRecord record, string incarnation, RetiredLives retired)
    {
        try
        {
            facet.Replica.OnRead(record, incarnation, retired);
        }
        catch (CrdtFormatException error)
        {
            throw new SiteUnavailableException(
                $"the stored state of {facet.Context.GrainId}/{facet.Name} does not match this code's type; run the code that wrote it: "
                + $"{error.Message}", error);
        }
    }

    private bool IsDamaged(GrainRecord record) => record.Version > 0 && record.Schema <= facet.Schema
        && (!GrainHash.IsSound(facet.Key, record) || (record.Digest == GrainDigest.Absent && Decode(record.Schema, record.State) is null));

    /// <summary>Rebuilds a damaged state.</summary>
    /// <param name="record">What is stored.</param>
    /// <param name="known">What this activation knew before it read.</param>
    /// <param name="came">What other sites are known to have already.</param>
    /// <returns>The record without its damaged parts, what to merge into it, and the other sites' copies.</returns>
    /// <exception cref="SiteUnavailableException">There is no other copy now.</exception>
    private async Task<(GrainRecord Record, Restored Restored, IReadOnlyList<EncodedDelta> Theirs)> RestoreAsync(
        GrainRecord record, Causal<T> known, IReadOnlyList<EncodedDelta> came)
    {
        var isWhole = !known.IsEmpty && facet.Replica.Version == record.Version;
        var whole = known;
        // Only the metadata was damaged, as far as can be told.
        if (record.WriteName == GrainHash.Unread && Decode(record.Schema, record.State) is { } own)
            (whole, isWhole) = (whole.Merge(own), true);
        var ships = record.Since > 0 || !record.Delta.IsEmpty;
        var pending = record.Delta.IsEmpty || record.Delta.Equals(record.State) ? null : Decode(record.Schema, record.Delta);
        if (pending is not null) whole = whole.Merge(pending);
        if (!isWhole)
        {
            (came, var silent) = came.Count > 0 ? (came, []) : await facet.Shared.Missing.FetchAllAsync(facet.Partition, facet.Key);
            foreach (var state in came)
            {
                if (state.Schema > facet.Schema) throw new SchemaTooNewException(facet.Key, state.Schema, facet.Schema);
                if (Decode(state.Schema, state.Bytes) is { } copy) (whole, isWhole) = (whole.Merge(copy), true);
            }

            // If no site has a copy, the state consisted of the pending delta, or was empty.
            if (!isWhole && (silent.Count > 0 || (pending is null && record.Digest != GrainDigest.Absent))) throw Unreadable(silent);
        }

        var lost = GrainLife.TryParse(record.Life, out var life)
            ? Math.Max(0, record.To - Math.Max(record.Shipped, (long)whole.Context.Highest(life))) : 0;
        var rest = record with
        {
            State = Causal<T>.Empty.Encode(),
            Life = "",
            From = 0,
            To = 0,
            Shipped = 0,
            Delta = ships ? whole.Encode() : default,
            // A retry of a lost operation must be applied again.
            LostSince = lost == 0 ? 0 : record.Since,
            Patches = StoredPatches.Closed(record.Patches.Count),
        };
        return (rest, new Restored(whole, facet, lost), came);
    }

    private SiteUnavailableException Unreadable(IReadOnlyList<SiteId> silent)
    {
        DamageMetrics.Unreadable();
        var remedy = silent.Count > 0
            ? $"site {string.Join(" and ", silent)}, which may have it, did not answer; the first call after it reconnects repairs the "
                + "state"
            : $"no other site has it. Restore the store from a backup, or give the state up: delete the key '{facet.Key}' in the "
            + $"store and run 'activeactive repair'";
        return new SiteUnavailableException(
            $"site {facet.Shared.Connection.Site}'s stored copy of {facet.Context.GrainId}/{facet.Name} is damaged, and {remedy}.",
            new FormatException());
    }

    private Causal<T>? Decode(int schema, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return Causal<T>.Decode(bytes, facet.Shared.Limits.Decoding, isOlder: schema < facet.Schema);
        }
        catch (CrdtFormatException)
        {
            return null;
        }
    }

    /// <summary>What the store should have had.</summary>
    private sealed class Missing(Causal<T> state, StateLoader<T> loader) : MergeChange<T>(state)
    {
        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => loader.OnMerged(outcome, error);
    }

    /// <summary>The replacement for a damaged state.</summary>
    private sealed class Restored(Causal<T> whole, ReplicatedStateFacet<T> facet, long lost) : MergeChange<T>(whole)
    {
        protected internal override void Complete(ChangeOutcome outcome, Exception? error)
        {
            facet.Loader.OnMerged(outcome, error);
            if (error is not null) return;
            DamageMetrics.Mended();
            if (lost == 0) LogMended(facet.Logger, facet.Context.GrainId, facet.Name);
            else LogMendedInPart(facet.Logger, facet.Context.GrainId, facet.Name, lost);
        }
    }

    [LoggerMessage(10, LogLevel.Warning,
        "{Grain}/{State}: the stored state was damaged and has been restored from other copies: check the store's disk and memory")]
    private static partial void LogMended(ILogger logger, GrainId grain, string state);

    [LoggerMessage(11, LogLevel.Error,
        "{Grain}/{State}: the stored state was damaged and has been restored from other copies, which lack the last {Lost} writes of this "
        + "site: they had not been shipped, and are lost")]
    private static partial void LogMendedInPart(ILogger logger, GrainId grain, string state, long lost);

    [LoggerMessage(12, LogLevel.Warning,
        "{Grain}/{State}: the pending delta was damaged in the store; the full state is shipped instead")]
    private static partial void LogDeltaDamaged(ILogger logger, GrainId grain, string state);
}
