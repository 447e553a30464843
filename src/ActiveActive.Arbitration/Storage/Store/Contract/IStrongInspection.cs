using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>
/// Strong state as backups and operators reach it, without holding a group. Calls may throw <see cref="StoreException"/>.
/// </summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IStrongInspection : IAsyncDisposable
{
    /// <summary>Whether one read may have the logs of several groups.</summary>
    bool SpansGroups { get; }

    /// <summary>Whether the store was ever marked or probed.</summary>
    Task<bool> IsUsedAsync(CancellationToken cancellationToken);

    /// <summary>The incarnation that the store is marked with; empty for none.</summary>
    async Task<string> ReadMarkAsync(CancellationToken cancellationToken) =>
        (await ReadLogsAsync(0, [StrongBackup.NoEntries], bytes: 0, cancellationToken).ConfigureAwait(false))[0]?.Life ?? "";

    /// <summary>Reads the logs of consecutive groups as of one moment; null for one that is not there.</summary>
    /// <param name="first">The first group.</param>
    /// <param name="known">For each, the position after which its entries are wanted.</param>
    /// <param name="bytes">No further entry is read once there are so many bytes.</param>
    /// <param name="cancellationToken">Gives up.</param>
    Task<LogLook?[]> ReadLogsAsync(int first, long[] known, int bytes, CancellationToken cancellationToken);

    /// <summary>Every cell that a generation has throughout, as <see cref="StrongRecords"/>, in pages of a few megabytes.</summary>
    IAsyncEnumerable<IEnumerable<BackupRecord>> ReadCellsAsync(GroupId group, string generation, CancellationToken cancellationToken);

    /// <summary>The same for its batches of results up to a position.</summary>
    IAsyncEnumerable<IEnumerable<BackupRecord>> ReadBatchesAsync(
        GroupId group, string generation, long upTo, CancellationToken cancellationToken);

    Task<LogReply> FenceAsync(GroupId group, StoreRequest fence, CancellationToken cancellationToken);
}
