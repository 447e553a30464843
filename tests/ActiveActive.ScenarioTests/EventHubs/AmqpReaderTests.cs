using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Amqp;
using ActiveActive.EventHubs.Transport;
using ActiveActive.Tests.LocalBroker;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.EventHubs;

/// <summary>How an AMQP reader handles a misbehaving hub.</summary>
public sealed class AmqpReaderTests
{
    /// <summary>A hub that was silent for longer than a request may take is asked again; its first answer counts.</summary>
    [Fact]
    public async Task Identity_OfAHubThatWasSilentForLong_IsAskedForAgain()
    {
        var cancelled = TestContext.Current.CancellationToken;
        using var relay = new Relay();
        await using var broker = RunningBroker.WithTopic("orders", 1);
        relay.Target = broker.AmqpPort;
        var options = new EventHubStreamOptions
        {
            Protocol = HubProtocol.Amqp, Hub = "orders", ConnectionString = RunningBroker.ConnectionStringOf(relay.Port),
            RequestTimeout = TimeSpan.FromMilliseconds(300),
        };
        using var reader = new AmqpReader(AmqpHub.From(options), options, TimeProvider.System, NullLogger.Instance);
        _ = relay.SwallowAnswers();
        await Assert.ThrowsAnyAsync<Exception>(() => reader.IdentityAsync(cancelled));

        options.RequestTimeout = LastResort.Limit;
        relay.Switch(broker.AmqpPort);

        // Its per-attempt timeout was fixed when it was created.
        var answer = await Strong.Retry.WhileAsync(
            () => reader.IdentityAsync(cancelled),
            error => error is TimeoutException or OperationCanceledException
                or Azure.Messaging.EventHubs.EventHubsException { IsTransient: true });
        Assert.StartsWith("127.0.0.1/orders/", answer.Value, StringComparison.Ordinal);
    }
}
