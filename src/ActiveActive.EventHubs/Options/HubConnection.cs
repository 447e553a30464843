using ActiveActive.Security;
using Confluent.Kafka;

namespace ActiveActive.EventHubs.Options;

/// <summary>A hub's address and credentials, however the options specify them. Never exposes secrets.</summary>
internal sealed class HubConnection
{
    private readonly string? _userName;
    private readonly string? _password;
    private readonly EventHubStreamOptions _options;

    private HubConnection(
        EventHubStreamOptions options, string servers, string hub, SecurityProtocol protocol, string? userName, string? password)
    {
        (Servers, Hub, Protocol, _userName, _password) = (servers, hub, protocol, userName, password);
        _options = options;
    }

    public string Servers { get; }

    public string Hub { get; }

    public SecurityProtocol Protocol { get; }

    /// <summary>Whether a user name and a password are there, for the validator.</summary>
    public bool HasCredentials => !string.IsNullOrEmpty(_userName) && !string.IsNullOrEmpty(_password);

    /// <summary>The hub's name: from the options, or the <c>EntityPath</c> of their connection string.</summary>
    /// <exception cref="FormatException">Neither names one, or they disagree.</exception>
    public static string HubOf(EventHubStreamOptions options, string? entity)
    {
        var hub = options.Hub ?? entity;
        if (string.IsNullOrWhiteSpace(hub))
            throw new FormatException($"set {nameof(options.Hub)}, or use a connection string with EntityPath");
        return entity is null || entity == hub ? hub : throw new FormatException(
            $"it is for the hub '{entity}' (EntityPath), and {nameof(options.Hub)} is '{hub}': leave {nameof(options.Hub)} out, or "
            + $"use a connection string for '{hub}'");
    }

    /// <exception cref="FormatException">The options do not say where the hub is.</exception>
    public static HubConnection From(EventHubStreamOptions options)
    {
        var azure = options.ConnectionString is { } text ? EventHubsConnectionString.Parse(text) : null;
        var servers = options.BootstrapServers ?? (azure is null ? null : $"{azure.Host}:{azure.Port}");
        if (string.IsNullOrWhiteSpace(servers))
            throw new FormatException(
                $"set {nameof(options.ConnectionString)} (Azure Event Hubs) or {nameof(options.BootstrapServers)} (Kafka, host:port)");
        if (azure is { IsToken: true })
            throw new FormatException(
                $"its SharedAccessSignature is not accepted by the Kafka endpoint: set {nameof(options.Protocol)} to "
                + $"{HubProtocol.Amqp}, or use a "
                + $"connection string with SharedAccessKeyName and SharedAccessKey");
        var hub = HubOf(options, azure?.EntityPath);
        var userName = options.UserName ?? (azure is null ? null : "$ConnectionString");
        var password = options.Password ?? options.ConnectionString;
        // A CA or a certificate is useless without TLS, so setting either implies it. So does a password that leaves the machine.
        var isTls = azure is { IsEmulator: false } || !string.IsNullOrEmpty(options.AuthorityFile)
            || !string.IsNullOrEmpty(options.CertificateFile)
            || (azure is null && userName is not null && !servers.Split(',', StringSplitOptions.TrimEntries).All(HostNames.IsLoopback));
        var protocol = options.SecurityProtocol ?? (isTls, userName) switch
        {
            (true, not null) => SecurityProtocol.SaslSsl,
            (true, null) => SecurityProtocol.Ssl,
            (false, not null) => SecurityProtocol.SaslPlaintext,
            (false, null) => SecurityProtocol.Plaintext,
        };
        return new HubConnection(options, servers, hub, protocol, userName, password);
    }

    /// <summary>Applies what every client of the hub needs, and last of all the application's own settings.</summary>
    public T Configure<T>(T config)
        where T : ClientConfig
    {
        config.BootstrapServers = Servers;
        config.SecurityProtocol = Protocol;
        if (Protocol is SecurityProtocol.SaslSsl or SecurityProtocol.SaslPlaintext)
            (config.SaslMechanism, config.SaslUsername, config.SaslPassword) = (_options.SaslMechanism, _userName, _password);
        config.SslCaLocation = _options.AuthorityFile;
        (config.SslCertificateLocation, config.SslKeyLocation) = (_options.CertificateFile, _options.PrivateKeyFile);
        config.MessageMaxBytes = _options.MaxEventBytes;

        // Azure closes connections that are idle for 240 s; its documentation asks for these.
        config.MetadataMaxAgeMs = 180_000;
        config.ConnectionsMaxIdleMs = 180_000;
        config.SocketKeepaliveEnable = true;
        config.SocketNagleDisable = true;

        // Reconnect quickly when a hub comes back: the default waits up to ten seconds.
        config.ReconnectBackoffMs = 50;
        config.ReconnectBackoffMaxMs = 1_000;
        config.AllowAutoCreateTopics = false;
        _options.ConfigureClient?.Invoke(config);
        return config;
    }

    public override string ToString() => $"{Hub} on {Servers}";
}

/// <summary>The parts of an Event Hubs connection string that the Kafka endpoint needs. The string itself is the password.</summary>
/// <param name="Host">Its namespace.</param>
/// <param name="Port">Port of the Kafka endpoint.</param>
/// <param name="EntityPath">The hub it is for; null for a whole namespace.</param>
/// <param name="IsEmulator">Whether it is for the emulator, which has no TLS.</param>
/// <param name="IsToken">Whether it holds a token derived from a key, instead of the key.</param>
internal sealed record EventHubsConnectionString(string Host, int Port, string? EntityPath, bool IsEmulator, bool IsToken)
{
    private const int KafkaPort = 9093;
    private const int EmulatorPort = 9092;

    /// <summary>Reads a connection string.</summary>
    /// <exception cref="FormatException">It is not one; the message names what is missing and never shows the string.</exception>
    public static EventHubsConnectionString Parse(string text)
    {
        var groups = text.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(part => part.Split('=', 2))
            .GroupBy(part => part[0], part => part.ElementAtOrDefault(1) ?? "", StringComparer.OrdinalIgnoreCase).ToArray();
        if (groups.FirstOrDefault(g => g.Distinct().Count() > 1) is { } twice)
            throw new FormatException($"{twice.Key} appears twice with different values: give one connection string, for one hub");
        var parts = groups.ToDictionary(group => group.Key, group => group.Last(), StringComparer.OrdinalIgnoreCase);
        if (!Uri.TryCreate(parts.GetValueOrDefault("Endpoint"), UriKind.Absolute, out var endpoint) || endpoint.Scheme != "sb"
            || endpoint.Host.Length == 0)
            throw new FormatException("Endpoint=sb://{namespace}.servicebus.windows.net/ is missing");
        var isToken = parts.ContainsKey("SharedAccessSignature");
        if (!isToken
            && (!parts.ContainsKey("SharedAccessKeyName") || !parts.ContainsKey("SharedAccessKey")))
            throw new FormatException("SharedAccessKeyName and SharedAccessKey are missing");
        var emulator = string.Equals(parts.GetValueOrDefault("UseDevelopmentEmulator"), "true", StringComparison.OrdinalIgnoreCase);
        var port = endpoint.IsDefaultPort || endpoint.Port < 0 ? (emulator ? EmulatorPort : KafkaPort) : endpoint.Port;
        return new(endpoint.Host, port, parts.GetValueOrDefault("EntityPath") is { Length: > 0 } entity ? entity : null, emulator, isToken);
    }
}
