using System.Text;
using static ActiveActive.LocalWorld.Deploying.DeploymentChoices;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>
/// Writes the Compose file of one machine, or of one of three hosts: which containers there are, and how they reach each other. What each
/// is stands in the templates that it extends. Pure.
/// </summary>
/// <param name="deployment">What to run.</param>
/// <param name="host">The site whose host this is, <c>w</c> for the witness's; null for one machine with everything.</param>
internal sealed class ComposeLayout(DeploymentPlan deployment, string? host)
{
    private const string Witness = "w";

    /// <summary>Without the prefix, under which libraries of 0.2.0 would refuse it.</summary>
    private const string WebKeys = "  WebKeys__SecretFile: /secrets/web-keys.secret";

    private const string RedisStart = "TERM, /bin/sh, /start/store";

    private const int PagesPort = 8080;
    private const int LinkPort = 8443;
    private const int OperationsPort = 8081;

    // Silos share their host's address, so each publishes these plus its number.
    private const int SiloPorts = 11110;
    private const int ClientPorts = 30000;
    private const int LinkPorts = 8440;
    private const int PagesPorts = 8180;

    private readonly DeploymentChoices _choices = deployment.Choices;
    private readonly StringBuilder _services = new();
    private readonly List<string> _volumes = ["stopping"];
    private readonly HashSet<string> _built = [];

    private IEnumerable<int> Silos => Enumerable.Range(1, _choices.Silos);

    public string Write()
    {
        foreach (var site in Sites.Where(IsHere)) AddSite(site);
        if (IsHere(Witness)) AddArbiter(Witness);
        if (host != Witness) AddOperator();
        AddUpkeep();
        if (host != Witness && _choices.Monitoring) AddMonitoring();
        var own = host is null ? "compose.override.yml" : $"host-{host}.override.yml";
        return $"""
            # Written by 'activeactive deploy'. Settings go into the folder 'settings', and other changes best into {own}.
            name: {deployment.Name}{(host is null ? "\ninclude: [.activeactive/networks.yml]" : $"-{host}")}

            services:
            {_services}volumes:
            {string.Concat(_volumes.Select(volume => $"  {volume}:\n"))}
            """;
    }

    private static string OtherOf(string site) => Sites.Single(other => other != site);

    private static string Setting(string key, object value) => $"  {Templates.Prefix}{key}: {Text(value)}";

    /// <summary>Compose would take a dollar sign for a variable.</summary>
    private static string Text(object value) => DeploymentPlan.Quote($"{value}").Replace("$", "$$", StringComparison.Ordinal);

    private static string Settings(string kind, string site) =>
        $"env_file: [settings/{kind}.env, {{ path: settings/{kind}-{site}.env, required: false }}]";

    private static string After(params IEnumerable<string> services) =>
        $"depends_on: {{ {string.Join(", ", services.Select(service => $"{service}: {{ condition: service_healthy }}"))} }}";

    /// <summary>The image's own address would take the port. Kestrel reloads a renewed certificate only for such an endpoint.</summary>
    private static string[] Pages() =>
    [
        "  ASPNETCORE_HTTP_PORTS: \"\"",
        "  ASPNETCORE_FORWARDEDHEADERS_ENABLED: \"true\"",
        $"  Kestrel__Endpoints__Gateways__Url: https://0.0.0.0:{PagesPort}",
        "  Kestrel__Endpoints__Gateways__Certificate__Path: /secrets/service.pem",
        "  Kestrel__Endpoints__Gateways__Certificate__KeyPath: /secrets/service.pem",
    ];

    private bool IsHere(string site) => host is null || host == site;

    private string AddressOf(string site) => _choices.Hosts[site == Witness ? 2 : site == "a" ? 0 : 1];

    private string AddressOf(string site, int silo) =>
        host is null ? MachineSlot.Shift($"172.30.{(site == "a" ? 1 : 2)}.{10 + silo}", deployment.Slot) : AddressOf(site);

    private string[] StoresOf(string site) => _choices.Store == Redis ? [$"sql-{site}", $"store-{site}"] : [$"sql-{site}"];

