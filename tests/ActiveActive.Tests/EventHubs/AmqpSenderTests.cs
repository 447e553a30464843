using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Transport;
using ActiveActive.Replication;
using ActiveActive.Tests.LocalBroker;

namespace ActiveActive.Tests.EventHubs;

/// <summary>The AMQP sender shared by all writers of a hub partition.</summary>
public sealed class AmqpSenderTests
{
    /// <summary>A grain that sends and then computes for long must not hold up what other grains send.</summary>
    [Fact]
    public async Task Send_BesideACallerWhoseTurnGoesOn_IsDone()
    {
        var cancelled = TestContext.Current.CancellationToken;
        await using var broker = RunningBroker.WithTopic("orders", 1);
        var options = new EventHubStreamOptions { Protocol = HubProtocol.Amqp, Hub = "orders", ConnectionString = broker.ConnectionString };
        using var clients = new HubClients(options);
        using var sender = clients.Transport.CreateSender();
        HubMessage[] messages = [new(StreamId.Create("orders", "1"), EventEncoding.Raw, [1])];
        using var turn = new ManualResetEventSlim();
        var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        var busy = Task.Factory.StartNew(() =>
        {
            var sending = sender.SendAsync(0, messages);
            sent.SetResult();
            turn.Wait(cancelled);
            return sending;
        }, cancelled, TaskCreationOptions.LongRunning, new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler).Unwrap();
        await sent.Task;
        try
        {
            await sender.SendAsync(0, messages).WaitAsync(LastResort.Limit, cancelled);
        }
        finally
        {
            turn.Set();
        }

        await busy;
    }

    /// <summary>As in the basic tier of Event Hubs.</summary>
    [Fact]
    public async Task Send_MoreThanTheHubTakes_SaysThatItIsTooLarge()
    {
        await using var broker = RunningBroker.With(o => o with { Topics = [new("orders", 1, new())], MaxMessageBytes = 256 << 10 });
        var options = new EventHubStreamOptions { Protocol = HubProtocol.Amqp, Hub = "orders", ConnectionString = broker.ConnectionString };
        using var clients = new HubClients(options);
        using var sender = clients.Transport.CreateSender();
        static HubMessage Event(int bytes) => new(StreamId.Create("orders", "1"), EventEncoding.Raw, new byte[bytes]);

        await sender.SendAsync(0, [Event(HubRoom.UsualPack)]);
        var alone = await Assert.ThrowsAsync<InvalidRequestException>(() => sender.SendAsync(0, [Event(256 << 10)]));
        var behind = await Assert.ThrowsAsync<OutcomeUnknownException>(() => sender.SendAsync(0, [Event(100), Event(256 << 10)]));

        Assert.Contains("262144 of 262144 bytes", alone.Message, StringComparison.Ordinal);
        Assert.IsType<InvalidRequestException>(behind.GetBaseException());
    }
}
