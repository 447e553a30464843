using System.Text.RegularExpressions;
using ActiveActive.Tests.Architecture;

namespace ActiveActive.Tests.Deployment;

/// <summary>What the compose files pass to gateways and silos, and how they set up other people's servers.</summary>
public sealed partial class ComposeSettingsTests
{
    [Fact]
    public async Task Gateways_GetTheOperatorsClientSecretAsAFile_AndTheirRoleClaim()
    {
        var compose = await ComposeFile.ReadAsync(
            ComposeFile.OneMachine, ("OPERATORS_CLIENT_SECRET", @"-n a\tb $c"), ("OPERATORS_ROLE_CLAIM", "groups"));
        var secrets = new MadeSecrets();
        var given = compose.Services["secrets"].Environment["OPERATORS_CLIENT_SECRET"].Replace("$$", "$", StringComparison.Ordinal);
        Assert.Equal(0, (await secrets.RunAsync($"OPERATORS_CLIENT_SECRET={given}")).Code);

        Assert.Equal(2, compose.Gateways.Count());
        foreach (var gateway in compose.Gateways)
        {
            Assert.Equal("groups", gateway.Environment["Operators__RoleClaim"]);
            // That runs make-secrets again, without the secret.
            var file = gateway.Environment["Operators__ClientSecretFile"]
                .Replace("/secrets", secrets.FolderOf(gateway.Name), StringComparison.Ordinal);
            Assert.Equal(@"-n a\tb $c", File.ReadAllText(file).Trim());
            Assert.Equal(2, Directory.GetFiles(secrets.Folder, Path.GetFileName(file), SearchOption.AllDirectories).Length);
        }
    }

    [Theory]
    [InlineData(ComposeFile.OneMachine, "tls")]
    [InlineData(ComposeFile.OneMachine, "plain")]
    [InlineData("deploy/host-b.yml", "tls")]
    public async Task Settings_InFiles_ReachTheirServicesAndNoOthers(string file, string security)
    {
        var folder = TestFolder.Create();
        File.WriteAllText($"{folder}/gateway.env", "Operators__Scopes=openid profile groups\nOperators__ConsoleUrl=https://all.example/\n");
        File.WriteAllText($"{folder}/gateway-a.env", "Operators__ConsoleUrl=https://a.example/\n");
        File.WriteAllText($"{folder}/silo.env", "Strong__SiteGrace=5s\n");
        File.WriteAllText($"{folder}/silo-b.env", "Strong__SiteGrace=6s\n");

        var compose = await ComposeFile.ReadAsync(file, [.. ComposeFile.OfEarlierReleases, ("SECURITY", security), ("SETTINGS", folder)]);

        Assert.Equal(compose.Gateways, compose.Services.Values.Where(s => s.Environment.ContainsKey("Operators__Scopes")));
        // The job that creates the groups takes the silos' service id.
        Assert.Equal(
            compose.Services.Values.Where(s => s.Name == "ownership").Concat(compose.Silos),
            compose.Services.Values.Where(s => s.Environment.ContainsKey("Strong__SiteGrace")));
        Assert.All(compose.Gateways, gateway => Assert.Equal(
            gateway.Name == "gateway-a" ? "https://a.example/" : "https://all.example/", gateway.Environment["Operators__ConsoleUrl"]));
        Assert.All(compose.Silos, silo => Assert.Equal(
            silo.Environment["Silo__Site"] == "b" ? "6s" : "5s", silo.Environment["Strong__SiteGrace"]));
    }

    /// <summary>X1.</summary>
    [Theory]
    [InlineData("", "Tls__CertificateFile")]
    [InlineData("plain", "Tls__AllowPlainText")]
    public async Task Security_IsTlsUnlessPlainTextIsChosen(string security, string setting)
    {
        var compose = await ComposeFile.ReadAsync(ComposeFile.OneMachine, [.. ComposeFile.OfEarlierReleases, ("SECURITY", security)]);

        Assert.All(compose.Silos.Concat(compose.Gateways), service => Assert.NotEmpty(service.Environment[setting]));
    }

    /// <summary>Kafka leaves durability to replicas, and these brokers have none.</summary>
    [Fact]
    public async Task Hubs_FlushBeforeTheyAcknowledge_AndCannotFillTheDisk()
    {
        foreach (var name in new[] { "hub-a", "hub-b" })
        {
            var hub = (await ComposeFile.ReadAsync()).Services[name].Environment;
            Assert.Equal("1", hub.GetValueOrDefault("KAFKA_LOG_FLUSH_INTERVAL_MESSAGES"));
            Assert.Equal($"{4L << 30}", hub.GetValueOrDefault("KAFKA_LOG_RETENTION_BYTES"));
        }
    }

    /// <summary>It shares a host with the stores.</summary>
    [Fact]
    public async Task TraceCollector_KeepsABoundedNumberOfTraces_InBoundedMemory()
    {
        var traces = (await ComposeFile.ReadAsync()).Services["traces"];

        Assert.Equal("10000", traces.Environment.GetValueOrDefault("MEMORY_MAX_TRACES"));
        Assert.Equal($"{1L << 30}", traces.MemoryLimit);
    }

    /// <summary>Grafana's visitors are anonymous viewers, who see dashboards and cannot open Explore.</summary>
    [Fact]
    public void Grafana_EveryDataSource_IsShownByADashboard()
    {
        var grafana = Path.Combine(Repository.Root, "deploy", "grafana");
        var dashboards = string.Concat(Directory.GetFiles($"{grafana}/dashboards").Select(File.ReadAllText));
        var sources = SourceType().Matches(
            string.Concat(Directory.GetFiles($"{grafana}/provisioning/datasources").Select(File.ReadAllText)));

        Assert.NotEmpty(sources);
        Assert.All(sources, source => Assert.Contains($"\"{source.Groups["type"]}\"", dashboards, StringComparison.Ordinal));
    }

    [GeneratedRegex(@"\btype: (?<type>\w+)")]
    private static partial Regex SourceType();
}
