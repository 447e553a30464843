using Microsoft.Extensions.DependencyInjection;
using Orleans.EventSourcing;
using Orleans.Providers;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace ActiveActive.Simulation.Events;

/// <summary>A journaled grain that records the events that it is given: by a call, a stream or the outbox.</summary>
[Alias("sim.events.IRecorder")]
public interface IRecorder : IGrainWithStringKey, IOutboxSubscriber<Padded>
{
    [Alias("Record")]
    Task RecordAsync(Padded item);

    /// <summary>To the stream of its key.</summary>
    [Alias("Publish")]
    Task PublishAsync(Padded item);

    /// <summary>Records it, and publishes it in the same commit.</summary>
    [Alias("Send")]
    Task SendAsync(Padded item, IRecorder subscriber);

    [Alias("Subscribe")]
    Task SubscribeAsync();

    /// <summary>What its log has, and what its state has.</summary>
    [Alias("Read")]
    Task<(Numbered[] Log, Numbered[] State)> ReadAsync();
}

/// <summary>Large enough for a short run to have pages and snapshots.</summary>
[GenerateSerializer, Immutable, Alias("sim.events.Padded")]
public sealed record Padded([property: Id(0)] Numbered Event, [property: Id(1)] string Padding);

[GenerateSerializer, Alias("sim.events.Recorded")]
public sealed class Recorded
{
    [Id(0)]
    public List<Numbered> Events { get; } = [];

    public void Apply(Padded item) => Events.Add(item.Event);
}

[LogConsistencyProvider(ProviderName = "LogStorage")]
public abstract class Recorder : JournaledGrain<Recorded, Padded>, IRecorder, IStreamSubscriptionObserver
{
    public const string Streams = "sim.events";

    private IAsyncStream<Padded> Stream => this.GetStreamProvider(Streams).GetStream<Padded>(Streams, this.GetPrimaryKeyString());

    private IOutbox Outbox => ServiceProvider.GetRequiredService<IOutbox>();

    public Task RecordAsync(Padded item)
    {
        RaiseEvent(item);
        return ConfirmEvents();
    }

    public Task PublishAsync(Padded item) => Stream.OnNextAsync(item);

    public Task SendAsync(Padded item, IRecorder subscriber) => Outbox.CommitAsync(() =>
    {
        Outbox.Publish(subscriber, item);
        return RecordAsync(item);
    });

    public Task OnEventAsync(Padded item, OutboxDelivery delivery) => RecordAsync(item);

    public Task SubscribeAsync() => Stream.SubscribeAsync((item, _) => RecordAsync(item));

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<Padded>().ResumeAsync((item, _) => RecordAsync(item));

    public async Task<(Numbered[] Log, Numbered[] State)> ReadAsync() =>
        ([.. (await RetrieveConfirmedEvents(0, Version)).Select(item => item.Event)], [.. State.Events]);
}

[GrainType("sim.events.called")]
public sealed class CalledRecorder : Recorder;

[GrainType("sim.events.addressed")]
public sealed class AddressedRecorder : Recorder;

[GrainType("sim.events.explicit")]
public sealed class ExplicitRecorder : Recorder;

[GrainType("sim.events.implicit"), ImplicitStreamSubscription(Streams)]
public sealed class ImplicitRecorder : Recorder;
