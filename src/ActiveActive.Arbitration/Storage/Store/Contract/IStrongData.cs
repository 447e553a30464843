using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// What strong state needs of a store; <see cref="StoredGroup"/> defines the answers. <see cref="DurableStrongStore"/> adds what finds
/// lost writes.
/// </summary>
/// <remarks>Thread-safe. Every call may throw <see cref="StoreException"/>, and may be repeated. <c>life</c> is the incarnation that was
/// settled at admission, which a request means if it names none.</remarks>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IStrongData
{
    IStoreSession Session { get; }

    ICellReader Cells { get; }

    /// <summary>Null if the groups cannot share a round trip, as when they are on several servers.</summary>
    IBatchedAppends? Batches => null;

    /// <summary>Raises a silo's count of probes, durably.</summary>
    /// <returns>The store's mark, and the count.</returns>
    Task<(string Life, long Count)> ProbeAsync(string silo, CancellationToken cancellationToken);

    Task<LogReply> ExecuteAsync(GroupId group, StoreRequest request, string life, CancellationToken cancellationToken);

    Task<CellStanding?> ExecuteAsync(
        GroupId group, StoreHolder holder, CellRequest request, string life, CancellationToken cancellationToken);

    /// <inheritdoc cref="IStrongStore.ReadCellAsync"/>
    Task<StoredCell?> ReadCellAsync(GroupId group, StoreHolder holder, string name, CancellationToken cancellationToken);

    /// <inheritdoc cref="IStrongStore.ReadCellsAsync"/>
    Task<CellPage?> ReadCellsAsync(GroupId group, StoreHolder holder, long from, CancellationToken cancellationToken);

    /// <inheritdoc cref="IStrongStore.ReceiveCellsAsync"/>
    Task<bool> ReceiveCellsAsync(
        GroupId group, StoreHolder holder, long attempt, IReadOnlyList<StoredCell> cells, CancellationToken cancellationToken);

    /// <summary>Deletes what earlier logs and copies of a group have left behind.</summary>
    Task DropLeftoversAsync(GroupId group);
}

/// <summary>What <see cref="StrongStoreAdmission"/> needs of the one server that it judges.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IStoreMarks
{
    /// <summary>The incarnation that the store is marked with; empty for none.</summary>
    Task<string> ReadAsync();

    /// <summary>A silo without a count has the highest that was forgotten, so forgetting never lowers one.</summary>
    Task<long> CountProbesAsync(string silo);

    /// <summary>Tells every group's log of a new incarnation, even one that is not made yet, and then marks the store.</summary>
    Task MarkAsync(string life, int groups);

    /// <summary>Forgets the counts of all other silos. A store that rejects this is still admitted.</summary>
    Task ForgetSilosAsync(IReadOnlyList<string> kept);
}

/// <summary>A kind of store, as strong state sees it.</summary>
/// <remarks>A <see cref="StoreException"/> without a cause says that the server was refused.</remarks>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IStrongStoreProvider
{
    internal static IStrongStoreProvider Of(ScriptedStoreOptions options) =>
        (IStrongStoreProvider?)options.Provider ?? new RedisStrongProvider();

    Task<IStrongData> ConnectAsync(ScriptedStoreOptions options, string serviceId, StrongStoreAdmission admission, ILogger logger);

    /// <summary>Connects a tool, which accepts any incarnation.</summary>
    Task<IStrongInspection> InspectAsync(
        ScriptedStoreOptions options, string serviceId, bool mayFence, CancellationToken cancellationToken);
}
