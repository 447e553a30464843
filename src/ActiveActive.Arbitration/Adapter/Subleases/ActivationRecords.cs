using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// One activation's records, at whichever silo of the site holds its group. A request that meets a handover or a takeover goes on to the
/// next holder. Used in the activation's turns.
/// </summary>
internal sealed class ActivationRecords(ActivationLease lease, CellLoader cells, HolderLink holders) : GrainRecords
{
    private volatile HeldRecords? _here;
    private Action? _whenWritten;
    private StatesByName<bool> _imported;
    private int _writes;
    private bool _isOver;

    public override HeldGroup Held => lease.Held;

    public override bool AreGone => _isOver || lease.IsLost;

    public bool IsWriting => _writes > 0;

    /// <summary>Whether it has read or written a state that exists.</summary>
    public bool HasState { get; private set; }

    /// <summary>The latest of each group, in any of its states.</summary>
    public Envelope Receipts { get; set; } = Envelope.None;

    public override async Task<RecordAnswer> RunAsync(RecordRequest request)
    {
        if (request.Writes)
        {
            _writes++;
            lease.OnWrite();
        }

        OutcomeUnknownException? unanswered = null;
        try
        {
            for (var (tries, until) = (1, default(MonotonicTime?)); ; tries++)
            {
                var holder = _isOver ? throw Ended(request.Cell) : await lease.RequireAsync();
                if (holder.Held is null && request is { Verb: RecordVerb.Write, WriteId.IsNone: true })
                    request = request with { WriteId = holders.NextWriteId() };
                try
                {
                    return Note(request, await SendAsync(holder, request));
                }
                catch (ActiveActiveException moved)
                    when (moved is NotOwnerException or OwnerUnreachableException or ArbiterUnreachableException && !lease.IsResident)
                {
                    if (!await lease.PauseAsync(tries, until ??= lease.PatientUntil)) throw;
                }
                catch (OutcomeUnknownException unknown) when (holder.Held is null && request.IsRepeatable)
                {
                    if (!await lease.WhenCarriedFromAsync(holder.Location!.Epoch)) throw;
                    unanswered = unknown;
                }
            }
        }
        catch (Exception error) when (error is OutcomeUnknownException || unanswered is not null)
        {
            // Its memory may differ from what is stored, and the write may yet arrive.
            lease.GiveUp();
            if (unanswered is null) throw;

            // A refusal of the second copy says nothing about the first.
            throw unanswered;
        }
        finally
        {
            if (request.Writes && --_writes == 0) Interlocked.Exchange(ref _whenWritten, null)?.Invoke();
        }
    }

    /// <summary>Whether nothing of a state is left to import.</summary>
    public bool HasImported(string state) => _imported.TryGetValue(state, out _);

    public void OnImported(string state) => _imported.TryAdd(state, true);

    /// <summary>Lets go of a hold that has ended, which an idle grain would keep in memory. Any thread.</summary>
    public void OnHoldEnded() => _here = null;

    /// <summary>Runs an action once no write is under way: now, if none is.</summary>
    public void WhenWritten(Action then)
    {
        if (IsWriting) _whenWritten = then;
        else then();
    }

    public override void Dispose()
    {
        _isOver = true;
        _here?.Dispose();
    }

    private Task<RecordAnswer> SendAsync(SubleaseView holder, RecordRequest request)
    {
        if (_isOver) throw Ended(request.Cell);
        var resumes = !lease.Booking.Predecessor.IsDefault || holder.Location!.Epoch.Value != lease.Token.Epoch;
        if (holder.Held is not { } held)
            return holders.RunAsync(holder.Location!.Holder!.Silo, new(lease.Group, lease.Booking, resumes, request), lease.OwnershipLost);
        return (_here is { } open && open.Held == held ? open : _here = cells.RecordsOf(held, resumes)).RunAsync(request);
    }

    private RecordAnswer Note(RecordRequest request, RecordAnswer answer)
    {
        HasState |= StorageForms.HasState(answer.Record.Bytes.Span) || StorageForms.HasState(request.Bytes.Span);
        foreach (var receipt in answer.Receipts)
            if (!Receipts.Has(receipt)) Receipts = Receipts.With(new([], [receipt]));
        return answer;
    }
}
