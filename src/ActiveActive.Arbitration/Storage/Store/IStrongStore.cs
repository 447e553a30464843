using System.ComponentModel;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>A site's store as strong state sees it: the logs of the groups, and the cells, the grains' states beneath them.</summary>
/// <remarks>
/// <para>Safe for concurrent use. Every method may throw <see cref="StoreException"/>, and every call may be repeated.</para>
/// <para>The cells of a group come in generations: a copy is received into a generation of its own, which the install makes the current
/// one.</para>
/// </remarks>
public interface IStrongStore
{
    /// <summary>Makes a small durable write, and returns the incarnation that accepted it.</summary>
    /// <param name="silo">Who writes.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    Task<string> ProbeAsync(string silo, CancellationToken cancellationToken);

    /// <summary>Executes a request; a trim also updates the cells to that position. Atomic for the log (S3).</summary>
    /// <param name="group">The group.</param>
    /// <param name="request">The request.</param>
    /// <param name="cancellationToken">Gives up waiting; the request may still take effect.</param>
    Task<LogReply> ExecuteAsync(GroupId group, StoreRequest request, CancellationToken cancellationToken);

    /// <summary>Reads a cell for the group's holder.</summary>
    /// <param name="group">The group.</param>
    /// <param name="holder">The caller; only the holder of the current fence gets data.</param>
    /// <param name="name">The cell.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <returns>The cell; null if the fence or store incarnation is not the caller's.</returns>
    /// <exception cref="FormatException">It is damaged.</exception>
    Task<StoredCell?> ReadCellAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken);

    /// <summary>
    /// Reads cells one page after the other, for a copy. One that is added meanwhile may be missing; its entries are still in the log.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="holder">Who asks.</param>
    /// <param name="from">0, then the previous page's cursor.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <returns>The page and the next cursor (null at the end); null if the fence or store incarnation is not the caller's, or if the group
    /// is in format 2, which is not copied this way.</returns>
    Task<CellPage?> ReadCellsAsync(GroupId group, StoreHolder holder, long from, CancellationToken cancellationToken);

    /// <summary>Takes cells of a copy while a join is being received; the same cell may come in parts.</summary>
    /// <returns>False if this join is no longer current.</returns>
    Task<bool> ReceiveCellsAsync(
        GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells, CancellationToken cancellationToken);

    /// <summary>Makes the logs of new groups, empty; logs that have been written to are left as they are.</summary>
    /// <param name="groups">The groups.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <returns>The store incarnation; null if one of the logs has been written to.</returns>
    Task<string?> PrepareAsync(IReadOnlyList<GroupId> groups, CancellationToken cancellationToken);
}

/// <summary>Some cells of a group.</summary>
/// <param name="Cells">The cells.</param>
/// <param name="Next">Where the next page begins; null after the last.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CellPage(IReadOnlyList<StoredCell> Cells, long? Next);
