using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>The grains, and what each partition counts. See <see cref="IReplicatedData"/> for the rules.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IGrainTable
{
    /// <summary>Reads at least a part of a grain, as of one write; <see cref="GrainRecord.None"/> if there is none.</summary>
    /// <exception cref="Store.StoreException">Its cause is a <see cref="FormatException"/> if the grain has to be renewed.</exception>
    Task<GrainRecord> ReadAsync(string grain, GrainPart part, CancellationToken cancellationToken);

    /// <summary>The <see cref="GrainPart.Version"/> of several; null for one that is unreadable.</summary>
    Task<IReadOnlyList<GrainRecord?>> ReadVersionsAsync(IReadOnlyList<string> grains);

    /// <summary>The first keys between two, in order. It may name a grain that was never written.</summary>
    Task<IReadOnlyList<string>> ListAsync(int partition, string after, string before, int most, CancellationToken cancellationToken);

    /// <summary>Commits one write of each of several grains, each wholly or not at all, with its pending delta (G1).</summary>
    /// <returns>The outcomes, and how many conflicts the partitions had no room to list.</returns>
    Task<(GrainCommit[] Commits, long Unlisted)?> CommitAsync(IReadOnlyList<WriteRequest> batch);

    /// <summary>Gives a grain a new version and no life, and makes its whole state pending.</summary>
    Task RenewAsync(int partition, string incarnation, string grain, CancellationToken cancellationToken);

    /// <summary>Reserves numbers, which begin at 1 in each incarnation.</summary>
    Task<ReservedNumbers?> ReserveAsync(int partition, string incarnation, Numbering what, int count, CancellationToken cancellationToken);

    Task<IReadOnlyList<PartitionCounts>> CountAsync(IReadOnlyList<int> partitions);
}

/// <summary>What a read of a grain needs.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public enum GrainPart
{
    /// <summary>Version, name of the last write, and digest.</summary>
    Version,

    /// <summary>Those, the schema and the state.</summary>
    State,

    /// <summary>Version, schema, life, the count of operations and the pending delta; the state too if it is that delta.</summary>
    Pending,
    All,
}

/// <summary>What a partition numbers.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public enum Numbering
{
    Lives,
    Shipments,
}
