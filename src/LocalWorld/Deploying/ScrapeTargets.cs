using static ActiveActive.LocalWorld.Deploying.DeploymentChoices;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>Writes Prometheus' configuration. It names each target: a discovered one would vanish unnoticed as it ends. Pure.</summary>
internal static class ScrapeTargets
{
    public const int ArbiterPort = 2381;

    /// <param name="host">The site whose host it runs on; null for one machine.</param>
    public static string FileOf(string? host) => host is null ? "prometheus.tls.yml" : $"prometheus.{host}.yml";

    public static string Write(DeploymentChoices choices, string? host)
    {
        IReadOnlyList<string> sites = host is null ? Sites : [host];
        var silos = sites.SelectMany(site => Enumerable.Range(1, choices.Silos).Select(number => $"silo-{site}-{number}"));
        return $$"""
            global:{{Templates.Read("prometheus/prometheus.tls.yml").Split("global:")[1].Split("\n# Discovered")[0]}}
            scrape_configs:
              - job_name: silo
                scheme: https
                tls_config: { ca_file: /secrets/services.pem, server_name: silo }
                static_configs:
            {{Targets(silos, 8081)}}
              - job_name: gateway
                scheme: https
                tls_config: { ca_file: /secrets/services.pem, server_name: gateway }
                static_configs:
            {{Targets(sites.Select(site => $"gateway-{site}"), 8090)}}
              - job_name: etcd
                static_configs:
            {{Targets(sites.Append("w").Select(site => $"etcd-{site}"), ArbiterPort)}}

            """;
    }

    private static string Targets(IEnumerable<string> services, int port) => string.Join('\n', services.Select(
        service => $"      - {{ targets: ['{service}:{port}'], labels: {{ instance: {service}, site: {service.Split('-')[1]} }} }}"));
}
