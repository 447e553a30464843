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
    private readonly List<string> _volumes = [];
    private readonly HashSet<string> _built = [];

    private IEnumerable<int> Silos => Enumerable.Range(1, _choices.Silos);

    public string Write()
    {
        foreach (var site in Sites.Where(IsHere)) AddSite(site);
        if (IsHere(Witness)) AddArbiter(Witness);
        if (host != Witness) AddOperator();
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

    private string[] StoresOf(string site) => _choices.Store == Redis ? [$"sql-{site}", $"store-{site}"] : [$"sql-{site}"];

    private string? HubOf(string site) => deployment.Hub() switch { Kafka => $"hub-{site}", Redis => $"hub-redis-{site}", _ => null };

    /// <summary>The web servers of a site, with the ports that their host publishes for them.</summary>
    private IEnumerable<(string Service, int Published)> ServersOf(string site) =>
        deployment.FrontProgram is null ? Silos.Select(n => ($"silo-{site}-{n}", PagesPorts + n)) : [($"front-{site}", PagesPorts)];

    private void AddSite(string site)
    {
        Add($"sql-{site}", $"sql-{site}", Data($"sql-{site}", "/var/lib/postgresql/data"), Publish((5432, 5432)), On($"site-{site}"));
        if (_choices.Store == Redis)
            Add($"store-{site}", $"store-{site}", Data($"store-{site}", "/data"), Publish((6379, 6379)), On($"site-{site}"));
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
        var (isKafka, networks) = (deployment.Hub() == Kafka, On($"site-{site}", "intersite"));
        var port = isKafka ? 9092 : 6380;
        Add(hub, hub, Data(hub, isKafka ? "/var/lib/kafka/data" : "/data"), Publish((port, port)), networks);
        if (isKafka) Add($"hub-topic-{site}", $"hub-topic-{site}", After(hub), On($"site-{site}"));
    }

    private void AddArbiter(string site) => Add(
        $"etcd-{site}", $"etcd-{site}", $"environment: {{ ETCD_NAME: {site} }}", Data($"etcd-{site}", "/etcd-data"),
        Publish((2379, 2379), (2380, 2380)), On("intersite"), Elsewhere());

    private void AddSilo(string site, int number)
    {
        var (other, servesPages) = (OtherOf(site), deployment.FrontProgram is null);
        var address = host is null ? $"172.30.{(site == "a" ? 1 : 2)}.{10 + number}" : AddressOf(site);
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

    private void AddMonitoring()
    {
        foreach (var service in (string[])["prometheus", "alertmanager", "grafana", "traces"])
        {
            _services.Append("  ").Append(service).Append(":\n    extends: { file: .activeactive/monitoring.yml, service: ")
                .Append(service).Append(" }\n    depends_on: !reset {}\n");
            if (host is not null) _services.Append("    networks: !reset []\n");
            if (service == "prometheus" && host == "b") _services.Append("    volumes: [\"./secrets/b/prometheus:/secrets:ro\"]\n");
            // The template takes them from .env, which is kept in git.
            if (service == "alertmanager") _services.Append("    environment: !reset {}\n    env_file: settings/alerts.env\n");
            _services.Append('\n');
            if (service != "traces") _volumes.Add(service);
        }
    }

    private void Add(string name, string template, params string?[] lines)
    {
        _services.Append("  ").Append(name).Append(":\n    extends: { file: .activeactive/tls.yml, service: ").Append(template)
            .Append(" }\n");
        foreach (var line in lines.OfType<string>()) _services.Append("    ").Append(line).Append('\n');
        _services.Append('\n');
    }

    /// <summary>Only the first service of an image builds it.</summary>
    private string?[] Image(string stage) =>
        [$"image: {deployment.Name}-{stage}", _built.Add(stage) ? $"build: {{ context: .activeactive, target: {stage} }}" : null];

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
