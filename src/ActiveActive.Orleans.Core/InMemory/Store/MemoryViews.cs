using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Silo.InMemory;

/// <inheritdoc cref="IViewStore"/>
internal sealed class MemoryViews(MemorySession store) : IViewStore
{
    public bool IsKeptOnDemand => true;

    public IViewTable Open(ViewDefinition view) => new MemoryView(store, view, TimeProvider.System);

    public ValueTask DisposeAsync() => store.DisposeAsync();
}

/// <summary>One silo's own rows of a view. Each round writes them all, and need not wait for logs to be trimmed.</summary>
internal sealed class MemoryView(MemorySession store, ViewDefinition view, TimeProvider time) : IViewTable
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<Guid, (string Name, JsonNode State)> _rows = [];
    private volatile ViewStanding _standing = new(default, AsOf: null, Shape: [], Trouble: null);

    public Task<ViewRound?> BeginAsync(CancellationToken cancellationToken) => Task.FromResult<ViewRound?>(new("", time.GetUtcNow()));

    public Task<IReadOnlyList<GroupHead>> ReadHeadsAsync(CancellationToken cancellationToken) => store.ReadAsync<IReadOnlyList<GroupHead>>(
        data => data.Strong.Groups.Select((id, group) => new GroupHead(
            id.Value, data.Strong.Mark, group.Log.Committed, group.Log.Last,
            group.Log.Last > group.Log.Committed && group.Log.Entries[^1].Epoch != group.Log.FenceEpoch)),
        cancellationToken);

    public async Task<IReadOnlyList<ChangedState>> ReadChangesAsync(Guid after, CancellationToken cancellationToken)
    {
        if (after != Guid.Empty) return [];
        var states = await store.ReadAsync(
            data => view.Source.IsStrong ? [.. data.Strong.Groups.Select(CellsOf).SelectMany(cells => cells)] : GrainsOf(data.Replicated),
            cancellationToken).ConfigureAwait(false);
        lock (_gate) return [.. states.UnionBy(_rows.Values.Select(gone => Changed(gone.Name, 0, 0, default)), state => state.Id)];
    }

    public Task WriteAsync(ViewRound round, IReadOnlyList<ViewRow> rows, CancellationToken cancellationToken)
    {
        lock (_gate)
            foreach (var row in rows)
            {
                if (row.Json is null) _rows.Remove(row.Of.Id);
                else _rows[row.Of.Id] = (row.Of.Name, JsonNode.Parse(row.Json)!);
            }

        return Task.CompletedTask;
    }

    public Task EndAsync(ViewRound round, bool isWhole, DateTimeOffset? asOf, string? trouble, CancellationToken cancellationToken)
    {
        _standing = new(default, new[] { asOf, _standing.AsOf }.Max(), isWhole ? view.Shape : _standing.Shape, trouble);
        return Task.CompletedTask;
    }

    /// <summary>It ends with the store's data, as it would in a database.</summary>
    public Task<ViewStanding> ReadStandingAsync(CancellationToken cancellationToken) => store.ReadAsync(
        data => _standing with { Now = time.GetUtcNow(), AsOf = _standing.AsOf >= data.Created ? _standing.AsOf : null },
        cancellationToken);

    public Task<List<(Guid Id, string Name)>> FindAsync(ViewFilter filter, Guid after, int most, CancellationToken cancellationToken)
    {
        lock (_gate)
            return Task.FromResult<List<(Guid, string)>>(
                [.. _rows.Where(row => row.Key > after && filter.Matches(row.Value.State)).Take(most).Select(
                    row => (row.Key, row.Value.Name))]);
    }

    private static ChangedState Changed(string name, int group, long version, ReadOnlyMemory<byte> state) =>
        new(new(SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, 16), bigEndian: true), name, group, version, state, []);

    private bool Shows(string name) => view.Source.KeyIn(name) is not null;

    private ChangedState[] CellsOf(GroupId id, StoredGroup group)
    {
        var cells = group.Current.Cells.Where(cell => Shows(cell.Key)).ToDictionary();
        foreach (var entry in group.Log.Entries.Where(entry => entry.Sequence <= group.Log.Committed))
            if (CommitBody.Decode(entry.Body) is var body && Shows(body.Cell))
                cells[body.Cell] = cells.GetValueOrDefault(body.Cell, StoredCell.None(body.Cell)).After(entry.Sequence, body);
        return [.. cells.Values.Select(cell => Changed(cell.Name, id.Value, cell.Place, cell.State) with { Patches = cell.Patches })];
    }

    private ChangedState[] GrainsOf(ReplicatedTables tables) =>
    [
        .. from grain in tables.Grains
           where Shows(grain.Key)
           let record = grain.Value.Read(GrainPart.State)
           select Changed(grain.Key, 0, record.Version, record.State) with { Form = (record.Schema, record.Digest) },
    ];
}
