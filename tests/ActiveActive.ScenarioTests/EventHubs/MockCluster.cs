using System.Runtime.InteropServices;
using System.Text;
using ActiveActive.EventHubs;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace ActiveActive.Tests.EventHubs;

/// <summary>
/// Three Kafka brokers on loopback that we did not write: the mock cluster inside librdkafka. Unlike the local broker it has leaders, their
/// epochs and a controller. It keeps nothing on disk, and does not deduplicate a resend.
/// </summary>
internal sealed class MockCluster : TestHub
{
    public const short Produce = 0;
    public const short Fetch = 1;

    private const int Brokers = 3;
    private const string Library = BrokerQuery.Library;

    private static readonly byte[] Topic = Encoding.ASCII.GetBytes($"{HubSilos.Hub}\0");

    private readonly nint _client;
    private readonly nint _cluster;
    private int _partitions;
    private HubIdentity _identity;

    static MockCluster() => NativeLibrary.SetDllImportResolver(typeof(MockCluster).Assembly, BrokerQuery.Resolve);

    public MockCluster(int partitions)
    {
        var settings = rd_kafka_conf_new();
        Require(rd_kafka_conf_set(settings, [.. "log_level\0"u8], [.. "0\0"u8], 0, 0));
        _client = rd_kafka_new(0, settings, 0, 0);
        _cluster = rd_kafka_mock_cluster_new(_client, Brokers);
        BootstrapServers = Marshal.PtrToStringUTF8(rd_kafka_mock_cluster_bootstraps(_cluster))!;
        rd_kafka_mock_set_controller_id(_cluster, Controller);
        Create(partitions);
    }

    public static int Controller => Brokers;

    public override string BootstrapServers { get; }

    public override void Reach(EventHubStreamOptions options, HubProtocol protocol)
    {
        options.BootstrapServers = BootstrapServers;
        // It answers an empty fetch only after the whole wait, whatever arrives meanwhile.
        options.ConfigureClient = config => (config as ConsumerConfig)?.FetchWaitMaxMs = 10;
    }

    public override HubIdentity Identity(HubProtocol protocol) => _identity;

    public override Task RestartAsync()
    {
        for (var broker = 1; broker <= Brokers; broker++) Stop(broker);
        for (var broker = 1; broker <= Brokers; broker++) Start(broker);
        return Task.CompletedTask;
    }

    public override void Recreate()
    {
        Require(rd_kafka_mock_topic_delete(_cluster, Topic));
        Create(_partitions);
    }

    public override long Trim()
    {
        const long First = 25;
        Require(rd_kafka_mock_partition_delete_records(_cluster, Topic, 0, First));
        return First;
    }

    public void Stop(int broker) => Require(rd_kafka_mock_broker_set_down(_cluster, broker));

    public void Start(int broker) => Require(rd_kafka_mock_broker_set_up(_cluster, broker));

    /// <summary>Gives each partition a leader, 1 to 3, which raises its epoch.</summary>
    public void Lead(Func<int, int> leaderOf)
    {
        for (var partition = 0; partition < _partitions; partition++)
            Require(rd_kafka_mock_partition_set_leader(_cluster, Topic, partition, leaderOf(partition)));
    }

    /// <summary>Answers the next requests of a kind with an error, whichever broker gets them.</summary>
    public void Refuse(short request, ErrorCode error, int times) =>
        rd_kafka_mock_push_request_errors_array(_cluster, request, (nuint)times, [.. Enumerable.Repeat((int)error, times)]);

    public void StopRefusing(short request) => rd_kafka_mock_clear_request_errors(_cluster, request);

    public override ValueTask DisposeAsync()
    {
        rd_kafka_mock_cluster_destroy(_cluster);
        rd_kafka_destroy(_client);
        return ValueTask.CompletedTask;
    }

    private static void Require(int result) => Assert.Equal(0, result);

    private void Create(int partitions)
    {
        _partitions = partitions;
        Require(rd_kafka_mock_topic_create(_cluster, Topic, partitions, Brokers));
        Lead(partition => (partition % Brokers) + 1);

        // As the released versions spell it, from the id's text.
        using var admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = BootstrapServers }).Build();
        var cluster = admin.DescribeClusterAsync(new() { RequestTimeout = LastResort.Limit }).GetAwaiter().GetResult().ClusterId;
        var id = admin.DescribeTopicsAsync(TopicCollection.OfTopicNames([HubSilos.Hub]), new() { RequestTimeout = LastResort.Limit })
            .GetAwaiter().GetResult().TopicDescriptions[0].TopicId.ToString();
        var bytes = Convert.FromBase64String(id.Replace('-', '+').Replace('_', '/').TrimEnd('=') + "==");
        _identity = new HubIdentity($"{cluster}/{HubSilos.Hub}/{Convert.ToHexStringLower(bytes)}");
    }

    [DllImport(Library)]
    private static extern nint rd_kafka_conf_new();

    [DllImport(Library)]
    private static extern int rd_kafka_conf_set(nint settings, byte[] key, byte[] value, nint error, nuint errorSize);

    [DllImport(Library)]
    private static extern nint rd_kafka_new(int type, nint settings, nint error, nuint errorSize);

    [DllImport(Library)]
    private static extern void rd_kafka_destroy(nint client);

    [DllImport(Library)]
    private static extern nint rd_kafka_mock_cluster_new(nint client, int brokers);

    [DllImport(Library)]
    private static extern void rd_kafka_mock_cluster_destroy(nint cluster);

    [DllImport(Library)]
    private static extern nint rd_kafka_mock_cluster_bootstraps(nint cluster);

    [DllImport(Library)]
    private static extern void rd_kafka_mock_set_controller_id(nint cluster, int broker);

    [DllImport(Library)]
    private static extern int rd_kafka_mock_broker_set_down(nint cluster, int broker);

    [DllImport(Library)]
    private static extern int rd_kafka_mock_broker_set_up(nint cluster, int broker);

    [DllImport(Library)]
    private static extern int rd_kafka_mock_topic_create(nint cluster, byte[] topic, int partitions, int replicas);

    [DllImport(Library)]
    private static extern int rd_kafka_mock_topic_delete(nint cluster, byte[] topic);

    [DllImport(Library)]
    private static extern int rd_kafka_mock_partition_set_leader(nint cluster, byte[] topic, int partition, int broker);

    [DllImport(Library)]
    private static extern int rd_kafka_mock_partition_delete_records(nint cluster, byte[] topic, int partition, long before);

    [DllImport(Library)]
    private static extern void rd_kafka_mock_push_request_errors_array(nint cluster, short request, nuint count, int[] errors);

    [DllImport(Library)]
    private static extern void rd_kafka_mock_clear_request_errors(nint cluster, short request);
}
