using ActiveActive.EventHubs.Reading;
using ActiveActive.Security;
using Microsoft.Extensions.Logging;

namespace ActiveActive.EventHubs.Transport;

/// <summary>
/// Watches a hub's password and certificates. Neither client library reloads them, so sender and reader are recreated on a change: at
/// once, while the hub still accepts the old ones and nothing has to fail.
/// </summary>
internal sealed partial class RenewingTransport : IHubTransport
{
    private readonly EventHubStreamOptions _options;
    private readonly Func<IHubTransport> _create;
    private readonly ILogger _logger;
    private readonly WatchedFiles<string[]> _certificates;

    private RenewingTransport(EventHubStreamOptions options, Func<IHubTransport> create, ILogger logger)
    {
        (_options, _create, _logger) = (options, create, logger);
        var isFirst = true;
        _certificates = new(() => [.. Files(options).Select(file => File.Exists(file) ? File.ReadAllText(file) : "")], texts =>
        {
            // The first credentials have no fallback: errors surface where they are used.
            if (!isFirst) KafkaTransport.RequireUsableFiles(options);
            return texts;
        })
        { Name = $"{string.Join(' ', Files(options).Distinct())}:" };
        isFirst = false;
    }

    /// <summary>Returns the plain transport if nothing can change.</summary>
    /// <param name="options">Names what to watch.</param>
    /// <param name="create">Creates a transport with the current credentials.</param>
    /// <param name="logger">Logs each renewal.</param>
    public static IHubTransport Around(EventHubStreamOptions options, Func<IHubTransport> create, ILogger logger) =>
        options.CurrentPassword is null && options.CurrentConnectionString is null && !Files(options).Any()
            ? create() : new RenewingTransport(options, create, logger);

    public Task<int> AskPartitionCountAsync(bool isPatient, CancellationToken cancellationToken) =>
        _create().AskPartitionCountAsync(isPatient, cancellationToken);

    public IHubSender CreateSender() => new RenewingSender(Follow("sender", transport => transport.CreateSender()));

    public IHubReader CreateReader() => new RenewingReader(Follow("reader", transport => transport.CreateReader()));

    public override string ToString() => $"{_create()}";

    private static IEnumerable<string> Files(EventHubStreamOptions options) => options.Protocol == HubProtocol.Amqp ? []
        : new[] { options.AuthorityFile, options.CertificateFile, options.PrivateKeyFile }.OfType<string>().Where(file => file.Length > 0);

    private Renewal<T> Follow<T>(string part, Func<IHubTransport, T> make)
        where T : class
    {
        // Read before creating a client, so a change in between is detected.
        var used = Credentials();
        return new(make(_create()), IsDue: () => Credentials() != used && _certificates.Problem is null, Make: () =>
        {
            used = Credentials();
            try
            {
                var transport = _create();
                var made = make(transport);
                Renewed(_logger, transport, part);
                return made;
            }
            catch (Exception refused) when (WatchedFiles.IsUnusable(refused) || refused is InvalidOperationException)
            {
                WatchedFiles.Tell($"the credentials of the hub {_options.Hub}: {refused.Message}");
                return null;
            }
        });
    }

    private (string?, string?, string[]) Credentials() => (_options.Password, _options.ConnectionString, _certificates.Current);

    [LoggerMessage(LogLevel.Information, "{Hub}: the {Part} uses the new password or certificates from now on")]
    private static partial void Renewed(ILogger logger, IHubTransport hub, string part);
}

/// <summary>A hub client and a way to replace it. Not thread-safe.</summary>
/// <param name="First">The initial client.</param>
/// <param name="IsDue">Whether the latest client is outdated.</param>
/// <param name="Make">Creates the next client; null to keep the current one.</param>
internal sealed record Renewal<T>(T First, Func<bool> IsDue, Func<T?> Make)
    where T : class;

