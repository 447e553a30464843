using System.Net;
using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Options;
using ActiveActive.EventHubs.Transport;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Store;
using Confluent.Kafka;

namespace ActiveActive.Silo;

/// <summary>Section <c>Replication:Hubs:{site}</c>: how to reach a site's hub. Precedence: namespace, then connection string (both Azure
/// Event Hubs), then servers (Kafka).</summary>
public sealed class HubSection
{
    private const string DefaultHub = "replication";
    private string? _hub;

    /// <summary>Connection string of an Event Hubs namespace or hub; with the protocol Redis, as <c>Store:ConnectionString</c>.</summary>
    public string ConnectionString { get; set; } = "";

    /// <summary>
    /// <c>{name}.servicebus.windows.net</c>, for AMQP: the silo logs in as <see cref="Identity"/>, or with the shared access policy named
    /// by <see cref="UserName"/>, whose key is in <see cref="PasswordFile"/>.
    /// </summary>
    public string Namespace { get; set; } = "";

    /// <summary>The identity used for <see cref="Namespace"/> when there is no key.</summary>
    public HubLogin Identity { get; set; } = HubLogin.ManagedIdentity;

    /// <summary>Client id of a user-assigned managed identity or a workload identity.</summary>
    public string ClientId { get; set; } = "";

    /// <summary><c>host:port[,host:port]</c> of a Kafka cluster.</summary>
    public string BootstrapServers { get; set; } = "";

    /// <summary>
    /// Name of the hub or topic; defaults to the one in the connection string, or else <c>replication</c>. It is part of each event's
    /// signature, so it must be the same everywhere.
    /// </summary>
    public string Hub
    {
        get => _hub ?? HubOfConnectionString() ?? DefaultHub;
        set => _hub = value;
    }

    /// <summary>
    /// The hub's protocol; defaults to AMQP with a <see cref="Namespace"/>, otherwise Kafka. AMQP is for Azure Event Hubs.
    /// </summary>
    public HubProtocol? Protocol { get; set; }

    /// <summary>The name of a provider that reaches <see cref="BootstrapServers"/> in a protocol of its own; empty for none.</summary>
    public string Kind { get; set; } = "";

    /// <summary>With AMQP: connects through port 443.</summary>
    public bool UseWebSockets { get; set; }

    /// <summary>With web sockets: the proxy, <c>http://host:port</c>; empty for the system proxy.</summary>
    public string Proxy { get; set; } = "";

    /// <summary>With AMQP: the consumer group this site reads in.</summary>
    public string ConsumerGroup { get; set; } = "$Default";

    /// <summary>The SASL mechanism for Kafka.</summary>
    public SaslMechanism SaslMechanism { get; set; } = SaslMechanism.Plain;

    /// <summary>User name for SASL; empty for none.</summary>
    public string UserName { get; set; } = "";

    /// <summary>File with the password; it may be replaced while the silo runs.</summary>
    public string PasswordFile { get; set; } = "";

    /// <summary>
    /// How to connect. The default is TLS with a connection string, an <see cref="AuthorityFile"/>, or a <see cref="UserName"/> for
    /// servers beyond loopback; otherwise no TLS.
    /// </summary>
    public SecurityProtocol? SecurityProtocol { get; set; }

    /// <summary>PEM file with the CAs to trust for TLS; empty for the machine's trust store.</summary>
    public string AuthorityFile { get; set; } = "";

    /// <summary>PEM file with the silo's client certificate for Kafka; empty for none.</summary>
    public string CertificateFile { get; set; } = "";

    /// <summary>PEM file with its private key.</summary>
    public string PrivateKeyFile { get; set; } = "";

    /// <summary>
    /// The hub's partition count: a divisor of 64. Azure Event Hubs has at most 32 in its standard tier and in the emulator.
    /// </summary>
    public int Partitions { get; set; } = ReplicationOptions.DefaultHubPartitions;

    /// <summary>
    /// With Redis: the bytes of events that this site's silos keep in their hub, 64 KiB to 1 TiB; null for 256 MiB. A site that falls
    /// further behind catches up by comparing state. The server needs twice as much memory.
    /// </summary>
    public long? RetentionBytes { get; set; }

    internal bool IsRedis => Protocol == HubProtocol.Redis;

    /// <summary>Whether AMQP is used.</summary>
    internal bool IsAmqp => (Protocol ?? (Namespace.Length > 0 ? HubProtocol.Amqp : HubProtocol.Kafka)) == HubProtocol.Amqp;