    private string? HubOf(string site) => deployment.Hub() switch { Kafka => $"hub-{site}", Redis => $"hub-redis-{site}", _ => null };

    /// <summary>The web servers of a site, with the ports that their host publishes for them.</summary>
    private IEnumerable<(string Service, int Published)> ServersOf(string site) =>
        deployment.FrontProgram is null ? Silos.Select(n => ($"silo-{site}-{n}", PagesPorts + n)) : [($"front-{site}", PagesPorts)];

    private void AddSite(string site)
    {
        AddOutlasting($"sql-{site}", "INT, /bin/sh, /start/sql", "/var/lib/postgresql/data", Publish((5432, 5432)), On($"site-{site}"));
        if (_choices.Store == Redis) AddOutlasting($"store-{site}", RedisStart, "/data", Publish((6379, 6379)), On($"site-{site}"));
        if (HubOf(site) is { } hub) AddHub(site, hub);
        AddArbiter(site);
        foreach (var number in Silos) AddSilo(site, number);
        if (deployment.FrontProgram is not null)
            Add($"front-{site}", $"front-{site}",
                [
                    .. Image("front"), Settings("front", site), "environment:", .. Caller(site), .. Pages(), WebKeys,
                    After($"sql-{site}"), Publish((PagesPorts, PagesPort)), On("site-a", "site-b"), Elsewhere(),
                ]);
        AddGateway(site);
    }

    private void AddHub(string site, string hub)
    {
        var networks = On($"site-{site}", "intersite");
        if (deployment.Hub() == Redis)
        {
            AddOutlasting(hub, RedisStart, "/data", Publish((6380, 6380)), networks);
            return;
        }

        Add(hub, hub, Data(hub, "/var/lib/kafka/data"), Publish((9092, 9092)), networks);
        Add($"hub-topic-{site}", $"hub-topic-{site}", After(hub), On($"site-{site}"));
    }

    private void AddArbiter(string site)
    {
        (int, int)[] metrics = site == Witness && _choices.Monitoring ? [(ScrapeTargets.ArbiterPort, ScrapeTargets.ArbiterPort)] : [];
        AddOutlasting(
            $"etcd-{site}", "TERM, etcd", "/etcd-data",
            [
                .. Image("arbiter", $"{DeploymentFiles.Hidden}/arbiter"), $"environment: {{ ETCD_NAME: {site} }}",
                Publish([(2379, 2379), (2380, 2380), .. metrics]), On("intersite"), Elsewhere(),
            ]);
    }

    /// <summary>Adds a server that silos need until they have stopped.</summary>
    /// <param name="name">Of the service, its template and its volume.</param>
    /// <param name="start">The signal that stops it, and its command.</param>
    /// <param name="data">Where it has its volume.</param>
    /// <param name="lines">The rest of its definition.</param>
    private void AddOutlasting(string name, string start, string data, params string?[] lines)
    {
        _volumes.Add(name);
        Add(name, name,
            [
                $"entrypoint: [/bin/sh, /start/outlast, {start}]", "stop_grace_period: 150s",
                $"volumes: [\"{name}:{data}\", \"./{DeploymentFiles.Hidden}/start:/start:ro\", \"stopping:/stopping\"]", .. lines,
            ]);
    }

