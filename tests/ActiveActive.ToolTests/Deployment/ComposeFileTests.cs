using System.Net;
using System.Text.RegularExpressions;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;
using ActiveActive.Silo;
using ActiveActive.SiteLink;
using ActiveActive.Tests.Architecture;
using Microsoft.Extensions.Configuration;

namespace ActiveActive.Tests.Deployment;

/// <summary>
/// Checks the compose files with the hosts' own validation, and against their documented promises. Needs no container engine.
/// </summary>
public sealed partial class ComposeFileTests(MadeSecrets secrets) : IClassFixture<MadeSecrets>
{
    /// <summary>Services without a health check; the compose file gives the reason for each.</summary>
    private static readonly string[] Unprobed = ["hub-emulator-a", "hub-emulator-b"];

    /// <summary>All files that engines read, as they are written.</summary>
    private static readonly string Written = string.Join('\n', Directory.GetFiles(Path.Combine(Repository.Root, "deploy"), "*.yml")
        .Append(Path.Combine(Repository.Root, ComposeFile.OneMachine)).Select(File.ReadAllText));

    [Fact]
    public async Task Sites_EachHasThreeSilosAndAGateway()
    {
        var compose = await ComposeFile.ReadAsync();

        Assert.Equal(["a-1", "a-2", "a-3", "b-1", "b-2", "b-3"],
            compose.Silos.Select(s => s.Environment["Silo__Name"]).Order(StringComparer.Ordinal));
        Assert.Equal(["a", "b"], compose.Gateways.Select(s => s.Environment["Gateway__Site"]).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(ComposeFile.OneMachine, 6)]
    [InlineData("deploy/host-a.yml", 3)]
    [InlineData("deploy/host-b.yml", 3)]
    public async Task Silos_Environment_IsKnownAndValid(string file, int silos)
    {
        var compose = await ComposeFile.ReadAsync(file);

        Assert.Equal(silos, compose.Silos.Count());
        foreach (var service in compose.Silos)
        {
            var settings = SiloSettings.Read(Configuration(service));
            Assert.Equal(
                ["Arbiter", "Membership", "OTEL_EXPORTER_OTLP_ENDPOINT", "Replication", "Silo", "SiteLink", "Store", "Streams", "Tls"],
                Sections(service));
            Assert.Empty(settings.Security.Warnings);
            Assert.Equal($"silo-{settings.Silo.Name}", service.Name);
            AssertLinkIsValid(service, settings);
        }
    }

    [Theory]
    [InlineData(ComposeFile.OneMachine, 2)]
    [InlineData("deploy/host-a.yml", 1)]
    [InlineData("deploy/host-b.yml", 1)]
    public async Task Gateways_Environment_IsKnownAndValid(string file, int gateways)
    {
        var compose = await ComposeFile.ReadAsync(file);

        Assert.Equal(gateways, compose.Gateways.Count());
        foreach (var service in compose.Gateways)
        {
            var settings = GatewaySettings.Read(Configuration(service));
            Assert.Equal(["Callers", "Clusters", "Dns", "Gateway", "OTEL_EXPORTER_OTLP_ENDPOINT", "Operators", "Tls"], Sections(service));
            Assert.Equal("Dns:Url", Assert.Single(settings.Warnings).Key);
            Assert.Equal(["a", "b"], settings.Clusters.Keys.Select(site => site.Value).Order(StringComparer.Ordinal));
            foreach (var silo in compose.Silos)
            {
                var cluster = settings.Clusters[SiteId.Parse(silo.Environment["Silo__Site"])];
                Assert.Equal(silo.Environment["Silo__ClusterId"], cluster.ClusterId);
                Assert.Equal(silo.Environment["Membership__ConnectionString"].Replace("=silo;", "=gateway;", StringComparison.Ordinal),
                    service.Environment[$"Clusters__{silo.Environment["Silo__Site"]}__Membership__ConnectionString"]);
            }
        }
    }

    [Theory]
    [InlineData(ComposeFile.OneMachine)]
    [InlineData("deploy/host-a.yml")]
    [InlineData("deploy/host-b.yml")]
    public async Task Settings_OfAnEarlierRelease_StayInPlainTextAndAreWarned(string file)
    {
        var compose = await ComposeFile.ReadAsync(file, ComposeFile.OfEarlierReleases);

        Assert.NotEmpty(compose.Silos);
        foreach (var settings in compose.Silos.Select(silo => SiloSettings.Read(Configuration(silo))))
        {
            Assert.Equal($"store-{settings.Site}:6379,password=store", settings.Store.ConnectionString);
            Assert.Equal("store", compose.Services[$"store-{settings.Site}"].Command[^1]);
            Assert.Contains(
                compose.Services[$"etcd-{settings.Site}"].Environment["ETCD_ADVERTISE_CLIENT_URLS"], settings.Arbiter.Endpoints);
            Assert.Contains(settings.Security.Warnings, warning => warning.Key == "Silo:Address");
        }

        Assert.All(compose.Gateways, gateway => Assert.Null(GatewaySettings.Read(Configuration(gateway)).Tls.Own));
    }

    [Fact]
    public async Task StoreKind_OfOneSite_PutsItsSilosOnPostgres()
    {
        var compose = await ComposeFile.ReadAsync(ComposeFile.OneMachine, ("STORE_KIND_B", "postgres"));
        var silos = compose.Silos.Select(silo => SiloSettings.Read(Configuration(silo))).ToArray();

        Assert.Equal(["b", "b", "b"], silos.Where(silo => silo.Store.Provider is not null).Select(silo => silo.Site.Value));
        Assert.All(silos, silo => Assert.Empty(silo.Security.Warnings));
    }

    [Fact]
    public async Task PublishAddress_IsOpened_PublishesTheShopAndItsNamesAlone()
    {
        var compose = await ComposeFile.ReadAsync(ComposeFile.OneMachine, ("PUBLISH_ADDRESS", "0.0.0.0"), ("ADMIN_ADDRESS", ""));

        Assert.Equal(
            [5300, 8080],
            compose.Services.Values.SelectMany(s => s.Ports).Where(p => p.Address != "127.0.0.1").Select(p => p.Target).Distinct().Order());
    }

    /// <summary>On one machine they find each other on a network of both; elsewhere through a port that the other host publishes.</summary>
    [Theory]
    [InlineData(ComposeFile.OneMachine)]
    [InlineData("deploy/host-a.yml", "deploy/host-b.yml", "deploy/host-w.yml")]
    [InlineData("deploy/host-b.yml", "deploy/host-a.yml", "deploy/host-w.yml")]
    [InlineData("deploy/host-w.yml", "deploy/host-a.yml", "deploy/host-b.yml")]
    public async Task Services_WhatTheyAreToldToReach_IsThere(string file, params string[] others)
    {
        var compose = await ComposeFile.ReadAsync(file);
        var elsewhere = (await Task.WhenAll(others.Select(ComposeFile.ReadAsync))).SelectMany(o => o.Services.Values).ToArray();

        compose.AssertReaches(elsewhere);
    }

    /// <summary>S6: a silo that knew only its own site's member would lose the arbiter with it.</summary>
    [Fact]
    public async Task Silos_KnowEveryMemberOfTheArbiter()
    {
        var compose = await ComposeFile.ReadAsync();
        foreach (var service in compose.Silos)
        {
            var arbiter = SiloSettings.Read(Configuration(service)).Arbiter;
            Assert.Equal(ArbiterOptions.Etcd, arbiter.Kind);
            Assert.Equal(["etcd-a", "etcd-b", "etcd-w"], arbiter.Endpoints.Select(e => new Uri(e).Host));
            Assert.All(arbiter.Endpoints,
                e => Assert.Equal(e, compose.Services[new Uri(e).Host].Environment["ETCD_ADVERTISE_CLIENT_URLS"]));
        }
    }

    /// <summary>
    /// Sessions are renewed every second for ever: a member that kept every revision would fill its disk and then refuse writes.
    /// </summary>
    [Fact]
    public async Task Etcd_PreVoteIsOnAndOldRevisionsGo()
    {
        foreach (var member in (await ComposeFile.ReadAsync()).Services.Values
            .Where(s => s.Name.StartsWith("etcd-", StringComparison.Ordinal)))
        {
            Assert.Equal("true", member.Environment["ETCD_PRE_VOTE"]);
            Assert.Equal("revision", member.Environment["ETCD_AUTO_COMPACTION_MODE"]);
            Assert.NotEqual("0", member.Environment["ETCD_AUTO_COMPACTION_RETENTION"]);
        }
    }

    [Fact]
    public async Task Key_NobodyKnows_IsFound()
    {
        var service = (await ComposeFile.ReadAsync()).Services["silo-a-1"];
        var misspelt = service with { Environment = new Dictionary<string, string>(service.Environment) { ["Silo__Nmae"] = "x" } };

        Assert.Contains(
            "Silo:Nmae", Assert.Throws<ConfigurationException>(() => SiloSettings.Read(Configuration(misspelt))).Message,
            StringComparison.Ordinal);
    }

    /// <summary>A host exits with 0 on a planned stop, and must still come back after a reboot, as a crashed one does.</summary>
    [Fact]
    public async Task Services_ThatStay_HaveHealthChecksAndComeBackAfterAReboot()
    {
        var compose = await ComposeFile.ReadAsync();

        // Nobody waits for the groups to be created: a site starts without the other, and silos find the groups when they are there.
        var staying = compose.Services.Values.Where(s => s is { Restart: not null, Name: not "ownership" }).ToArray();
        Assert.All(staying, s => Assert.Equal("unless-stopped", s.Restart));
        Assert.Equal(Unprobed, staying.Where(s => !s.HasHealthCheck).Select(s => s.Name).Order(StringComparer.Ordinal));
        Assert.Equal(["client", "hub-topic-a", "hub-topic-b", "operator", "rotate", "secrets"],
            compose.Services.Values.Where(s => s.Restart is null).Select(s => s.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Logs_OfEveryService_AreBounded() =>
        Assert.All((await ComposeFile.ReadAsync()).Services.Values, s => Assert.Equal("50m", s.LogSize));

    /// <summary>If the engine gave a silo's address to another container, the silo could not start.</summary>
    [Fact]
    public async Task Addresses_OfSilos_AreNotGivenToOthers()
    {
        var compose = await ComposeFile.ReadAsync();
        var ranges = compose.Networks.Values.OfType<string>().Select(IPNetwork.Parse).ToArray();

        Assert.Equal(2, ranges.Length);
        foreach (var silo in compose.Silos)
        {
            Assert.Equal(silo.Networks[$"site-{silo.Environment["Silo__Site"]}"], silo.Environment["Silo__Address"]);
            Assert.DoesNotContain(ranges, range => range.Contains(IPAddress.Parse(silo.Environment["Silo__Address"])));
        }
    }

    /// <summary>Changing a network stops all its containers. Installations that predate these ranges have no settings for them.</summary>
    [Fact]
    public async Task Networks_WithSettingsOfTheFirstReleases_StayAsTheyWere()
    {
        var compose = await ComposeFile.ReadAsync(ComposeFile.OneMachine, ("FREE_ADDRESSES_A", ""), ("FREE_ADDRESSES_B", ""));

        Assert.Equal(["intersite", "site-a", "site-b"], compose.Networks.Keys.Where(n => n != "default").Order(StringComparer.Ordinal));
        Assert.All(compose.Networks.Values, Assert.Null);
    }

    [Fact]
    public async Task Ports_OnOneMachine_AreThoseOfPeopleAndCallersAndOnLoopback()
    {
        var compose = await ComposeFile.ReadAsync();
        string[] open = ["alertmanager", "gateway-a", "gateway-b", "grafana", "names-a", "names-b", "prometheus", "traces"];

        Assert.Equal(open, compose.Services.Values.Where(s => s.Ports.Count > 0).Select(s => s.Name).Order(StringComparer.Ordinal));
        var published = compose.Services.Values.SelectMany(s => s.Ports).ToArray();
        Assert.All(published, port => Assert.Equal("127.0.0.1", port.Address));
        // DNS has two protocols.
        Assert.Equal(published.Length - 2, published.Distinct().Count());
        foreach (var gateway in compose.Gateways)
        {
            Assert.Equal(new[] { "PublicUrl", "AdminUrl", "DashboardUrl" }
                .Select(key => new Uri(gateway.Environment[$"Gateway__{key}"]).Port),
                gateway.Ports.Select(port => port.Target));
            // The console links to the address that the gateway knows.
            Assert.Equal(gateway.Ports[2].Target, gateway.Ports[2].Published);
        }
    }

    [Fact]
    public void Credentials_NoneIsWrittenHere()
    {
        var found = Secret().Matches(Written);

        Assert.True(found.Count > 8, $"only {found.Count} places were found");
        Assert.All(found, secret => Assert.Matches(@"^\$\{[A-Z_]+:(\?[^}]+|-)\}$", secret.Groups["value"].Value.Trim()));
    }

    [Fact]
    public void Variables_EveryOne_IsInTheExampleFileAndTheOtherWayRound()
    {
        var used = Variable().Matches(Written).Select(m => m.Groups["name"].Value).Append("COMPOSE_PROFILES").Distinct()
            .Order(StringComparer.Ordinal);
        var example = File.ReadLines(Path.Combine(Repository.Root, ".env.example"))
            .Where(line => line.Contains('=') && !line.StartsWith('#'))
            .Select(line => line.Split('=')[0]).Order(StringComparer.Ordinal);

        Assert.Equal(used, example);
    }

    [Fact]
    public async Task Networks_ASitesServices_AreNotOnTheOtherSitesNetwork()
    {
        var compose = await ComposeFile.ReadAsync();

        Assert.Equal(["client", "gateway-a", "gateway-b", "operator", "ownership", "prometheus", "traces"],
            compose.Services.Values.Where(s => s.Networks.ContainsKey("site-a") && s.Networks.ContainsKey("site-b")).Select(s => s.Name)
                .Order(StringComparer.Ordinal));
        Assert.All(["sql-a", "store-a", "sql-b", "store-b"], name => Assert.Single(compose.Services[name].Networks));
    }

    [Fact]
    public async Task Stores_FlushBeforeTheyAcknowledge_AndNeverForget()
    {
        foreach (var name in new[] { "store-a", "store-b" })
        {
            var store = (await ComposeFile.ReadAsync()).Services[name];
            Assert.Contains(
                "--appendonly yes --appendfsync always --maxmemory-policy noeviction", string.Join(' ', store.Command),
                StringComparison.Ordinal);
            Assert.Equal("/data", store.Volumes[name]);
        }
    }

    [Theory]
    [InlineData("prometheus.yml")]
    [InlineData("prometheus.tls.yml")]
    public async Task Prometheus_ScrapesEveryHost(string file)
    {
        var text = File.ReadAllText(Path.Combine(Repository.Root, "deploy", "prometheus", file));
        var compose = await ComposeFile.ReadAsync();
        Assert.All(compose.Silos.Concat(compose.Gateways).Select(s => s.Name).Concat(["etcd-a", "etcd-b", "etcd-w"]),
            name => Assert.Matches($@"names: \[[^\]]*\b{name}\b", text));
    }

    private void AssertLinkIsValid(ComposeService service, SiloSettings settings)
    {
        var link = new SiteLinkOptions();
        Configuration(service).GetSection("SiteLink").Bind(link);
        (link.Site, link.Name, link.ServiceId) = (settings.Silo.Site, settings.Silo.Name, settings.Silo.ServiceId);

        Assert.Equal([], new SiteLinkOptionsValidator().Validate(null, link).Failures ?? []);

        var other = settings.Silo.Site == "a" ? "b" : "a";
        Assert.Equal(other, Assert.Single(link.Peers).Key);
        Assert.Equal(Enumerable.Range(1, 3).Select(n => $"silo-{other}-{n}"), link.Peers[other].Select(peer => new Uri(peer).Host));
    }

    /// <summary>Substitutes the service's files from make-secrets for its <c>/secrets</c>.</summary>
    private IConfigurationRoot Configuration(ComposeService service) => new ConfigurationBuilder()
        .AddInMemoryCollection(service.Environment.Select(e => KeyValuePair.Create(
            e.Key.Replace("__", ":", StringComparison.Ordinal),
            (string?)e.Value.Replace("/secrets", secrets.FolderOf(service.Name), StringComparison.Ordinal))))
        .Build();

    private static IEnumerable<string> Sections(ComposeService service) =>
        service.Environment.Keys.Select(key => key.Split("__")[0]).Distinct().Order(StringComparer.Ordinal);

    [GeneratedRegex(@"\$\{(?<name>[A-Z_]+)")]
    private static partial Regex Variable();

    [GeneratedRegex(@"(^\s+\w*(PASSWORD|SECRET|_KEY):(?! /secrets/)|password=)(?<value>[^;,\n]*(\}|$))",
        RegexOptions.IgnoreCase | RegexOptions.Multiline)]
    private static partial Regex Secret();
}
