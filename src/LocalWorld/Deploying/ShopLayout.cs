using static ActiveActive.LocalWorld.Deploying.DeploymentChoices;
using static ActiveActive.LocalWorld.Deploying.SiteLayout;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>
/// Writes those files of the shop's deployment that say which containers there are. They are kept in git, since users run them from a
/// clone, and a test compares them with these. Pure.
/// </summary>
internal static class ShopLayout
{
    /// <summary>Ends the header of each file.</summary>
    public const string HowToWrite = """
        Written by src/LocalWorld/Deploying/ShopLayout.cs. After a change there, write it anew:
          WRITE_SHOP_FILES=1 dotnet test -c Release --project tests/ActiveActive.Tests -- --filter-class '*.ShopFilesTests'
        """;

    private const string Secured = "${SECURITY:-tls}.yml";
    private const string Unsecured = "services.yml";

    /// <summary>With every hub: a profile in <c>.env</c> chooses one.</summary>
    private static readonly SiteLayout Layout = new(Silos: 3, HasRedisStore: true, Hubs: [Kafka, Redis], HasFront: false);

    /// <summary>By their paths from the repository's root.</summary>
    public static Dictionary<string, string> Files()
    {
        var files = new Dictionary<string, string>
        {
            ["Dockerfile"] = DockerfileStages.OfShop(),
            ["deploy/tools.yml"] = Tools().Write(),
            ["deploy/witness.yml"] = WitnessFile().Write(),
            ["deploy/host-w.ports.yml"] = WitnessPorts().Write(),
        };
        foreach (var site in Sites)
        {
            files[$"deploy/site-{site}.yml"] = SiteFile(site).Write();
            files[$"deploy/host-{site}.ports.yml"] = SitePorts(site).Write();
        }

        return files;
    }

    private static ComposeDocument SiteFile(string site)
    {
        var file = Standalone(
            $"Site {Upper(site)}: PostgreSQL (membership), Redis (grain state), a hub, a member of the arbiter, three silos "
            + "and a gateway.");
        foreach (var container in Layout.ContainersOf(site)) Complete(Add(file, container), container, site);
        AddHubEmulator(file, site);
        AddNameServer(file, site);
        if (site == "a") AddOwnership(file);
        return file;
    }

    private static ComposeDocument WitnessFile()
    {
        var file = Standalone("The arbiter's third member. Run it in a location that survives the loss of either site.");
        foreach (var container in Layout.ContainersOf(Witness)) Add(file, container);
        return file;
    }

    private static ComposeDocument Tools()
    {
        var file = Standalone(
            "For operators, on either host: docker compose run --rm operator show; docker compose run --rm client status "
            + "(docs/reference/compose.md).");
        var service = Add(file, SiteLayout.Operator);
        service.Build = new("..", "operator");
        service.Profiles = ["tools"];
        service.User = "0";
        service.Comments["user"] = "Backups are owned by root and readable only by root.";
        service.WorkingDir = "/backups";
        service.Volumes = ["${BACKUPS:-../backups}:/backups"];
        file.Services["client"] = new()
        {
            Extends = new(Secured, "client"),
            Profiles = ["tools"],
            Networks = { [NetworkOf("a")] = null, [NetworkOf("b")] = null },
        };
        return file;
    }

    private static ComposeService Add(ComposeDocument file, Container container)
    {
        var service = container.ToService(Secured, prefix: "");
        file.Services.Add(container.Name, service);
        if (container.DataPath is not null) file.Volumes.Add(container.Name);
        // The others wait for one of these, or are run by hand.
        if (container.Kind is not (ContainerKind.KafkaTopic or ContainerKind.Ownership or ContainerKind.Operator))
            service.DependsOn["secrets"] = ComposeService.Completed;
        return service;
    }

    /// <summary>Adds what only the shop's containers have.</summary>
    private static void Complete(ComposeService service, Container container, string site)
    {
        switch (container.Kind)
        {
            case ContainerKind.RedisHub:
                service.Profiles = ["redis-hub"];
                break;
            case ContainerKind.Arbiter:
                service.Networks.Insert(0, NetworkOf(site), null);
                break;
            case ContainerKind.Silo:
                if (container.Number == 1) service.Build = new("${SILO_SOURCE:-..}", "silo");
                service.EnvFiles = SettingsOf("silo", site);
                break;
            case ContainerKind.Gateway:
                service.Build = new("..", "gateway");
                service.EnvFiles = SettingsOf("gateway", site);
                break;
        }
    }

    private static void AddHubEmulator(ComposeDocument file, string site)
    {
        var azurite = $"azurite-{site}";
        file.Services[$"hub-emulator-{site}"] = new()
        {
            Extends = new(Unsecured, "hub-emulator"),
            Environment = { ["BLOB_SERVER"] = azurite, ["METADATA_SERVER"] = azurite },
            Volumes = [$"./eventhubs-emulator/{site}.json:/Eventhubs_Emulator/ConfigFiles/Config.json:ro"],
            DependsOn = { [azurite] = ComposeService.Healthy },
            Networks = { [NetworkOf(site)] = null, [Intersite] = null },
        };
        file.Services[azurite] = new()
        {
            Extends = new(Unsecured, "azurite"),
            Volumes = [$"{azurite}:/data"],
            Networks = { [NetworkOf(site)] = null },
        };
        file.Volumes.Add(azurite);
    }

