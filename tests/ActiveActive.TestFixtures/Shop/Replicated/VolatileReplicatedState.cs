using System.Diagnostics.CodeAnalysis;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;

namespace ActiveActive.Tests.Shop;

/// <summary>
/// Replicated state over a <see cref="VolatileReplicatedStore"/>: the replica that decides is the real one, and so are deltas, dots and
/// merges.
/// </summary>
[SuppressMessage("Performance", "CA1812", Justification = "Made by reflection, closed over the state's type.")]
internal sealed class VolatileReplicatedState<T>
    : IReplicatedState<T>, IReplica, ILifecycleParticipant<IGrainLifecycle> where T : class, IDotStore<T>
{
    private readonly IGrainContext _context;
    private readonly VolatileReplicatedStore _store;
    private readonly ReplicaDirectory _directory;
    private readonly GrainReplica<T> _replica;
    private Exception? _failure;

    private static long Activations;

    public VolatileReplicatedState(
        IGrainContext context, VolatileReplicatedStore store, ReplicaDirectory directory, string name, int schema)
    {
        (_context, _store, _directory, Name, Schema) = (context, store, directory, name, schema);
        Key = VolatileReplicatedStore.Keys.Grain(Grain, name).ToString();
        _replica = new GrainReplica<T>(Key, schema, ReplicaLimits.Default, (ulong)System.Threading.Interlocked.Increment(ref Activations));
    }

    public event Action<StateMerged<T>>? Merged;

    public string Name { get; }

    public string Grain => _context.GrainId.ToString();

    public string Key { get; }

    public int Schema { get; }

    public IGrainContext Context => _context;

    public PendingShipment? Pending => _replica.Pending;

    public int StoredBytes => _replica.StoredBytes;

    public T Value
    {
        get
        {
            if (_failure is null) return _replica.State.Value;
            _context.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationError, "its replicated state could not be read"));
            throw _failure;
        }
    }

    public ulong Version => _replica.State.Context.Count;

    public void Participate(
        IGrainLifecycle lifecycle) => lifecycle.Subscribe(nameof(VolatileReplicatedState<>), GrainLifecycleStage.SetupState, _ =>
    {
        _directory.Add(this);
        _replica.Load();
        Run();
        return Task.CompletedTask;
    }, _ =>
    {
        _directory.Remove(this);
        return Task.CompletedTask;
    });

    public async Task<bool> ApplyAsync(
        Func<T, MutationContext, T> mutation, ReplicatedWrite write = default, CancellationToken cancellationToken = default)
    {
        var change = new Local(mutation, write.Operation.IsNone ? null : OperationMemory.DigestOf(write.Operation), write.Fingerprint);
        Assert.True(_replica.TryEnqueue(change));
        Run();
        return await change.Ended.Task == ChangeOutcome.Applied;
    }

    public bool IsActive => true;

    public void Doubt()
    {
    }

    public Task RestAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<BuriedGrain?> BuryAsync(string incarnation, long retired) =>
        throw new NotSupportedException("nothing is ever forgotten here");

    public Task ForgetAsync(string incarnation, long retired) => throw new NotSupportedException("nothing is ever forgotten here");

    public Task<MergeAnswer[]>? TryMergeAsync(EncodedDelta[] deltas) => null;

    public Task<MergeAnswer[]> MergeAsync(EncodedDelta[] deltas, string? incarnation) =>
        Task.WhenAll(deltas.Select(delta => MergeAsync(delta.Bytes)));

    private async Task<MergeAnswer> MergeAsync(ReadOnlyMemory<byte> delta)
    {
        var (before, change) = (_replica.State.Value, new Remote(Causal<T>.Decode(delta)));
        Assert.True(_replica.TryEnqueue(change));
        Run();
        if (await change.Ended.Task != ChangeOutcome.Applied) return MergeAnswer.AlreadyApplied;
        Merged?.Invoke(new StateMerged<T>(before, _replica.State.Value));
        return MergeAnswer.Applied;
    }

    public async Task<bool> RestoreAsync(int schema, ReadOnlyMemory<byte> replay)
    {
        var before = Version;
        await ApplyAsync((value, m) => ConflictReplay.Restore(value, m, replay));
        return Version > before;
    }

    public void OnShipping(string life, long to) => _replica.OnShipping(life, to);

    public void OnShipped(string life, long to) => _replica.OnShipped(life, to);

    private void Run()
    {
        while (_replica.Next(DateTimeOffset.UtcNow) is { Kind: not ReplicaStepKind.None } step)
        {
            try
            {
                switch (step.Kind)
                {
                    case ReplicaStepKind.Read:
                        _replica.OnRead(_store.Read(_context.GrainId, Name), VolatileReplicatedStore.Incarnation);
                        _failure = null;
                        break;
                    case ReplicaStepKind.ReserveLife:
                        _replica.OnLife(_store.TakeLife());
                        break;
                    default:
                        _replica.OnWritten(_store.Write(_context.GrainId, Name, step.Write!));
                        break;
                }
            }
            catch (ActiveActiveException error)
            {
                if (step.Kind == ReplicaStepKind.Read) _failure = error;
                _replica.OnStoreFailed(error, error.Outcome != CallOutcome.NotApplied);
            }
        }
    }

    private sealed class Local(
        Func<T, MutationContext, T> mutate, UInt128? operation, ulong fingerprint) : LocalChange<T>(mutate, operation, fingerprint)
    {
        public TaskCompletionSource<ChangeOutcome> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => End(Ended, outcome, error);
    }

    private sealed class Remote(Causal<T> delta) : MergeChange<T>(delta)
    {
        public TaskCompletionSource<ChangeOutcome> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => End(Ended, outcome, error);
    }

    private static void End(TaskCompletionSource<ChangeOutcome> ended, ChangeOutcome outcome, Exception? error)
    {
        if (error is null) ended.SetResult(outcome);
        // An unknown outcome stays unknown, whatever the final error says.
        else ended.SetException(
            outcome == ChangeOutcome.Unknown
            ? new OutcomeUnknownException($"what became of the write is unknown: {error.Message}", error) : error);
    }
}
