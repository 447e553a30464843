using System.CommandLine;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using ActiveActive.LocalBroker.Log;
using ActiveActive.LocalBroker.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActiveActive.LocalBroker;

/// <summary>The command line: options, the ready line, and the exit codes (0 stopped, 1 failed, 2 wrong options).</summary>
internal static partial class BrokerCommand
{
    private const int BlockingThreads = 64;

    private static readonly Option<int> Port = new("--port")
    { Description = "Port on 127.0.0.1; 0 picks a free one.", DefaultValueFactory = _ => 9092 };
    private static readonly Option<string?> Listener = new("--listener")
    {
        Description = "Instead of --port: [address:]port[=host:port]. The part after = is advertised to clients, e.g. a relay's address.",
    };
    private static readonly Option<int?> AmqpPort = new("--amqp-port")
    { Description = "Port on 127.0.0.1 for Azure Event Hubs clients; off by default." };
    private static readonly Option<string[]> ConsumerGroups = new("--consumer-groups")
    { Description = "With --amqp-port: consumer groups in addition to $Default. Repeatable." };
    private static readonly Option<string> Data = new("--data") { Description = "Data folder.", Required = true };
    private static readonly Option<string[]> Topics = new("--topics")
    {
        Description = "name:partitions[:key=value...], created if missing. Keys: retention.ms, retention.bytes, "
            + "segment.bytes. Repeatable.",
    };
    private static readonly Option<long> RetentionMilliseconds = new("--retention-ms")
    { Description = "Age at which segments are deleted; -1 for never.", DefaultValueFactory = _ => -1 };
    private static readonly Option<long> RetentionBytes = new("--retention-bytes")
    { Description = "Bytes retained per partition; -1 for unlimited.", DefaultValueFactory = _ => 1L << 30 };
    private static readonly Option<long> SegmentBytes = new("--segment-bytes")
    { Description = "Segment size in bytes; retention deletes whole segments.", DefaultValueFactory = _ => 64L << 20 };
    private static readonly Option<FsyncPolicy> Fsync = new("--fsync")
    {
        Description = "always: before each acknowledgement; interval: every second; never. Killing the process loses no data in any mode.",
        DefaultValueFactory = _ => FsyncPolicy.Interval,
    };
    private static readonly Option<string[]> Sasl = new("--sasl")
    { Description = "user:passwordfile. Every connection must then log in. Repeatable." };
    private static readonly Option<int?> ThroughputUnits = new("--throughput-units")
    {
        Description = "Throttle writers as Event Hubs does: each unit allows 1 MB or 1,000 events a second, for all topics together. Above "
            + "that, AMQP clients get ServiceBusy, and Kafka clients late answers. Default: no limit.",
    };

    /// <summary>The parser would accept a policy's number in place of its name.</summary>
    static BrokerCommand() =>
        Fsync.AcceptOnlyFromAmong(StringComparer.OrdinalIgnoreCase, [.. Enum.GetNames<FsyncPolicy>().Select(n => n.ToLowerInvariant())]);

    public static async Task<int> RunAsync(string[] args, TextWriter output, TextWriter errors)
    {
        var command = new RootCommand(
            "A log broker for local development that speaks the Kafka and Azure Event Hubs protocols: one node, no "
            + "consumer groups, no transactions.")
        {
            Port, Listener, AmqpPort, ConsumerGroups, Data, Topics, RetentionMilliseconds, RetentionBytes, SegmentBytes, Fsync, Sasl,
            ThroughputUnits,
        };
        command.SetAction((parsed, _) => ServeAsync(parsed, output, errors));
        var result = command.Parse(args);
        var code = await result.InvokeAsync(
            new InvocationConfiguration { Output = output, Error = errors, ProcessTerminationTimeout = null });
        return result.Errors.Count > 0 ? 2 : code;
    }

    private static async Task<int> ServeAsync(ParseResult parsed, TextWriter output, TextWriter errors)
    {
        // Flushes and file reads block their threads; sockets must not have to wait for the pool to grow.
        ThreadPool.SetMinThreads(BlockingThreads, BlockingThreads);
        // The host handles signals only once it is running, and a long log is read before that.
        using var stop = new CancellationTokenSource();
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }

        try
        {
            var options = Options(parsed);
            await using var host = await BrokerHost.StartAsync(
                options, logging => logging.AddSimpleConsole(
                    format => (format.SingleLine, format.TimestampFormat) = (true, "HH:mm:ss.fff ")), stop.Token);
            var cluster = host.Services.GetRequiredService<TopicStore>().ClusterId;
            await output.WriteLineAsync(
                $"LocalBroker ready on {new Uri(host.Urls.Single()).Authority} data={options.DataFolder} cluster={cluster}"
                + (options.AmqpListener is { } amqp ? $" amqp={amqp}" : ""));
            await output.FlushAsync();
            await host.WaitForShutdownAsync(stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Stopped during startup.
        }
        catch (Exception failure)
            when (failure is FormatException or IOException or UnauthorizedAccessException or InvalidDataException or SocketException)
        {
            await errors.WriteLineAsync(failure.Message);
            return failure is FormatException ? 2 : 1;
        }

        await output.WriteLineAsync("LocalBroker stopped");
        return 0;
    }

    private static BrokerOptions Options(ParseResult parsed)
    {
        var (listener, advertised) = ParseListener(parsed.GetValue(Listener) ?? $"{parsed.GetValue(Port)}");
        return new BrokerOptions
        {
            DataFolder = Directory.CreateDirectory(parsed.GetRequiredValue(Data)).FullName,
            Listener = listener,
            Advertised = advertised,
            AmqpListener = parsed.GetValue(AmqpPort) is { } amqp ? new IPEndPoint(IPAddress.Loopback, amqp) : null,
            ConsumerGroups = parsed.GetValue(ConsumerGroups) ?? [],
            Topics = [.. (parsed.GetValue(Topics) ?? []).Select(ParseTopic)],
            Defaults = new TopicSettings(
                parsed.GetValue(RetentionMilliseconds), parsed.GetValue(RetentionBytes), parsed.GetValue(SegmentBytes)),
            Fsync = parsed.GetValue(Fsync),
            Throughput = parsed.GetValue(ThroughputUnits) switch
            {
                null => null,
                > 0 and { } units => new ThroughputLimit(units, TimeProvider.System),
                var wrong => throw new FormatException($"--throughput-units {wrong}: 1 or more is expected; leave it out for no limit"),
            },
            Users = (parsed.GetValue(Sasl) ?? []).Select(text => text.Split(':', 2)).GroupBy(user => user[0])
            .ToDictionary(user => user.Key, user => ReadPassword(user.Last())),
        };
    }

    [GeneratedRegex("^((?<address>[^=]+):)?(?<port>[0-9]+)(=(?<host>.+):(?<hostPort>[0-9]+))?$")]
    private static partial Regex ListenerText();

    /// <summary>Where the broker listens, and what it tells clients.</summary>
    /// <exception cref="FormatException">Not <c>[address:]port[=host:port]</c>.</exception>
    internal static (IPEndPoint Listener, DnsEndPoint? Advertised) ParseListener(string text)
    {
        var parts = ListenerText().Match(text).Groups;
        var address = parts["address"].Success ? parts["address"].Value : "127.0.0.1";
        ushort hostPort = 0;
        if (!IPEndPoint.TryParse($"{address}:{parts["port"]}", out var listener)
            || (parts["host"].Success && !ushort.TryParse(parts["hostPort"].ValueSpan, CultureInfo.InvariantCulture, out hostPort)))
            throw new FormatException($"--listener {text}: [address:]port[=host:port] is expected, with ports up to {IPEndPoint.MaxPort}");
        return (listener, parts["host"].Success ? new(parts["host"].Value, hostPort) : null);
    }

    private static BrokerOptions.TopicRequest ParseTopic(string text)
    {
        var parts = text.Split(':');
        if (parts.Length < 2 || !int.TryParse(parts[1], out var partitions))
            throw new FormatException($"--topics {text}: name:partitions[:key=value...] is expected");
        var settings = parts[2..].Select(pair => pair.Split('=', 2))
            .Aggregate(new TopicSettings(), (current, pair) => current.With(pair[0], pair.ElementAtOrDefault(1)));
        return new(parts[0], partitions, settings);
    }

    private static string ReadPassword(string[] user)
    {
        // The value may be the password itself instead of a path: show neither it nor the read error.
        if (user.Length < 2) throw new FormatException("--sasl: user:passwordfile is expected");
        if (!File.Exists(user[1]))
            throw new FormatException($"--sasl {user[0]}: there is no such file; name the file that holds the password");
        return File.ReadAllText(user[1]).TrimEnd('\r', '\n') is { Length: > 0 } password
            ? password : throw new FormatException($"--sasl {user[0]}: the file is empty; write the password into it");
    }
}
