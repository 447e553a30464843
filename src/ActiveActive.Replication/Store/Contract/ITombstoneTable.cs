using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Replication;

/// <summary>The tombstones and retired lives of each partition. See <see cref="IReplicatedData"/> for the rules.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface ITombstoneTable
{
    Task<IReadOnlyList<(string Grain, long Since)>> ListOldestAsync(int partition, int most, CancellationToken cancellationToken);

    Task<IReadOnlyList<(string Grain, long Since)>> ListLatestAsync(
        int partition, long until, int skip, int most, CancellationToken cancellationToken);

    /// <inheritdoc cref="TombstoneStore.SettleAsync"/>
    Task SettleAsync(
        int partition, string incarnation, IReadOnlyList<(string Grain, long Version)> living, IReadOnlyList<string> postponed,
        CancellationToken cancellationToken);

    /// <summary>The version of the retired lives, which no removed grain's exceeds, and the one that grains are to be told of.</summary>
    Task<(long Version, string Untold)> ReadVersionAsync(int partition, CancellationToken cancellationToken);

    /// <summary>Reads the head of a <see cref="RetiredLivesLog"/>, and what it has in so many places after one, as of one moment.</summary>
    Task<LivesPage> ReadLivesAsync(int partition, long after, int places, CancellationToken cancellationToken);

    /// <summary>Replaces the lives that are kept in one value, and raises the version by one; false if that is another.</summary>
    Task<bool> ReplaceLivesAsync(
        int partition, string incarnation, long version, byte[] lives, int intervals, bool areUntold, CancellationToken cancellationToken);

    /// <summary>Appends a part to the log. Unless it only repeats what is retired, and adds null, the version rises by one.</summary>
    Task<bool> AppendLivesAsync(int partition, string incarnation, byte[] part, AddedLives? added, CancellationToken cancellationToken);

    /// <summary>Deletes the parts that were read, and the one value unless it has changed. The log then weighs nothing.</summary>
    Task TrimLivesAsync(int partition, StoredLives read, CancellationToken cancellationToken);

    /// <summary>Notes that grains were told of a version, unless there is a later one to tell.</summary>
    Task NoteToldAsync(int partition, string incarnation, string untold, CancellationToken cancellationToken);
}

/// <summary>See <see cref="StoredLives"/>. Parts up to <c>Trimmed</c> are deleted.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LivesPage(
    string Incarnation, long Version, ReadOnlyMemory<byte> OneValue, long Trimmed, long LastPart, long Weight, IReadOnlyList<byte[]> Parts);

/// <param name="Weight">What the log gains.</param>
/// <param name="Intervals">Those of all retired lives.</param>
/// <param name="AreUntold">Whether some grains may remember the new ones without being told.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AddedLives(int Weight, int Intervals, bool AreUntold);
