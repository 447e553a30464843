using System.Runtime.ExceptionServices;
using ActiveActive.Arbitration;
using Orleans.EventSourcing;
using Orleans.EventSourcing.Common;

namespace ActiveActive.Silo.Journals;

/// <summary>
/// Connects a journaled grain to strong state (S16). Orleans' base class keeps the tentative state and the conditional events. It expects
/// storage to be retried forever, which cannot help once the grain has another owner; so here a lasting failure ends the activation and
/// reaches those who wait.
/// </summary>
internal abstract class StrongJournal<TView, TEvent>(ILogViewAdaptorHost<TView, TEvent> host, TView initial, JournalPlace place)
    : PrimaryBasedLogViewAdaptor<TView, TEvent, RaisedEvent<TEvent>>(host, initial, place.Protocol), ILogViewUpdate<TEvent>
    where TView : class, new()
    where TEvent : class
{
    private readonly TaskCompletionSource<Exception> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Queue<byte[]> _encoded = [];
    private Envelope _ofRaising = Envelope.None;
    private Envelope _ofClearing = Envelope.None;
    private bool _isLoaded;

    private CommitScope? Scope => CommitScope.Of(place.Activation.Context);

    protected JournalPlace Place => place;

    protected (TView View, int Version) Confirmed { get; set; }

    /// <inheritdoc/>
    public override async Task PreOnActivate()
    {
        await base.PreOnActivate();
        try
        {
            await OpenAsync();
        }
        catch (ActiveActiveException refusal)
        {
            ActivationLease.Abandon(place.Activation.Context, refusal);
            throw;
        }
    }

    void ILogViewUpdate<TEvent>.Submit(TEvent entry) => Raise([entry]);

    void ILogViewUpdate<TEvent>.SubmitRange(IEnumerable<TEvent> entries) => Raise([.. entries]);

    Task<bool> ILogViewUpdate<TEvent>.TryAppend(TEvent entry) => TryRaiseAsync([entry]);

    Task<bool> ILogViewUpdate<TEvent>.TryAppendRange(IEnumerable<TEvent> entries) => TryRaiseAsync([.. entries]);

    Task ILogViewUpdate<TEvent>.ConfirmSubmittedEntries() => UnlessFailedAsync(ConfirmSubmittedEntries()).Unwrap();

    Task ILogViewUpdate<TEvent>.Synchronize() => UnlessFailedAsync(Synchronize()).Unwrap();

    /// <inheritdoc/>
    public override Task ClearLogAsync(CancellationToken cancellationToken)
    {
        return CallEffects.OfWrite(Scope?.WriteAsync(BeginAsync) ?? BeginAsync(Envelope.None));

        Task BeginAsync(Envelope envelope)
        {
            _ofClearing = _ofClearing.With(envelope);
            return base.ClearLogAsync(cancellationToken);
        }
    }

    /// <summary>Reads or imports what is stored, before any of the grain's code runs.</summary>
    protected abstract Task OpenAsync();

    /// <summary>Sets <see cref="Confirmed"/>.</summary>
    protected abstract Task LoadAsync();

    /// <summary>Commits all pending events, and sets <see cref="Confirmed"/>. Changes nothing if it throws.</summary>
    protected abstract Task StoreAsync(RaisedEvent<TEvent>[] events, Envelope envelope);

    protected abstract Task ClearAsync(Envelope envelope);

    /// <exception cref="ActiveActiveException">It cannot be stored.</exception>
    protected virtual byte[] Encode(TEvent raised) => [];

    protected override void InitializeConfirmedView(TView initialstate) => Confirmed = (initialstate, 0);

    protected override TView LastConfirmedView() => Confirmed.View;

    protected override int GetConfirmedVersion() => Confirmed.Version;

    protected override RaisedEvent<TEvent> MakeSubmissionEntry(TEvent entry) =>
        new(_encoded.TryDequeue(out var bytes) ? bytes : Encode(entry), Interlocked.Exchange(ref _ofRaising, Envelope.None))
        {
            Entry = entry,
        };

    /// <summary>Nobody else writes while the lease holds.</summary>
    protected override Task ReadAsync() => InsistAsync(async () =>
    {
        await (_isLoaded ? place.Activation.Lease!.RequireAsync().AsTask() : LoadAsync());
        _isLoaded = true;
    });

    protected override async Task<int> WriteAsync()
    {
        RaisedEvent<TEvent>[] events = [];
        await InsistAsync(() =>
            StoreAsync(events = GetCurrentBatchOfUpdates(), events.Aggregate(Envelope.None, (all, raised) => all.With(raised.Envelope))));
        return events.Length;
    }

    protected override Task ClearPrimaryLogAsync(CancellationToken cancellationToken) => InsistAsync(async () =>
    {
        await ClearAsync(_ofClearing);
        (_isLoaded, _ofClearing) = (true, Envelope.None);
    });

    private void Raise(TEvent[] events)
    {
        if (events is [] || Scope is not { } scope) SubmitRange(Admit(events, Envelope.None));
        else scope.WriteAsync(BeginAsync).Ignore();

        Task BeginAsync(Envelope envelope)
        {
            SubmitRange(Admit(events, envelope));
            return UnlessFailedAsync(ConfirmSubmittedEntries()).Unwrap();
        }
    }

    private Task<bool> TryRaiseAsync(TEvent[] events)
    {
        return events is [] || Scope is not { } scope ? BeginAsync(Envelope.None) : scope.WriteAsync(BeginAsync, isStored => isStored);

        Task<bool> BeginAsync(Envelope envelope) => UnlessFailedAsync(TryAppendRange(Admit(events, envelope))).Unwrap();
    }

    /// <summary>Refuses all of the events or none. They are written whether or not their call waits, so they count as its step.</summary>
    private TEvent[] Admit(TEvent[] events, Envelope envelope)
    {
        ThrowIfFailed();
        // An event that the grain raises from a callback comes between those of a range, which are then encoded again.
        _encoded.Clear();
        try
        {
            foreach (var bytes in Array.ConvertAll(events, Encode)) _encoded.Enqueue(bytes);
        }
        catch (ActiveActiveException refusal)
        {
            CallEffects.Refuse(refusal);
            throw;
        }

        CallEffects.Current?.BeginStep();
        _ofRaising = envelope;
        return events;
    }

    private async Task<TTask> UnlessFailedAsync<TTask>(TTask work) where TTask : Task
    {
        work.Ignore();
        if (await Task.WhenAny(_failure.Task, work) != work || work.IsFaulted) ThrowIfFailed();
        return work;
    }

    private void ThrowIfFailed()
    {
        if (_failure.Task.IsCompleted) ExceptionDispatchInfo.Throw(CallEffects.Refuse(_failure.Task.Result));
    }

    private async Task InsistAsync(Func<Task> step)
    {
        CallEffects.Current = null; // the worker serves all calls
        while (true)
        {
            ThrowIfFailed();
            try
            {
                await step();
                LastPrimaryIssue.Resolve(Host, Services);
                return;
            }
            catch (Exception error) when (CallEffects.InvitesRetry(error) && !place.Cells.AreGone)
            {
                LastPrimaryIssue.Record(new StrongStateUnavailable { Exception = error }, Host, Services);
                await LastPrimaryIssue.DelayBeforeRetry();
            }
            catch (Exception error)
            {
                Fail(error);
                throw;
            }
        }
    }

    private void Fail(Exception error)
    {
        _failure.TrySetResult(error);
        var context = place.Activation.Context;
        if (error is ActiveActiveException refusal && !_isLoaded) ActivationLease.Abandon(context, refusal);
        else context.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "its events could not be stored"));
    }
}

/// <summary>Where one activation keeps its journal.</summary>
/// <param name="Name">The name of its state, which Orleans takes from the class.</param>
/// <param name="Storage">What stands in for the class's provider.</param>
/// <param name="Activation">The activation.</param>
/// <param name="Cells">Its cells.</param>
/// <param name="Protocol">Orleans' services for it.</param>
internal sealed record JournalPlace(
    string Name, StrongGrainStorage Storage, StrongActivation Activation, GrainCells Cells, ILogConsistencyProtocolServices Protocol);

/// <summary>An event that is not confirmed yet, with its stored form.</summary>
internal sealed class RaisedEvent<TEvent>(ReadOnlyMemory<byte> bytes, Envelope envelope) : SubmissionEntry<TEvent>
{
    /// <summary>What the outbox commits with it.</summary>
    public Envelope Envelope => envelope;

    public ReadOnlyMemory<byte> Bytes => bytes;
}

/// <summary>What <c>OnConnectionIssue</c> is told.</summary>
[GenerateSerializer, Alias("aa.StrongStateUnavailable")]
internal sealed class StrongStateUnavailable : PrimaryOperationFailed
{
    public override string ToString() => $"strong state is unavailable: {Exception.Message}";
}