    private static void AddNameServer(ComposeDocument file, string site)
    {
        var port = site == "a" ? 18053 : 28053;
        file.Services[$"names-{site}"] = new()
        {
            Extends = new(Unsecured, "names"),
            Volumes = [$"./pdns/{site}.conf:/etc/powerdns/pdns.conf:ro"],
            Ports = [$"{SiteLayout.CallersAddress}:{port}:5300/udp", $"{SiteLayout.CallersAddress}:{port}:5300/tcp"],
            Networks = { [NetworkOf(site)] = null },
        };
    }

    private static void AddOwnership(ComposeDocument file)
    {
        var service = Add(file, Layout.Ownership);
        service.Comment = "Creates the ownership groups of strong state, once; does nothing if they exist.";
        service.Build = new("..", "operator");
        service.Restart = "on-failure";
        service.Command = ["create", "--wait", "120"];
        service.EnvFiles = SettingsOf("silo", "a");
        service.Comments["env_file"] = "For Silo__ServiceId.";
    }

    /// <summary>What Compose merges into a site's file and the tools on the site's own host.</summary>
    private static ComposeDocument SitePorts(string site)
    {
        var file = Overlay($"The ports that site {Upper(site)} exposes to the other hosts, and their addresses.");
        string[] extraHosts = [.. Layout.ExtraHosts(site, AddressOf)];
        Container[] tools = site == "a" ? [Layout.Ownership, SiteLayout.Operator] : [SiteLayout.Operator];
        file.Services["secrets"] = SecretsCheck(site);
        foreach (var container in Layout.ContainersOf(site).Where(container => container.HostPorts.Length > 0).Concat(tools))
        {
            file.Services[container.Name] = new();
            container.PlaceOnHost(file.Services[container.Name], prefix: "", RequiredAddressOf(site), extraHosts);
        }

        file.Services[$"silo-{site}-1"].Comment = "Silos share the host's address, so each has its own ports.";
        file.Services["client"] = new()
        {
            Comment = "The other gateway serves its callers elsewhere.",
            Extends = new(Secured, $"client-of-host-{site}"),
            ExtraHosts = [.. extraHosts],
        };
        if (site == "a") return file;

        file.Services["gateway-b"].Ports.Add(SiteLayout.FailoverPort);
        file.Services["gateway-b"].Comments["ports"] = "Also on site a's port, since DNS can fail over only to the same one.";
        file.Services["operator"].Extends = new(Secured, "operator-of-host-b");
        file.Services["prometheus"] = new() { Extends = new(Secured, "prometheus-of-host-b") };
        return file;
    }

    private static ComposeDocument WitnessPorts()
    {
        var file = Overlay("The ports that the witness exposes to the sites, and their addresses.");
        var arbiter = Layout.ContainersOf(Witness).Single();
        var service = new ComposeService
        {
            Tags = { ["depends_on"] = ComposeService.Reset },
            Comments = { ["depends_on"] = "Only the single-machine setup waits for the certificate to be issued." },
        };
        arbiter.PlaceOnHost(
            service, prefix: "", RequiredAddressOf(Witness), [$"etcd-a:{RequiredAddressOf("a")}", $"etcd-b:{AddressOf("b")}"]);
        file.Services[arbiter.Name] = service;
        return file;
    }

    private static ComposeService SecretsCheck(string site)
    {
        var variable = $"SECRETS_{Upper(site)}";
        var folder = $"the folder that deploy/make-secrets wrote for site {site}";
        return new()
        {
            Comment = "Here it only checks the secrets; on one machine it generates them.",
            Image = Templates.Pinned(Unsecured, "alpine/openssl:3.5.1"),
            Entrypoint =
            [
                "/bin/sh", "-c",
                $"[ -s /secrets/site.pem ] || [ -s /secrets/silo/site.pem ] || {{ echo '{variable} in .env is not {folder}'; exit 1; }}",
            ],
            Volumes = [$"${{{variable}:?set {variable} in .env to {folder}}}:/secrets:ro"],
        };
    }

    private static ComposeDocument Standalone(string purpose) =>
        new($"{purpose}\n{HowToWrite}") { Include = ["networks.yml", "volumes.yml"] };

    private static ComposeDocument Overlay(string purpose) => new($"{purpose} Not a standalone file.\n{HowToWrite}");

    private static List<ComposeEnvFile> SettingsOf(string kind, string site) =>
    [
        new($"${{SETTINGS:-settings}}/{kind}.env", IsRequired: false),
        new($"${{SETTINGS:-settings}}/{kind}-{site}.env", IsRequired: false),
    ];

    private static string AddressOf(string site) => $"${{HOST_{Upper(site)}}}";

    private static string RequiredAddressOf(string site) => $"${{HOST_{Upper(site)}:?set HOST_A, HOST_B and HOST_W in .env}}";

    private static string Upper(string site) => site.ToUpperInvariant();
}
