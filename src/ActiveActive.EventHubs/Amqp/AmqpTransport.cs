using ActiveActive.EventHubs.Transport;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Primitives;
using Microsoft.Extensions.Logging;
using Orleans.Streams;
using AzureReceiver = Azure.Messaging.EventHubs.Primitives.PartitionReceiver;

namespace ActiveActive.EventHubs.Amqp;

/// <summary>Azure Event Hubs through Microsoft's own client: managed identity, web sockets, proxies, every tier.</summary>
internal sealed class AmqpTransport(
    EventHubStreamOptions options, EventHubMetrics metrics, HubHealth health, TimeProvider time, ILogger logger) : IHubTransport
{
    private readonly AmqpHub _hub = AmqpHub.From(options);

    public async Task<int> AskPartitionCountAsync(bool isPatient, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(options.RequestTimeout);
        try
        {
            await using var connection = _hub.Connect();
            var retries = new EventHubsRetryOptions { MaximumRetries = isPatient ? 10 : 0, TryTimeout = options.RequestTimeout };
            await using var client = new EventHubConsumerClient(
                options.ConsumerGroup, connection, new EventHubConsumerClientOptions { RetryOptions = retries });
            var found = await client.GetEventHubPropertiesAsync(deadline.Token);
            _hub.RequireReadable(found);
            if (options.ConsumerGroup != EventHubConsumerClient.DefaultConsumerGroupName)
                await FindConsumerGroupAsync(connection, retries, deadline.Token);
            return found.PartitionIds.Length;
        }
        catch (Exception refused) when (refused is NotFoundException or NotSupportedException)
        {
            throw;
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            throw new HubUnavailableException(AmqpFailures.Explain(
                failure, options.Direction == StreamProviderDirection.WriteOnly ? AmqpFailures.Sender : AmqpFailures.Receiver));
        }
    }

    /// <summary>The only way to learn whether a consumer group exists is to start reading.</summary>
    private async Task FindConsumerGroupAsync(
        EventHubConnection connection, EventHubsRetryOptions retries, CancellationToken cancellationToken)
    {
        await using var reader = new AzureReceiver(
            options.ConsumerGroup, AmqpHub.IdOf(0), EventPosition.Latest, connection,
            new PartitionReceiverOptions { RetryOptions = retries });
        try
        {
            await reader.ReceiveBatchAsync(1, TimeSpan.Zero, cancellationToken);
        }
        catch (EventHubsException refused) when (refused.Reason == EventHubsException.FailureReason.ResourceNotFound)
        {
            throw new NotFoundException(
                $"{_hub} has no consumer group '{options.ConsumerGroup}': create it, or leave {nameof(options.ConsumerGroup)} out");
        }
        catch (EventHubsException refused) when (refused.Reason == EventHubsException.FailureReason.ConsumerDisconnected)
        {
            // It exists: another silo reads that partition.
        }
    }

    public IHubSender CreateSender() => new AmqpSender(_hub, options, metrics, health, time);

    public IHubReader CreateReader() => new AmqpReader(_hub, options, time, logger);

    public override string ToString() => _hub.ToString();
}