    internal IHubProvider? Provider => Kind.Length == 0 ? null : NamedProviders.Create<IHubProvider>(IHubProvider.Kind, Kind);

    /// <exception cref="FormatException">It is no connection string of Redis, or the application lacks that package.</exception>
    internal StoreAddress ReadRedisAddress() => StoreKinds.Create<IStoreHosting>(StoreKinds.Redis).AddressOf(ConnectionString);

    private string? HubOfConnectionString()
    {
        try
        {
            return ConnectionString.Length == 0 ? null : EventHubStreamOptions.HubOf(ConnectionString);
        }
        catch (FormatException)
        {
            return null; // a mistake of its own, which is told
        }
    }
}

/// <summary>The identity for keyless login to Azure Event Hubs.</summary>
public enum HubLogin
{
    /// <summary>The managed identity of the machine or service that the silo runs on.</summary>
    ManagedIdentity,

    /// <summary>The service account of a pod in Kubernetes.</summary>
    WorkloadIdentity,

    /// <summary>The application that <c>AZURE_TENANT_ID</c>, <c>AZURE_CLIENT_ID</c> and <c>AZURE_CLIENT_SECRET</c> name.</summary>
    Environment,
}

/// <summary>Validates how a hub is reached: address, log-in and TLS, together.</summary>
internal static class HubSectionValidator
{
    public static void Validate(string site, HubSection hub, ConfigurationProblems problems)
    {
        var key = $"Replication:Hubs:{site}";
        problems.Require(hub.IsRedis || hub.RetentionBytes is null, $"{key}:RetentionBytes", hub.RetentionBytes,
            "is for the protocol Redis; other hubs have their own settings for retention. Leave it out.");
        if (hub.IsRedis) ValidateRedis(key, hub, problems);
        else if (hub.Namespace.Length > 0) ValidateNamespace(key, hub, problems);
        else if (hub.ConnectionString.Length > 0) ValidateConnectionString(key, hub, problems);
        else ValidateServers(key, hub, problems);
        problems.Require(hub is { Kind: "" } or { Provider: not null }, $"{key}:Kind", hub.Kind,
            "the name of a hub provider that the application has. Leave it out for Kafka and Azure Event Hubs.");
        problems.Require(hub is { Kind: "" } or { Namespace: "", ConnectionString: "" }, $"{key}:Kind", hub.Kind,
            $"a provider's hub is reached by BootstrapServers: remove {key}:Namespace and :ConnectionString.");
        problems.Require(!hub.IsAmqp || hub.ConnectionString.Length > 0 || hub.Namespace.Length > 0, $"{key}:Protocol", hub.Protocol,
            $"is for Azure Event Hubs: set {key}:Namespace or :ConnectionString, or leave :Protocol out for Kafka.");
        problems.Require(hub.IsAmqp || !hub.UseWebSockets, $"{key}:UseWebSockets", hub.UseWebSockets,
            $"is for Azure Event Hubs over AMQP: set {key}:Protocol=Amqp too, or leave it out.");
        problems.Require(hub.Proxy.Length == 0 || (hub.UseWebSockets && HubProxy.TryParse(hub.Proxy, out _)), $"{key}:Proxy", hub.Proxy,
            $"http://HOST:PORT, together with {key}:UseWebSockets=true: only web sockets go through a proxy.");
        problems.Require(hub.IsAmqp || hub.ConsumerGroup == "$Default", $"{key}:ConsumerGroup", hub.ConsumerGroup,
            "is for Azure Event Hubs over AMQP; over Kafka silos read without a group. Leave it out.");
        foreach (var (name, file, remedy) in new[]
        {
            ("AuthorityFile", hub.AuthorityFile, "name the PEM file with the CAs to trust."),
            ("CertificateFile", hub.CertificateFile, "name the PEM file with the silo's client certificate."),
            ("PrivateKeyFile", hub.PrivateKeyFile, "name the PEM file with the certificate's private key."),
        })
            problems.Require(file.Length == 0 || File.Exists(file), $"{key}:{name}", file, $"there is no such file; {remedy}");
        problems.Require((hub.CertificateFile.Length == 0) == (hub.PrivateKeyFile.Length == 0), $"{key}:PrivateKeyFile", hub.PrivateKeyFile,
            $"requires {key}:CertificateFile: set both, or neither.");
    }

