using YamlDotNet.Serialization;
using static ActiveActive.LocalWorld.Deploying.DeploymentChoices;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>Writes Prometheus' configuration. It names each target: a discovered one would vanish unnoticed as it ends. Pure.</summary>
internal static class ScrapeTargets
{
    public const int ArbiterPort = 2381;

    /// <param name="host">The site whose host it runs on; null for one machine.</param>
    public static string FileOf(string? host) => host is null ? "prometheus.tls.yml" : $"prometheus.{host}.yml";

    /// <summary>The shop's configuration, with other targets.</summary>
    public static string Write(SiteLayout layout, string? host)
    {
        IReadOnlyList<string> sites = host is null ? Sites : [host];
        var configuration = new DeserializerBuilder().WithAttemptingUnquotedStringTypeDeserialization().Build()
            .Deserialize<Dictionary<string, object>>(Templates.Read("prometheus/prometheus.tls.yml"));
        configuration["scrape_configs"] = new[]
        {
            SecuredJob("silo", Targets(sites, ContainerKind.Silo, SiteLayout.OperationsPort)),
            SecuredJob("gateway", Targets(sites, ContainerKind.Gateway, SiteLayout.AdminPort)),
            new YamlMap
            {
                ["job_name"] = "etcd",
                ["static_configs"] = Targets([.. sites, SiteLayout.Witness], ContainerKind.Arbiter, ArbiterPort),
            },
        };
        return Yaml.Write(header: null, configuration);

        YamlMap[] Targets(IEnumerable<string> places, ContainerKind kind, int port) =>
        [
            .. from site in places
               from container in layout.ContainersOf(site)
               where container.Kind == kind
               select Target(container.Name, site, port),
        ];
    }

    private static YamlMap SecuredJob(string name, YamlMap[] targets) => new()
    {
        ["job_name"] = name,
        ["scheme"] = "https",
        ["tls_config"] = new YamlMap { ["ca_file"] = "/secrets/services.pem", ["server_name"] = name },
        ["static_configs"] = targets,
    };

    private static YamlMap Target(string name, string site, int port) => new()
    {
        ["targets"] = new[] { $"{name}:{port}" },
        ["labels"] = new YamlMap { ["instance"] = name, ["site"] = site },
    };
}
