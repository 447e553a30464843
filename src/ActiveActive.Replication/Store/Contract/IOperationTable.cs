using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>
/// The archive of operations, where a grain is its <see cref="ArchivePage.DigestOf"/>. See <see cref="IReplicatedData"/>.
/// </summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IOperationTable
{
    /// <summary>The most operations in one page of the archive.</summary>
    const int PageSize = ArchivePage.MostOperations;

    /// <summary>Those of a grain's operations that the archive has, expired or not.</summary>
    Task<OperationSlot[]> FindAsync(int partition, UInt128 grain, IReadOnlyList<UInt128> operations, CancellationToken cancellationToken);

    /// <summary>Adds at most <see cref="ArchivePage.MostOperations"/>, perhaps again, with the grain's mark after them.</summary>
    Task<bool> ArchiveAsync(int partition, string incarnation, UInt128 grain, long mark, OperationSlot[] operations);

    /// <summary>What some grains had archived when they reached their marks. It may leave out what was applied before a time.</summary>
    IAsyncEnumerable<(UInt128 Grain, long Mark, OperationSlot[] Operations)> ListAsync(
        int partition, IReadOnlyDictionary<UInt128, long> marks, long since, CancellationToken cancellationToken);

    /// <summary>Removes from a partition's archive what was applied before a time.</summary>
    Task ExpireArchiveAsync(int partition, long before, CancellationToken cancellationToken);

    /// <summary>The same for the rings of some grains, whose versions stay. An emptied ring loses its count, mark and losses.</summary>
    Task ExpireRingsAsync(int partition, IReadOnlyList<string> grains, long before, CancellationToken cancellationToken);
}
