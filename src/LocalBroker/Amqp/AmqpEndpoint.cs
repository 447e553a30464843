using System.Globalization;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.LocalBroker.Log;
using Amqp;
using Amqp.Framing;
using Amqp.Listener;
using Amqp.Sasl;
using Amqp.Types;
using Microsoft.Extensions.Hosting;

namespace ActiveActive.LocalBroker.Amqp;

/// <summary>
/// Serves the same logs to the official Azure Event Hubs clients. A client opens one link per purpose: it presents its token to
/// <c>$cbs</c>, gets metadata from <c>$management</c>, writes to <c>{hub}/Partitions/{n}</c>, and reads from
/// <c>{hub}/ConsumerGroups/{group}/Partitions/{n}</c>.
/// </summary>
internal sealed class AmqpEndpoint(TopicStore store, BrokerOptions options, TimeProvider time)
    : ILinkProcessor, IHostedService, IDisposable
{
    private const string DefaultGroup = "$Default";
    private const int Credit = 300;

    private readonly Replies _replies = new();
    private readonly PartitionOwners _owners = new();
    private readonly ConditionalWeakTable<Connection, object> _known = [];
    private ContainerHost? _host;
    private int _turn;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (options.AmqpListener is not { } listener) return Task.CompletedTask;
        _host = new ContainerHost(new Address($"amqp://{listener.Address}:{listener.Port}"));
        _host.Listeners[0].TCP.NoDelay = true;
        foreach (var mechanism in (string[])["MSSBCBS", "ANONYMOUS"])
            _host.Listeners[0].SASL.EnableMechanism(mechanism, new TokenFollows(mechanism));
        _host.RegisterLinkProcessor(this);
        _host.Open();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    /// <summary>Closes all connections: clients then look the hub up again.</summary>
    public void Dispose()
    {
        _host?.Close();
        _host = null;
    }

    public void Process(AttachContext context)
    {
        var (attach, link) = (context.Attach, context.Link);
        var isFromClient = !attach.Role;
        var address = (isFromClient ? (attach.Target as Target)?.Address : (attach.Source as Source)?.Address) ?? "";
        address = (address.Contains("://", StringComparison.Ordinal) ? new Uri(address).AbsolutePath : address).Trim('/');
        attach.MaxMessageSize = (ulong)options.MaxMessageBytes; // told back: without it a client cannot size its batches
        if (address == "$cbs" || address.EndsWith("$management", StringComparison.Ordinal))
        {
            if (isFromClient)
                context.Complete(new Requests(request => Answer(address, request, link.Session.Connection), _replies), Credit);
            else context.Complete(_replies.Add(link, attach), 0);
            return;
        }

        if (options.Users.Count > 0 && !_known.TryGetValue(link.Session.Connection, out _))
        {
            context.Complete(
                new Error(ErrorCode.UnauthorizedAccess) { Description = "present a token signed with the hub's key first." });
            return;
        }

        var path = address.Split('/');
        var topic = store.Find(path[0]);
        var partition = path.Length > 1 && int.TryParse(path[^1], out var number) ? topic?.Partition(number) : null;
        var group = path.Length > 3 ? path[2] : DefaultGroup;
        if (topic is null || (path.Length > 1 && partition is null)
            || (!isFromClient && (partition is null || (group != DefaultGroup && !options.ConsumerGroups.Contains(group)))))
            context.Complete(new Error(ErrorCode.NotFound) { Description = $"The messaging entity '{address}' could not be found." });
        else if (isFromClient)
            context.Complete(
                new EventWriter(message => partition ?? PartitionFor(topic, AmqpMessages.KeyOf(message)), options, time),
                Credit);
        else
            Read(context, partition!, group);
    }

    private void Read(AttachContext context, PartitionLog partition, string group)
    {
        if (EventReader.StartOf(context.Attach, partition) is not { } start)
        {
            // Like the service: a reader past the log's end was reading another incarnation.
            context.Complete(new Error("com.microsoft:argument-error")
            {
                Description = $"The supplied sequence number is invalid. The last one is '{partition.HighWatermark - 1}'.",
            });
            return;
        }

        var reader = new EventReader(context.Link, partition, start);
        var level = context.Attach.Properties?[new Symbol("com.microsoft:epoch")] is { } given ? Convert.ToInt64(given) : (long?)null;
        if (_owners.Claim(partition, group, reader, level) is { } refusal)
        {
            context.Complete(refusal);
            return;
        }

        context.Complete(reader, 0);
        _ = reader.RunAsync();
    }

    /// <summary>The same key always goes to the same partition; keyless events go round-robin.</summary>
    private PartitionLog PartitionFor(Topic topic, string? key) => topic.Partitions[
        (int)((key is null
            ? (uint)Interlocked.Increment(ref _turn)
            : key.Aggregate(2166136261u, (hash, c) => (hash ^ c) * 16777619u)) % topic.Partitions.Count)];

    private (int Status, string Text, object? Body) Answer(string address, Message request, Connection connection)
    {
        if (address != "$cbs") return Describe(request.ApplicationProperties);
        if (options.Users.Count > 0 && !SharedAccess.Holds(request.Body as string, options.Users, time.GetUtcNow()))
            return (401, "the token is not signed with a key of this hub, or has expired.", null);
        _known.AddOrUpdate(connection, this);
        return (202, "Accepted", null);
    }

    private (int Status, string Text, object? Body) Describe(ApplicationProperties asked)
    {
        var name = asked["name"] as string ?? "";
        if (store.Find(name) is not { } topic) return (404, $"The messaging entity '{name}' could not be found.", null);
        if (asked["type"] as string == "com.microsoft:eventhub")
            return (200, "OK", new Map
            {
                ["name"] = name, ["type"] = "com.microsoft:eventhub", ["created_at"] = topic.Created,
                ["partition_count"] = topic.Partitions.Count, ["georeplication_factor"] = options.Regions,
                ["partition_ids"] = Enumerable.Range(0, topic.Partitions.Count).Select(i => $"{i}").ToArray(),
            });
        if (!int.TryParse(asked["partition"] as string, out var number) || topic.Partition(number) is not { } partition)
            return (404, $"'{name}' has no such partition.", null);
        var (start, end) = (partition.StartOffset, partition.HighWatermark);
        return (200, "OK", new Map
        {
            ["name"] = name, ["type"] = "com.microsoft:partition", ["partition"] = $"{number}", ["begin_sequence_number"] = start,
            ["last_enqueued_sequence_number"] = end - 1, ["last_enqueued_offset"] = $"{end - 1}",
            ["last_enqueued_time_utc"] = time.GetUtcNow().UtcDateTime, ["is_partition_empty"] = start == end,
        });
    }
}