    private void AddSilo(string site, int number)
    {
        var (other, servesPages) = (OtherOf(site), deployment.FrontProgram is null);
        var address = AddressOf(site, number);
        var (siloPort, clientPort) = (SiloPorts + number, ClientPorts + number);
        List<(int, int)> ports = [(siloPort, siloPort), (clientPort, clientPort), (LinkPorts + number, LinkPort)];
        if (servesPages) ports.Add((PagesPorts + number, PagesPort));
        // For import and export.
        if (number == 1) ports.Add((OperationsPort, OperationsPort));
        string[] behindHost = host is null ? [] :
            [Setting("Silo__ListenAddress", "0.0.0.0"), Setting("Silo__SiloPort", siloPort), Setting("Silo__GatewayPort", clientPort)];
        Add($"silo-{site}-{number}", $"silo-{site}",
            [
                .. Image("silo"), Settings("silo", site), "environment:",
                Setting("Silo__ServiceId", deployment.Application.ServiceId!), Setting("Silo__Site", site),
                Setting("Silo__ClusterId", site), Setting("Silo__Name", $"{site}-{number}"), Setting("Silo__Address", address),
                .. behindHost,
                .. Silos.Select(n => Setting(
                    $"SiteLink__Peers__{other}__{n - 1}", $"https://silo-{other}-{n}:{(host is null ? LinkPort : LinkPorts + n)}")),
                deployment.Hub() is null ? Setting("Replication__Enabled", "false") : null,
                .. servesPages ? Pages() : [], WebKeys,
                After(StoresOf(site)), Publish([.. ports]), Elsewhere(),
                host is null ? $"networks: {{ site-{site}: {{ ipv4_address: {address} }}, intersite: {{}} }}" : null,
            ]);
    }

    private void AddGateway(string site) => Add($"gateway-{site}", $"gateway-{site}",
        [
            .. Image("gateway"), Settings("gateway", site), "environment:", .. Caller(site), Setting("Gateway__Name", $"gateway-{site}"),
            .. Sites.Select(of => Setting($"Gateway__Application__{of}", string.Join(
                ',', ServersOf(of).Select(server => $"https://{server.Service}:{(IsHere(of) ? PagesPort : server.Published)}")))),
            Data($"gateway-{site}", "/data"), After($"sql-{site}"), On("site-a", "site-b"), Elsewhere(),
            host == "b" ? PortsOfSecondGateway() : Publish((8090, 8090)),
        ]);

    /// <summary>DNS can fail over only to the same port. The template's own stay, since callers may use them.</summary>
    private string PortsOfSecondGateway()
    {
        const string Callers = "${PUBLISH_ADDRESS:-127.0.0.1}";
        const string Operators = "${ADMIN_ADDRESS:-127.0.0.1}";
        return $"ports: !override [\"{Callers}:18080:8080\", \"{Callers}:28080:8080\", \"{Operators}:28090:8090\", "
            + $"\"{Operators}:28100:28100\", \"{AddressOf("b")}:8090:8090\"]";
    }

    private string[] Caller(string site) =>
        [Setting("Gateway__ServiceId", deployment.Application.ServiceId!), Setting("Gateway__Site", site)];

    private void AddOperator()
    {
        var networks = On("site-a", "site-b", "intersite");
        if (IsHere("a"))
            Add("ownership", "operator",
                [
                    .. Image("operator"), "restart: on-failure",
                    $"command: [create, --wait, \"120\", --groups, \"{deployment.Application.Groups}\", "
                        + $"{Text($"--service-id={deployment.Application.ServiceId}")}]",
                    After([.. StoresOf("a"), "etcd-a"]), networks, Elsewhere(),
                ]);
        Add("operator", "operator",
            [
                .. Image("operator"), "profiles: [tools]", "user: \"0\"", "working_dir: /backups",
                $"volumes: [\"./backups:/backups\", \"./secrets/{host ?? "a"}/operator:/secrets:ro\"]", networks, Elsewhere(),
            ]);
    }

    /// <summary>Adds the containers of <c>upkeep.yml</c>, and the steward, which is an operator.</summary>
    private void AddUpkeep()
    {
        var folders = Sites.Append(Witness).Where(IsHere).Select(site => $"\"./secrets/{site}:/secrets/{site}\"");
        Extend("upkeep.yml", "certificates", "certificates", $"volumes: [{string.Join(", ", folders)}]");
        if (host is not null) Extend("upkeep.yml", "starter", "starter", $"environment: {{ PROJECT: {deployment.Name}-{host} }}");
        if (host == Witness) return;
        Add("steward", "steward",
            [
                .. Image("operator"), "environment:", $"  SITES: {host ?? string.Join(' ', Sites)}",
                "  EVERY_MINUTES: ${BACKUP_EVERY_MINUTES:-1440}", "  KEPT: ${BACKUPS_KEPT:-14}",
                $"  WATCHED: {string.Join(' ', Sites.Select(Watched))}",
                $"volumes: [\"./backups:/backups\", \"./secrets/{host ?? "a"}/operator:/secrets:ro\", \"stopping:/stopping\",",
                $"  \"./{DeploymentFiles.Hidden}/probe:/usr/local/bin/probe:ro\"]", On("site-a", "site-b", "intersite"), Elsewhere(),
            ]);
    }