    private static void ValidateRedis(string key, HubSection hub, ConfigurationProblems problems)
    {
        const long Least = EventHubStreamOptionsValidator.LeastRetention, Most = EventHubStreamOptionsValidator.MostRetention;
        problems.Require(
            hub.RetentionBytes is null or (>= Least and <= Most), $"{key}:RetentionBytes", hub.RetentionBytes, $"{Least} to {Most}.");
        // Ignored, they would leave the connection without the log-in or the TLS that they ask for.
        foreach (var (name, value, option) in new[]
        {
            ("Namespace", hub.Namespace, "host:port"), ("UserName", hub.UserName, "user=NAME"),
            ("PasswordFile", hub.PasswordFile, "passwordFile=FILE"), ("AuthorityFile", hub.AuthorityFile, "authorityFile=FILE"),
            ("CertificateFile", hub.CertificateFile, "certificateFile=FILE"), ("PrivateKeyFile", hub.PrivateKeyFile, "privateKeyFile=FILE"),
            ("SecurityProtocol", $"{hub.SecurityProtocol}", "ssl=true for TLS"),
        })
            problems.Require(value.Length == 0, $"{key}:{name}", value,
                $"is not for the protocol Redis: leave it out, and write {option} in {key}:ConnectionString.");
        try
        {
            hub.ReadRedisAddress();
        }
        catch (FormatException error)
        {
            var syntax = SiloPackages.Has(Packages.Redis) ? " Write it as Store:ConnectionString for Redis: host:port, then options." : "";
            problems.AddSecret($"{key}:ConnectionString", hub.ConnectionString, $"{error.Message}.{syntax}");
        }
    }

    private static void ValidateNamespace(string key, HubSection hub, ConfigurationProblems problems)
    {
        problems.Require(HubNamespace.TryParse(hub.Namespace, out _), $"{key}:Namespace", hub.Namespace,
            "the host name of an Event Hubs namespace, e.g. shop.servicebus.windows.net.");
        problems.Require(hub.IsAmqp, $"{key}:Protocol", hub.Protocol, $"{key}:Namespace is for AMQP: leave :Protocol out.");
        problems.Require(hub.UserName.Length == 0 || hub.PasswordFile.Length > 0, $"{key}:PasswordFile", hub.PasswordFile,
            "there is a UserName; name the file with the policy's key too, or leave both out and log in as an Identity.");
    }

    private static void ValidateConnectionString(string key, HubSection hub, ConfigurationProblems problems)
    {
        try
        {
            if (EventHubStreamOptions.HubOf(hub.ConnectionString) is { } entity)
                problems.Require(entity == hub.Hub, $"{key}:Hub", hub.Hub,
                    $"{key}:ConnectionString is for the hub '{entity}' (EntityPath): leave :Hub out, or use the connection string of "
                    + $"this hub or of the namespace.");
        }
        catch (FormatException error)
        {
            problems.AddSecret(
                $"{key}:ConnectionString", hub.ConnectionString,
                $"not a connection string of Event Hubs: {error.Message}. Copy it as the portal shows it. "
                + $"For Redis, set {key}:Protocol=Redis.");
        }
    }

    private static void ValidateServers(string key, HubSection hub, ConfigurationProblems problems)
    {
        var servers = hub.BootstrapServers.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        problems.Require(
            servers.All(HasLegalPort), $"{key}:BootstrapServers", hub.BootstrapServers,
            $"host:port[,host:port] with ports from 1 to {IPEndPoint.MaxPort}.");

        var logsIn = hub.UserName.Length > 0;
        problems.Require(
            !logsIn || hub.PasswordFile.Length > 0, $"{key}:PasswordFile", hub.PasswordFile,
            "there is a UserName; name the file with the password too.");
        if (hub.SecurityProtocol is { } protocol)
        {
            problems.Require(
                logsIn == (protocol is SecurityProtocol.SaslSsl or SecurityProtocol.SaslPlaintext), $"{key}:SecurityProtocol", protocol,
                logsIn ? "does not authenticate, but UserName is set: use SaslSsl, or SaslPlaintext without TLS."
                : "requires authentication: set UserName and PasswordFile too, or use Ssl or Plaintext.");
            problems.Require(
                hub.AuthorityFile.Length == 0 || protocol is SecurityProtocol.SaslSsl or SecurityProtocol.Ssl, $"{key}:SecurityProtocol",
                protocol,
                "does not use TLS, but AuthorityFile is set: remove that, or use SaslSsl or Ssl.");
        }
    }

    private static bool HasLegalPort(string server) =>
        server.LastIndexOf(':') is var colon
        && (colon < 0 || server.EndsWith(']') || (ushort.TryParse(server.AsSpan(colon + 1), out var port) && port > 0));
}