/// <summary>Shared access signatures, as in the service: a key holder can sign time-limited tokens. Pure.</summary>
internal static class SharedAccess
{
    private const string Prefix = "SharedAccessSignature ";

    /// <summary>Whether a token is signed with a user's key and has not expired.</summary>
    public static bool Holds(string? token, IReadOnlyDictionary<string, string> users, DateTimeOffset now)
    {
        if (token is null || !token.StartsWith(Prefix, StringComparison.Ordinal)) return false;
        var parts = token[Prefix.Length..].Split('&').Select(part => part.Split('=', 2)).Where(part => part.Length == 2)
            .GroupBy(part => part[0], StringComparer.Ordinal).ToDictionary(
                part => part.Key, part => part.Last()[1], StringComparer.Ordinal);
        if (!parts.TryGetValue("sr", out var resource) || !parts.TryGetValue("se", out var end)
            || !parts.TryGetValue("sig", out var signature)
            || !users.TryGetValue(Uri.UnescapeDataString(parts.GetValueOrDefault("skn", "")), out var key)
            || !long.TryParse(end, CultureInfo.InvariantCulture, out var seconds) || now.ToUnixTimeSeconds() > seconds)
            return false;
        var expected = HMACSHA256.HashData(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes($"{resource}\n{end}"));
        return CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(Convert.ToBase64String(expected)), Encoding.UTF8.GetBytes(Uri.UnescapeDataString(signature)));
    }
}

/// <summary>A log-in that proves nothing: the token follows at <c>$cbs</c>.</summary>
internal sealed class TokenFollows(string mechanism) : SaslProfile(mechanism)
{
    protected override ITransport UpgradeTransport(ITransport transport) => new ClientSpeaksFirst((IAsyncTransport)transport);

    protected override DescribedList GetStartCommand(string hostname) => null!;

    protected override DescribedList OnCommand(DescribedList command) => new SaslOutcome { Code = SaslCode.Ok };
}

/// <summary>
/// Sends nothing until the client has spoken after its login. The JavaScript client misses data that arrives together with the login
/// response, and then waits forever.
/// </summary>
internal sealed class ClientSpeaksFirst(IAsyncTransport transport) : IAsyncTransport
{
    private readonly TaskCompletionSource _spoken = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void SetConnection(Connection connection) => transport.SetConnection(connection);

    public async Task<int> ReceiveAsync(byte[] buffer, int offset, int count)
    {
        try
        {
            return await transport.ReceiveAsync(buffer, offset, count);
        }
        finally
        {
            _spoken.TrySetResult();
        }
    }

    /// <summary>Yield first, so that what the caller writes next goes out in the same batch.</summary>
    public async Task SendAsync(IList<ByteBuffer> bufferList, int listSize)
    {
        if (_spoken.Task.IsCompleted) await Task.Yield();
        else await _spoken.Task;
        await transport.SendAsync(bufferList, listSize);
    }

    public void Send(ByteBuffer buffer) => transport.Send(buffer);

    public int Receive(byte[] buffer, int offset, int count) => transport.Receive(buffer, offset, count);

    public void Close()
    {
        _spoken.TrySetResult();
        transport.Close();
    }
}
