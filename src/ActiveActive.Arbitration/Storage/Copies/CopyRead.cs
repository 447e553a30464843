using System.Buffers;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>A holder's question to one store of its group: a page of changes, or some cells and results.</summary>
/// <param name="Group">The group.</param>
/// <param name="Holder">Who asks, and which incarnation it means.</param>
/// <param name="Least">How far the store should bring its cells first, as far as it may.</param>
internal sealed record CopyRead(GroupId Group, StoreHolder Holder, long Least)
{
    private const byte Version = 1;

    /// <summary>Asks for the page after this position; negative for <see cref="Names"/> and <see cref="Keys"/>.</summary>
    public long After { get; init; } = -1;

    /// <summary>Whether a page may leave out all but the names of its cells.</summary>
    public bool OnlyNames { get; init; }

    public IReadOnlyList<string> Names { get; init; } = [];

    public IReadOnlyList<UInt128> Keys { get; init; } = [];

    /// <exception cref="FormatException">It is none.</exception>
    public static CopyRead Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new BodyReader(bytes);
        if (reader.Byte() != Version || reader.Short() is not (< StrongGroups.Max and var group))
            throw new FormatException("it has another version, or names no group.");
        var read = new CopyRead(new(group), new(reader.Text(), new(reader.Long()), reader.Text()), reader.Long())
        {
            After = reader.Long(), OnlyNames = reader.Flag(),
        };
        var names = new string[reader.Count(least: 2)];
        for (var i = 0; i < names.Length; i++) names[i] = reader.Text();
        var keys = new UInt128[reader.Count(StoredRecord.KeyBytes)];
        for (var i = 0; i < keys.Length; i++) keys[i] = reader.Key();
        reader.RequireEnd();
        return read with { Names = names, Keys = keys };
    }

    public byte[] Encode()
    {
        var writer = new FieldWriter().Byte(Version).Short(Group.Value).Text(Holder.Incarnation).Long(Holder.Epoch.Value).Text(Holder.Nonce)
            .Long(Least).Long(After).Byte(Convert.ToByte(OnlyNames));
        return writer.Each(Names, writer.Text).Each(Keys, key => writer.Raw(StoredRecord.Encode(key))).ToArray();
    }

    /// <returns>What the store has at the base that the answer names; null if it cannot say now.</returns>
    /// <exception cref="StoreException">It does not answer.</exception>
    public async Task<ChangePage?> RunAsync(IStrongStore store, CancellationToken cancellationToken)
    {
        var answer = await ReadAsync(store, cancellationToken).ConfigureAwait(false);
        if (answer?.Source.Base >= Least) return answer;
        // It also sets the fence of a holder that has not written yet.
        var trim =
            new StoreRequest(1, StoreRequestKind.Trim, Holder.Epoch, Holder.Nonce) { StoreIncarnation = Holder.Incarnation, Trim = Least };
        await store.ExecuteAsync(Group, trim, cancellationToken).ConfigureAwait(false);
        return await ReadAsync(store, cancellationToken).ConfigureAwait(false);
    }

    private async Task<ChangePage?> ReadAsync(IStrongStore store, CancellationToken cancellationToken)
    {
        var cells = (ICellReader)store;
        if (After >= 0 && await cells.ReadChangesAsync(Group, Holder, After, cancellationToken).ConfigureAwait(false) is { } page)
            return OnlyNames ? page with { Cells = [.. page.Cells.Select(cell => StoredCell.None(cell.Name))], Batches = [] }
                : page with { Cells = [.. page.Cells.Select(cell => cell with { Results = [] })] };
        if (await cells.DescribeAsync(Group, Holder, cancellationToken).ConfigureAwait(false) is not { } standing) return null;
        // A group that was never written to has no format yet.
        if (After >= 0) return standing.Base == 0 ? new(standing, 0, [], []) : null;
        var found =
            await Task.WhenAll(Names.Select(name => ReadCellAsync(store, name, standing.Base, cancellationToken))).ConfigureAwait(false);
        var records = Keys is [] ? [] : await cells.ReadRecordsAsync(Group, Holder, Keys, cancellationToken).ConfigureAwait(false);
        return found.Contains(null) || records is null
            || (await cells.DescribeAsync(Group, Holder, cancellationToken).ConfigureAwait(false))?.Base != standing.Base
            ? null : new(standing, 0, found!, [new(0, records)]);
    }

    private async Task<StoredCell?> ReadCellAsync(IStrongStore store, string name, long place, CancellationToken cancellationToken)
    {
        try
        {
            return await store.ReadCellAsync(Group, Holder, name, cancellationToken).ConfigureAwait(false) is { } cell
                ? cell with { Results = [] } : null;
        }
        catch (FormatException)
        {
            // An empty patch fits no state.
            return StoredCell.None(name) with { Place = place, Patches = [default] };
        }
    }
}
