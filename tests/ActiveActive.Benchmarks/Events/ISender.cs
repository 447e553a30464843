using System.Diagnostics;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace ActiveActive.Benchmarks.Events;

[Alias("bench.ISender")]
public interface ISender : IGrainWithStringKey
{
    /// <summary>Changes its state, with an event if there is a receiver.</summary>
    /// <returns>When that was committed.</returns>
    [Alias("Write")]
    Task<long> WriteAsync(IReceiver? receiver, bool isCounted);
}

[Alias("bench.IReceiver")]
public interface IReceiver : IGrainWithStringKey, IOutboxSubscriber<Sent>;

[GenerateSerializer, Immutable, Alias("bench.Sent")]
public sealed record Sent([property: Id(0)] bool IsCounted, [property: Id(1)] string Text)
{
    public static readonly string Hundred = new('.', 100);
}

[GenerateSerializer, Alias("bench.Counted")]
public sealed class Counted
{
    [Id(0)]
    public long Count { get; set; }

    [Id(1)]
    public string Text { get; set; } = Sent.Hundred;
}

[GrainType("bench.sender")]
internal sealed class Sender([StrongState("count")] IStrongState<Counted> state, IOutbox outbox) : Grain, ISender
{
    public async Task<long> WriteAsync(IReceiver? receiver, bool isCounted)
    {
        await state.ChangeAsync(now =>
        {
            now.Count++;
            if (receiver is not null) outbox.Publish(receiver, new Sent(isCounted, Sent.Hundred));
        });
        return Stopwatch.GetTimestamp();
    }
}

[GrainType("bench.receiver"), ImplicitStreamSubscription(HostedSites.Streams)]
internal sealed class Receiver([StrongState("count")] IStrongState<Counted> state, Deliveries deliveries)
    : Grain, IReceiver, IStreamSubscriptionObserver
{
    public async Task OnEventAsync(Sent item, OutboxDelivery delivery)
    {
        deliveries.ArrivedAt = Stopwatch.GetTimestamp();
        if (item.IsCounted) await state.UpdateAsync(now => ++now.Count);
        deliveries.OnHandled();
    }

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<Sent>().ResumeAsync((item, _) => OnEventAsync(item, default));
}
