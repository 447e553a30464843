using ActiveActive;
using Orleans.Concurrency;

// Released under this name; clients and silos of several versions rely on it.
namespace Shop.Contracts;

/// <summary>
/// A set of strings for black-box tests. Consistency: replicated; a concurrent addition wins over a removal. Uses only what the shop uses.
/// </summary>
[Alias("test.IReplicatedSetGrain")]
public interface IReplicatedSetGrain : IGrainWithStringKey
{
    /// <summary>The set; an unknown one is empty.</summary>
    [ReadOnly, Alias("Get")]
    Task<ReplicatedSet> Get(CancellationToken cancellationToken = default);

    /// <summary>Adds an element. An existing one is added again, so it survives a concurrent removal elsewhere.</summary>
    /// <param name="item">1 to 200 bytes of UTF-8.</param>
    /// <param name="operation">Deduplicates a retry within this site; the default value does not.</param>
    /// <param name="cancellationToken">Stops waiting; the change may still happen.</param>
    /// <exception cref="InvalidRequestException">The element is invalid.</exception>
    /// <exception cref="ConflictException">The set is full.</exception>
    [Alias("Add")]
    Task<ReplicatedSet> Add(string item, OperationId operation = default, CancellationToken cancellationToken = default);

    /// <summary>Removes the additions of an element that this site has seen; removing an absent element is a no-op.</summary>
    [Alias("Remove")]
    Task<ReplicatedSet> Remove(string item, OperationId operation = default, CancellationToken cancellationToken = default);
}

/// <summary>A set as callers see it.</summary>
/// <param name="Items">Its elements in ordinal order.</param>
/// <param name="Version">Grows with every change; equal in both sites exactly when both have seen the same writes.</param>
[GenerateSerializer, Immutable, Alias("test.ReplicatedSet")]
public sealed record ReplicatedSet(
    [property: Id(0)] IReadOnlyList<string> Items,
    [property: Id(1)] long Version);
