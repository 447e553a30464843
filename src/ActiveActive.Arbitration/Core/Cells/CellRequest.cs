using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Arbitration;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// What a holder asks of the cells beneath a store's log; <see cref="StoredGroup"/> defines the answers. Each is fenced like a request to
/// the log (S3), may be repeated, and turns the group into format 2.
/// </summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public abstract record CellRequest;

/// <summary>Do a bounded part of the housekeeping, and say how the group stands. Makes the log if there is none.</summary>
/// <param name="ExpiredUpTo">Results no newer than this are dropped; milliseconds of Unix time.</param>
/// <param name="GravesUpTo">Deletions up to this position are in every site's cells, and are forgotten.</param>
/// <param name="MostGraves">Beyond so many, the oldest are forgotten anyway. A store that missed them then needs a full copy.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TidyCells(long ExpiredUpTo, long GravesUpTo, int MostGraves) : CellRequest
{
    /// <summary>Drops nothing.</summary>
    public static TidyCells Nothing { get; } = new(-1, 0, int.MaxValue);
}

/// <summary>Start a new copy beside the cells, instead of any earlier one.</summary>
/// <param name="Attempt">The attempt to join; with the epoch it names the copy.</param>
/// <param name="IsFull">Whether it will replace the cells, and not only update them.</param>
/// <param name="Since">See <see cref="StagedCopy.Since"/>.</param>
/// <param name="Term">The term there.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BeginCopy(long Attempt, bool IsFull, long Since, string Term) : CellRequest;

/// <summary>Take a part of a copy. Parts may come in any order: a cell never goes back.</summary>
/// <param name="Copy">The copy's name.</param>
/// <param name="Cursor">With this part, the copy is complete up to here.</param>
/// <param name="Reach">The source's base when it was read.</param>
/// <param name="Term">The term there.</param>
/// <param name="Cells">Cells, deleted ones too.</param>
/// <param name="Batches">Records.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReceiveChanges(
    string Copy, long Cursor, long Reach, string Term, IReadOnlyList<StoredCell> Cells, IReadOnlyList<RecordBatch> Batches) : CellRequest;

/// <summary>How the cells of a group stand in one store.</summary>
/// <param name="Incarnation">The store's.</param>
/// <param name="Base">The cells contain the entries up to here.</param>
/// <param name="Lineage">Who made those.</param>
/// <param name="Horizon">Deletions up to here may be forgotten.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CellStanding(string Incarnation, long Base, Lineage Lineage, long Horizon)
{
    /// <summary>Whether releases that know only format 1 are shut out.</summary>
    public bool IsFormatTwo { get; init; }

    /// <summary>False while it indexes cells of format 1, or merges a copy. <see cref="TidyCells"/> gets on with both.</summary>
    public bool IsSettled { get; init; }

    /// <summary>Whether an installed copy is still being merged. Until then the cells can be neither read nor trimmed into.</summary>
    public bool IsMerging { get; init; }

    /// <summary>Whether the cells are exactly those of <see cref="Base"/>: the store has lost nothing, and no cell is ahead.</summary>
    public bool IsSound { get; init; }

    /// <summary>Whether a <see cref="TidyCells"/> left work undone.</summary>
    public bool HasMore { get; init; }

    /// <summary>The copy that it has received so far.</summary>
    public StagedCopy? Copy { get; init; }
}

/// <summary>
/// A copy that a store receives beside its cells, in the order in which they were last changed. It holds committed history only, so it
/// outlasts attempts and holders.
/// </summary>
/// <param name="Id">Its name: epoch, a dot, attempt.</param>
/// <param name="IsFull">Whether it will replace the cells, and not only update them.</param>
/// <param name="Since">It needs no deletion up to here: the store has those, or gets nothing that was read before them.</param>
/// <param name="Cursor">It has every cell and record whose last change is at or before this position.</param>
/// <param name="Reach">It has nothing later than this position.</param>
/// <param name="Term">The term at <paramref name="Reach"/>.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StagedCopy(string Id, bool IsFull, long Since, long Cursor, long Reach, string Term);

/// <summary>What was last changed after a position, in that order, as of one moment.</summary>
/// <param name="Source">The store at that moment.</param>
/// <param name="UpTo">The page is complete up to this position; the last page ends at the store's base.</param>
/// <param name="Cells">Cells, deleted ones too, with their patches.</param>
/// <param name="Batches">Records.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChangePage(CellStanding Source, long UpTo, IReadOnlyList<StoredCell> Cells, IReadOnlyList<RecordBatch> Batches)
{
    public bool IsLast => UpTo >= Source.Base;
}

/// <summary>Makes an install complete a <see cref="StagedCopy"/>.</summary>
/// <param name="Copy">Its name.</param>
/// <param name="Horizon">The source's horizon.</param>
/// <param name="Lineage">The source's lineage.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CopyCompletion(string Copy, long Horizon, Lineage Lineage);
