using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>What an <see cref="IStrongStore"/> needs for format 2. <see cref="StoredGroup"/> defines the answers.</summary>
/// <remarks>Safe for concurrent use. Every method may throw <see cref="Store.StoreException"/>, may be repeated, and returns null if the
/// fence or the store incarnation is not the caller's.</remarks>
internal interface ICellStore : ICellReader
{
    /// <summary>Executes a request. A holder without an incarnation means whichever the store is.</summary>
    Task<CellStanding?> ExecuteAsync(GroupId group, StoreHolder holder, CellRequest request, CancellationToken cancellationToken);
}

/// <summary>The reads of an <see cref="ICellStore"/>.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface ICellReader
{
    /// <summary>Says how the group stands, and changes nothing.</summary>
    Task<CellStanding?> DescribeAsync(GroupId group, StoreHolder holder, CancellationToken cancellationToken);

    /// <summary>Reads a page of what was last changed after a position.</summary>
    Task<ChangePage?> ReadChangesAsync(GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken);

    /// <summary>Reads those of some records that exist.</summary>
    Task<IReadOnlyList<StoredRecord>?> ReadRecordsAsync(
        GroupId group, StoreHolder holder, IReadOnlyList<UInt128> keys, CancellationToken cancellationToken);

    /// <summary>Reads a page of the keys of the records after a position; none at the end.</summary>
    Task<IReadOnlyList<RecordKeys>?> ReadKeysAsync(GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken);
}
