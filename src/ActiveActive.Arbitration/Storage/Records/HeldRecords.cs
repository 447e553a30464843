using Orleans.Storage;

namespace ActiveActive.Arbitration;

/// <summary>The records of a group under one lease, kept in memory until this is disposed of. Used in one activation's turns.</summary>
/// <param name="engine">The engine.</param>
/// <param name="lease">The activation's.</param>
/// <param name="within">Records with whose end these end at the latest.</param>
internal sealed class HeldRecords(OwnershipEngine engine, IHoldLease lease, HeldRecords? within = null) : IStateRecords, IDisposable
{
    private readonly Dictionary<string, StrongCell<Opaque>> _cells = [];
    private int _writes;
    private bool _isOver;

    public bool IsWriting => _writes > 0;

    /// <summary>The states of which nothing is left to import, by name.</summary>
    public HashSet<string> Imported => field ??= [];

    public bool HasState => _cells.Values.Any(cell => StorageForms.HasState(RecordOf(cell).Bytes.Span));

    public bool Has(Receipt receipt) => _cells.Values.Any(cell => cell.Envelope.Has(receipt));

    /// <inheritdoc/>
    public async Task<StateRecord> ReadAsync(string cell) => RecordOf(await OpenAsync(cell));

    /// <inheritdoc/>
    public Task<string?> WriteAsync(string cell, byte[] bytes, string? eTag) => WriteAsync(cell, bytes, eTag, envelope: null);

    /// <summary>The same, with events or receipts.</summary>
    public async Task<string?> WriteAsync(string cell, byte[] bytes, string? eTag, Envelope? envelope)
    {
        var written = await StoreAsync(cell, envelope, (committed, pending) =>
            // Nobody can know the ETag of an earlier write in the same batch.
            eTag == StateRecord.AnyETag || (pending.Equals(committed.Bytes) && committed.ETag == (eTag is "" ? null : eTag))
                ? bytes
                : throw new InconsistentStateException($"the state {cell} has changed since it was read.", committed.ETag, eTag));
        return (written with { Bytes = bytes }).ETag;
    }

    /// <inheritdoc/>
    public async Task<StateRecord> SeedAsync(string cell, byte[] bytes)
    {
        try
        {
            return await StoreAsync(cell, null, (_, pending) => pending.IsEmpty ? bytes : throw new InconsistentStateException());
        }
        catch (InconsistentStateException)
        {
            return await ReadAsync(cell);
        }
    }

    /// <summary>Commits a function of the stored form, whoever else is writing it.</summary>
    public Task<StateRecord> ChangeAsync(string cell, Func<ReadOnlyMemory<byte>, byte[]> change) =>
        StoreAsync(cell, null, (_, pending) => change(pending));

    /// <inheritdoc/>
    public void Dispose()
    {
        _isOver = true;
        foreach (var cell in _cells.Values) engine.Cells.Detach(cell);
        _cells.Clear();
    }

    private static StateRecord RecordOf(StrongCell<Opaque> cell)
    {
        var (index, bytes) = cell.LastWrite;
        return new(index, bytes);
    }

    private async Task<StateRecord> StoreAsync(string name, Envelope? envelope, Func<StateRecord, ReadOnlyMemory<byte>, byte[]> next)
    {
        _writes++;
        try
        {
            var cell = await OpenAsync(name);
            RequireActive(name);
            var write = StrongOperation<Opaque>.Storing(pending => next(RecordOf(cell), pending));
            await cell.RunAsync(write.With(envelope ?? Envelope.None), CancellationToken.None);
            return RecordOf(cell);
        }
        finally
        {
            _writes--;
        }
    }

    private async ValueTask<StrongCell<Opaque>> OpenAsync(string name)
    {
        if (!_cells.TryGetValue(name, out var cell))
        {
            cell = await engine.Cells.AttachAsync<Opaque>(lease.Held.Group, name, Opaque.Codec);
            if (_isOver || !_cells.TryAdd(name, cell)) engine.Cells.Detach(cell);
        }

        // It may have been transactional in the application's previous version.
        if (cell.IsInDoubt) await cell.Participant.WhenCertainAsync();
        await lease.RequireAsync();
        RequireActive(name);
        return cell;
    }

    private void RequireActive(string name)
    {
        within?.RequireActive(name);
        if (_isOver) throw new OwnerUnreachableException($"the activation that had {name} has ended: call the grain again.");
    }

    /// <summary>The value of a cell whose bytes only a provider's serializer understands.</summary>
    public sealed class Opaque : IStrongStateCodec
    {
        public static Opaque Codec { get; } = new();

        public byte[] Encode<T>(T value) => throw new NotSupportedException("such a cell is only given its stored form.");

        public T Decode<T>(ReadOnlyMemory<byte> bytes) => (T)(object)this;
    }
}

/// <summary>The right to use the cells of one hold.</summary>
internal interface IHoldLease
{
    HeldGroup Held { get; }

    /// <summary>Waits a short while until the hold is served; throws, known not applied, if it is not.</summary>
    ValueTask RequireAsync();
}
