using static ActiveActive.LocalWorld.Deploying.DeploymentChoices;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>Every file of a deployment but its programs and secrets, by its path in the deployment's folder. Pure.</summary>
/// <remarks>All that is not for the user is in a folder whose name begins with a dot, which a project around it leaves out.</remarks>
internal static class DeploymentFiles
{
    public const string Hidden = ".activeactive";

    private const string Ignored = $"""
        # Keep a copy of the first two outside the repository: they cannot be made again.
        /secrets/
        /settings/
        /backups/
        /{Hidden}/programs/
        *.new
        # It has no secrets, and a clone needs it.
        !/.env

        """;

    public static IReadOnlyDictionary<string, string> Of(DeploymentPlan deployment)
    {
        var files = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            [".gitignore"] = Ignored,
            ["activeactive"] = Templates.Read("application/activeactive"),
            ["faults"] = Templates.Read("application/faults"),
            [$"{Hidden}/check-folder"] = Templates.Read("application/check-folder"),
            [$"{Hidden}/Dockerfile"] = DockerfileStages.Of(deployment),
            [$"{Hidden}/make-secrets"] = Templates.Read("make-secrets"),
            [$"{Hidden}/probe"] = Templates.Read("probe"),
            [$"{Hidden}/variables"] = Variables(deployment),
        };
        if (deployment.Choices.Target == DeploymentTarget.Kubernetes) AddChart(files, deployment);
        else AddCompose(files, deployment);
        return files;
    }

    /// <summary>Where callers and operators reach the gateway of each site.</summary>
    public static (string[] Gateways, string[] Consoles) AddressesOf(DeploymentPlan deployment) => deployment.Choices switch
    {
        { Target: DeploymentTarget.Kubernetes } choices =>
            ([$"https://{choices.Domain}"], [.. Sites.Select(site => $"https://admin-{site}.{choices.Domain}:8090")]),
        { Target: DeploymentTarget.ThreeHosts } choices => (
            [$"https://{choices.Hosts[0]}:18080", $"https://{choices.Hosts[1]}:18080"],
            [$"https://{choices.Hosts[0]}:8090", $"https://{choices.Hosts[1]}:8090"]),
        _ => ([Here(deployment, 18080), Here(deployment, 28080)], [Here(deployment, 18090), Here(deployment, 28090)]),
    };

    private static string Here(DeploymentPlan deployment, int port) => MachineSlot.Shift($"https://127.0.0.1:{port}", deployment.Slot);

    private static string Variables(DeploymentPlan deployment)
    {
        var (choices, (gateways, consoles)) = (deployment.Choices, AddressesOf(deployment));
        return $"""
            # Written by 'activeactive deploy', for the scripts.
            NAME={deployment.Name}
            HOST_A={choices.Hosts.ElementAtOrDefault(0)}
            HOST_B={choices.Hosts.ElementAtOrDefault(1)}
            HOST_W={choices.Hosts.ElementAtOrDefault(2)}
            REGISTRY={choices.Registry}
            TAG={deployment.Tag}
            IMAGES='{string.Join(' ', deployment.Images())}'
            GATEWAYS={string.Join(',', gateways)}
            CONSOLES={string.Join(',', consoles)}

            """;
    }

    private static void AddChart(SortedDictionary<string, string> files, DeploymentPlan deployment)
    {
        files["update"] = Templates.Read("application/update-kubernetes");
        files[".env"] = $"""
            # For each site: kubectl's context of its cluster, and the namespace there.
            CONTEXT_A=site-a
            CONTEXT_B=site-b
            NAMESPACE_A={deployment.Name}
            NAMESPACE_B={deployment.Name}

            """;
        files["values.yaml"] = ChartValues.ToFillIn(deployment);
        files[$"{Hidden}/values.yaml"] = ChartValues.Derived(deployment);
        files[$"{Hidden}/faults/kubernetes"] = Templates.Read("faults/kubernetes");
        Copy(files, "helm/activeactive", "chart");
        Copy(files, "prometheus/alerts", "chart/alerts");
    }

    private static void AddCompose(SortedDictionary<string, string> files, DeploymentPlan deployment)
    {
        var choices = deployment.Choices;
        if (choices.Target == DeploymentTarget.OneMachine) files["compose.yml"] = new ComposeLayout(deployment, null).Write();
        else foreach (var host in SiteLayout.Places) files[$"host-{host}.yml"] = new ComposeLayout(deployment, host).Write();
        files["update"] = Templates.Read("application/update-compose");
        files[".env"] = $"""
            # The addresses on which the application, and the consoles and dashboards, are published. 0.0.0.0 is every address.
            PUBLISH_ADDRESS={(choices.Target == DeploymentTarget.OneMachine ? "127.0.0.1" : "0.0.0.0")}
            ADMIN_ADDRESS=127.0.0.1
            # Each site is backed up into the folder backups/scheduled this often, and this many of its backups are kept.
            BACKUP_EVERY_MINUTES=1440
            BACKUPS_KEPT=14

            """;
        foreach (var kind in deployment.Images().Except(["operator"]))
            files[$"settings/{kind}.env"] = $"""
                # Variables for every {kind} container. {kind}-a.env and {kind}-b.env override them for one site.
                # Put a value in single quotes if it has a dollar sign. Then run ./update.

                """;
        foreach (var file in (string[])["keep-settings", "on-host", "operator-here", "update-here", "update-servers"])
            files[$"{Hidden}/{file}"] = Templates.Read($"application/{file}");
        foreach (var file in (string[])["update", "faults/compose"]) files[$"{Hidden}/{file}"] = Templates.Read(file);
        Copy(files, "start", "start");
        files[$"{Hidden}/arbiter/Dockerfile"] = Templates.Read("application/arbiter.Dockerfile");
        files[$"{Hidden}/upkeep.yml"] = Templates.Read("application/upkeep.yml");

        var (values, unused) = (Decided(deployment), Unused(deployment).ToArray());
        foreach (var file in (string[])["services.yml", "tls.yml", "networks.yml"]) Adapt(file);
        if (!choices.Monitoring) return;
        files["settings/alerts.env"] = "# Webhooks for critical alerts, and for all others. Then run ./update.\nPAGE_URL=\nTICKET_URL=\n";
        Adapt("monitoring.yml");
        foreach (var folder in (string[])["prometheus", "alertmanager", "grafana"]) Copy(files, folder, folder);
        files.Remove($"{Hidden}/prometheus/prometheus.yml");
        files.Remove($"{Hidden}/prometheus/prometheus.tls.yml");
        foreach (var host in choices.Target == DeploymentTarget.OneMachine ? (string?[])[null] : [.. Sites])
            files[$"{Hidden}/prometheus/{ScrapeTargets.FileOf(host)}"] = ScrapeTargets.Write(deployment.Layout(), host);

        void Adapt(string file) =>
            files[$"{Hidden}/{file}"] = MachineSlot.Shift(Templates.Adapt(Templates.Read(file), values, unused), deployment.Slot);
    }

    /// <summary>The variables of the shop's <c>.env</c> that the choices decide.</summary>
    private static Dictionary<string, string> Decided(DeploymentPlan deployment)
    {
        var hub = deployment.Hub();
        var values = new Dictionary<string, string>
        {
            ["SECURITY"] = "tls",
            ["SECRETS_W"] = "../secrets/w",
            ["FREE_ADDRESSES_A"] = "172.30.1.128/25",
            ["FREE_ADDRESSES_B"] = "172.30.2.128/25",
            ["HUB_PARTITIONS"] = "8",
            ["HUB_CERTIFICATES"] = hub == Kafka ? "yes" : "",
            ["HUB_PROTOCOL"] = hub == Redis ? "Redis" : "",
        };
        foreach (var site in Sites)
        {
            var suffix = site.ToUpperInvariant();
            values[$"SECRETS_{suffix}"] = $"../secrets/{site}";
            values[$"STORE_KIND_{suffix}"] = deployment.Choices.Store;
            values[$"HUB_{suffix}_SERVERS"] = hub == Kafka ? $"hub-{site}:9092" : "";
            values[$"HUB_{suffix}_CONNECTION_STRING"] = hub != Redis ? ""
                : $"hub-redis-{site}:6380,user=silo,passwordFile=/secrets/store-hub-silo.password,authorityFile=/secrets/services.pem";
        }

        return values;
    }

    /// <summary>How the lines begin that are for the shop alone, or for other choices.</summary>
    private static IEnumerable<string> Unused(DeploymentPlan deployment)
    {
        yield return "Callers__";
        yield return "Dns__";
        yield return "profiles: [kafka]";
        if (deployment.Hub() is not (Kafka or Redis)) yield return "Replication__Hubs__";
        foreach (var site in Sites) yield return $"{site}_{(deployment.Choices.Store == Redis ? Postgres : Redis)}:";
    }

    private static void Copy(SortedDictionary<string, string> files, string from, string to)
    {
        foreach (var file in Templates.Below(from).Where(file => !file.EndsWith(".test.yml", StringComparison.Ordinal)))
            files[$"{Hidden}/{to}/{file}"] = Templates.Read($"{from}/{file}");
    }
}
