using System.Net;
using ActiveActive.EventHubs.Options;
using ActiveActive.Membership;
using ActiveActive.Operations;
using ActiveActive.Security;
using ActiveActive.Store;
using Confluent.Kafka;
using Orleans.Configuration;

namespace ActiveActive.Silo;

/// <summary>A silo's certificates, and the check of every address that it listens on or dials.</summary>
/// <param name="Own">For Orleans' ports and the operations listener; null for plain text.</param>
/// <param name="Arbiter">For the arbiter; null when there are none.</param>
/// <param name="Warnings">Warnings about the settings, for every start.</param>
internal sealed record SiloSecurity(
    WatchedFiles<TlsCredentials>? Own, WatchedFiles<TlsCredentials>? Arbiter, IReadOnlyList<ConfigurationProblem> Warnings)
{
    /// <summary>Why the silo must not start. <see cref="StartCheck"/> lists these together with what it finds in the code.</summary>
    public IReadOnlyList<ConfigurationProblem> Refusals { get; init; } = [];

    /// <summary>Checks otherwise valid settings against the plain-text rule.</summary>
    public static SiloSecurity Read(SiloSettings settings, TlsSettings tls, ConfigurationProblems problems)
    {
        var (silo, rule, arbiter) = (settings.Silo, tls.Rule, settings.Arbiter);
        rule.Check("Silo:Address", silo.Address, [silo.Address, $"{settings.ListenAddress}"], tls.Own is not null, TlsSettings.SetFiles);
        rule.Check("Silo:OperationsUrl", silo.OperationsUrl);
        problems.Require(
            settings.OperationsUrl.Scheme == Uri.UriSchemeHttp || tls.Own is not null, "Silo:OperationsUrl", silo.OperationsUrl,
            $"needs a certificate: {TlsSettings.SetFiles}.");
        if (settings.Memory is not null) return new SiloSecurity(tls.Own, null, problems.Warnings);

        MembershipDatabase.Check(rule, "Membership:ConnectionString", settings.Membership.Invariant, settings.Membership.ConnectionString);
        foreach (var (_, key, options) in ShardHosting.StoresOf(settings.Store))
        {
            var store = options.ReadAddress();
            rule.Check($"{key}:ConnectionString", options.ConnectionString, store.Hosts, store.UsesTls, store.TlsRemedy);
        }

        foreach (var (index, endpoint) in arbiter.Endpoints.Index()) rule.Check($"Arbiter:Endpoints:{index}", endpoint);
        foreach (var (index, endpoint) in settings.FarSite.Endpoints.Index()) rule.Check($"FarSite:Endpoints:{index}", endpoint);
        if (settings.Replication.Enabled)
            foreach (var (site, hub) in settings.Replication.Hubs) Check(rule, $"Replication:Hubs:{site}", hub);
        return new SiloSecurity(tls.Own, Open(arbiter, problems), problems.Warnings);
    }

    /// <summary>Restricts Orleans' ports to silos; the client port also admits gateways and applications.</summary>
    public void AddTo(IServiceCollection services)
    {
        StartWarnings.Add(services, () => Warnings);
        SecretsWatch.Add(services, "service", Own);
        SecretsWatch.Add(services, "arbiter", Arbiter);
        if (Own is not { } own) return;
        services.Configure<SiloConnectionOptions>(connections =>
        {
            connections.ConfigureSiloOutboundConnection(connection => connection.UseClientTls(OrleansTls.With(own, ServiceRoles.Silo)));
            connections.ConfigureSiloInboundConnection(connection => connection.UseServerTls(OrleansTls.With(own, ServiceRoles.Silo)));
            connections.ConfigureGatewayInboundConnection(connection => connection.UseServerTls(OrleansTls.With(own, ServiceRoles.Any)));
        });
    }

    private static WatchedFiles<TlsCredentials>? Open(ArbiterOptions arbiter, ConfigurationProblems problems)
    {
        var (key, file) = arbiter.CertificateFile.Length > 0
            ? ("Arbiter:CertificateFile", arbiter.CertificateFile) : ("Arbiter:AuthorityFile", arbiter.AuthorityFile);
        return file.Length == 0 || arbiter.Kind.Length == 0 ? null : TlsSettings.Open(
            key, file, problems, () => TlsCredentials.Follow(arbiter.CertificateFile, arbiter.PrivateKeyFile, arbiter.AuthorityFile));
    }

    private static void Check(PlainTextRule rule, string key, HubSection hub)
    {
        var isSaidPlain = hub.SecurityProtocol is SecurityProtocol.Plaintext or SecurityProtocol.SaslPlaintext;
        if (hub.IsRedis)
        {
            var server = hub.ReadRedisAddress();
            rule.Check($"{key}:ConnectionString", hub.ConnectionString, server.Hosts, server.UsesTls, server.TlsRemedy);
        }
        else if (HubNamespace.TryParse(hub.Namespace, out var place))
        {
            rule.Check($"{key}:Namespace", hub.Namespace, [place], !isSaidPlain, $"remove {key}:SecurityProtocol");
        }
        else if (hub.ConnectionString.Length > 0)
        {
            var named = EventHubsConnectionString.Parse(hub.ConnectionString);
            rule.Check(
                $"{key}:ConnectionString", hub.ConnectionString, [named.Host], !named.IsEmulator && (hub.IsAmqp || !isSaidPlain),
                $"use a real namespace, without {key}:SecurityProtocol");
        }
        else
        {
            rule.Check(
                $"{key}:BootstrapServers", hub.BootstrapServers,
                hub.BootstrapServers.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
                !isSaidPlain && hub is not { SecurityProtocol: null, AuthorityFile: "", CertificateFile: "", UserName: "" },
                $"set {key}:AuthorityFile, or {key}:SecurityProtocol to Ssl or SaslSsl");
        }
    }
}
