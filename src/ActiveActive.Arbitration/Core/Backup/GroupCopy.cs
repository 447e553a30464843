using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// Follows a group's log while its cells are copied one by one, so together they give the group's state at one log position. A returning
/// store gets its copy the same way, but the holder does not know about this one.
/// </summary>
/// <remarks>
/// <para>A cell may be ahead of what was committed when copying began, but never ahead of the log when it is read. So applying every entry
/// after that start, in order, brings each cell to its state at the last entry.</para>
/// <para>Entries are trimmed once the cells have them. If one was trimmed unseen, or the cells were replaced because the store itself
/// received a copy, the group must be read again. So it must if it has turned to format 2, whose cells are not read the same way.</para>
/// </remarks>
internal sealed class GroupCopy
{
    private readonly List<LogEntry> _waiting = [];
    private string _generation = "";
    private string _life = "";
    private bool _hasCells;

    /// <summary>Entries up to here are taken or not needed; the next read must show later ones.</summary>
    public long Known { get; private set; }

    /// <summary>Bytes buffered until the cells have been read.</summary>
    public long WaitingBytes { get; private set; }

    /// <summary>Whether the cells are to be read, for the first time or again.</summary>
    public bool NeedsCells { get; private set; } = true;

    /// <summary>Whether the present reading allows for format 2.</summary>
    public bool IsFormatTwo { get; private set; }

    /// <summary>Begins: the cells are read from now on.</summary>
    public void Begin(LogLook look)
    {
        (_life, _generation, Known, _hasCells, NeedsCells) = (look.Life, look.Generation, look.Base, false, false);
        IsFormatTwo = look.IsFormatTwo;
        Drop();
    }

    /// <summary>All cells were read.</summary>
    /// <returns>The entries to apply on top.</returns>
    public IReadOnlyList<LogEntry> EndCells()
    {
        _hasCells = !NeedsCells;
        LogEntry[] entries = [.. _waiting];
        Drop();
        return entries;
    }

    /// <summary>Takes the committed entries of a read. The rest may still be replaced.</summary>
    /// <returns>The entries to apply on top of the copy.</returns>
    public IReadOnlyList<LogEntry> Take(LogLook look)
    {
        if (NeedsCells) return [];
        if (!Continues(look))
        {
            (NeedsCells, _hasCells) = (true, false);
            Drop();
            return [];
        }

        LogEntry[] entries = [.. look.Entries.Where(e => e.Sequence > Known && e.Sequence <= look.Committed)];
        if (entries.Length == 0) return entries;
        Known = entries[^1].Sequence;
        if (_hasCells) return entries;
        _waiting.AddRange(entries);
        WaitingBytes += entries.Sum(e => e.Body.Length);
        return [];
    }

    /// <summary>
    /// Whether this read completes the copy. The group is then as a holder taking over from this store at that moment would find it, with
    /// the whole log, committed or not.
    /// </summary>
    public bool IsCompleteWith(LogLook look) =>
        _hasCells && Continues(look) && (look.Entries.Count == 0 ? Known : look.Entries[^1].Sequence) >= look.Last;

    private bool Continues(LogLook look) =>
        look.Life == _life && look.Generation == _generation && !look.IsReceiving && look.Base <= Known
        && (IsFormatTwo || !look.IsFormatTwo);

    private void Drop()
    {
        _waiting.Clear();
        WaitingBytes = 0;
    }
}

/// <summary>A group's log at one moment.</summary>
/// <param name="Life">The store incarnation.</param>
/// <param name="Epoch">Its fence.</param>
/// <param name="Generation">Which cells lie beneath it.</param>
/// <param name="IsReceiving">Whether the store is getting or merging a copy: what it has is old.</param>
/// <param name="Base">Positions up to here are in the cells.</param>
/// <param name="Committed">The committed watermark.</param>
/// <param name="Last">The last position.</param>
/// <param name="Entries">Contiguous entries after the requested position; perhaps not all.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogLook(
    string Life, Epoch Epoch, string Generation, bool IsReceiving, long Base, long Committed, long Last, IReadOnlyList<LogEntry> Entries)
{
    /// <summary>Whether the group or one of the entries is in format 2.</summary>
    public bool IsFormatTwo { get; init; }

    /// <summary>Whether nothing was appended between two reads. A new holder may replace a tail with one of the same length.</summary>
    internal bool EndsAs(LogLook earlier) =>
        (Life, Epoch, Generation, Committed, Last) == (earlier.Life, earlier.Epoch, earlier.Generation, earlier.Committed, earlier.Last)
        && (Last == Committed || (Entries is [.., var now] && earlier.Entries is [.., var then] && now.Epoch == then.Epoch));

    /// <summary>Whether the log has further entries.</summary>
    internal bool IsCutShort(long known) => (Entries.Count == 0 ? Math.Max(known, Base) : Entries[^1].Sequence) < Last;
}
