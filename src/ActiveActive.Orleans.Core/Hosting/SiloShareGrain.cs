using ActiveActive.Arbitration;
using ActiveActive.Replication;
using Orleans.Concurrency;

namespace ActiveActive.Silo;

/// <inheritdoc cref="ISiloShareGrain"/>
[GrainType("aa.silo-share"), StatelessWorker(1)]
internal sealed class SiloShareGrain(IServiceProvider services) : Grain, ISiloShareGrain
{
    public Task<SiloShare> GetAsync() => Task.FromResult(new SiloShare(
        services.GetService<PartitionAssignment>() is { } replicated
            ? [.. Enumerable.Range(0, services.GetRequiredService<StoreConnection>().Keys.Count).Select(replicated.Owns)] : [],
        services.GetService<IOwnership>() is { } strong
            ? [.. Enumerable.Range(0, strong.Groups).Select(group => strong.FindHeld(new(group)) is not null)] : []));
}
