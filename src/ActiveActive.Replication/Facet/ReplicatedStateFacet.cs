using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using ActiveActive.Transactions;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>Carries out what <see cref="GrainReplica{T}"/> decides, for one activation.</summary>
/// <remarks>Everything runs on the grain's scheduler but what <see cref="IReplica"/> says may come from any thread; that only leaves a note
/// which the next step reads.</remarks>
[SuppressMessage("Performance", "CA1812", Justification = "Made by reflection, closed over the state's type.")]
internal sealed partial class ReplicatedStateFacet<T>
    : IReplicatedState<T>, IReplica, ILifecycleParticipant<IGrainLifecycle>, ILifecycleObserver where T : class, IDotStore<T>
{
    private readonly IGrainContext _context;
    private readonly ReplicationRuntime _runtime;
    private readonly ILogger _logger;
    private readonly GrainReplica<T> _replica;
    private readonly int _partition;
    private readonly int _grainAt;
    private readonly int _schema;
    private Exception? _failure;
    private Task? _pump;
    private bool _merging;
    private bool _isStarted;

    private volatile bool _isActive;
    private volatile ShipNote? _shipping;
    private volatile ShipNote? _shipped;

    public ReplicatedStateFacet(
        IGrainContext context, ReplicationRuntime runtime, string name, int schema, ConflictRules conflicts,
        ILogger<ReplicatedStateFacet<T>> logger)
    {
        (_context, _runtime, _schema, _logger, Name) = (context, runtime, schema, logger, name);
        var grain = context.GrainId.ToString();
        Key = runtime.Keys.Grain(grain, name).ToString();
        _grainAt = Key.Length - grain.Length;
        _partition = ReplicatedKeys.PartitionOf(grain);
        _replica = new GrainReplica<T>(
            Key, schema, runtime.Limits, BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))), conflicts);
    }

    public event Action<StateMerged<T>>? Merged;

    public IGrainContext Context => _context;

    public string Name { get; }

    /// <summary>The end of <see cref="Key"/>: an idle grain keeps one of the two.</summary>
    public string Grain => Key[_grainAt..];

    public string Key { get; }

    public int Schema => _schema;

    public bool IsActive => _isActive;

    public PendingShipment? Pending => _replica.Pending;

    public T Value => Visible().Value;

    public ulong Version => Visible().Context.Count;

    public void Participate(IGrainLifecycle lifecycle)
    {
        lifecycle.Subscribe(nameof(ReplicatedStateFacet<>), GrainLifecycleStage.SetupState, this);
        lifecycle.Subscribe(nameof(TryMergeAsync), GrainLifecycleStage.Last, new Readiness(this));
    }

    public async Task<bool> ApplyAsync(
        Func<T, MutationContext, T> mutation, ReplicatedWrite write = default, CancellationToken cancellationToken = default)
    {
        using var span = StateTraces.Begin("replicated change", _context.GrainId, Name);
        ArgumentNullException.ThrowIfNull(mutation);
        RefuseWithinTransaction();
        cancellationToken.ThrowIfCancellationRequested();
        EnvelopeCodec.RequireName(Key.AsSpan(_grainAt));
        var change = new Local(mutation, write.Operation.IsNone ? null : OperationMemory.DigestOf(write.Operation), write.Fingerprint);
        Enqueue(change);
        ChangeOutcome outcome;
        try
        {
            outcome = await change.Task.WaitAsync(cancellationToken);
        }
        catch (ActiveActiveException error) when (error is not ConflictException)
        {
            _runtime.Metrics.WriteFailed(error.Outcome);
            throw;
        }

        if (write.Ack == Ack.Remote)
            await _runtime.ConfirmRemotelyAsync(_context.GrainId, Name, _schema, _replica.State, cancellationToken);
        return outcome == ChangeOutcome.Applied;
    }

    public async Task<MergeAnswer[]> MergeAsync(EncodedDelta[] deltas, string? incarnation)
    {
        if (incarnation is not null) await ExpectAsync(incarnation);
        // All are queued before the first is awaited, so that they become one write.
        return deltas is [var single]
            ? [await MergeAsync(single.Schema, single.Bytes)]
            : await Task.WhenAll(deltas.Select(d => MergeAsync(d.Schema, d.Bytes)));
    }

    private async Task<MergeAnswer> MergeAsync(int schema, ReadOnlyMemory<byte> delta)
    {
        if (!TryDecode(schema, delta, out var decoded, out var refusal)) return refusal;
        try
        {
            await LoadAsync();
        }
        catch (SchemaTooNewException)
        {
            // Newer code has run here and was taken back: the event waits for its return, and those of other grains do not wait with it.
            return MergeAnswer.SchemaTooNew;
        }
        catch (SiteUnavailableException error) when (error.InnerException is FormatException)
        {
            // What is stored here is damaged: it concerns this grain, and no other one is to wait for it.
            LogUndecodable(_logger, _context.GrainId, Name, error.Message);
            return MergeAnswer.Undecodable;
        }
        catch (SiteUnavailableException error) when (error.InnerException is FarFutureException)
        {
            return MergeAnswer.FarFuture;
        }

        if (!_replica.Accepts(decoded.Value.LatestStamp, _runtime.Time.GetUtcNow())) return MergeAnswer.FarFuture;
        var change = new Remote(decoded, this);
        try
        {
            Enqueue(change);
            return await change.Task == ChangeOutcome.Applied ? MergeAnswer.Applied : MergeAnswer.AlreadyApplied;
        }
        catch (StateTooLargeException)
        {
            return MergeAnswer.TooLarge;
        }
        catch (CausalGapException)
        {
            return MergeAnswer.TooLarge;
        }
        catch (Exception error)
            when (error is not (StoreException or SiteUnavailableException or OutcomeUnknownException or OverloadedException))
        {
            // Of the state's own type, whatever it is called. The store's failures end, and it is tried again.
            LogMergeFailed(_logger, error, _context.GrainId, Name);
            return MergeAnswer.MergeFailed;
        }
    }

    private bool TryDecode(int schema, ReadOnlyMemory<byte> delta, [NotNullWhen(true)] out Causal<T>? decoded, out MergeAnswer refusal)
    {
        (decoded, refusal) = (null, MergeAnswer.SchemaTooNew);
        if (schema > _schema) return false;
        try
        {
            decoded = Causal<T>.Decode(delta, _runtime.Limits.Decoding, isOlder: schema < _schema);
            return true;
        }
        catch (CrdtFormatException error)
        {
            LogUndecodable(_logger, _context.GrainId, Name, error.Message);
            refusal = MergeAnswer.Undecodable;
            return false;
        }
    }

    public async Task<bool> RestoreAsync(int schema, ReadOnlyMemory<byte> replay)
    {
        if (schema > _schema) throw new SchemaTooNewException(Key, schema, _schema);
        var isWritten = false;
        try
        {
            await ApplyAsync((value, mutation) =>
            {
                var delta = ConflictReplay.Restore(value, mutation, replay);
                isWritten = !mutation.IsEmpty;
                return delta;
            });
        }
        catch (CrdtFormatException error)
        {
            throw new ConflictException($"the discarded value is of another form of the state: {error.Message}");
        }

        return isWritten;
    }

    public Task<MergeAnswer[]>? TryMergeAsync(EncodedDelta[] deltas)
    {
        if (!_isActive) return null;
        var merge = new ScheduledMerge(this, deltas);
        _context.Scheduler.QueueAction(static merge => _ = ((ScheduledMerge)merge!).RunAsync(), merge);
        return merge.Task;
    }

    public void OnShipping(string life, long to) => _shipping = new ShipNote(life, to);

    public void OnShipped(string life, long to)
    {
        _shipped = new ShipNote(life, to);
        if (_shipping is { } shipping && shipping.Life == life && shipping.To <= to)
            Interlocked.CompareExchange(ref _shipping, null, shipping);
        // Says at once that there is nothing, if there was nothing more; what else it means the replica hears before its next step.
        _replica.Release(life, to);
    }

    private void RefuseWithinTransaction() => TransactionFailures.RefuseWithin(
        "replicated state", Name, _context,
        "Both sites write it without a lock: use it in a method without [Transaction], or make it [StrongState].");

    private Causal<T> Visible()
    {
        RefuseWithinTransaction();
        if (_failure is null) return _shown ?? _replica.State;
        // The next call gets a new activation, which reads again.
        _context.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationError, "its replicated state could not be read"));
        throw Explain(_failure);
    }

    async Task ILifecycleObserver.OnStart(CancellationToken cancellationToken)
    {
        _runtime.Directory.Add(this);
        _runtime.Remembered.Add(_context, this);
        // What is being merged without the grain is to be read.
        await _runtime.StandIns.EndAsync(Grain, Name).WaitAsync(cancellationToken);
        try
        {
            await LoadAsync();
            // Until the store has what it lacked of it.
            if (_pump is { } running) await running;
        }
        catch (ActiveActiveException error)
        {
            // Thrown from here it would reach callers as a failed activation, without saying that nothing was applied.
            _failure = error;
        }

        _isStarted = true;
    }

    async Task ILifecycleObserver.OnStop(CancellationToken cancellationToken)
    {
        _runtime.Directory.Remove(this);
        _runtime.Remembered.Remove(_context);
        await RestAsync(cancellationToken);
    }

    public async Task RestAsync(CancellationToken cancellationToken)
    {
        if (_pump is { } running)
            await running.WaitAsync(cancellationToken).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (_replica is { IsIdle: true, UnusedLife: { } life }) _runtime.Lives.Return(_partition, life);
    }

    private void Enqueue(ReplicaChange<T> change)
    {
        if (!_replica.TryEnqueue(change))
            throw new OverloadedException("too many changes of this grain wait for the store.", TimeSpan.FromSeconds(1));
        _ = RunAsync();
    }

    private Task RunAsync()
    {
        if (_pump is { IsCompleted: false } running) return running;
        var pump = PumpAsync();
        // One that has ended is not kept: an idle grain is to be small.
        _pump = pump.IsCompleted ? null : pump;
        return pump;
    }

    private async Task PumpAsync()
    {
        while (true)
        {
            TakeNotes();
            ReplicaStep step = default;
            var (began, confirmations) = (_runtime.Time.GetTimestamp(), _replica.Confirmations);
            try
            {
                step = _replica.Next(_runtime.Time.GetUtcNow());
                if (step.Kind == ReplicaStepKind.None)
                {
                    _pump = null;
                    return;
                }

                await PerformAsync(step);
                if (_replica.Confirmations > confirmations) OnConfirmed(began);
            }
            catch (Exception error)
            {
                var unknown = error is not ActiveActiveException { Outcome: CallOutcome.NotApplied };
                // Calls ask for as many comparisons as there are, and are told.
                if (!step.IsComparison) LogStoreFailed(_logger, _context.GrainId, Name, step.Kind, error.Message);
                var took = _runtime.Time.GetElapsedTime(began);
                var pause = _replica.OnStoreFailed(error, unknown, took) - took;
                // Callers are told by the replica; only what it cannot know is noted here. What was read before stays good while a write is
                // looked for.
                if (step.Kind == ReplicaStepKind.Read && !_replica.IsLoaded) _failure = error;
                // Without what the other site has of it the grain would be a lie: it is as if it could not be read.
                if (_isIncomplete && !unknown && step.Kind == ReplicaStepKind.Write && _replica.TryAbandon(error))
                    (_isIncomplete, _shown, _failure) = (false, null, error);
                if (step.Kind == ReplicaStepKind.Read) EndReading();
                OnNotConfirmed(step, began, error);
                if (pause > TimeSpan.Zero) await Task.Delay(pause, _runtime.Time);
            }
        }
    }

    private async Task PerformAsync(ReplicaStep step)
    {
        switch (step.Kind)
        {
            case ReplicaStepKind.Read when step.IsComparison:
                await CompareAsync();
                break;
            case ReplicaStepKind.Read:
                await ReadAsync();
                break;
            case ReplicaStepKind.ReserveLife:
                _replica.OnLife(await _runtime.Lives.TakeAsync(_partition));
                break;
            default:
                var before = _replica.State;
                _merging = false;
                var commit = await _runtime.Store.WriteAsync(_partition, step.Write!);
                TakeNotes();
                if (commit.Status == GrainCommitStatus.LivesRetired) _runtime.Retired.Forget(_partition);
                _replica.OnWritten(commit);
                if (commit.Status == GrainCommitStatus.Committed)
                {
                    if (step.Write!.Pending is not null) _runtime.Relay.Mark(_partition, Key);
                    if (step.Write.Conflicts is { } conflicts) Count(conflicts);
                    if (_merging) Tell(before.Value);
                }

                break;
        }
    }

    private void Count(ConflictEntries conflicts)
    {
        foreach (var conflict in conflicts.Found)
        {
            var (kept, other) = (conflict.Kept.Dot.Life.Site, conflict.Other.Dot.Life.Site);
            if (!conflict.LosesNothing) _runtime.Lags.Conflict(kept == _runtime.Site ? other : kept, GrainTypes.Of(Grain));
        }
    }

    private void TakeNotes()
    {
        // In the order in which they were left: what is in the hub was on its way there before.
        if (Interlocked.Exchange(ref _shipping, null) is { } shipping) _replica.OnShipping(shipping.Life, shipping.To);
        if (Interlocked.Exchange(ref _shipped, null) is { } shipped) _replica.OnShipped(shipped.Life, shipped.To);
    }

    private void Tell(T before)
    {
        try
        {
            Merged?.Invoke(new StateMerged<T>(before, _replica.State.Value));
        }
        catch (Exception error)
        {
            LogHandlerFailed(_logger, error, _context.GrainId, Name);
        }
    }

    /// <summary>
    /// What is merged without a call must not come before the grain is ready for calls, nor after it was told that none will come.
    /// </summary>
    private sealed class Readiness(ReplicatedStateFacet<T> facet) : ILifecycleObserver
    {
        public Task OnStart(CancellationToken cancellationToken) => Set(true);

        public Task OnStop(CancellationToken cancellationToken) => Set(false);

        private Task Set(bool isActive)
        {
            facet._isActive = isActive;
            return Task.CompletedTask;
        }
    }

    private sealed record ShipNote(string Life, long To);

    private sealed class ScheduledMerge(
        ReplicatedStateFacet<T> facet, EncodedDelta[] deltas)
        : TaskCompletionSource<MergeAnswer[]>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public async Task RunAsync()
        {
            try
            {
                SetResult(await facet.MergeAsync(deltas, incarnation: null));
            }
            catch (Exception error)
            {
                SetException(error);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "{Grain}/{State}: the store failed to {Step}: {Reason}")]
    private static partial void LogStoreFailed(ILogger logger, GrainId grain, string state, ReplicaStepKind step, string reason);

    [LoggerMessage(2, LogLevel.Error, "{Grain}/{State}: a delta of another site cannot be decoded: {Reason}")]
    private static partial void LogUndecodable(ILogger logger, GrainId grain, string state, string reason);

    [LoggerMessage(3, LogLevel.Error, "{Grain}/{State}: merging a delta of another site threw")]
    private static partial void LogMergeFailed(ILogger logger, Exception error, GrainId grain, string state);

    [LoggerMessage(4, LogLevel.Error, "{Grain}/{State}: a handler of merges threw")]
    private static partial void LogHandlerFailed(ILogger logger, Exception error, GrainId grain, string state);
}
