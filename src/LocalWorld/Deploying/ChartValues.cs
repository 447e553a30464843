using static ActiveActive.LocalWorld.Deploying.DeploymentChoices;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>The Helm chart's values for an application. Pure.</summary>
internal static class ChartValues
{
    private const string WebKeys = "{ WebKeys__SecretFile: /secrets/web-keys.secret }";

    /// <summary>Those that only the user knows. The chart names each that is still empty.</summary>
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
        var (name, choices) = (deployment.Name, deployment.Choices);
        var sites = Sites.Select(site => $"""
              {site}:
                siteLink: ["https://link-{site}.{choices.Domain}:8443"]
                admin: https://admin-{site}.{choices.Domain}:8090
                routes: https://routes-{site}.{choices.Domain}:8080

            """);
        return $$"""
            # Written by 'activeactive deploy'. Override these in ../values.yaml.
            application:
              serviceId: {{DeploymentPlan.Quote(deployment.Application.ServiceId!)}}
              settingsPrefix: {{Templates.Prefix}}
              replicates: {{Flag(deployment.Hub() is not null)}}
              stateInSql: {{Flag(choices.Store == Postgres)}}
              routesIn: {{(deployment.FrontProgram is null ? "silo" : "front")}}
              routesPerPod: {{Flag(deployment.Application.HasConnections)}}
              routes: &private
                service:
                  spec: { type: LoadBalancer }
                  annotations:
                    service.beta.kubernetes.io/aws-load-balancer-internal: "true"
                    service.beta.kubernetes.io/aws-load-balancer-scheme: internal
                    service.beta.kubernetes.io/azure-load-balancer-internal: "true"
                    networking.gke.io/load-balancer-type: Internal
            sites:
            {{string.Concat(sites)}}image: { registry: "{{choices.Registry}}", tag: "{{deployment.Tag}}" }
            secrets: { name: {{name}}-silo }
            tls: { enabled: true, gatewaySecret: {{name}}-gateway }
            silo: { image: {{name}}-silo, replicas: {{choices.Silos}}, siteLink: *private, settings: {{WebKeys}} }
            front: { image: {{name}}-front, secret: {{name}}-front, settings: {{WebKeys}} }
            gateway: { image: {{name}}-gateway, admin: *private }
            groups: { image: {{name}}-operator, count: {{deployment.Application.Groups}} }
            monitoring: { podMonitor: {{Flag(choices.Monitoring)}}, rules: {{Flag(choices.Monitoring)}} }

            """;
    }

    private static string Flag(bool isOn) => isOn ? "true" : "false";

    private static string HubExample(string hub, string site) => hub switch
    {
        Kafka => $"BootstrapServers: \"kafka-{site}.example:9092\", SecurityProtocol: Ssl",
        Redis => $"Protocol: Redis, ConnectionString: \"hub-{site}.example:6379,ssl=true,password=$(HUB)\"",
        _ => $"Namespace: hubs-{site}.servicebus.windows.net, Identity: WorkloadIdentity",
    };
}