/// <summary>
/// Switches to the next sender once the current one has nothing in flight, so events are not reordered. Calls made meanwhile wait in order,
/// for at most <see cref="EventHubStreamOptions.ProduceTimeout"/>.
/// </summary>
internal sealed class RenewingSender(Renewal<IHubSender> renewal) : IHubSender
{
    private readonly Lock _gate = new();
    private IHubSender _sender = renewal.First;
    private List<Action> _held = [];
    private int _underWay;
    private bool _disposed;

    public Task SendAsync(int partition, IReadOnlyList<HubMessage> messages)
    {
        lock (_gate)
        {
            if (_held.Count > 0 || renewal.IsDue()) return Hold(partition, messages);
            _underWay++;
        }

        return SendCountedAsync(partition, messages);
    }

    public void Dispose()
    {
        lock (_gate) _disposed = true;
        _sender.Dispose();
    }

    private Task Hold(int partition, IReadOnlyList<HubMessage> messages)
    {
        var sent = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        _held.Add(() => sent.SetResult(SendCountedAsync(partition, messages)));
        RenewWhenIdle();
        return sent.Task.Unwrap();
    }

    private async Task SendCountedAsync(int partition, IReadOnlyList<HubMessage> messages)
    {
        try
        {
            await _sender.SendAsync(partition, messages).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _underWay--;
                RenewWhenIdle();
            }
        }
    }

    private void RenewWhenIdle()
    {
        if (_underWay > 0 || _held.Count == 0) return;
        if (!_disposed && renewal.Make() is { } next)
        {
            _ = BlockingCall.RunAsync(_sender.Dispose);
            _sender = next;
        }

        (var held, _held, _underWay) = (_held, [], _held.Count);
        foreach (var send in held) send();
    }
}

/// <summary>
/// Switches to the next reader on a hub query, which <see cref="LogEndWatch"/> makes every few seconds. The partitions' buffers then end,
/// and their receivers resume after the last event they took.
/// </summary>
internal sealed class RenewingReader(Renewal<IHubReader> renewal) : IHubReader
{
    private readonly Lock _gate = new();
    private readonly Dictionary<int, PartitionBuffer> _buffers = [];
    private readonly List<Task> _questions = [];
    private IHubReader _reader = renewal.First;
    private bool _disposed;

    public Task<HubIdentity> IdentityAsync(CancellationToken cancellationToken) =>
        Ask(reader => reader.IdentityAsync(CancellationToken.None)).WaitAsync(cancellationToken);

    public Task<LogBounds> LogBoundsAsync(int partition, CancellationToken cancellationToken) =>
        Ask(reader => reader.LogBoundsAsync(partition, cancellationToken));

    public PartitionBuffer Start(HubPartition partition, long offset)
    {
        lock (_gate) return _buffers[partition.Partition] = _reader.Start(partition, offset);
    }

    public void Stop(int partition)
    {
        lock (_gate)
            if (_buffers.Remove(partition)) _reader.Stop(partition);
    }

    public void Resume(int partition)
    {
        lock (_gate) _reader.Resume(partition);
    }

    public void Dispose()
    {
        lock (_gate) _disposed = true;
        _reader.Dispose();
    }

    /// <summary>librdkafka must not be disposed during a call.</summary>
    private static async Task EndAsync(IHubReader reader, Task questions)
    {
        await questions.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await BlockingCall.RunAsync(reader.Dispose).ConfigureAwait(false);
    }

    private Task<T> Ask<T>(Func<IHubReader, Task<T>> question)
    {
        lock (_gate)
        {
            _questions.RemoveAll(asked => asked.IsCompleted);
            if (!_disposed && renewal.IsDue() && renewal.Make() is { } next) GoOverTo(next);
            var asking = question(_reader);
            _questions.Add(asking);
            return asking;
        }
    }

    private void GoOverTo(IHubReader next)
    {
        (var last, _reader) = (_reader, next);
        foreach (var (partition, buffer) in _buffers)
        {
            buffer.Fail("the client is replaced, for new credentials or a recreated hub");
            last.Stop(partition);
        }

        _buffers.Clear();
        _ = EndAsync(last, Task.WhenAll(_questions));
    }
}
