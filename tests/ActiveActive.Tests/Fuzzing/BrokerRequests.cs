using System.Net;
using System.Text;
using ActiveActive.LocalBroker;
using ActiveActive.LocalBroker.Apis;
using ActiveActive.LocalBroker.Log;
using ActiveActive.LocalBroker.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>The local broker's Kafka requests, without a socket: the key of the API, its version, and the body.</summary>
internal sealed class BrokerRequests : IDisposable
{
    private static readonly byte[] BeforeBatch = Request(0, 8, (short)-1, (short)1, 0, 1, "t", 1, 0, WireTargets.Batch.Length);

    private static readonly byte[][] Samples =
    [
        [.. BeforeBatch, .. WireTargets.Batch],
        Request(1, 11, -1, 0, 1, 999, false, 0L, 1, "t", 1, 0, 0, 0L, 0L, 999),
        Request(2, 5, -1, false, 1, "t", 1, 0, 0, 1000L),
        Request(3, 4, 1, "t"),
        [.. Request(3, 12), 2, .. new byte[16], 2, (byte)'t', 1, 0, 1, 7],
        Request(10, 2, "group", false),
        Request(17, 1, "PLAIN"),
        Request(18, 3),
        Request(19, 4, 1, "new", 1, (short)1, 0, 1, "retention.ms", "1000", 0, true),
        Request(20, 3, 1, "gone"),
        Request(22, 1, (short)-1),
        [.. Request(36, 1, 4), .. "\0u\0p"u8],
    ];

    private readonly BrokerOptions _options = new()
    {
        DataFolder = TestFolder.Create(), Listener = new(IPAddress.Loopback, 0), MaxPartitions = 4,
        MaxFetchBytes = 4096, Fsync = FsyncPolicy.Never, Users = new Dictionary<string, string> { ["u"] = "p" },
    };

    private readonly TopicStore _store;

    public BrokerRequests() => _store = new(_options, TimeProvider.System, NullLogger<TopicStore>.Instance);

    public FuzzTarget Target => new("broker-requests", Samples, b => Answer(b), typeof(MalformedRequestException)) { Seal = Seal };

    public void Dispose()
    {
        _store.Dispose();
        Directory.Delete(_options.DataFolder, recursive: true);
    }

    private bool Answer(byte[] frame)
    {
        if (_store.Find("t") is null) _store.Create("t", 1, new TopicSettings()); // a request may have deleted it
        var request = new RequestReader(frame);
        var (api, version) = (ApiTable.Find(request.Int16()), request.Int16());
        if (api is null || version < api.Min || version > api.Max) return false;
        (request.Version, request.Flexible) = (version, version >= api.FirstFlexible);
        using var response = new ResponseWriter { Version = version, Flexible = request.Flexible };
        var session = new Session(new DnsEndPoint("127.0.0.1", 1), authenticated: true);
        // Cancelled from the start, so that a fetch does not wait for data.
        api.Answer(new(request, response, session, _store, _options, TimeProvider.System, new CancellationToken(canceled: true)))
            .AsTask().GetAwaiter().GetResult();
        return true;
    }

    private static byte[] Seal(byte[] frame)
    {
        if (frame is [0, 0, ..] && frame.Length >= BeforeBatch.Length + RecordBatch.HeaderBytes)
            WireTargets.SetChecksum(frame.AsSpan(BeforeBatch.Length));
        return frame;
    }

    private static byte[] Request(short key, short version, params object[] fields) =>
        [.. Field(key), .. Field(version), .. fields.SelectMany(Field)];

    private static byte[] Field(object value) => value switch
    {
        bool flag => BitConverter.GetBytes(flag),
        short number => BitConverter.GetBytes(IPAddress.HostToNetworkOrder(number)),
        int number => BitConverter.GetBytes(IPAddress.HostToNetworkOrder(number)),
        long number => BitConverter.GetBytes(IPAddress.HostToNetworkOrder(number)),
        string text => [.. Field((short)text.Length), .. Encoding.ASCII.GetBytes(text)],
        _ => throw new ArgumentException($"{value} is no field of a request.", nameof(value)),
    };
}
