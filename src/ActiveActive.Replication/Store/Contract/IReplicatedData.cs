using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>What replicated state needs of a store. <see cref="ReplicatedStore"/> adds batching, paging and all that is decided.</summary>
/// <remarks>Thread-safe, and so are its tables. Every call is sent once, and may throw <see cref="StoreException"/>. One that names an
/// incarnation changes nothing under another (G5): it admits the store again if that is news, and returns null or false. A grain's key is
/// its name by <see cref="ReplicatedKeys"/>, and keys sort by their UTF-8 bytes. Times are in ms of Unix time.</remarks>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IReplicatedData
{
    IStoreSession Session { get; }

    /// <summary>Whether a batch may have several partitions. It is sorted by them, and has one incarnation.</summary>
    bool SpansPartitions { get; }

    /// <summary>How many commits are worth having in flight, up to <see cref="WriteCounts.CommitSlots"/>.</summary>
    int CommitsAtOnce { get; }

    IGrainTable Grains { get; }

    IShippingTables Shipping { get; }

    IDigestTable Digests { get; }

    ITombstoneTable Tombstones { get; }

    IOperationTable Operations { get; }

    INoteTables Notes { get; }

    /// <summary>Admits the store again if it lacks what it has acknowledged to this silo (<see cref="WriteCounts"/>).</summary>
    Task AuditAsync(CancellationToken cancellationToken);

    /// <summary>Whether the store has ever had an incarnation, and which backup is being restored to it; empty for none.</summary>
    Task<(bool IsUsed, string Restoring)> ReadUseAsync(CancellationToken cancellationToken);

    /// <summary>Rises with each audit of any silo, so every few seconds while one runs.</summary>
    Task<long> CountWritesAsync(CancellationToken cancellationToken);

    /// <summary>Admits nobody but one restore from now on; with an empty one, silos.</summary>
    Task SetRestoringAsync(string restore, CancellationToken cancellationToken);
}

/// <summary>A kind of store, as replicated state sees it.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IReplicatedStoreProvider
{
    internal static IReplicatedStoreProvider Of(ScriptedStoreOptions options) =>
        (IReplicatedStoreProvider?)options.Provider ?? RedisReplicatedData.Provider;

    /// <param name="options">Where and how.</param>
    /// <param name="incarnations">Settled at each admission; null for a tool that writes no state.</param>
    /// <param name="time">Orders what waits for shipping, and tombstones.</param>
    /// <param name="logger">Admissions and refusals.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The store cannot be reached, or must not be used.</exception>
    Task<IReplicatedData> ConnectAsync(
        ReplicatedStoreOptions options, Incarnations? incarnations, TimeProvider time, ILogger logger, CancellationToken cancellationToken);
}
