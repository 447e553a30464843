using ActiveActive.Transactions;
using Orleans.Serialization;

namespace ActiveActive.Arbitration;

/// <summary>Gives the outbox's events to one activation, in its turns, unless it has had them (S19).</summary>
internal sealed class EventInbox(IGrainContextAccessor accessor, IStateHost engine, Serializer<TypedEvent> serializer)
    : IEventInbox
{
    /// <summary>After so long, the grain's other callers get a turn.</summary>
    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(50);

    private readonly IGrainContext _grain = accessor.GrainContext;
    private readonly StrongActivation? _activation = accessor.GrainContext.GetComponent<StrongActivation>();
    private readonly Dictionary<int, EventStamp> _handled = [];
    private readonly HashSet<int> _busy = [];

    /// <summary>Each event is like a call of its own, which starts only under the lease (S14).</summary>
    private bool MayGoOn => _activation is null or { IsReady: true, IsInDoubt: false, IsDistrusted: false, Group.IsLeaving: false };

    /// <inheritdoc/>
    public async Task<InboxAnswer> TakeAsync(int group, OutboxEvent[] events)
    {
        // Its caller has timed out, or is the group's former holder.
        if (!_busy.Add(group)) return new(0, "it is still handling an earlier delivery.");
        var (taken, began) = (0, engine.Now);
        try
        {
            do
            {
                var (next, receipt) = (events[taken], new Receipt(group, events[taken].Stamp));
                if (next.Stamp <= _handled.GetValueOrDefault(group)) continue;
                if (_activation is null || !await _activation.HasAsync(receipt)) await HandleAsync(next, receipt);
                _handled[group] = next.Stamp;
            }
            while (++taken < events.Length && MayGoOn && engine.Now - began < Turn);
            return new(taken);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return InboxAnswer.Of(taken, error);
        }
        finally
        {
            _busy.Remove(group);
        }
    }

    private async Task HandleAsync(OutboxEvent next, Receipt receipt)
    {
        var item = serializer.Deserialize(next.Body);
        var delivery = new OutboxDelivery(
            OperationId.Parse(next.Stamp.IdIn(receipt.Group)), next.Publisher, DateTimeOffset.FromUnixTimeMilliseconds(next.At));
        var scope = _activation is null ? null : new CommitScope(_activation, receipt);
        try
        {
            await (scope?.RunAsync(GiveAsync) ?? GiveAsync());
        }
        catch (Exception error) when (scope is not null)
        {
            if (!await _activation!.HasAsync(receipt)) throw;
            if (error.GetBaseException() is not EventAppliedException || scope.HasTriedAgain)
                engine.Outboxes.Reports.OnUnfinished(_grain.GrainId, delivery.Id, error);
        }

        Task GiveAsync() => item!.GiveAsync(_grain.GrainInstance!, delivery);
    }
}
