using ActiveActive.Drills.Grains;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;
using Shop.Contracts;

namespace ActiveActive.Silo.Trials;

/// <summary>A counter for black-box tests, in both sites.</summary>
[GrainType(TrialTypes.Counter), Reentrant]
internal sealed class ReplicatedCounterGrain([ReplicatedState("counter")] IReplicatedState<TwoWayCounter> counter, IGrainContext context)
    : IGrainBase, IReplicatedCounterGrain, IRemovableState
{
    public IGrainContext GrainContext => context;

    public Task<ReplicatedCounter> Get(CancellationToken cancellationToken) => Task.FromResult(ToCounter());

    public async Task<ReplicatedCounter> Add(long delta, OperationId operation, CancellationToken cancellationToken)
    {
        KeyText.Check("key", this.GetPrimaryKeyString());
        if (delta is < -TrialLimits.Delta or > TrialLimits.Delta)
            throw new InvalidRequestException("delta", $"delta is {delta}; use {-TrialLimits.Delta} to {TrialLimits.Delta}.");
        await counter.ChangeAsync((count, m) => count.Add(m, delta), Operation.Of(operation, "add", delta), cancellationToken);
        return ToCounter();
    }

    public Task RemoveState() => counter.Value.IsEmpty ? Task.CompletedTask : counter.ChangeAsync((count, m) =>
    {
        count.Replace(m);
        return TwoWayCounter.Empty;
    });

    private ReplicatedCounter ToCounter() =>
        new((long)Int128.Clamp(counter.Value.Count, long.MinValue, long.MaxValue), (long)counter.Version);
}
