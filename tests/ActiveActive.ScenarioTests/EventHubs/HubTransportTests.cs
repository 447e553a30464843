using System.Diagnostics.Metrics;
using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Amqp;
using ActiveActive.EventHubs.InMemory;
using ActiveActive.EventHubs.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.EventHubs;

/// <summary>The published suite, on the local broker.</summary>
public abstract class HubTransportTests(HubProtocol protocol) : HubConformance, IAsyncDisposable
{
    private readonly LocalTestHub _hub = new(Partitions);
    private readonly ServiceProvider _meters = new ServiceCollection().AddMetrics().BuildServiceProvider();

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        await _hub.DisposeAsync();
        await _meters.DisposeAsync();
    }

    protected override IHubTransport Open(EventHubStreamOptions options)
    {
        (options.Hub, options.Protocol) = (HubSilos.Hub, protocol);
        _hub.Reach(options, protocol);
        var (time, logger) = (TimeProvider.System, NullLogger.Instance);
        var metrics = new EventHubMetrics("conformance", _meters.GetRequiredService<IMeterFactory>());
        var health = new HubHealth("conformance", options, metrics, time, logger);
        return protocol == HubProtocol.Amqp
            ? new AmqpTransport(options, metrics, health, time, logger) : new KafkaTransport(options, metrics, health, time, logger);
    }

    protected override Task RestartAsync() => _hub.RestartAsync();

    protected override Task RecreateAsync() => Task.Run(_hub.Recreate);
}

public sealed class KafkaTransportTests() : HubTransportTests(HubProtocol.Kafka);

public sealed class AmqpTransportTests() : HubTransportTests(HubProtocol.Amqp);

public sealed class VolatileTransportTests : HubConformance
{
    private readonly VolatileHub _hub = new(Partitions);

    protected override IHubTransport Open(EventHubStreamOptions options) => new VolatileTransport(_hub, way: null, options);

    protected override Task RestartAsync()
    {
        _hub.Stop();
        return Task.Run(_hub.Start);
    }

    protected override Task RecreateAsync() => Task.Run(_hub.Lose);
}
