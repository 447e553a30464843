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

    /// <summary>The plain transport where nothing can change.</summary>
    /// <param name="options">Names what is followed.</param>
    /// <param name="create">Makes a transport with the credentials of the moment.</param>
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
        // Asked before a client is made: what changes in between is then noticed as a change.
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

/// <summary>A client of a hub, and the way to its successors. For one thread at a time.</summary>
/// <param name="First">The one to begin with.</param>
/// <param name="IsDue">Whether the last one has other credentials than those in force.</param>
/// <param name="Make">Makes the next one; null when the last one has to go on.</param>
internal sealed record Renewal<T>(T First, Func<bool> IsDue, Func<T?> Make)
    where T : class;
