using ActiveActive.EventHubs.Options;
using ActiveActive.EventHubs.Producing;
using ActiveActive.EventHubs.Reading;
using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace ActiveActive.EventHubs.Transport;

/// <summary>Apache Kafka, Redpanda, and the Kafka endpoint of Event Hubs, through librdkafka.</summary>
internal sealed class KafkaTransport(
    EventHubStreamOptions options, EventHubMetrics metrics, HubHealth health, TimeProvider time, ILogger logger) : IHubTransport
{
    private readonly HubConnection _connection = HubConnection.From(options);

    public async Task<int> AskPartitionCountAsync(bool isPatient, CancellationToken cancellationToken)
    {
        var unreachable = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        var asking = BlockingCall.RunAsync(
            () => AskPartitionCount(reason =>
            {
                if (!isPatient) unreachable.TrySetException(new HubUnavailableException(reason));
            }), cancellationToken);
        return await await Task.WhenAny(asking, unreachable.Task);
    }

    public IHubSender CreateSender() => new RenewingSender(
        WhenOutdated<IHubSender, HubProducer>(() => new(_connection, options, metrics, health, time, logger), made => made.IsOutdated));

    public IHubReader CreateReader() => new RenewingReader(
        WhenOutdated<IHubReader, HubConsumer>(() => new(_connection, options, time, logger), made => made.IsOutdated));

    public override string ToString() => _connection.ToString();

    /// <summary>Makes librdkafka load the certificates, in a client with no servers.</summary>
    /// <exception cref="FormatException">It cannot use them.</exception>
    public static void RequireUsableFiles(EventHubStreamOptions options)
    {
        var config = HubConnection.From(options).Configure(new AdminClientConfig());
        config.BootstrapServers = null;
        try
        {
            new AdminClientBuilder(config).SetLogHandler((_, _) => { }).Build().Dispose();
        }
        catch (InvalidOperationException refused)
        {
            throw new FormatException(refused.Message);
        }
    }

    /// <summary>A librdkafka client cannot follow a topic into its next incarnation.</summary>
    private static Renewal<T> WhenOutdated<T, TClient>(Func<TClient> make, Func<TClient, bool> isOutdated)
        where T : class
        where TClient : T
    {
        var latest = make();
        return new(latest, () => isOutdated(latest), () =>
        {
            try
            {
                return latest = make();
            }
            catch (InvalidOperationException)
            {
                return null; // a certificate is being replaced: the next call tries again
            }
        });
    }

    /// <param name="unreachable">Called when no server is reachable; the query itself continues until it times out.</param>
    private int AskPartitionCount(Action<string> unreachable)
    {
        var reason = "it does not exist";
        try
        {
            using var admin = new AdminClientBuilder(_connection.Configure(new AdminClientConfig()))
                .SetLogHandler((_, _) => { })
                .SetErrorHandler((_, error) =>
                {
                    if (error.Code == ErrorCode.Local_AllBrokersDown) unreachable(error.Reason);
                })
                .Build();
            var topic = admin.GetMetadata(_connection.Hub, options.RequestTimeout).Topics.FirstOrDefault();
            if (topic is { Error.IsError: false, Partitions.Count: > 0 }) return topic.Partitions.Count;
            reason = topic?.Error.Reason ?? reason;
        }
        catch (KafkaException failure)
        {
            reason = failure.Error.Reason;
        }

        throw new HubUnavailableException(reason);
    }
}
