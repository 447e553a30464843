using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Replication;

/// <summary>Parked events, conflicts, and what is registered. See <see cref="IReplicatedData"/> for the rules.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface INoteTables
{
    /// <returns>Whether it is parked, now or already; false if the partition has no room.</returns>
    Task<bool?> ParkAsync(int partition, string incarnation, string id, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    Task UnparkAsync(int partition, string incarnation, string id, CancellationToken cancellationToken);

    Task<IReadOnlyList<string>> ListParkedAsync(int partition, CancellationToken cancellationToken);

    /// <returns>Null if there is none.</returns>
    Task<byte[]?> ReadParkedAsync(int partition, string id, CancellationToken cancellationToken);

    /// <summary>The conflicts from one time to another, both included, by descending time and name.</summary>
    Task<IReadOnlyList<ConflictMark>> ListConflictsAsync(int partition, long since, long until, int skip, int most);

    /// <summary>The records that a grain has in a range of slots.</summary>
    Task<IReadOnlyList<byte[]>> ReadConflictsAsync(string grain, int first, int count);

    /// <summary>Notes a replay, and keeps only so many.</summary>
    Task NoteReplayAsync(string conflict, long at, int most);

    Task<IReadOnlyList<(string Conflict, long At)>> ReadReplaysAsync(int most);

    Task<Dictionary<string, string>> ReadAsync(Register register, CancellationToken cancellationToken);

    /// <returns>The value that holds: with <paramref name="isNew"/>, an earlier one stays.</returns>
    Task<string> RegisterAsync(Register register, string name, string value, bool isNew, CancellationToken cancellationToken);
}

/// <summary>What a store registers by name.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public enum Register
{
    Sites,
    Classes,

    /// <summary>Which of a site's stores this is, and what each of them has.</summary>
    Layout,
}
