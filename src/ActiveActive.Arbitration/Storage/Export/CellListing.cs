using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Lists the committed cells of a held group, in the order of their last changes.</summary>
/// <remarks>Positions are the same at every holder, so a listing goes on after a handover. What changes meanwhile comes again.</remarks>
internal sealed class CellListing(IStateHost engine, HeldGroup held)
{
    private const int MostCells = 256;
    private const int MostBytes = 4 << 20;

    /// <param name="after">0, then <see cref="ListedCells.UpTo"/>.</param>
    /// <exception cref="ActiveActiveException">The store does not answer, a cell is damaged, or the hold has ended.</exception>
    public async Task<ListedCells> ReadAsync(long after)
    {
        if (!engine.Format.IsTwo)
            throw new ConflictException("strong state is in format 1: run all sites together, with Strong:Format=2 in every silo.");
        var isInFlight = engine.Read(_ => held.Uncommitted > 0);
        // A write that was let in before the pause may yet be acknowledged.
        if (isInFlight && engine.Export.IsOn) await CellWriter.CommitWithoutStateAsync(engine, held, []).ConfigureAwait(false);

        var (start, untrimmed) = held.Tail.Places();
        return await (after < start ? ReadStoreAsync(after, untrimmed) : ReadTailAsync(after, untrimmed)).ConfigureAwait(false);
    }

    /// <summary>The stored form of one cell; empty if there is none.</summary>
    public async Task<ReadOnlyMemory<byte>> PeekAsync(string name) =>
        Whole(await engine.Cells.PeekAsync(held, name).ConfigureAwait(false)).Stored;

    private async Task<ListedCells> ReadStoreAsync(long after, Dictionary<string, long> untrimmed)
    {
        var (store, stop) = (engine.Stores.OwnCells!, held.OwnershipLost);
        // Cells that were written in format 1 have to be indexed first.
        for (var isIndexed = after > 0; !isIndexed;)
            isIndexed = (await store.ExecuteAsync(held.Group, held.Source, TidyCells.Nothing, stop).ConfigureAwait(false)
                ?? throw Refusal()).IsSettled;
        var page = await store.ReadChangesAsync(held.Group, held.Source, after, stop).ConfigureAwait(false);
        if (page is null || page.UpTo <= after) throw Refusal();
        var current = page.Cells.Where(cell => !cell.IsDeleted && untrimmed.GetValueOrDefault(cell.Name) <= cell.Place);
        return new([.. current.Select(Whole)], page.UpTo, IsLast: false);
    }

    private async Task<ListedCells> ReadTailAsync(long after, Dictionary<string, long> untrimmed)
    {
        var (cells, bytes) = (new List<ListedCell>(), 0);
        foreach (var (name, place) in untrimmed.Where(one => one.Value > after).OrderBy(one => one.Value).ToArray())
        {
            if (cells.Count == MostCells || bytes >= MostBytes) return new([.. cells], after, IsLast: false);
            var stored = await PeekAsync(name).ConfigureAwait(false);
            if (!stored.IsEmpty) cells.Add(new(name, stored));
            bytes += stored.Length;
            after = place;
        }

        return new([.. cells], after, IsLast: true);
    }

    private ListedCell Whole(StoredCell cell)
    {
        try
        {
            return new(cell.Name, cell.Whole().State);
        }
        catch (FormatException error)
        {
            throw engine.Cells.Unreadable(held.Group, cell.Name, error);
        }
    }

    private OwnerUnreachableException Refusal() => new($"the store does not list the cells of group {held.Group} now.");
}

/// <summary>A page of a <see cref="CellListing"/>.</summary>
[GenerateSerializer, Immutable, Alias("aa.ListedCells")]
internal sealed record ListedCells([property: Id(0)] ListedCell[] Cells, [property: Id(1)] long UpTo, [property: Id(2)] bool IsLast);

/// <summary>A cell as it is stored, with its envelope and any prepared state.</summary>
[GenerateSerializer, Immutable, Alias("aa.ListedCell")]
internal sealed record ListedCell([property: Id(0)] string Name, [property: Id(1)] ReadOnlyMemory<byte> Stored);
