namespace ActiveActive;

/// <summary>Publishes events in the same commit as a change of strong state: both happen, or neither (S18). A silo's service.</summary>
public interface IOutbox
{
    /// <summary>False until strong state is written in format 2, as during an update from an older release. Then true for good.</summary>
    bool IsAvailable { get; }

    /// <summary>Adds an event to the running grain's change.</summary>
    /// <param name="subscriber">A reference to the grain that gets it.</param>
    /// <param name="item">The event, which is serialized at once, like the argument of a grain call.</param>
    /// <remarks>Call it within a function that changes an <see cref="IStrongState{T}"/> or a transactional state; or before the write in
    /// <see cref="CommitAsync"/> or in <see cref="IOutboxSubscriber{TEvent}.OnEventAsync"/>.</remarks>
    /// <exception cref="InvalidOperationException">It is called anywhere else.</exception>
    /// <exception cref="StateNotKeptException">The event cannot be serialized; not applied.</exception>
    /// <exception cref="StrongStateTooLargeException">It is too large; not applied.</exception>
    /// <exception cref="OverloadedException">The subscriber's backlog is full; not applied.</exception>
    /// <exception cref="SiteUnavailableException"><see cref="IsAvailable"/> is false; not applied.</exception>
    void Publish<TEvent>(IOutboxSubscriber<TEvent> subscriber, TEvent item);

    /// <summary>For a grain that writes with <c>WriteStateAsync</c>, <c>ClearStateAsync</c> or <c>RaiseEvent</c>.</summary>
    /// <param name="change">Publishes, changes the state, and then writes it.</param>
    /// <remarks>If it fails, the grain is reactivated: a later write must not store the change without its events.</remarks>
    /// <exception cref="InvalidOperationException">No write of strong state followed an event, which was therefore dropped.</exception>
    Task CommitAsync(Func<Task> change);
}

/// <summary>A grain that gets events from the <see cref="IOutbox"/>. Its own interface extends this, once for each type of event.</summary>
[Alias("aa.IOutboxSubscriber`1")]
public interface IOutboxSubscriber<TEvent> : IGrain
{
    /// <summary>Handles an event. If it throws, the event comes again.</summary>
    /// <remarks>Its write to the grain's strong state also acknowledges the event, which is so applied exactly once (S19). Write once, and
    /// last. Anything else that it does may happen again.</remarks>
    [Alias("OnEvent")]
    Task OnEventAsync(TEvent item, OutboxDelivery delivery);
}

/// <summary>Where an event comes from.</summary>
/// <param name="Id">Unique in the application, and the same in every delivery of this event to this subscriber.</param>
/// <param name="Publisher">The grain whose change it was part of.</param>
/// <param name="PublishedAt">By the clock of that grain's silo.</param>
[GenerateSerializer, Immutable, Alias("aa.OutboxDelivery")]
public readonly record struct OutboxDelivery(
    [property: Id(0)] OperationId Id, [property: Id(1)] GrainId Publisher, [property: Id(2)] DateTimeOffset PublishedAt);
