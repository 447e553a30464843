using static ActiveActive.LocalWorld.Deploying.DeploymentChoices;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>The Helm chart's values for an application. Pure.</summary>
internal static class ChartValues
{
    private static readonly YamlMap WebKeys = new() { ["WebKeys__SecretFile"] = "/secrets/web-keys.secret" };

    /// <summary>A load balancer that the internet cannot reach, in each of the large clouds.</summary>
    private static readonly YamlMap PrivateService = new()
    {
        ["service"] = new YamlMap
        {
            ["spec"] = new YamlMap { ["type"] = "LoadBalancer" },
            ["annotations"] = new YamlMap
            {
                ["service.beta.kubernetes.io/aws-load-balancer-internal"] = "true",
                ["service.beta.kubernetes.io/aws-load-balancer-scheme"] = "internal",
                ["service.beta.kubernetes.io/azure-load-balancer-internal"] = "true",
                ["networking.gke.io/load-balancer-type"] = "Internal",
            },
        },
    };

    /// <summary>Those that only the user knows. The chart names each that is still empty.</summary>
    /// <remarks>It is fixed text: every user edits this file, and would have to merge even a change of its layout by hand.</remarks>
    public static string ToFillIn(DeploymentPlan deployment)
    {
        var sites = Sites.Select(site => string.Concat(
            $"  {site}:\n",
            $"    # An empty database: Host=sql-{site}.example;Database=orleans;Username=orleans;SSL Mode=VerifyFull;Password=$(SQL)\n",
            "    sql: \"\"\n",
            deployment.Choices.Store == Redis ? $"    # E.g. redis-{site}.example:6379,ssl=true,password=$(STORE)\n    store: \"\"\n" : "",
            deployment.Hub() is { } hub ? $"    # E.g. {{ {HubExample(hub, site)} }}\n    hub: {{}}\n" : ""));
        return $$"""
            # Your values for the chart: {{DeploymentFiles.Hidden}}/chart/values.yaml explains all of them. Then run ./update.
            # This file is kept in git. So write a password as $(SQL), add env: { SQL: { secret: NAME, key: KEY } }, and create that
            # secret in each site's namespace.
            sites:
            {{string.Concat(sites)}}arbiter:
              # The members of etcd, in both sites and a third place, e.g. ["https://etcd-a.example:2379", …]
              endpoints: []

            """;
    }

    /// <summary>Those that follow from the application and the choices.</summary>
    public static string Derived(DeploymentPlan deployment)
    {
        var name = deployment.Name;
        var choices = deployment.Choices;
        return Yaml.Write("Written by 'activeactive deploy'. Override these in ../values.yaml.", new YamlMap
        {
            ["application"] = new YamlMap
            {
                ["serviceId"] = deployment.Application.ServiceId,
                ["settingsPrefix"] = Templates.Prefix,
                ["replicates"] = deployment.Hub() is not null,
                ["stateInSql"] = choices.Store == Postgres,
                ["routesIn"] = deployment.FrontProgram is null ? "silo" : "front",
                ["routesPerPod"] = deployment.Application.HasConnections,
                ["routes"] = PrivateService,
            },
            ["sites"] = Sites.ToDictionary(site => site, site => AddressesOf(site, choices.Domain)),
            ["image"] = new YamlMap { ["registry"] = choices.Registry, ["tag"] = deployment.Tag },
            ["secrets"] = new YamlMap { ["name"] = $"{name}-silo" },
            ["tls"] = new YamlMap { ["enabled"] = true, ["gatewaySecret"] = $"{name}-gateway" },
            ["silo"] = new YamlMap
            {
                ["image"] = $"{name}-silo",
                ["replicas"] = choices.Silos,
                ["siteLink"] = PrivateService,
                ["settings"] = WebKeys,
            },
            ["front"] = new YamlMap { ["image"] = $"{name}-front", ["secret"] = $"{name}-front", ["settings"] = WebKeys },
            ["gateway"] = new YamlMap { ["image"] = $"{name}-gateway", ["admin"] = PrivateService },
            ["groups"] = new YamlMap { ["image"] = $"{name}-operator", ["count"] = deployment.Application.Groups },
            ["monitoring"] = new YamlMap { ["podMonitor"] = choices.Monitoring, ["rules"] = choices.Monitoring },
        });
    }

    private static YamlMap AddressesOf(string site, string? domain) => new()
    {
        ["siteLink"] = new[] { $"https://link-{site}.{domain}:8443" },
        ["admin"] = $"https://admin-{site}.{domain}:8090",
        ["routes"] = $"https://routes-{site}.{domain}:8080",
    };

    private static string HubExample(string hub, string site) => hub switch
    {
        Kafka => $"BootstrapServers: \"kafka-{site}.example:9092\", SecurityProtocol: Ssl",
        Redis => $"Protocol: Redis, ConnectionString: \"hub-{site}.example:6379,ssl=true,password=$(HUB)\"",
        _ => $"Namespace: hubs-{site}.servicebus.windows.net, Identity: WorkloadIdentity",
    };
}
