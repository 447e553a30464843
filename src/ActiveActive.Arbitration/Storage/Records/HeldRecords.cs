using Orleans.Storage;

namespace ActiveActive.Arbitration;

/// <summary>The records of a group that this silo holds. They end with that hold.</summary>
internal sealed class HeldRecords(IStateHost engine, HeldGroup held, GrainRecords? within = null) : GrainRecords
{
    private StatesByName<StrongCell> _cells;
    private Dictionary<string, long>? _openedAt;
    private bool _isOver;

    public override HeldGroup Held => held;

    public override bool AreGone => _isOver || held.IsClosed;

    /// <summary>Whether its user has ETags from before a handover or a migration.</summary>
    public bool Resumes { private get; init; }

    private bool HasEnded => _isOver || within?.AreGone == true;

    public override Task<RecordAnswer> RunAsync(RecordRequest request) =>
        request is { Verb: RecordVerb.Write, IsAside: false, Decided: null } && _cells.TryGetValue(request.Cell, out var cell)
        && !cell.IsInDoubt && cell.IsServed && !HasEnded
            ? WriteAsync(request, cell)
            : OpenAndRunAsync(request);

    /// <summary>Commits a function of the stored form, whoever else is writing it.</summary>
    public async Task<bool> ChangeAsync(string cell, Func<ReadOnlyMemory<byte>, byte[]> change) =>
        await (await OpenAsync(cell, takesPart: false)).RunAsync(new BytesChange(pending => change(pending)), CancellationToken.None);

    public override void Dispose()
    {
        _isOver = true;
        foreach (var cell in _cells.Values) cell.Release();
        _cells = default;
    }

    /// <summary>Events are the holder's business.</summary>
    private static RecordAnswer AnswerOf(PreparedState prepared, StrongCell cell)
    {
        var (before, after) = (Envelope.Open(prepared.Before), Envelope.Open(prepared.After));
        return new(new(cell.LastWrite.Index, before.State), before.Envelope.Receipts)
        {
            Prepared = (prepared with { Before = default, After = after.Envelope.WithoutEvents.Around(after.State) }).Encode(),
        };
    }

    private static InconsistentStateException Stale(RecordRequest request, StrongCell cell) =>
        new($"the state {cell.Name} has changed since it was read.", cell.ETagOf(cell.LastWrite.Index, cell.Committed), request.ETag);

    private async Task<RecordAnswer> OpenAndRunAsync(RecordRequest request)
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
            case RecordVerb.Write or RecordVerb.Seed:
                return await WriteAsync(request, cell);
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
        return new(new(index, request.Writes ? default : bytes), cell.Envelope.Receipts);
    }

    private Task<RecordAnswer> WriteAsync(RecordRequest request, StrongCell cell) => held.FindInherited(request.WriteId) is { } written
        ? Task.FromResult(new RecordAnswer(new(written, default), cell.Envelope.Receipts))
        : cell.RunAsync(
            new Write(this, request) { WriteId = request.WriteId, Envelope = request.Envelope, Kept = request.Kept },
            CancellationToken.None);

    private bool Fits(RecordRequest write, StrongCell cell, ReadOnlyMemory<byte> pending)
    {
        if (write.Replaces is { } digest) return digest == StateRecord.DigestOf(pending);
        if (write.ETag == StateRecord.AnyETag) return true;

        // Nobody can know the ETag of an earlier write in the same batch.
        var (index, committed) = cell.LastWrite;
        if (!pending.Equals(committed)) return false;
        var (stored, given) = (cell.ETagOf(index, committed), write.ETag is "" ? null : write.ETag);

        // An entry that only drops events or repairs a store keeps the index in memory, but not once the cell is loaded again.
        return stored == given
            || (_openedAt?.GetValueOrDefault(cell.Name) == index && StateRecord.DigestIn(stored) == StateRecord.DigestIn(given));
    }

    private byte[] Draft(RecordRequest prepare, StrongCell cell, ReadOnlyMemory<byte> stored)
    {
        var (state, envelope) = Envelope.Open(stored);
        if (!Fits(prepare, cell, state)) throw Stale(prepare, cell);
        envelope = envelope.With(prepare.Envelope);
        return envelope.Exceeds(cell.Name, prepare.Bytes.Length, engine.Format.MaxStateBytes, engine.Format.StateLimit) is { } refusal
            ? throw refusal
            : envelope.Around(prepare.Bytes).ToArray();
    }

    private async ValueTask<StrongCell> OpenAsync(string name, bool takesPart)
    {
        if (!_cells.TryGetValue(name, out var cell))
        {
            cell = await engine.Cells.AttachAsync(held.Group, name);
            if (AreGone || !_cells.TryAdd(name, cell)) cell.Release();
            else if (Resumes) (_openedAt ??= [])[name] = cell.LastWrite.Index;
        }

        // It may have been transactional in the application's previous version.
        if (!takesPart && cell.IsInDoubt) await cell.Participant.WhenCertainAsync();
        if (!engine.Serves(held) && !await engine.WaitAsync(held)) throw engine.Locator.Refusal(held.Group);
        return HasEnded ? throw Ended(name) : cell;
    }

    /// <summary>A write or a seed.</summary>
    private sealed class Write(HeldRecords records, RecordRequest request) : CellOperation<RecordAnswer>
    {
        public override Exception? Apply(CellBatch batch) =>
            request.Verb == RecordVerb.Seed ? batch.IsBlank ? batch.Put(request.Bytes, this) : null
            : records.Fits(request, batch.Cell, batch.State) ? batch.Put(request.Bytes, this)
            : Stale(request, batch.Cell);

        protected override RecordAnswer ResultIn(StrongCell cell)
        {
            var (index, bytes) = cell.LastWrite;
            return new(new(index, request.Verb == RecordVerb.Seed ? bytes : default), cell.Envelope.Receipts)
            {
                ETag = request is { Verb: RecordVerb.Write, ETag: not StateRecord.AnyETag } ? cell.ETagOf(index, request.Bytes) : null,
            };
        }
    }
}