    /// <summary>A site as <c>start/steward</c> takes it: its gateway, and all its silos.</summary>
    private string Watched(string site) => string.Join(',',
    [
        host is null ? $"gateway-{site}:8090" : $"{AddressOf(site)}:8090",
        .. Silos.Select(n => $"{AddressOf(site, n)}:{SiloPorts + (host is null ? 1 : n)}"),
    ]);

    private void AddMonitoring()
    {
        foreach (var service in (string[])["prometheus", "alertmanager", "grafana", "traces"])
        {
            _services.Append("  ").Append(service).Append(":\n    extends: { file: .activeactive/monitoring.yml, service: ")
                .Append(service).Append(" }\n    depends_on: !reset {}\n");
            if (host is not null) _services.Append("    networks: !reset []\n");
            if (service == "prometheus" && host is not null)
                _services.Append("    ").Append(Elsewhere()).Append("\n    command: [--config.file=/etc/prometheus/")
                    .Append(ScrapeTargets.FileOf(host))
                    .Append(", --storage.tsdb.retention.time=7d, \"--web.external-url=http://127.0.0.1:19090\"]\n");
            if (service == "prometheus" && host == "b") _services.Append("    volumes: [\"./secrets/b/prometheus:/secrets:ro\"]\n");
            // The template takes them from .env, which is kept in git.
            if (service == "alertmanager") _services.Append("    environment: !reset {}\n    env_file: settings/alerts.env\n");
            _services.Append('\n');
            if (service != "traces") _volumes.Add(service);
        }
    }

    private void Add(string name, string template, params string?[] lines) => Extend("tls.yml", name, template, lines);

    private void Extend(string file, string name, string template, params string?[] lines)
    {
        _services.Append("  ").Append(name).Append(":\n    extends: { file: .activeactive/").Append(file).Append(", service: ")
            .Append(template).Append(" }\n");
        foreach (var line in lines.OfType<string>()) _services.Append("    ").Append(line).Append('\n');
        _services.Append('\n');
    }

    /// <summary>Only the first service of an image builds it. By the label, <c>update</c> finds the ones that it has replaced.</summary>
    private string?[] Image(string stage, string context = DeploymentFiles.Hidden) =>
    [
        $"image: {deployment.Name}-{stage}",
        _built.Add(stage) ? $"build: {{ context: {context}, target: {stage}, labels: [activeactive.deployment={deployment.Name}] }}" : null,
    ];

    private string Data(string volume, string path)
    {
        _volumes.Add(volume);
        return $"volumes: [\"{volume}:{path}\"]";
    }

    /// <summary>One machine keeps the sites apart by networks. A host has only one site.</summary>
    private string? On(params string[] networks) => host is null ? $"networks: [{string.Join(", ", networks)}]" : null;

    private string? Publish(params (int Published, int Own)[] ports) => host is null ? null
        : $"ports: [{string.Join(", ", ports.Select(port => $"\"{AddressOf(host)}:{port.Published}:{port.Own}\""))}]";

    /// <summary>The names of the other hosts' services, which their certificates have.</summary>
    private string? Elsewhere()
    {
        if (host is null) return null;
        var names = from site in Sites.Append(Witness)
                    where site != host
                    from service in site == Witness ? ["etcd-w"] : ServicesOf(site)
                    select $"\"{service}:{AddressOf(site)}\"";
        return $"extra_hosts: [{string.Join(", ", names)}]";
    }

    private IEnumerable<string> ServicesOf(string site) =>
    [
        $"sql-{site}", $"store-{site}", $"hub-{site}", $"hub-redis-{site}", $"etcd-{site}", $"gateway-{site}", $"front-{site}",
        .. Silos.Select(n => $"silo-{site}-{n}"),
    ];
}
