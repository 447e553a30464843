using static ActiveActive.LocalWorld.Deploying.DeploymentChoices;
using static ActiveActive.LocalWorld.Deploying.DeploymentFiles;
using static ActiveActive.LocalWorld.Deploying.SiteLayout;
using static ActiveActive.LocalWorld.Deploying.Templates;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>
/// Writes an application's Compose file for one machine, or for one of three hosts: the containers of its <see cref="SiteLayout"/>, with
/// the application's images and settings, and those that keep a host going. Pure.
/// </summary>
/// <param name="deployment">What to run.</param>
/// <param name="host">The site whose host this is, <c>w</c> for the witness's; null for one machine with everything.</param>
internal sealed class ComposeLayout(DeploymentPlan deployment, string? host)
{
    private readonly DeploymentChoices _choices = deployment.Choices;
    private readonly SiteLayout _layout = deployment.Layout();
    private readonly string _serviceId = ComposeDocument.Literal(deployment.Application.ServiceId);
    private readonly HashSet<string> _built = [];

    private readonly ComposeDocument _file = new(
        "Written by 'activeactive deploy'. Settings go into the folder 'settings', and other changes best into "
        + (host is null ? "compose.override.yml." : $"host-{host}.override.yml."))
    {
        Name = host is null ? deployment.Name : $"{deployment.Name}-{host}",
        Include = host is null ? [$"{Hidden}/networks.yml"] : [],
        Volumes = { "stopping" },
    };

    /// <summary>The mounts of an operator's container.</summary>
    private string[] OperatorVolumes => ["./backups:/backups", $"./secrets/{host ?? "a"}/operator:/secrets:ro"];

    public string Write()
    {
        foreach (var site in Places.Where(IsHere))
            foreach (var container in _layout.ContainersOf(site))
                Complete(Add(container), container, site);
        if (IsHere("a")) AddOwnership();
        if (host != Witness) AddOperator();
        AddUpkeep();
        if (host != Witness) AddSteward();
        if (host != Witness && _choices.Monitoring) AddMonitoring();
        return _file.Write();
    }

    /// <summary>Keeps a server running until the silos have stopped, since they need it until then.</summary>
    /// <param name="service">The server.</param>
    /// <param name="signal">What stops it.</param>
    /// <param name="command">What starts it.</param>
    private static void OutlastSilos(ComposeService service, string signal, params string[] command)
    {
        service.Entrypoint = ["/bin/sh", "/start/outlast", signal, .. command];
        service.StopGracePeriod = "150s";
        service.Volumes.AddRange($"./{Hidden}/start:/start:ro", "stopping:/stopping");
    }

    /// <summary>The image's own address would take the port. Kestrel reloads a renewed certificate only for such an endpoint.</summary>
    private static void ServePages(ComposeService service)
    {
        service.Environment["ASPNETCORE_HTTP_PORTS"] = "";
        service.Environment["ASPNETCORE_FORWARDEDHEADERS_ENABLED"] = "true";
        service.Environment["Kestrel__Endpoints__Gateways__Url"] = $"https://0.0.0.0:{PagesPort}";
        service.Environment["Kestrel__Endpoints__Gateways__Certificate__Path"] = "/secrets/service.pem";
        service.Environment["Kestrel__Endpoints__Gateways__Certificate__KeyPath"] = "/secrets/service.pem";
    }

    /// <summary>Without the prefix, under which libraries of 0.2.0 would refuse the setting.</summary>
    private static void ShareWebKeys(ComposeService service) => service.Environment["WebKeys__SecretFile"] = "/secrets/web-keys.secret";

    private bool IsHere(string site) => host is null || host == site;

    private string AddressOf(string site) => _choices.Hosts[site == Witness ? 2 : site == "a" ? 0 : 1];

    /// <summary>With the containers of all choices, so that another store or hub does not make Compose replace the arbiter.</summary>
    private IEnumerable<string> OtherHosts(string here) =>
        (_layout with { HasRedisStore = true, Hubs = [Kafka, Redis], HasFront = true }).ExtraHosts(here, AddressOf);

