using ActiveActive.Transactions;

namespace ActiveActive.Arbitration;

/// <summary>
/// A strong state behind one of Orleans' own interfaces, loaded before <c>OnActivateAsync</c>. Unlike a
/// <see cref="StrongStateFacet{T}"/> it is written whole, so its grain can run in any silo of the site.
/// </summary>
internal sealed class LeasedState<T>(
    StrongActivation activation, DeclaredStrongState<T> declared, CellLoader cells, ParticipantContext participants,
    StrongStateOptions options)
    : IStrongFacet
    where T : class, new()
{
    private LeasedCell? _cell;

    public required StrongStateForm Form { get; init; }

    public string Name => declared.Name;

    public bool IsReady => _cell is not null;

    /// <summary>A persistent state waits when it is loaded, and a transactional one is read only under its lock.</summary>
    public bool IsInDoubt => false;

    public bool IsWriting => _cell is { IsWriting: true };

    public Participant Participant => Require().Participant;

    public Participant? ParticipantIfAny => _cell?.ParticipantIfAny;

    public bool IsNew => Require().Record.Bytes.IsEmpty;

    /// <summary>The committed state, if it may be shown at this instant.</summary>
    public StateRecord Readable
    {
        get
        {
            RefuseWithinTransaction();
            return Require().Record;
        }
    }

    private IGrainContext Context => activation.Context;

    private ActivationLease Lease => activation.Lease!;

    public bool Has(Receipt receipt) => _cell?.Receipts.Has(receipt) == true;

    public async ValueTask ReadyAsync()
    {
        if (_cell is null) throw Ended();
        await Lease.RequireAsync();
    }

    /// <summary>Commits an encoded state, even if it equals the stored one.</summary>
    public Task StoreAsync(byte[] state)
    {
        RefuseWithinTransaction();
        activation.RequireTrust();
        return CommitScope.Of(Context)?.WriteAsync(envelope => CommitAsync(state, envelope)) ?? CommitAsync(state, Envelope.None);
    }

    public Task ClearAsync() => StoreAsync(declared.MarkOfCleared());

    public async Task OnStart(CancellationToken cancellationToken = default)
    {
        try
        {
            var name = declared.RequireCell();
            var load = new RecordRequest(Form == StrongStateForm.Transactional ? RecordVerb.Load : RecordVerb.Read, name);
            var loaded = await Lease.Records.RunAsync(load);
            if (loaded.Record.Bytes.IsEmpty && await declared.FindFormerAsync() is { } former)
            {
                await Lease.Records.SeedAsync(name, former);
                loaded = await Lease.Records.RunAsync(load);
            }

            _cell = Decodable(new(name, loaded, Lease, participants));
        }
        catch (ActiveActiveException refusal)
        {
            ActivationLease.Abandon(Context, refusal);
            cancellationToken.ThrowIfCancellationRequested();
            throw;
        }
    }

    public Task OnStop(CancellationToken cancellationToken = default)
    {
        // Code that this activation has left behind must not write its stale copy.
        _cell = null;
        return Task.CompletedTask;
    }

    /// <summary>A failure now is known not applied.</summary>
    private LeasedCell Decodable(LeasedCell cell)
    {
        try
        {
            if (!cell.Record.Bytes.IsEmpty) declared.Codec.Decode<T>(cell.Record.Bytes);
            if (cell.ParticipantIfAny?.Prepared is { } prepared) declared.Codec.Decode<T>(Envelope.Open(prepared.After).State);
            return cell;
        }
        catch (FormatException error)
        {
            throw cells.Unreadable(Lease.Group, cell.Name, error);
        }
    }

    private async Task CommitAsync(byte[] state, Envelope envelope)
    {
        using var span = StateTraces.Begin("strong change", Context.GrainId, Name);
        var step = CallEffects.Current?.BeginStep();
        try
        {
            var cell = _cell ?? throw Ended();
            if (cell.Queued >= options.MaxQueuedOperations) throw StrongCell.Overfull(cell.Name, options);
            await cell.WriteAsync(state, envelope);
        }
        catch (ActiveActiveException error)
        {
            step?.OnFailed(error);
            IRefusalLog.Tell(Context, error);
            throw;
        }
    }

    private OwnerUnreachableException Ended() =>
        new($"'{Name}' of {Context.GrainId} is not loaded yet, or the activation that had it has ended: call the grain again.");

    private void RefuseWithinTransaction() => TransactionFailures.RefuseWithin(
        "the IPersistentState", Name, Context, "Its object cannot be undone: declare it as ITransactionalState or IStrongState.");

    private LeasedCell Require() => _cell is { IsServed: true } cell ? cell : throw CallEffects.Refuse(_cell?.Refusal() ?? Ended());
}
