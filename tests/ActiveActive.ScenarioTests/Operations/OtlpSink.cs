using System.Collections.Concurrent;
using System.Net;
using System.Text;

namespace ActiveActive.Tests.Operations;

/// <summary>
/// A collector on loopback that reads OTLP over http/protobuf, by the field numbers of opentelemetry-proto. It is not an ASP.NET Core
/// server, whose requests would be spans themselves.
/// </summary>
internal sealed class OtlpSink : IDisposable
{
    private readonly HttpListener _listener = new();

    public OtlpSink()
    {
        _listener.Prefixes.Add($"{Url}/");
        _listener.Start();
        _ = ServeAsync();
    }

    public string Url { get; } = $"http://127.0.0.1:{FreePorts.Take()}";

    /// <summary>The settings that name it. Metrics are sent once, when their provider ends.</summary>
    public Dictionary<string, string?> Settings => new()
    {
        ["OTEL_EXPORTER_OTLP_ENDPOINT"] = Url,
        ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
        ["OTEL_EXPORTER_OTLP_TIMEOUT"] = "180000",
        ["OTEL_METRIC_EXPORT_INTERVAL"] = "3600000",
    };

    public ConcurrentQueue<OtlpItem> Spans { get; } = [];

    public ConcurrentQueue<OtlpItem> Metrics { get; } = [];

    public ConcurrentQueue<OtlpItem> Logs { get; } = [];

    public void Dispose() => _listener.Close();

    private async Task ServeAsync()
    {
        while (_listener.IsListening)
        {
            var context = await _listener.GetContextAsync();
            using var body = new MemoryStream();
            await context.Request.InputStream.CopyToAsync(body);
            Read(context.Request.Url!.AbsolutePath, body.ToArray());
            context.Response.Close();
        }
    }

    private void Read(string path, byte[] request)
    {
        foreach (var batch in Fields(request, 1))
        {
            var resource = Fields(Field(batch, 1), 1).ToDictionary(pair => Text(pair, 1), pair => Text(Field(pair, 2), 1));
            foreach (var item in Fields(batch, 2).SelectMany(scope => Fields(scope, 2)))
                if (path == "/v1/traces") Spans.Enqueue(new(Text(item, 5), resource, Id(item, 1), Id(item, 2), Id(item, 4)));
                else if (path == "/v1/metrics") Metrics.Enqueue(new(Text(item, 1), resource));
                else if (path == "/v1/logs") Logs.Enqueue(new(Text(Field(item, 5), 1), resource));
        }
    }

    private static string Id(byte[] message, int number) => Convert.ToHexStringLower(Field(message, number));

    private static string Text(byte[] message, int number) => Encoding.UTF8.GetString(Field(message, number));

    private static byte[] Field(byte[] message, int number) => Fields(message, number).FirstOrDefault([]);

    private static IEnumerable<byte[]> Fields(byte[] message, int number)
    {
        using var reader = new BinaryReader(new MemoryStream(message));
        while (reader.BaseStream.Position < message.Length)
        {
            var key = reader.Read7BitEncodedInt();
            if ((key & 7) == 0) reader.Read7BitEncodedInt64();
            else if ((key & 7) != 2) reader.ReadBytes((key & 7) == 1 ? 8 : 4);
            else if (reader.ReadBytes(reader.Read7BitEncodedInt()) is var value && key >> 3 == number) yield return value;
        }
    }
}

/// <summary>A span, a metric or a log record. Only spans have ids.</summary>
internal sealed record OtlpItem(string Name, Dictionary<string, string> Resource, string Trace = "", string Id = "", string Parent = "");
