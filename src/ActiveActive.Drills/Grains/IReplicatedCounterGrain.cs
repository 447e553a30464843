using ActiveActive;
using Orleans.Concurrency;

// Released under this name; clients and silos of several versions rely on it.
namespace Shop.Contracts;

/// <summary>A counter for black-box tests. Consistency: replicated; changes from both sites add up. Uses only what the shop uses.</summary>
[Alias("test.IReplicatedCounterGrain")]
public interface IReplicatedCounterGrain : IGrainWithStringKey
{
    /// <summary>The counter; an unknown one is 0.</summary>
    [ReadOnly, Alias("Get")]
    Task<ReplicatedCounter> Get(CancellationToken cancellationToken = default);

    /// <summary>Adds.</summary>
    /// <param name="delta">-1,000,000,000 to 1,000,000,000; negative subtracts.</param>
    /// <param name="operation">Deduplicates a retry within this site; the default value does not.</param>
    /// <param name="cancellationToken">Stops waiting; the change may still happen.</param>
    /// <exception cref="InvalidRequestException">The amount is out of range.</exception>
    [Alias("Add")]
    Task<ReplicatedCounter> Add(long delta, OperationId operation = default, CancellationToken cancellationToken = default);
}

/// <summary>A counter as callers see it.</summary>
/// <param name="Value">Its value.</param>
/// <param name="Version">Grows with every change; equal in both sites exactly when both have seen the same writes.</param>
[GenerateSerializer, Immutable, Alias("test.ReplicatedCounter")]
public sealed record ReplicatedCounter(
    [property: Id(0)] long Value,
    [property: Id(1)] long Version);
