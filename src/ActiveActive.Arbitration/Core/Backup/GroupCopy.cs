namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// Follows the log of one group while its cells are copied one after the other, so that together they give the group as it was at one
/// place of the log. It is how a store that returns gets its copy, but for the holder, who does not know of this one.
/// </summary>
/// <remarks>
/// <para>A cell may hold more than was committed when the copying began, and never more than is in the log when it is read. So whoever puts
/// every entry behind that beginning on top, in order, has each cell as it is at the last of them.</para>
/// <para>Entries leave the log when the cells have them. Where one left it unseen, or the cells became others because the store got a copy
/// itself, the group is to be read again. Nothing that was copied before does any harm: it is older.</para>
/// </remarks>
internal sealed class GroupCopy
{
    private readonly List<LogEntry> _waiting = [];
    private string _generation = "";
    private string _life = "";
    private bool _hasCells;

    /// <summary>Entries up to here are not needed, or were taken; a look has to show those behind it.</summary>
    public long Known { get; private set; }

    /// <summary>Bytes that wait in memory for the cells to be read.</summary>
    public long WaitingBytes { get; private set; }

    /// <summary>Whether the cells are to be read, for the first time or again.</summary>
    public bool NeedsCells { get; private set; } = true;

    /// <summary>Begins: the cells are read from now on.</summary>
    public void Begin(LogLook look)
    {
        (_life, _generation, Known, _hasCells, NeedsCells) = (look.Life, look.Generation, look.Base, false, false);
        Drop();
    }

    /// <summary>All cells were read.</summary>
    /// <returns>What belongs on top of them.</returns>
    public IReadOnlyList<LogEntry> EndCells()
    {
        _hasCells = !NeedsCells;
        LogEntry[] entries = [.. _waiting];
        Drop();
        return entries;
    }

    /// <summary>Takes the committed entries of a read. The rest may still be replaced.</summary>
    /// <returns>What belongs on top of what was copied.</returns>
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
    /// Whether the copy is complete with this look: then the group is as it would be for who took it over from this store at that moment,
    /// with everything that the log has, committed or not.
    /// </summary>
    public bool IsCompleteWith(LogLook look) =>
        _hasCells && Continues(look) && (look.Entries.Count == 0 ? Known : look.Entries[^1].Sequence) >= look.Last;

    private bool Continues(LogLook look) =>
        look.Life == _life && look.Generation == _generation && !look.IsReceiving && look.Base <= Known;

    private void Drop()
    {
        _waiting.Clear();
        WaitingBytes = 0;
    }
}

/// <summary>A group's log at one moment.</summary>
/// <param name="Life">The life of the store it is of.</param>
/// <param name="Epoch">Its fence.</param>
/// <param name="Generation">Which cells lie beneath it.</param>
/// <param name="IsReceiving">Whether the store is getting a copy: what it has is old.</param>
/// <param name="Base">Places up to here are in the cells.</param>
/// <param name="Committed">The committed watermark.</param>
/// <param name="Last">The last place.</param>
/// <param name="Entries">The entries behind the place that was asked for, without a gap; perhaps not all.</param>
internal sealed record LogLook(
    string Life, Epoch Epoch, string Generation, bool IsReceiving, long Base, long Committed, long Last, IReadOnlyList<LogEntry> Entries);
