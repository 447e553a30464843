using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <content>Format 2.</content>
public sealed partial class RedisStrongStore
{
    /// <inheritdoc/>
    async Task<CellStanding?> ICellStore.ExecuteAsync(
        GroupId group, StoreHolder holder, CellRequest request, CancellationToken cancellationToken) =>
        await ChangeAsync(await ConnectAsync(cancellationToken).ConfigureAwait(false), group, holder, request, cancellationToken)
            .ConfigureAwait(false);

    /// <inheritdoc/>
    Task<CellStanding?> ICellStore.DescribeAsync(GroupId group, StoreHolder holder, CancellationToken cancellationToken) =>
        QueryAsync(cells => cells.DescribeAsync(group, holder, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    Task<ChangePage?> ICellStore.ReadChangesAsync(GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        QueryAsync(cells => cells.ReadChangesAsync(group, holder, after, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    Task<IReadOnlyList<StoredRecord>?> ICellStore.ReadRecordsAsync(
        GroupId group, StoreHolder holder, IReadOnlyList<UInt128> keys, CancellationToken cancellationToken) =>
        QueryAsync(cells => cells.ReadRecordsAsync(group, holder, keys, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    Task<IReadOnlyList<RecordKeys>?> ICellStore.ReadKeysAsync(
        GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        QueryAsync(cells => cells.ReadKeysAsync(group, holder, after, cancellationToken), cancellationToken);

    private async Task<T> QueryAsync<T>(Func<RedisCells, Task<T>> query, CancellationToken cancellationToken) =>
        await query((await ConnectAsync(cancellationToken).ConfigureAwait(false)).Cells).ConfigureAwait(false);

    private async Task<CellStanding?> ChangeAsync(
        Connection connection, GroupId group, StoreHolder holder, CellRequest request, CancellationToken cancellationToken)
    {
        var standing = await connection.Cells.ExecuteAsync(group, holder, request, _admission.Current, cancellationToken)
            .ConfigureAwait(false);
        // A new copy supersedes the last, and one that has just been merged is no longer needed.
        if (standing is not null
            && (request is BeginCopy || (request == TidyCells.Nothing && standing is { IsSettled: true, HasMore: true })))
            _ = DropOldAsync(connection, group);
        return standing;
    }

    /// <summary>An operator may force a takeover from a store whose holder died between the install and the end of the merge.</summary>
    private async Task FinishMergeAsync(Connection connection, GroupId group, StoreHolder holder, CancellationToken cancellationToken)
    {
        var standing = await connection.Cells.DescribeAsync(group, holder, cancellationToken).ConfigureAwait(false);
        while (standing is { IsMerging: true })
            standing = await ChangeAsync(connection, group, holder, TidyCells.Nothing, cancellationToken).ConfigureAwait(false);
    }
}
