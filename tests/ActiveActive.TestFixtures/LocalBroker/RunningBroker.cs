using System.Net;
using ActiveActive.LocalBroker;
using ActiveActive.LocalBroker.Log;
using ActiveActive.LocalBroker.Server;
using Confluent.Kafka;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.LocalBroker;

/// <summary>A broker in this process on a free port with a data folder of its own.</summary>
internal sealed class RunningBroker : IAsyncDisposable
{
    private readonly string _folder;
    private readonly Func<BrokerOptions, BrokerOptions> _configure;
    private WebApplication _server;

    private RunningBroker(Func<BrokerOptions, BrokerOptions> configure)
    {
        _folder = TestFolder.Create();
        _configure = configure;
        // The port must still be free after a restart.
        _server = Start(FreePorts.Take());
    }

    public string Folder => _folder;

    public int Port => new Uri(_server.Urls.Single()).Port;

    public string BootstrapServers => $"127.0.0.1:{Port}";

    /// <summary>Where clients of Azure Event Hubs are served.</summary>
    public int AmqpPort { get; } = FreePorts.Take();

    /// <summary>For those clients.</summary>
    public string ConnectionString => ConnectionStringOf(AmqpPort);

    public static string ConnectionStringOf(int port, string user = "any", string key = "any") =>
        $"Endpoint=sb://127.0.0.1:{port};SharedAccessKeyName={user};SharedAccessKey={key};UseDevelopmentEmulator=true";

    public TopicStore Store => _server.Services.GetRequiredService<TopicStore>();

    public static RunningBroker With(Func<BrokerOptions, BrokerOptions> configure) => new(configure);

    public static RunningBroker WithTopic(string name, int partitions, TopicSettings? settings = null) =>
        new(options => options with { Topics = [new(name, partitions, settings ?? new TopicSettings())] });

    /// <summary>Stops the broker and starts it again with the same data and port.</summary>
    public async Task RestartAsync(Func<Task>? meanwhile = null)
    {
        var port = Port;
        await _server.DisposeAsync();
        if (meanwhile is not null) await meanwhile();
        _server = Start(port);
    }

    public ProducerConfig Producer() => new()
    {
        BootstrapServers = BootstrapServers, EnableIdempotence = true, Acks = Acks.All, LingerMs = 1,
        MessageTimeoutMs = (int)LastResort.Limit.TotalMilliseconds,
    };

    public ConsumerConfig Consumer() => Consumer(BootstrapServers);

    private static ConsumerConfig Consumer(string servers) => new()
    {
        BootstrapServers = servers, GroupId = "unused", EnableAutoCommit = false, AutoOffsetReset = AutoOffsetReset.Error,
    };

    /// <summary>Reads a partition from an offset on until it has so many messages.</summary>
    public List<ConsumeResult<byte[], byte[]>> Consume(TopicPartitionOffset from, int count) => Consume(BootstrapServers, from, count);

    /// <summary>The same, from any broker.</summary>
    public static List<ConsumeResult<byte[], byte[]>> Consume(string servers, TopicPartitionOffset from, int count)
    {
        using var consumer = new ConsumerBuilder<byte[], byte[]>(Consumer(servers)).Build();
        consumer.Assign(from);
        var got = new List<ConsumeResult<byte[], byte[]>>();
        while (got.Count < count)
            got.Add(consumer.Consume(LastResort.Limit)
                ?? throw new TimeoutException($"{from}: {got.Count} of {count} messages came in {LastResort.Limit}"));
        return got;
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private WebApplication Start(int port) => BrokerHost.StartAsync(
        _configure(new BrokerOptions
        {
            DataFolder = _folder, Listener = new IPEndPoint(IPAddress.Loopback, port),
            AmqpListener = new IPEndPoint(IPAddress.Loopback, AmqpPort),
        }), _ => { }).GetAwaiter().GetResult();
}
