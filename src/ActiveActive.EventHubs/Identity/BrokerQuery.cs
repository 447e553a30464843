using System.Reflection;
using System.Runtime.InteropServices;
using ActiveActive.EventHubs.Options;
using Confluent.Kafka;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace ActiveActive.EventHubs;

/// <summary>
/// Asks a chosen broker for the ids of its cluster and a topic. Every broker knows them, but Confluent's client only asks the controller,
/// so this calls librdkafka directly, with a client of its own. Reading cannot do without the ids: checkpoints are stored under them.
/// </summary>
internal static partial class BrokerQuery
{
    /// <summary>The name to import librdkafka under, with <see cref="Resolve"/>.</summary>
    public const string Library = "librdkafka";

    /// <summary>The builds that Confluent's client ships, in the order in which it tries them.</summary>
    private static readonly nint Loaded = new[] { Library, $"centos8-{Library}", $"alpine-{Library}" }
        .Select(name => NativeLibrary.TryLoad(name, typeof(IAdminClient).Assembly, null, out var handle) ? handle : 0)
        .FirstOrDefault(handle => handle != 0);

    static BrokerQuery() => NativeLibrary.SetDllImportResolver(typeof(BrokerQuery).Assembly, Resolve);

    /// <summary>False if the application loads librdkafka from a place of its own.</summary>
    public static bool IsAvailable => Loaded != 0;

    public static nint Resolve(string name, Assembly assembly, DllImportSearchPath? path) => name == Library ? Loaded : 0;

    /// <summary>Blocks until the broker answers.</summary>
    /// <exception cref="KafkaException">It does not answer in time, or does not know the topic.</exception>
    public static TopicFacts Describe(HubConnection connection, int broker, TimeSpan timeout)
    {
        var client = Connect(connection);
        var (queue, options) = (rd_kafka_queue_new(client), rd_kafka_AdminOptions_new(client, 0));
        var topics = rd_kafka_TopicCollection_of_topic_names([connection.Hub], 1);
        nint answer = 0;
        try
        {
            Require(rd_kafka_AdminOptions_set_broker(options, broker, 0, 0));
            Require(rd_kafka_AdminOptions_set_request_timeout(options, (int)timeout.TotalMilliseconds, 0, 0));
            rd_kafka_DescribeTopics(client, topics, options, queue);
            // The request's own time-out arrives as an answer; this one is only a bound.
            answer = rd_kafka_queue_poll(queue, 2 * (int)timeout.TotalMilliseconds);
            Require(answer == 0 ? ErrorCode.Local_TimedOut : rd_kafka_event_error(answer));
            var found = rd_kafka_DescribeTopics_result_topics(rd_kafka_event_DescribeTopics_result(answer), out var count);
            Require(count == 1 ? ErrorCode.NoError : ErrorCode.UnknownTopicOrPart);
            var topic = Marshal.ReadIntPtr(found);
            Require(rd_kafka_error_code(rd_kafka_TopicDescription_error(topic)));
            var id = rd_kafka_TopicDescription_topic_id(topic);
            return new TopicFacts(
                ClusterIdOf(client, timeout),
                TopicFacts.IdOf(new Uuid(rd_kafka_Uuid_most_significant_bits(id), rd_kafka_Uuid_least_significant_bits(id))), null);
        }
        finally
        {
            if (answer != 0) rd_kafka_event_destroy(answer);
            rd_kafka_TopicCollection_destroy(topics);
            rd_kafka_AdminOptions_destroy(options);
            rd_kafka_queue_destroy(queue);
            rd_kafka_destroy(client);
        }
    }

    private static nint Connect(HubConnection connection)
    {
        var settings = rd_kafka_conf_new();
        // Confluent's client has accepted the same settings; only its own ("dotnet.") are unknown here. Without a handler, logs would go to
        // the console.
        foreach (var (key, value) in connection.Configure(new AdminClientConfig()).Append(new("log_level", "0")))
            _ = rd_kafka_conf_set(settings, key, value, 0, 0);
        var client = rd_kafka_new(0, settings, 0, 0);
        if (client != 0) return client; // which now owns the settings
        rd_kafka_conf_destroy(settings);
        throw new KafkaException(new Error(ErrorCode.Local_Fail, "the controller does not answer, and no further client can be created"));
    }

    private static string? ClusterIdOf(nint client, TimeSpan timeout)
    {
        var text = rd_kafka_clusterid(client, (int)timeout.TotalMilliseconds);
        var id = Marshal.PtrToStringUTF8(text);
        if (text != 0) rd_kafka_mem_free(client, text);
        return id;
    }

    private static void Require(ErrorCode result)
    {
        if (result != ErrorCode.NoError) throw new KafkaException(result);
    }

    [LibraryImport(Library)]
    private static partial nint rd_kafka_conf_new();

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int rd_kafka_conf_set(nint settings, string key, string? value, nint error, nuint errorSize);

    [LibraryImport(Library)]
    private static partial void rd_kafka_conf_destroy(nint settings);

    [LibraryImport(Library)]
    private static partial nint rd_kafka_new(int type, nint settings, nint error, nuint errorSize);

    [LibraryImport(Library)]
    private static partial void rd_kafka_destroy(nint client);

    [LibraryImport(Library)]
    private static partial nint rd_kafka_clusterid(nint client, int milliseconds);

    [LibraryImport(Library)]
    private static partial void rd_kafka_mem_free(nint client, nint memory);

    [LibraryImport(Library)]
    private static partial nint rd_kafka_queue_new(nint client);

    [LibraryImport(Library)]
    private static partial nint rd_kafka_queue_poll(nint queue, int milliseconds);

    [LibraryImport(Library)]
    private static partial void rd_kafka_queue_destroy(nint queue);

    [LibraryImport(Library)]
    private static partial nint rd_kafka_AdminOptions_new(nint client, int request);

    [LibraryImport(Library)]
    private static partial ErrorCode rd_kafka_AdminOptions_set_broker(nint options, int broker, nint error, nuint errorSize);

    [LibraryImport(Library)]
    private static partial ErrorCode rd_kafka_AdminOptions_set_request_timeout(nint options, int milliseconds, nint error, nuint errorSize);

    [LibraryImport(Library)]
    private static partial void rd_kafka_AdminOptions_destroy(nint options);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint rd_kafka_TopicCollection_of_topic_names(string[] names, nuint count);

    [LibraryImport(Library)]
    private static partial void rd_kafka_TopicCollection_destroy(nint topics);

    [LibraryImport(Library)]
    private static partial void rd_kafka_DescribeTopics(nint client, nint topics, nint options, nint queue);

    [LibraryImport(Library)]
    private static partial ErrorCode rd_kafka_event_error(nint answer);

    [LibraryImport(Library)]
    private static partial nint rd_kafka_event_DescribeTopics_result(nint answer);

    [LibraryImport(Library)]
    private static partial void rd_kafka_event_destroy(nint answer);

    [LibraryImport(Library)]
    private static partial nint rd_kafka_DescribeTopics_result_topics(nint result, out nuint count);

    [LibraryImport(Library)]
    private static partial nint rd_kafka_TopicDescription_error(nint topic);

    [LibraryImport(Library)]
    private static partial ErrorCode rd_kafka_error_code(nint error);

    [LibraryImport(Library)]
    private static partial nint rd_kafka_TopicDescription_topic_id(nint topic);

    [LibraryImport(Library)]
    private static partial long rd_kafka_Uuid_most_significant_bits(nint id);

    [LibraryImport(Library)]
    private static partial long rd_kafka_Uuid_least_significant_bits(nint id);
}
