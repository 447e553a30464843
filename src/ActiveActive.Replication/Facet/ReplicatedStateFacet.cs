using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Transactions;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>Carries out what <see cref="GrainReplica{T}"/> decides, for one activation.</summary>
/// <remarks>Reads are left to <see cref="StateLoader{T}"/>, comparisons to <see cref="StateMemory{T}"/>. Everything runs on the grain's
/// scheduler, except the members that <see cref="IReplica"/> allows on any thread: those only leave a note for the next step.</remarks>
[SuppressMessage("Performance", "CA1812", Justification = "Made by reflection, closed over the state's type.")]
internal sealed partial class ReplicatedStateFacet<T>
    : IReplicatedState<T>, IActivatedReplica, ILifecycleObserver where T : class, IDotStore<T>
{
    private readonly IGrainContext _context;
    private readonly FacetDependencies _shared;
    private readonly ILogger _logger;
    private readonly GrainReplica<T> _replica;
    private readonly int _partition;
    private readonly int _grainAt;
    private readonly int _schema;
    private Task? _pump;

    private volatile bool _isActive;
    private volatile ShipNote? _shipping;
    private volatile ShipNote? _shipped;

    public ReplicatedStateFacet(
        IGrainContext context, FacetDependencies shared, string name, int schema, ConflictRules conflicts,
        ILogger<ReplicatedStateFacet<T>> logger)
    {
        _context = context;
        _shared = shared;
        _schema = schema;
        _logger = logger;
        Name = name;
        var grain = context.GrainId.ToString();
        Key = shared.Connection.Keys.Grain(grain, name).ToString();
        _grainAt = Key.Length - grain.Length;
        _partition = shared.Connection.Keys.PartitionFor(grain);
        _replica = new GrainReplica<T>(
            Key, schema, shared.Limits, BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))), conflicts);
        (Loader, Memory) = (new(this), new(this));
    }

    public event Action<StateMerged<T>>? Merged;

    public IGrainContext Context => _context;

    public string Name { get; }

    /// <summary>The end of <see cref="Key"/>, so that an idle grain keeps only one string.</summary>
    public string Grain => Key[_grainAt..];

    public string Key { get; }

    public int Schema => _schema;

    public bool IsActive => _isActive;

    public FacetDependencies Shared => _shared;

    public GrainReplica<T> Replica => _replica;

    public StateLoader<T> Loader { get; }

    public StateMemory<T> Memory { get; }

    IRememberedState IActivatedReplica.Memory => Memory;

    Task IActivatedReplica.InFlight => _pump ?? Task.CompletedTask;

    public ILogger Logger => _logger;

    public int Partition => _partition;

    /// <summary>Whether the first load is over.</summary>
    public bool IsStarted { get; private set; }

    /// <summary>Whether the write in flight has applied a merge, so <see cref="Merged"/> is due.</summary>
    public bool HasMerged { get; set; }

    public int StoredBytes => _replica.StoredBytes;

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
        _shared.Kinds.Require(_context.GrainId, Name);
        cancellationToken.ThrowIfCancellationRequested();
        EnvelopeCodec.RequireName(Key.AsSpan(_grainAt));
        var caller = CapturedContext.Capture();
        var change = new AwaitedWrite<T>(
            (value, context) =>
            {
                using var pump = caller.Enter();
                return mutation(value, context);
            },
            write.Operation.IsNone ? null : OperationMemory.DigestOf(write.Operation), write.Fingerprint)
        {
            Spelling = write.Spelling,
        };
        var step = CallEffects.Current?.BeginStep();
        var isFormatKnown = _shared.Formats.HasAsked;
        ChangeOutcome outcome;
        try
        {
            Enqueue(change);
            outcome = await change.Task.WaitAsync(cancellationToken);
        }
        catch (ActiveActiveException error)
        {
            step?.OnFailed(error);
            if (error is StateTooLargeException && !isFormatKnown && await _shared.Formats.AllowsLargeStatesAsync(cancellationToken))
                return await ApplyAsync(mutation, write, cancellationToken);
            IRefusalLog.Tell(_context, error);
            if (error is StateTooLargeException large) DataLimit.ReplicatedState.Report(_context, large.Actual, large.Limit);
            if (error is not ConflictException && change.Task.IsCompleted) _shared.Metrics.WriteFailed(error.Outcome);
            throw;
        }

        DataLimit.ReplicatedState.Report(_context, StoredBytes, Math.Min(_shared.Limits.MaxStateBytes, _replica.Sizes.Grown.Bytes));
        if (write.Ack != Ack.Local)
            await _shared.Acks.ConfirmAsync(
                this, new EncodedDelta(_schema, _replica.State.Encode()), _replica.Operations, write.Ack, cancellationToken);
        return outcome == ChangeOutcome.Applied;
    }

    public async Task<MergeAnswer[]> MergeAsync(EncodedDelta[] deltas, string? incarnation)
    {
        if (incarnation is not null) await Loader.ExpectAsync(incarnation);
        // All are queued before the first is awaited, so that they become one write.
        return deltas is [var single]
            ? [await RemoteMerges.MergeAsync(this, single)]
            : await Task.WhenAll(deltas.Select(d => RemoteMerges.MergeAsync(this, d)));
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
            throw new ConflictException($"the discarded value does not match the state's current type: {error.Message}");
        }

        if (isWritten && _isActive) Memory.Turns?.OnMerged(Name);
        return isWritten;
    }

    public async Task<BuriedGrain?> BuryAsync(string incarnation, long retired)
    {
        await Loader.PrepareRemovalAsync(incarnation);
        var burial = new AwaitedBurial<T>(await _shared.Retired.GetAsync(_partition, retired));
        Enqueue(burial);
        await burial.Task;
        return BuriedGrain.Of(new Burial(burial.Found, burial.Lives, _replica.Version));
    }

    public async Task ForgetAsync(string incarnation, long retired)
    {
        await Loader.PrepareRemovalAsync(incarnation);
        var forgetting = new AwaitedForgetting<T>(await _shared.Retired.GetAsync(_partition, retired));
        Enqueue(forgetting);
        await forgetting.Task;
    }

    public Task<MergeAnswer[]>? TryMergeAsync(EncodedDelta[] deltas)
    {
        if (!_isActive) return null;
        var merge = new ScheduledMerge(this, deltas);
        _context.Scheduler.QueueAction(static merge => _ = ((ScheduledMerge)merge!).RunAsync(), merge);
        return merge.Task;
    }

    public void Doubt() => Memory.Doubt();

    public void OnShipping(string life, long to) => _shipping = new ShipNote(life, to);

    public void OnShipped(string life, long to)
    {
        _shipped = new ShipNote(life, to);
        if (_shipping is { } shipping && shipping.Life == life && shipping.To <= to)
            Interlocked.CompareExchange(ref _shipping, null, shipping);
        // Clears Pending at once if this was all of it. The replica gets the note before its next step.
        _replica.Release(life, to);
    }

    private void RefuseWithinTransaction() => TransactionFailures.RefuseWithin(
        "replicated state", Name, _context,
        "Both sites write it without a lock: use it in a method without [Transaction], or make it [StrongState].");

    private Causal<T> Visible()
    {
        RefuseWithinTransaction();
        _shared.Kinds.Require(_context.GrainId, Name);
        if (Loader.Failure is not { } failure) return Loader.Shown;
        // The next call gets a new activation, which reads again.
        _context.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationError, "its replicated state could not be read"));
        throw CallEffects.Refuse(StateLoader<T>.Explain(failure));
    }

    async Task ILifecycleObserver.OnStart(CancellationToken cancellationToken)
    {
        _shared.Directory.Add(this);
        _shared.Remembered.Add(_context, Memory);
        // A stand-in may be merging into this state: wait, so that the read sees it.
        await _shared.StandIns.EndAsync(Grain, Name).WaitAsync(cancellationToken);
        try
        {
            await Loader.LoadAsync();
            // Waits until what the store lacked is written.
            if (_pump is { } running) await running;
        }
        catch (ActiveActiveException error)
        {
            // If thrown here, callers would see a failed activation and not learn that nothing was applied.
            Loader.Failure = error;
        }

        IsStarted = true;
    }

    async Task ILifecycleObserver.OnStop(CancellationToken cancellationToken)
    {
        _shared.Directory.Remove(this);
        _shared.Remembered.Remove(_context);
        await RestAsync(cancellationToken);
    }

    public async Task RestAsync(CancellationToken cancellationToken)
    {
        if (_pump is { } running)
            await running.WaitAsync(cancellationToken).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (_replica is { IsIdle: true, UnusedLife: { } life }) _shared.Lives.Return(_partition, life);
    }

    public void Enqueue(ReplicaChange<T> change)
    {
        if (!_replica.TryEnqueue(change))
            throw new OverloadedException(
                "too many changes of this grain are waiting for the store (ReplicationOptions.MaxChangesPerGrain).",
                TimeSpan.FromSeconds(1));
        _ = RunAsync();
    }

    /// <summary>Runs the replica's steps until none is left, unless already running.</summary>
    public Task RunAsync()
    {
        if (_pump is { IsCompleted: false } running) return running;
        var pump = PumpAsync();
        // A finished task is not kept, so that an idle grain stays small.
        _pump = pump.IsCompleted ? null : pump;
        return pump;
    }

    private async Task PumpAsync()
    {
        while (true)
        {
            TakeNotes();
            (_replica.WritesPatches, _replica.Sizes) = _shared.Formats.LargeStates;
            ReplicaStep step = default;
            var (began, confirmations) = (_shared.Time.GetTimestamp(), _replica.Confirmations);
            try
            {
                step = _replica.Next(_shared.Time.GetUtcNow());
                if (step.Kind == ReplicaStepKind.None)
                {
                    _pump = null;
                    return;
                }

                await PerformAsync(step);
                if (_replica.Confirmations > confirmations) Memory.OnConfirmed(began);
            }
            catch (Exception error)
            {
                var unknown = error is not ActiveActiveException { Outcome: CallOutcome.NotApplied };
                // Not logged for comparisons: there may be one for every call, and the callers are told.
                if (!step.IsComparison) LogStoreFailed(_logger, _context.GrainId, Name, step.Kind, error.Message);
                var took = _shared.Time.GetElapsedTime(began);
                var pause = _replica.OnStoreFailed(error, unknown, took) - took;
                Loader.OnStoreFailed(step, error, unknown);
                Memory.OnNotConfirmed(step, began, error);
                if (pause > TimeSpan.Zero) await Task.Delay(pause, _shared.Time);
            }
        }
    }

    private async Task PerformAsync(ReplicaStep step)
    {
        switch (step.Kind)
        {
            case ReplicaStepKind.Read when step.IsComparison:
                await Memory.CompareAsync();
                break;
            case ReplicaStepKind.Read:
                await Loader.ReadAsync();
                break;
            case ReplicaStepKind.ReserveLife:
                _replica.OnLife(await _shared.Lives.TakeAsync(_partition));
                break;
            case ReplicaStepKind.LookUp:
                _replica.OnLookedUp(
                    await _shared.Store.Operations.FindAsync(_partition, Key, step.Operations!), _shared.Time.GetUtcNow());
                break;
            default:
                var before = _replica.State;
                HasMerged = false;
                var commit = await _shared.Store.WriteAsync(_partition, step.Write!);
                TakeNotes();
                if (commit.Status == GrainCommitStatus.LivesRetired) _shared.Retired.Forget(_partition);
                _replica.OnWritten(commit);
                if (commit.Status == GrainCommitStatus.Committed)
                {
                    if (step.Write!.Pending is not null) _shared.Relay.Mark(_partition, Key);
                    if (step.Write.Conflicts is { } conflicts) _shared.Merges.Count(Grain, conflicts);
                    if (HasMerged) Tell(before.Value);
                }

                break;
        }
    }

    private void TakeNotes()
    {
        // In this order: a delta is being shipped before it is in the hub.
        if (Interlocked.Exchange(ref _shipping, null) is { } shipping) _replica.OnShipping(shipping.Life, shipping.To);
        if (Interlocked.Exchange(ref _shipped, null) is { } shipped) _replica.OnShipped(shipped.Life, shipped.To);
    }

    public void Tell(T before)
    {
        try
        {
            // The merge may share its write with a local change, whose caller has nothing to do with it.
            using var pump = CapturedContext.Capture();
            HiddenContext.Clear();
            CallEffects.Current = null;
            if (_isActive) Memory.Turns?.OnMerged(Name);
            Merged?.Invoke(new StateMerged<T>(before, _replica.State.Value));
        }
        catch (Exception error)
        {
            LogHandlerFailed(_logger, error, _context.GrainId, Name);
        }
    }

    /// <summary>Merges bypass the message queue only while the activation is ready for calls.</summary>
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

    private sealed class ScheduledMerge(ReplicatedStateFacet<T> facet, EncodedDelta[] deltas)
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

    [LoggerMessage(4, LogLevel.Error, "{Grain}/{State}: a Merged handler threw")]
    private static partial void LogHandlerFailed(ILogger logger, Exception error, GrainId grain, string state);
}
