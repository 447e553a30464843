using Orleans.Serialization;
using Orleans.Transactions;

namespace ActiveActive.Arbitration;

/// <inheritdoc cref="IOutbox"/>
internal sealed class StrongOutbox(IStateHost engine, StrongActivations activations, Serializer<TypedEvent> serializer) : IOutbox
{
    private const int MaxEventBytes = 1 << 20;

    /// <inheritdoc/>
    public bool IsAvailable => engine.Format.IsTwo;

    private StrongActivation Publisher => activations.Running ?? throw new InvalidOperationException(
        "only a grain with strong state can use the outbox, in its own turns: give it a [StrongState], or share it.");

    public static InvalidOperationException OutsideChange() => new(
        "an event needs a change to be committed with: publish it within the function of ChangeAsync or PerformUpdate. For a write that "
        + "is no transaction, it may also come before that write, within IOutbox.CommitAsync or a handler.");

    /// <inheritdoc/>
    public void Publish<TEvent>(IOutboxSubscriber<TEvent> subscriber, TEvent item)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        ArgumentNullException.ThrowIfNull(item);
        var publisher = Publisher;
        var scope = CommitScope.Of(publisher.Context);
        var events = ChangeEvents.Running ?? (TransactionContext.GetTransactionInfo() is null ? scope?.Events : null)
            ?? throw OutsideChange();
        try
        {
            events.Add(Make(publisher, subscriber.GetGrainId(), item, scope?.IsHandler == true));
        }
        catch (ActiveActiveException refusal) when (ChangeEvents.Running is null)
        {
            CallEffects.Refuse(refusal);
            throw;
        }
    }

    /// <inheritdoc/>
    public Task CommitAsync(Func<Task> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        return (CommitScope.Of(Publisher.Context) ?? new(Publisher, receipt: null)).RunAsync(change);
    }

    private OutboxEvent Make<TEvent>(StrongActivation publisher, GrainId subscriber, TEvent item, bool isHandler)
    {
        if (!IsAvailable)
            throw new SiteUnavailableException("the outbox can be used once all sites run, and every silo has Strong:Format=2.");

        // A guest hears of a full outbox when it writes.
        if (publisher.Lease!.HeldHere is { } held) engine.Outboxes.Of(held).RequireRoom(subscriber, isHandler);
        var now = engine.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var made = new OutboxEvent(default, subscriber, publisher.Context.GrainId, now, Serialize(item));
        var most = Math.Clamp(PagedLog.MaxEntryBytesOf(engine.Format.MaxStateBytes), 0, MaxEventBytes);
        return made.Bytes <= most ? made : throw new StrongStateTooLargeException(
            $"an event for {subscriber} has {made.Bytes} bytes, and {most} are allowed"
            + $"{(most < MaxEventBytes ? $" ({engine.Format.StateLimit})" : "")}: publish a reference instead.");
    }

    private byte[] Serialize<TEvent>(TEvent item)
    {
        try
        {
            return serializer.SerializeToArray(new TypedEvent<TEvent>(item));
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw new StateNotKeptException($"the event {item?.GetType()} cannot be serialized: {error.Message}");
        }
    }
}

/// <summary>An event that knows which of its subscriber's interfaces it is meant for.</summary>
[GenerateSerializer, Alias("aa.TypedEvent")]
internal abstract class TypedEvent
{
    public abstract Task GiveAsync(object grain, OutboxDelivery delivery);
}

/// <inheritdoc/>
[GenerateSerializer, Alias("aa.event`1")]
internal sealed class TypedEvent<TEvent>(TEvent item) : TypedEvent
{
    [Id(0)]
    private readonly TEvent _item = item;

    public override Task GiveAsync(object grain, OutboxDelivery delivery) => grain is IOutboxSubscriber<TEvent> subscriber
        ? subscriber.OnEventAsync(_item, delivery)
        : throw new NotSupportedException($"{grain.GetType()} is no IOutboxSubscriber<{typeof(TEvent)}> in this version.");
}
