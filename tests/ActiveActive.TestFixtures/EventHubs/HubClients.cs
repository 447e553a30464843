using System.Diagnostics.Metrics;
using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Amqp;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Transport;

namespace ActiveActive.Tests.EventHubs;

/// <summary>What a provider gives its senders and readers, without a silo.</summary>
internal sealed class HubClients : IDisposable
{
    private readonly ServiceProvider _services = new ServiceCollection().AddMetrics().BuildServiceProvider();
    private readonly EventHubStreamOptions _options;
    private readonly TimeProvider _time;

    public HubClients(EventHubStreamOptions options, TimeProvider? time = null)
    {
        _options = options;
        _time = time ?? TimeProvider.System;
        Metrics = new EventHubMetrics("test", _services.GetRequiredService<IMeterFactory>());
        Health = new HubHealth("test", options, Metrics, _time, Log);
    }

    public EventHubMetrics Metrics { get; }

    public HubHealth Health { get; }

    public TestLog Log { get; } = new();

    public IHubTransport Transport => _options.Protocol == HubProtocol.Amqp
        ? new AmqpTransport(_options, Metrics, Health, _time, Log)
        : new KafkaTransport(_options, Metrics, Health, _time, Log);

    /// <summary>Events whose payloads are their numbers.</summary>
    public static HubMessage[] Events(int from, int count) => [.. Enumerable.Range(from, count).Select(
        n => new HubMessage(StreamId.Create("n", "1"), EventEncoding.Raw, BitConverter.GetBytes(n)))];

    public long Count(string instrument) => Measured.Read(_services, instrument).Values.Sum();

    public void Dispose()
    {
        Metrics.Dispose();
        Log.Dispose();
        _services.Dispose();
    }
}
