using ActiveActive.Crdts;
using ActiveActive.Replication;

namespace ActiveActive.Tests.Shards;

/// <summary>A number that counts each operation once.</summary>
[Alias("shards.ICount")]
public interface ICount : IGrainWithIntegerKey
{
    [Alias("Add")]
    Task AddAsync(OperationId id);

    [Alias("Read")]
    Task<long> ReadAsync();
}

[GrainType("shards.replicated")]
internal sealed class ReplicatedCount([ReplicatedState("count")] IReplicatedState<GrowOnlyCounter> count) : Grain, ICount
{
    public Task AddAsync(OperationId id) => count.ChangeAsync((now, m) => now.Increment(m), id);

    public Task<long> ReadAsync() => Task.FromResult((long)count.Value.Count);
}

[GrainType("shards.strong")]
internal sealed class StrongCount([StrongState("count")] IStrongState<CountedSum> count) : Grain, ICount
{
    public Task AddAsync(OperationId id) => count.ChangeAsync(now => (new CountedSum { Sum = now.Sum + 1 }, 0), Operation.Of(id, "add"));

    public Task<long> ReadAsync() => Task.FromResult(count.Value.Sum);
}

internal sealed record CountedSum
{
    public long Sum { get; init; }
}
