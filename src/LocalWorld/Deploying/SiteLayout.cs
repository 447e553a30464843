using static ActiveActive.LocalWorld.Deploying.DeploymentChoices;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>
/// Which containers a site has, and how they reach each other. <see cref="ComposeLayout"/> makes an application's Compose files from it,
/// and <see cref="ShopLayout"/> the shop's. A change here makes Compose replace containers of running installations. Pure.
/// </summary>
/// <param name="Silos">In each site.</param>
/// <param name="HasRedisStore">Whether Redis keeps the state, and not the PostgreSQL that has the membership.</param>
/// <param name="Hubs">The kinds of hub. Event Hubs has no container.</param>
/// <param name="HasFront">Whether there is a front end.</param>
/// <param name="Slot">The installation's <see cref="MachineSlot"/>.</param>
internal sealed record SiteLayout(int Silos, bool HasRedisStore, IReadOnlyList<string> Hubs, bool HasFront, int Slot = 0)
{
    /// <summary>The place that has only a member of the arbiter.</summary>
    public const string Witness = "w";

    public const string Intersite = "intersite";

    public const int PagesPort = 8080;
    public const int OperationsPort = 8081;
    public const int AdminPort = 8090;

    /// <summary>The host's address for callers, as Compose interpolates it.</summary>
    public const string CallersAddress = "${PUBLISH_ADDRESS:-127.0.0.1}";

    /// <summary>Site a's port for callers. Site b's host publishes it too, because DNS can fail over only to the same port.</summary>
    public const string FailoverPort = CallersAddress + ":18080:8080";

    // Silos share their host's address, so each publishes these plus its number.
    public const int SiloPorts = 11110;
    public const int PagesPorts = 8180;
    private const int ClientPorts = 30000;
    private const int LinkPorts = 8440;

    private const int LinkPort = 8443;

    public static IReadOnlyList<string> Places { get; } = [.. Sites, Witness];

    public static Container Operator { get; } = new(ContainerKind.Operator, "operator")
    {
        Networks = [.. Sites.Select(NetworkOf), Intersite],
        CallsOtherHosts = true,
    };

    /// <summary>Creates the ownership groups. It runs beside site a.</summary>
    public Container Ownership => Operator with
    {
        Kind = ContainerKind.Ownership,
        Name = "ownership",
        DependsOn = [HasRedisStore ? "store-a" : "sql-a", "etcd-a"],
    };

    public static string NetworkOf(string site) => $"site-{site}";

    /// <param name="site">A site, or <see cref="Witness"/>.</param>
    public IEnumerable<Container> ContainersOf(string site)
    {
        if (site == Witness) return [Arbiter(site)];
        Container[] front = HasFront ? [Front(site)] : [];
        return [.. Servers(site), Arbiter(site), .. SilosOf(site), .. front, Gateway(site)];
    }

    public IEnumerable<Container> SilosOf(string site) => Enumerable.Range(1, Silos).Select(number => Silo(site, number));

    /// <summary>The other hosts' containers as NAME:ADDRESS. They are called by name, since their certificates have that.</summary>
    public IEnumerable<string> ExtraHosts(string host, Func<string, string> addressOf) =>
        from site in Places
        where site != host
        from container in ContainersOf(site)
        where container.HostPorts.Length > 0
        select $"{container.Name}:{addressOf(site)}";

    private static Container Server(ContainerKind kind, string name, int port, string dataPath, params string[] networks) => new(kind, name)
    {
        DataPath = dataPath,
        Networks = networks,
        HostPorts = [(port, port)],
    };

    private static Container Arbiter(string site) => new(ContainerKind.Arbiter, $"etcd-{site}")
    {
        DataPath = "/etcd-data",
        Networks = [Intersite],
        Environment = { ["ETCD_NAME"] = site },
        HostPorts = [(2379, 2379), (2380, 2380)],
        CallsOtherHosts = true,
    };

    /// <summary>An Orleans client of both sites.</summary>
    private static Container Caller(ContainerKind kind, string name, string site) => new(kind, name)
    {
        DependsOn = [$"sql-{site}"],
        Networks = [.. Sites.Select(NetworkOf)],
        Settings = { ["Gateway__Site"] = site },
        CallsOtherHosts = true,
    };

    private static Container Front(string site) =>
        Caller(ContainerKind.Front, $"front-{site}", site) with { HostPorts = [(PagesPorts, PagesPort)] };

    private static Container Gateway(string site)
    {
        var gateway = Caller(ContainerKind.Gateway, $"gateway-{site}", site);
        gateway.Settings["Gateway__Name"] = gateway.Name;
        return gateway with { DataPath = "/data", HostPorts = [(AdminPort, AdminPort)] };
    }

    private IEnumerable<Container> Servers(string site)
    {
        var network = NetworkOf(site);
        yield return Server(ContainerKind.Sql, $"sql-{site}", 5432, "/var/lib/postgresql/data", network);
        if (HasRedisStore) yield return Server(ContainerKind.Store, $"store-{site}", 6379, "/data", network);
        if (Hubs.Contains(Kafka))
        {
            yield return Server(ContainerKind.KafkaHub, $"hub-{site}", 9092, "/var/lib/kafka/data", network, Intersite);
            yield return new(ContainerKind.KafkaTopic, $"hub-topic-{site}") { DependsOn = [$"hub-{site}"], Networks = [network] };
        }

        if (Hubs.Contains(Redis)) yield return Server(ContainerKind.RedisHub, $"hub-redis-{site}", 6380, "/data", network, Intersite);
    }

    private Container Silo(string site, int number)
    {
        var siloPort = SiloPorts + number;
        var clientPort = ClientPorts + number;
        var silo = new Container(ContainerKind.Silo, $"silo-{site}-{number}")
        {
            Template = $"silo-{site}",
            Number = number,
            DependsOn = HasRedisStore ? [$"sql-{site}", $"store-{site}"] : [$"sql-{site}"],
            Networks = [NetworkOf(site), Intersite],
            Address = MachineSlot.Shift($"172.30.{(site == "a" ? 1 : 2)}.{10 + number}", Slot),
            Settings = { ["Silo__Site"] = site, ["Silo__ClusterId"] = site, ["Silo__Name"] = $"{site}-{number}" },
            HostSettings =
            {
                ["Silo__ListenAddress"] = "0.0.0.0",
                ["Silo__SiloPort"] = $"{siloPort}",
                ["Silo__GatewayPort"] = $"{clientPort}",
            },
            HostPorts = [(siloPort, siloPort), (clientPort, clientPort), (LinkPorts + number, LinkPort)],
            CallsOtherHosts = true,
        };
        var other = Sites.Single(one => one != site);
        foreach (var peer in Enumerable.Range(1, Silos))
        {
            var key = $"SiteLink__Peers__{other}__{peer - 1}";
            silo.Settings[key] = $"https://silo-{other}-{peer}:{LinkPort}";
            silo.HostSettings[key] = $"https://silo-{other}-{peer}:{LinkPorts + peer}";
        }

        return silo;
    }
}
