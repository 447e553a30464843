using ActiveActive;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;

namespace Ported;

/// <summary>A counter in both sites that cannot fail by itself: other grains must not block it.</summary>
[Alias("ported.ICountGrain")]
public interface ICountGrain : IGrainWithStringKey
{
    /// <summary>Counts one.</summary>
    [Alias("Add")]
    Task<long> Add(OperationId id);

    /// <summary>How many were counted.</summary>
    [Alias("Get"), ReadOnly]
    Task<long> Get();
}

/// <inheritdoc cref="ICountGrain"/>
[GrainType("ported.count")]
public sealed class CountGrain([ReplicatedState("count")] IReplicatedState<GrowOnlyCounter> count) : Grain, ICountGrain
{
    /// <inheritdoc/>
    public async Task<long> Add(OperationId id)
    {
        await count.ChangeAsync((c, m) => c.Increment(m), id);
        return (long)count.Value.Count;
    }

    /// <inheritdoc/>
    public Task<long> Get() => Task.FromResult((long)count.Value.Count);
}
