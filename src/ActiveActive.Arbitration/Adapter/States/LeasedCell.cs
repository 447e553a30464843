using Orleans.Storage;

namespace ActiveActive.Arbitration;

/// <summary>
/// An activation's copy of one state that only it writes, with that state's locks. Both outlive a handover within the site. The holder's
/// cell stores what is prepared here, and hears of the decision with the next request. Used in the activation's turns.
/// </summary>
internal sealed class LeasedCell : IParticipantCell
{
    private readonly ActivationLease _lease;
    private readonly ParticipantContext _participants;
    private readonly Queue<Write> _writes = [];
    private (Guid Attempt, bool IsCommitted)? _decided;
    private Task _settling = Task.CompletedTask;
    private bool _isCommitting;

    public LeasedCell(string name, RecordAnswer loaded, ActivationLease lease, ParticipantContext participants)
    {
        (Name, Record, Receipts, _lease, _participants) = (name, loaded.Record, new([], loaded.Receipts), lease, participants);
        if (PreparedState.TryDecode(loaded.Prepared) is { } prepared)
            (ParticipantIfAny, _decided) = (new(this, participants, prepared, isBeingWritten: false), (prepared.Attempt, false));
    }

    public string Name { get; }

    /// <summary>As committed.</summary>
    public StateRecord Record { get; private set; }

    public Envelope Receipts { get; private set; }

    public int Queued => _writes.Count;

    public bool IsWriting => _isCommitting || !_settling.IsCompleted;

    public Participant Participant => ParticipantIfAny ??= new(this, _participants, found: null, isBeingWritten: false);

    public Participant? ParticipantIfAny { get; private set; }

    public ReadOnlyMemory<byte> Committed => Receipts.Around(Record.Bytes);

    public bool IsServed => _lease.MayRead;

    public CancellationToken OwnershipLost => _lease.OwnershipLost;

    public ActiveActiveException Refusal() => _lease.Refusal();

    /// <summary>Commits a state, after those before it.</summary>
    public Task WriteAsync(byte[] state, Envelope envelope)
    {
        if (!_isCommitting) return CommitAsync(state, envelope, isFirst: true);
        var write = new Write(state, envelope);
        _writes.Enqueue(write);
        return write.Task;
    }

    public void Adopt(ReadOnlyMemory<byte> state)
    {
        var (bytes, envelope) = Envelope.Open(state);
        (Record, Receipts, _decided) = (Record with { Bytes = bytes }, envelope.WithoutEvents, (ParticipantIfAny!.Prepared!.Attempt, true));

        // The holder delivers them once it knows.
        if (envelope.Events is not []) RewriteAsync().Ignore();
    }

    public async Task StoreAsync(PreparedState prepared)
    {
        var (state, envelope) = Envelope.Open(prepared.After);
        try
        {
            var request = Replacing(RecordVerb.Prepare, state, envelope);
            await _lease.Records.RunAsync(request with { Prepares = (prepared.Attempt, prepared.Coordinator), Decided = _decided });
            _decided = (prepared.Attempt, false);
        }
        catch (InconsistentStateException)
        {
            throw GiveUp();
        }
    }

    public Task RewriteAsync() => _settling.IsCompleted ? _settling = SettleAsync() : _settling;

    private async Task SettleAsync()
    {
        await Task.Yield(); // not within the participant's lock
        try
        {
            await Participant.BeginWriteAsync();
        }
        catch (ActiveActiveException)
        {
            Participant.EndWrite(isStored: false);
            throw;
        }

        try
        {
            if (_decided is not null) await _lease.Records.RunAsync(new(RecordVerb.Settle, Name) { Decided = _decided });
            _decided = null;
        }
        finally
        {
            Participant.EndWrite(isStored: _decided is null);
        }
    }

    private async Task CommitAsync(byte[] state, Envelope envelope, bool isFirst)
    {
        _isCommitting = true;
        try
        {
            var answer = await _lease.Records.RunAsync(Replacing(RecordVerb.Write, state, envelope));
            Record = new(answer.Record.Index, state);
            if (answer.Receipts != Receipts.Receipts) Receipts = new([], answer.Receipts);
        }
        catch (InconsistentStateException)
        {
            throw GiveUp();
        }
        finally
        {
            if (isFirst) _ = CommitQueuedAsync();
        }
    }

    private async Task CommitQueuedAsync()
    {
        while (_writes.TryDequeue(out var first))
        {
            // Of whole states only the last need be stored.
            List<Write> batch = [first];
            while (first.Envelope.IsEmpty && _writes.TryPeek(out var next) && next.Envelope.IsEmpty) batch.Add(_writes.Dequeue());
            var commit = CommitAsync(batch[^1].State, first.Envelope, isFirst: false);
            await commit.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            foreach (var write in batch) write.SetFromTask(commit);
        }

        _isCommitting = false;
    }

    private RecordRequest Replacing(RecordVerb verb, ReadOnlyMemory<byte> state, Envelope envelope) =>
        new(verb, Name) { Bytes = state, Envelope = envelope, Replaces = StateRecord.DigestOf(Record.Bytes) };

    private ConflictException GiveUp()
    {
        _lease.GiveUp();
        return new($"the state {Name} was written through a storage provider while its grain was active.");
    }

    private sealed class Write(byte[] state, Envelope envelope) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public byte[] State => state;

        public Envelope Envelope => envelope;
    }
}
