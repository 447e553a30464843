using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Amqp;
using ActiveActive.LocalBroker.Server;
using ActiveActive.Tests.LocalBroker;
using Azure.Messaging.EventHubs;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.EventHubs;

/// <summary>A hub with one throughput unit, whose allowance grows only when the test says so.</summary>
public sealed class ThrottlingTests : IAsyncDisposable
{
    private const string Hub = "orders";
    private const string Metric = "activeactive.hub.produce.throttled";

    private readonly FakeTimeProvider _hubTime = new();
    private readonly RunningBroker _broker;

    public ThrottlingTests() =>
        _broker = RunningBroker.With(o => o with { Topics = [new(Hub, 1, new())], Throughput = new ThroughputLimit(1, _hubTime) });

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    [Fact]
    public async Task Send_OverAmqpAboveTheLimit_IsKnownNotStoredAndLaterNothingIsLostOrDoubled()
    {
        var options = new EventHubStreamOptions
        { Protocol = HubProtocol.Amqp, Hub = Hub, ConnectionString = _broker.ConnectionString, ProduceTimeout = LastResort.Limit };
        var time = new FakeTimeProvider();
        using var clients = new HubClients(options, time);
        using var sender = clients.Transport.CreateSender();
        await sender.SendAsync(0, HubClients.Events(0, 1_100));

        options.ProduceTimeout = TimeSpan.FromSeconds(3);
        var (sending, began) = (sender.SendAsync(0, HubClients.Events(-5, 5)), time.GetTimestamp());
        await Until.TrueAsync("a refusal", () => clients.Count(Metric) == 1);
        time.Advance(options.ProduceTimeout);
        var refused = await Assert.ThrowsAsync<OverloadedException>(() => sending);
        Assert.Equal(CallOutcome.NotApplied, refused.Outcome);
        Assert.Contains("the hub is throttling", refused.Message, StringComparison.Ordinal);

        options.ProduceTimeout = TimeSpan.FromDays(1);
        var waiting = Task.WhenAll(sender.SendAsync(0, HubClients.Events(1_100, 50)), sender.SendAsync(0, HubClients.Events(1_150, 50)));
        await PassUntilAsync("a second refusal", () => clients.Count(Metric) > 1 && clients.Health.Sending is { IsThrottled: true });
        Assert.True(time.GetElapsedTime(began) >= AmqpFailures.ThrottlePause, "new calls must not cut the pause short");
        _hubTime.Advance(TimeSpan.FromSeconds(2));
        await PassUntilAsync("the waiting events", () => waiting.IsCompleted);
        await waiting;

        AssertStored(1_200);
        Assert.Contains(clients.Log.Lines, line => line.Contains("the hub is throttling", StringComparison.Ordinal));

        Task PassUntilAsync(string what, Func<bool> holds) => Until.TrueAsync(what, () =>
        {
            if (holds()) return true;
            time.Advance(TimeSpan.FromMilliseconds(100));
            return false;
        });
    }

    [Fact]
    public async Task Send_OverKafkaAboveTheLimit_IsDelayedNamedAndStoredOnce()
    {
        using var clients = new HubClients(
            new() { Hub = Hub, BootstrapServers = _broker.BootstrapServers, ProduceTimeout = LastResort.Limit });
        using var sender = clients.Transport.CreateSender();

        await sender.SendAsync(0, HubClients.Events(0, 1_100));

        await Until.TrueAsync("throttling to be named", () => clients.Health.Sending is { IsThrottled: true } && clients.Count(Metric) > 0);
        AssertStored(1_100);
    }

    [Theory]
    [InlineData(3_000, 3_000)]
    [InlineData(1, 3 << 20)]
    public void Limit_OfTwoUnits_CountsEventsOrBytesWhicheverComesFirst(int events, int bytes)
    {
        var limit = new ThroughputLimit(2, _hubTime);
        _hubTime.Advance(TimeSpan.FromHours(1));

        Assert.Equal(TimeSpan.FromSeconds(0.5), limit.Take(events, bytes));
        _hubTime.Advance(TimeSpan.FromSeconds(0.25));
        Assert.False(limit.TryTake(events, bytes));
        _hubTime.Advance(TimeSpan.FromSeconds(0.25));
        Assert.True(limit.TryTake(1, 1));
    }

    [Fact]
    public void Pause_AfterThrottling_IsFourToEightSecondsAndDiffersByPartition()
    {
        var busy = new EventHubsException(Hub, "busy", EventHubsException.FailureReason.ServiceBusy);

        var pauses = Enumerable.Range(0, 32).Select(partition => AmqpFailures.PauseAfter(busy, 0, partition).TotalSeconds).ToList();

        Assert.All(pauses, pause => Assert.InRange(pause, 4, 8));
        Assert.Distinct(pauses);
    }

    private void AssertStored(int events)
    {
        Assert.Equal(events, _broker.Store.Find(Hub)!.Partitions[0].HighWatermark);
        Assert.Equal(
            Enumerable.Range(0, events), _broker.Consume(new(Hub, 0, 0), events).Select(m => BitConverter.ToInt32(m.Message.Value)));
    }
}
