using ActiveActive.EventHubs;
using ActiveActive.EventHubs.InMemory;
using ActiveActive.EventHubs.Transport;
using ActiveActive.Tests.LocalBroker;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.EventHubs;

/// <summary>What a provider says when it is asked whether it reads and sends.</summary>
public sealed class HubHealthTests
{
    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(HubProtocol.Kafka)]
    [InlineData(HubProtocol.Amqp)]
    public async Task Reading_WhileTheHubIsDown_FailsWithTheCauseUntilItIsBack(HubProtocol protocol)
    {
        var hub = new LocalTestHub(partitions: 2);
        await using var world = await HubSilos.StartAsync(
            protocol, hub, configure: options => options.LogEndPeriod = TimeSpan.FromSeconds(0.3));
        var options = world.Silos[0].Services.GetRequiredService<Microsoft.Extensions.Options.IOptionsMonitor<EventHubStreamOptions>>();
        options.Get(HubSilos.Provider).RequestTimeout = TimeSpan.FromSeconds(1);

        await hub.Broker.RestartAsync(meanwhile: () => Until.AnswerAsync(
            "the reader's error", () => Task.FromResult(world.Health.Reading),
            trouble => trouble?.Error.Contains("refused", StringComparison.OrdinalIgnoreCase) == true));

        await Until.AnswerAsync("reading to work again", () => Task.FromResult(world.Health.Reading), trouble => trouble is null);
    }

    [Fact]
    public async Task Reading_OfAHubInMemoryThatIsStopped_FailsUntilItIsStarted()
    {
        var hub = new VolatileHub(partitions: 2);
        await using var world = await HubSilos.StartAsync(HubProtocol.Kafka, configure: options => options.Memory = hub);

        hub.Stop();
        await Until.TrueAsync("the reader's error", () => world.Health.Reading is not null);
        Assert.EndsWith("the hub is unavailable.", world.Health.Reading!.Error, StringComparison.Ordinal);
        hub.Start();

        await Until.TrueAsync("reading to work again", () => world.Health.Reading is null);
    }

    [Fact]
    public async Task AccessDenied_OverAmqp_NamesTheRole()
    {
        await using var broker = RunningBroker.With(
            o => o with { Topics = [new("orders", 1, new())], Users = new Dictionary<string, string> { ["any"] = "another" } });
        var options = new EventHubStreamOptions
        { Protocol = HubProtocol.Amqp, Hub = "orders", ConnectionString = broker.ConnectionString, RequestTimeout = LastResort.Limit };
        using var clients = new HubClients(options);
        using var reader = clients.Transport.CreateReader();
        using var sender = clients.Transport.CreateSender();

        var reading = reader.Start(new HubPartition(await reader.IdentityAsync(CancellationToken.None), 0), 0);
        options.ProduceTimeout = TimeSpan.FromMilliseconds(500);

        // On a busy machine, a call may end before the hub has answered once.
        var sending = await Until.AnswerAsync(
            "the hub's answer", () => Assert.ThrowsAsync<HubUnavailableException>(() => sender.SendAsync(0, HubClients.Events(0, 1))),
            failure => !failure.Message.Contains("does not answer", StringComparison.Ordinal));
        Assert.Contains("Azure Event Hubs Data Sender", sending.Message, StringComparison.Ordinal);
        await reading.WhenReadable().WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
        Assert.Contains("Azure Event Hubs Data Receiver", reading.Fault, StringComparison.Ordinal);
    }

    [Fact]
    public void Reading_FailsInTwoPartitions_SaysSinceTheFirstFailureUntilBothWork()
    {
        using var clients = new HubClients(new(), _time);
        var (health, began) = (clients.Health, _time.GetUtcNow());
        health.ReadFailed(0, "first");
        _time.Advance(TimeSpan.FromSeconds(7));
        health.ReadFailed(1, "second");
        _time.Advance(TimeSpan.FromSeconds(1));
        health.ReadFailed(0, "third");

        Assert.Equal(new HubTrouble(began, "partition 0: third", IsThrottled: false), health.Reading);
        health.ReadRecovered(0);
        Assert.Equal(new HubTrouble(began.AddSeconds(7), "partition 1: second", IsThrottled: false), health.Reading);
        health.ReadRecovered(1);
        Assert.Null(health.Reading);
    }

    [Fact]
    public void Error_ThatRepeatsASecret_IsOneShortLineWithoutIt()
    {
        using var clients = new HubClients(new() { Password = "hunter2" }, _time);

        clients.Health.ReadFailed(0, $"bad hunter2\r\nSharedAccessKey=a2V5=;x sr=y&sig=c2ln&se=1 {new string('x', 10_000)}");

        var error = clients.Health.Reading!.Error;
        Assert.StartsWith("partition 0: bad *** SharedAccessKey=***;x sr=y&sig=***&se=1 x", error, StringComparison.Ordinal);
        Assert.InRange(error.Length, 0, 700);
    }

    [Fact]
    public async Task Sending_IsUnansweredAndThenFails_SaysSoUntilASendWorks()
    {
        using var clients = new HubClients(new(), _time);
        using var sender = new Sender();
        var (health, began) = (clients.Health, _time.GetUtcNow());
        var sending = health.SendAsync(sender, 3, []);
        Assert.Null(health.Sending);

        _time.Advance(HubHealth.Overdue);
        Assert.Equal(new HubTrouble(began, "partition 3: the hub does not acknowledge events", IsThrottled: false), health.Sending);
        sender.Answer.SetException(new HubUnavailableException("no leader"));
        await Assert.ThrowsAsync<HubUnavailableException>(() => sending);
        Assert.Equal(new HubTrouble(began, "no leader", IsThrottled: false), health.Sending);

        using var working = new Sender();
        working.Answer.SetResult();
        await health.SendAsync(working, 3, []);
        Assert.Null(health.Sending);
    }

    [Fact]
    public async Task Sending_FailedAndIsNeverRepeated_IsForgotten()
    {
        using var clients = new HubClients(new(), _time);
        using var sender = new Sender();
        sender.Answer.SetException(new HubUnavailableException("no leader"));
        await Assert.ThrowsAsync<HubUnavailableException>(() => clients.Health.SendAsync(sender, 0, []));

        _time.Advance(TimeSpan.FromMinutes(2));

        Assert.Null(clients.Health.Sending);
    }

    [Fact]
    public void Sending_IsThrottledAgainAndAgain_IsNamedLoggedOnceAndEnds()
    {
        using var clients = new HubClients(new(), _time);
        var began = _time.GetUtcNow();
        clients.Health.Throttled("busy");
        _time.Advance(TimeSpan.FromSeconds(8));
        clients.Health.Throttled("busy");

        Assert.Equal(new HubTrouble(began, "the hub is throttling: busy", IsThrottled: true), clients.Health.Sending);
        Assert.Contains("throughput units", Assert.Single(clients.Log.Lines), StringComparison.Ordinal);
        _time.Advance(HubHealth.ThrottledFor);
        Assert.Null(clients.Health.Sending);
    }

    private sealed class Sender : IHubSender
    {
        public TaskCompletionSource Answer { get; } = new();

        public Task SendAsync(int partition, IReadOnlyList<HubMessage> messages) => Answer.Task;

        public void Dispose()
        {
        }
    }
}
