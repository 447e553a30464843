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
    private bool _isLoaded;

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

    void ILogViewUpdate<TEvent>.Submit(TEvent entry) => Submit(Admit([entry])[0]);

    void ILogViewUpdate<TEvent>.SubmitRange(IEnumerable<TEvent> entries) => SubmitRange(Admit([.. entries]));

    Task<bool> ILogViewUpdate<TEvent>.TryAppend(TEvent entry) => UnlessFailedAsync(TryAppend(Admit([entry])[0])).Unwrap();

    Task<bool> ILogViewUpdate<TEvent>.TryAppendRange(IEnumerable<TEvent> entries) =>
        UnlessFailedAsync(TryAppendRange(Admit([.. entries]))).Unwrap();

    Task ILogViewUpdate<TEvent>.ConfirmSubmittedEntries() => UnlessFailedAsync(ConfirmSubmittedEntries()).Unwrap();

    Task ILogViewUpdate<TEvent>.Synchronize() => UnlessFailedAsync(Synchronize()).Unwrap();

    /// <inheritdoc/>
    public override Task ClearLogAsync(CancellationToken cancellationToken) => CallEffects.OfWrite(base.ClearLogAsync(cancellationToken));

    /// <summary>Reads or imports what is stored, before any of the grain's code runs.</summary>
    protected abstract Task OpenAsync();

    /// <summary>Sets <see cref="Confirmed"/>.</summary>
    protected abstract Task LoadAsync();

    /// <summary>Commits all pending events, and sets <see cref="Confirmed"/>. Changes nothing if it throws.</summary>
    protected abstract Task StoreAsync(RaisedEvent<TEvent>[] events);

    protected abstract Task ClearAsync();

    /// <exception cref="ActiveActiveException">It cannot be stored.</exception>
    protected virtual byte[] Encode(TEvent raised) => [];

    protected override void InitializeConfirmedView(TView initialstate) => Confirmed = (initialstate, 0);

    protected override TView LastConfirmedView() => Confirmed.View;

    protected override int GetConfirmedVersion() => Confirmed.Version;

    protected override RaisedEvent<TEvent> MakeSubmissionEntry(TEvent entry) =>
        new(_encoded.TryDequeue(out var bytes) ? bytes : Encode(entry)) { Entry = entry };

    /// <summary>Nobody else writes while the lease holds.</summary>
    protected override Task ReadAsync() => InsistAsync(async () =>
    {
        await (_isLoaded ? place.Activation.Lease!.RequireAsync().AsTask() : LoadAsync());
        _isLoaded = true;
    });

    protected override async Task<int> WriteAsync()
    {
        RaisedEvent<TEvent>[] events = [];
        await InsistAsync(() => StoreAsync(events = GetCurrentBatchOfUpdates()));
        return events.Length;
    }

    protected override Task ClearPrimaryLogAsync(CancellationToken cancellationToken) => InsistAsync(async () =>
    {
        await ClearAsync();
        _isLoaded = true;
    });

    /// <summary>Refuses all of the events or none. They are written whether or not their call waits, so they count as its step.</summary>
    private TEvent[] Admit(TEvent[] events)
    {
        ThrowIfFailed();
        // An event that the grain raises from a callback comes between those of a range, which are then encoded again.
        var isNested = _encoded.Count > 0;
        _encoded.Clear();
        try
        {
            foreach (var bytes in Array.ConvertAll(events, Encode).Where(_ => !isNested)) _encoded.Enqueue(bytes);
        }
        catch (ActiveActiveException refusal)
        {
            CallEffects.Refuse(refusal);
            throw;
        }

        CallEffects.Current?.BeginStep();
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
internal sealed class RaisedEvent<TEvent>(ReadOnlyMemory<byte> bytes) : SubmissionEntry<TEvent>
{
    public ReadOnlyMemory<byte> Bytes => bytes;
}

/// <summary>What <c>OnConnectionIssue</c> is told.</summary>
[GenerateSerializer, Alias("aa.StrongStateUnavailable")]
internal sealed class StrongStateUnavailable : PrimaryOperationFailed
{
    public override string ToString() => $"strong state is unavailable: {Exception.Message}";
}
