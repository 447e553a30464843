using ActiveActive.Arbitration;
using Orleans.EventSourcing;
using Orleans.EventSourcing.StateStorage;

namespace ActiveActive.Silo.Journals;

/// <summary>
/// Stands in for Orleans' <c>StateStorage</c>, and like it stores only the latest state. Its grains rely on that: their events need not be
/// serializable, nor give the same state when applied again.
/// </summary>
internal sealed class StateJournal<TView, TEvent>(ILogViewAdaptorHost<TView, TEvent> host, TView initial, JournalPlace place)
    : StrongJournal<TView, TEvent>(host, initial, place)
    where TView : class, new()
    where TEvent : class
{
    private GrainState<GrainStateWithMetaData<TView>> _stored = new();

    protected override Task OpenAsync() => Place.Storage.ReadStateAsync(Place.Name, Services.GrainId, _stored);

    protected override Task LoadAsync()
    {
        if (_stored is { RecordExists: true, State: { } found }) Confirmed = (found.State, found.GlobalVersion);
        return Task.CompletedTask;
    }

    protected override async Task StoreAsync(RaisedEvent<TEvent>[] events, Envelope envelope)
    {
        var next = new GrainState<GrainStateWithMetaData<TView>>(
            new(CopyTentativeState()) { GlobalVersion = Confirmed.Version + events.Length }, _stored.ETag);
        await Place.Storage.WriteAsync(Place.Name, Services.GrainId, next, envelope);
        _stored = next;
        await LoadAsync();
    }

    protected override Task ClearAsync(Envelope envelope) => Place.Storage.ClearAsync(Place.Name, Services.GrainId, _stored, envelope);
}
