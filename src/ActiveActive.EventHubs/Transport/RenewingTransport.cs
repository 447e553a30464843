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
/// <param name="IsDue">Whether the latest client's credentials are stale.</param>
/// <param name="Make">Creates the next client; null to keep the current one.</param>
internal sealed record Renewal<T>(T First, Func<bool> IsDue, Func<T?> Make)
    where T : class;