    private ComposeService Add(Container container)
    {
        var service = container.ToService($"{Hidden}/tls.yml", Prefix);
        _file.Services.Add(container.Name, service);
        if (container.DataPath is not null) _file.Volumes.Add(container.Name);
        if (host is null) return service;

        // One machine keeps the sites apart by networks. A host has only one site.
        service.Networks.Clear();
        container.PlaceOnHost(service, Prefix, AddressOf(host), OtherHosts(host));
        return service;
    }

    private ComposeService Add(string name, string templates) =>
        _file.Services[name] = new() { Extends = new($"{Hidden}/{templates}", name) };

    /// <summary>Adds what only an application's containers have.</summary>
    private void Complete(ComposeService service, Container container, string site)
    {
        switch (container.Kind)
        {
            case ContainerKind.Sql:
                OutlastSilos(service, "INT", "/bin/sh", "/start/sql");
                break;
            case ContainerKind.Store or ContainerKind.RedisHub:
                OutlastSilos(service, "TERM", "/bin/sh", "/start/store");
                break;
            case ContainerKind.Arbiter:
                OutlastSilos(service, "TERM", "etcd");
                UseImage(service, "arbiter", $"{Hidden}/arbiter");
                if (site == Witness && _choices.Monitoring) Publish(service, ScrapeTargets.ArbiterPort, ScrapeTargets.ArbiterPort);
                break;
            case ContainerKind.Silo:
                CompleteSilo(service, site, container.Number);
                break;
            case ContainerKind.Front:
                UseProgram(service, "front", site, "Gateway__ServiceId");
                ServePages(service);
                ShareWebKeys(service);
                break;
            case ContainerKind.Gateway:
                CompleteGateway(service, site);
                break;
        }
    }

    private void CompleteSilo(ComposeService service, string site, int number)
    {
        UseProgram(service, "silo", site, "Silo__ServiceId");
        if (deployment.Hub() is null) service.Environment[$"{Prefix}Replication__Enabled"] = "false";
        if (!_layout.HasFront)
        {
            ServePages(service);
            Publish(service, PagesPorts + number, PagesPort);
        }

        ShareWebKeys(service);
        // For import and export.
        if (number == 1) Publish(service, OperationsPort, OperationsPort);
        // Installations run with empty options here, and Compose takes no options for another definition.
        if (host is null) service.Networks[Intersite] = new();
    }

    private void CompleteGateway(ComposeService service, string site)
    {
        UseProgram(service, "gateway", site, "Gateway__ServiceId");
        foreach (var target in Sites) service.Environment[$"{Prefix}Gateway__Application__{target}"] = string.Join(',', PagesOf(target));
        if (host != "b") return;

        // The template's ports are repeated: merged, they would have another order, which Compose takes for another definition.
        const string Operators = "${ADMIN_ADDRESS:-127.0.0.1}";
        service.Ports.InsertRange(0, FailoverPort, $"{CallersAddress}:28080:8080", $"{Operators}:28090:8090", $"{Operators}:28100:28100");
        service.Tags["ports"] = ComposeService.Override;
    }

    /// <summary>Where a gateway of this machine reaches the web servers of a site.</summary>
    private IEnumerable<string> PagesOf(string site) =>
        from server in _layout.ContainersOf(site)
        where server.Kind == (_layout.HasFront ? ContainerKind.Front : ContainerKind.Silo)
        select $"https://{server.Name}:{(IsHere(site) ? PagesPort : PagesPorts + server.Number)}";

    private void AddOwnership()
    {
        var service = Add(_layout.Ownership);
        UseImage(service, "operator");
        service.Restart = "on-failure";
        service.Command = ["create", "--wait", "120", "--groups", $"{deployment.Application.Groups}", $"--service-id={_serviceId}"];
        service.DependsOn["sql-a"] = ComposeService.Healthy;
    }

