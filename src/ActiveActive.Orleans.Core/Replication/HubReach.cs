using System.Net;
using ActiveActive.EventHubs;
using Azure.Core;
using Azure.Identity;
using Confluent.Kafka;

namespace ActiveActive.Silo;

/// <summary>Builds a hub's client options from section <c>Replication:Hubs:{site}</c>.</summary>
internal static class HubReach
{
    /// <param name="section">The section, validated.</param>
    /// <param name="password">Returns the content of its <see cref="HubSection.PasswordFile"/>; null for none.</param>
    /// <param name="hub">The options to fill in.</param>
    public static void Apply(HubSection section, Func<string>? password, EventHubStreamOptions hub)
    {
        (hub.Hub, hub.Provider) = (section.Hub, section.Provider);
        hub.PartitionCount = section.Partitions;
        if (section.IsRedis)
        {
            (hub.Protocol, hub.ConnectionString) = (HubProtocol.Redis, section.ConnectionString);
            hub.RetentionBytes = section.RetentionBytes ?? hub.RetentionBytes;
            return;
        }

        (hub.UseWebSockets, hub.ConsumerGroup) = (section.UseWebSockets, section.ConsumerGroup);
        hub.Proxy = HubProxy.TryParse(section.Proxy, out var proxy) ? new WebProxy(proxy) : null;
        hub.Protocol = section.IsAmqp ? HubProtocol.Amqp : HubProtocol.Kafka;
        if (HubNamespace.TryParse(section.Namespace, out var place))
        {
            if (password is null) (hub.Namespace, hub.Credential) = (place, Credential(section));
            else hub.CurrentConnectionString = () => WithKey(place, section, password());
            return;
        }

        hub.ConnectionString = section.ConnectionString.Length == 0 ? null : section.ConnectionString;
        if (section.IsAmqp) return;
        hub.BootstrapServers = section.ConnectionString.Length > 0 || section.BootstrapServers.Length == 0
            ? null : section.BootstrapServers;
        hub.UserName = section.UserName.Length == 0 ? null : section.UserName;
        (hub.Password, hub.CurrentPassword) = (null, password);
        hub.SecurityProtocol = section.SecurityProtocol;
        hub.SaslMechanism = section.SaslMechanism;
        hub.AuthorityFile = section.AuthorityFile.Length == 0 ? null : section.AuthorityFile;
        hub.CertificateFile = section.CertificateFile.Length == 0 ? null : section.CertificateFile;
        hub.PrivateKeyFile = section.PrivateKeyFile.Length == 0 ? null : section.PrivateKeyFile;
    }

    /// <summary>Microsoft's client only works without TLS in emulator mode.</summary>
    private static string WithKey(string place, HubSection section, string key) =>
        $"Endpoint=sb://{place};SharedAccessKeyName={section.UserName};SharedAccessKey={key}"
        + (section.SecurityProtocol == SecurityProtocol.SaslPlaintext ? ";UseDevelopmentEmulator=true" : "");

    /// <summary>Makes no request: tokens are fetched when the silo logs in.</summary>
    private static TokenCredential Credential(HubSection section) => section.Identity switch
    {
        HubLogin.WorkloadIdentity => new WorkloadIdentityCredential(
            section.ClientId.Length == 0 ? new() : new WorkloadIdentityCredentialOptions { ClientId = section.ClientId }),
        HubLogin.Environment => new EnvironmentCredential(),
        _ => new ManagedIdentityCredential(
            section.ClientId.Length == 0 ? ManagedIdentityId.SystemAssigned : ManagedIdentityId.FromUserAssignedClientId(section.ClientId)),
    };
}

/// <summary>The host of a namespace, as people copy it: with or without <c>sb://</c> or <c>https://</c> and a trailing slash.</summary>
internal static class HubNamespace
{
    public static bool TryParse(string text, out string place)
    {
        var isOne = Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : $"sb://{text}", UriKind.Absolute, out var address)
            && address is { PathAndQuery: "/" or "", UserInfo: "" } && address.Host.Length > 0;
        place = isOne ? address!.Authority : "";
        return isOne;
    }
}

/// <summary>Address of a proxy.</summary>
internal static class HubProxy
{
    public static bool TryParse(string text, out Uri? address) =>
        Uri.TryCreate(text, UriKind.Absolute, out address) && address.Scheme is "http" or "https";
}
