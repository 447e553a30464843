using Orleans.Storage;

namespace ActiveActive.Arbitration;

/// <summary>The records of a group that this silo holds. They end with that hold.</summary>
internal sealed class HeldRecords(OwnershipEngine engine, HeldGroup held, GrainRecords? within = null) : GrainRecords
{
    private StatesByName<StrongCell<Opaque>> _cells;
    private Dictionary<string, long>? _openedAt;
    private bool _isOver;

    public override HeldGroup Held => held;

    public override bool AreGone => _isOver || held.IsClosed;

    /// <summary>Whether its user has ETags from before a handover or a migration.</summary>
    public bool Resumes { private get; init; }

    public override async Task<RecordAnswer> RunAsync(RecordRequest request)
    {
        if (request.IsAside)
        {
            using var aside = new HeldRecords(engine, held, this);
            return await aside.RunAsync(request with { IsAside = false });
        }

        var cell = await OpenAsync(request.Cell, takesPart: request.Verb >= RecordVerb.Load);
        if (request.Decided is var (attempt, isCommitted)) cell.ParticipantIfAny?.Learn(attempt, isCommitted);
        switch (request.Verb)
        {
            case RecordVerb.Write when held.FindInherited(request.WriteId) is { } written:
                return new(new(written, default), cell.Envelope.Receipts);
            case RecordVerb.Write:
                await StoreAsync(cell, request.Envelope, pending =>
                    Fits(request, cell, pending) ? request.Bytes : throw Stale(request, cell), request.WriteId);
                break;
            case RecordVerb.Seed:
                await SeedAsync(cell, request.Bytes);
                break;
            case RecordVerb.Prepare:
                await cell.Participant.PrepareAsync(
                    request.Prepares.Attempt, request.Prepares.Coordinator, stored => Draft(request, cell, stored));
                break;
            case RecordVerb.Load when cell.ParticipantIfAny?.Prepared is { } prepared:
                return AnswerOf(prepared, cell);
            case RecordVerb.Load or RecordVerb.Settle when cell.IsStoredAsPrepared:
                await cell.RewriteAsync();
                break;
        }

        var (index, bytes) = cell.LastWrite;
        return new(new(index, request is { Writes: true, Verb: not RecordVerb.Seed } ? default : bytes), cell.Envelope.Receipts)
        {
            ETag = request is { Verb: RecordVerb.Write, ETag: not StateRecord.AnyETag } ? cell.ETagOf(new(index, request.Bytes)) : null,
        };
    }

    /// <summary>Commits a function of the stored form, whoever else is writing it.</summary>
    public async Task<bool> ChangeAsync(string cell, Func<ReadOnlyMemory<byte>, byte[]> change) =>
        await StoreAsync(await OpenAsync(cell, takesPart: false), Envelope.None, pending => change(pending));

    public override void Dispose()
    {
        _isOver = true;
        foreach (var cell in _cells.Values) engine.Cells.Detach(cell);
        _cells = default;
    }

    private static StateRecord RecordOf(StrongCell<Opaque> cell)
    {
        var (index, bytes) = cell.LastWrite;
        return new(index, bytes);
    }

    /// <summary>Events are the holder's business.</summary>
    private static RecordAnswer AnswerOf(PreparedState prepared, StrongCell<Opaque> cell)
    {
        var (before, after) = (Envelope.Open(prepared.Before), Envelope.Open(prepared.After));
        return new(new(cell.LastWrite.Index, before.State), before.Envelope.Receipts)
        {
            Prepared = (prepared with { Before = default, After = after.Envelope.WithoutEvents.Around(after.State) }).Encode(),
        };
    }

    private static InconsistentStateException Stale(RecordRequest request, StrongCell<Opaque> cell) =>
        new($"the state {cell.Name} has changed since it was read.", RecordOf(cell).ETag, request.ETag);

    private bool Fits(RecordRequest write, StrongCell<Opaque> cell, ReadOnlyMemory<byte> pending)
    {
        if (write.Replaces is { } digest) return digest == StateRecord.DigestOf(pending);
        if (write.ETag == StateRecord.AnyETag) return true;

        // Nobody can know the ETag of an earlier write in the same batch.
        var committed = RecordOf(cell);
        if (!pending.Equals(committed.Bytes)) return false;
        var (stored, given) = (cell.ETagOf(committed), write.ETag is "" ? null : write.ETag);

        // An entry that only drops events or repairs a store keeps the index in memory, but not once the cell is loaded again.
        return stored == given
            || (_openedAt?.GetValueOrDefault(cell.Name) == committed.Index && StateRecord.DigestIn(stored) == StateRecord.DigestIn(given));
    }

    private byte[] Draft(RecordRequest prepare, StrongCell<Opaque> cell, ReadOnlyMemory<byte> stored)
    {
        var (state, envelope) = Envelope.Open(stored);
        if (!Fits(prepare, cell, state)) throw Stale(prepare, cell);
        envelope = envelope.With(prepare.Envelope);
        return envelope.Exceeds(cell.Name, prepare.Bytes.Length, engine.Format.MaxStateBytes, engine.Format.StateLimit) is { } refusal
            ? throw refusal
            : envelope.Around(prepare.Bytes).ToArray();
    }

    private async Task SeedAsync(StrongCell<Opaque> cell, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await StoreAsync(cell, Envelope.None, pending => pending.IsEmpty ? bytes : throw new InconsistentStateException());
        }
        catch (InconsistentStateException)
        {
            // The state that is there is the answer.
        }
    }

    private Task<bool> StoreAsync(
        StrongCell<Opaque> cell, Envelope envelope, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> next, OperationId writeId = default)
    {
        RequireActive(cell.Name);
        return cell.RunAsync(StrongOperation<Opaque>.Storing(next, writeId: writeId).With(envelope), CancellationToken.None);
    }

    private async ValueTask<StrongCell<Opaque>> OpenAsync(string name, bool takesPart)
    {
        if (!_cells.TryGetValue(name, out var cell))
        {
            cell = await engine.Cells.AttachAsync<Opaque>(held.Group, name, Opaque.Codec);
            if (AreGone || !_cells.TryAdd(name, cell)) engine.Cells.Detach(cell);
            else if (Resumes) (_openedAt ??= [])[name] = cell.LastWrite.Index;
        }

        // It may have been transactional in the application's previous version.
        if (!takesPart && cell.IsInDoubt) await cell.Participant.WhenCertainAsync();
        if (!engine.Serves(held) && !await engine.WaitAsync(held)) throw engine.Locator.Refusal(held.Group);
        RequireActive(name);
        return cell;
    }

    private void RequireActive(string name)
    {
        if (_isOver || within?.AreGone == true) throw Ended(name);
    }

    /// <summary>The value of a cell whose bytes only a provider's serializer understands.</summary>
    public sealed class Opaque : IStrongStateCodec
    {
        public static Opaque Codec { get; } = new();

        public byte[] Encode<T>(T value) => throw new NotSupportedException("such a cell is only given its stored form.");

        public T Decode<T>(ReadOnlyMemory<byte> bytes) => (T)(object)this;
    }
}