    private void AddOperator()
    {
        var service = Add(SiteLayout.Operator);
        UseImage(service, "operator");
        service.Profiles = ["tools"];
        service.User = "0";
        service.WorkingDir = "/backups";
        service.Volumes = [.. OperatorVolumes];
    }

    private void AddUpkeep()
    {
        Add("certificates", "upkeep.yml").Volumes = [.. Places.Where(IsHere).Select(site => $"./secrets/{site}:/secrets/{site}")];
        if (host is not null) Add("starter", "upkeep.yml").Environment["PROJECT"] = $"{deployment.Name}-{host}";
    }

    private void AddSteward()
    {
        var service = Add(SiteLayout.Operator with { Name = "steward", Template = "steward" });
        UseImage(service, "operator");
        service.Environment["SITES"] = host ?? string.Join(' ', Sites);
        service.Environment["EVERY_MINUTES"] = "${BACKUP_EVERY_MINUTES:-1440}";
        service.Environment["KEPT"] = "${BACKUPS_KEPT:-14}";
        service.Environment["WATCHED"] = string.Join(' ', Sites.Select(site => string.Join(',', Watched(site))));
        service.Volumes = [.. OperatorVolumes, "stopping:/stopping", $"./{Hidden}/probe:/usr/local/bin/probe:ro"];
    }

    /// <summary>A site as <c>start/steward</c> takes it: its gateway, and all its silos.</summary>
    private IEnumerable<string> Watched(string site) => host is null
        ? [$"gateway-{site}:{AdminPort}", .. _layout.SilosOf(site).Select(silo => $"{silo.Address}:{SiloPorts + 1}")]
        : [$"{AddressOf(site)}:{AdminPort}", .. _layout.SilosOf(site).Select(silo => $"{AddressOf(site)}:{SiloPorts + silo.Number}")];

    private void AddMonitoring()
    {
        var prometheus = AddMonitor("prometheus");
        var alertmanager = AddMonitor("alertmanager");
        AddMonitor("grafana");
        AddMonitor("traces");
        _file.Volumes.AddRange("prometheus", "alertmanager", "grafana");

        // The template takes the webhooks from .env, which is kept in git.
        alertmanager.Tags["environment"] = ComposeService.Reset;
        alertmanager.EnvFiles = [new("settings/alerts.env", IsRequired: true)];
        if (host is null) return;

        prometheus.ExtraHosts = [.. OtherHosts(host)];
        prometheus.Command =
        [
            $"--config.file=/etc/prometheus/{ScrapeTargets.FileOf(host)}", "--storage.tsdb.retention.time=7d",
            "--web.external-url=http://127.0.0.1:19090",
        ];
        if (host == "b") prometheus.Volumes = ["./secrets/b/prometheus:/secrets:ro"];
    }

    private ComposeService AddMonitor(string name)
    {
        var service = Add(name, "monitoring.yml");
        service.Tags["depends_on"] = ComposeService.Reset;
        if (host is not null) service.Tags["networks"] = ComposeService.Reset;
        return service;
    }

    /// <summary>Gives a silo, front end or gateway its image, the user's files of settings, and the service id.</summary>
    private void UseProgram(ComposeService service, string kind, string site, string serviceIdKey)
    {
        UseImage(service, kind);
        service.EnvFiles = [new($"settings/{kind}.env", IsRequired: true), new($"settings/{kind}-{site}.env", IsRequired: false)];
        service.Environment[Prefix + serviceIdKey] = _serviceId;
    }

    /// <summary>Only the first service of an image builds it. By the label, <c>update</c> finds the ones that it has replaced.</summary>
    private void UseImage(ComposeService service, string stage, string context = Hidden)
    {
        service.Image = $"{deployment.Name}-{stage}";
        if (_built.Add(stage)) service.Build = new(context, stage, $"activeactive.deployment={deployment.Name}");
    }

    private void Publish(ComposeService service, int published, int target)
    {
        if (host is not null) service.Ports.Add($"{AddressOf(host)}:{published}:{target}");
    }
}
