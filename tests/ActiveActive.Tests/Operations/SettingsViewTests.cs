using ActiveActive.Gateway.Hosting;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.Operations;
using ActiveActive.Silo;
using ActiveActive.Silo.InMemory;
using ActiveActive.Traffic;
using Microsoft.Extensions.Options;

namespace ActiveActive.Tests.Operations;

/// <summary>Our settings stand under <c>ActiveActive:</c>, without it, or both, beside the application's own.</summary>
public sealed class SettingsViewTests
{
    /// <summary>One file for all hosts.</summary>
    private static readonly string[] Plain =
    [
        "Silo:Site=a", "Membership:ConnectionString=Host=localhost", "Store:ConnectionString=localhost:6379", "Replication:KeyFile=/key",
        "Replication:Hubs:a:BootstrapServers=localhost:9092", "Arbiter:Kind=etcd", "Arbiter:Endpoints:0=http://127.0.0.1:2379",
        "Gateway:Site=a", "Gateway:Name=g", "Gateway:AdminKeyFile=/key", "Gateway:DataFolder=/data",
        "Clusters:a:Membership:ConnectionString=Host=localhost",
    ];

    private static readonly string[] Prefixed = [.. Plain.Select(setting => $"ActiveActive:{setting}")];

    [Fact]
    public void Settings_UnderThePrefixMixedWithOldKeys_AreAllRead()
    {
        var silo = SiloSettings.Read(Configuration(
        [
            .. Prefixed, "Silo:ServiceId=orders", "Store:CommandTimeout=3s", "ActiveActive:Silo:ResponseTimeout=12s",
            "Sharing:Default=Strong", "ActiveActive:Sharing:Default=", "Arbiter:Endpoints:1=http://127.0.0.1:2380", "Silo:Site=a",
        ]));

        Assert.Equal(
            ("orders", "localhost:6379", SharingMode.Strong), (silo.Silo.ServiceId, silo.Store.ConnectionString, silo.Sharing.Default));
        Assert.Equal((3, 12), (silo.Store.CommandTimeout.TotalSeconds, silo.Silo.ResponseTimeout.TotalSeconds));
        Assert.Equal(2, silo.Arbiter.Endpoints.Count);
        Assert.Empty(silo.Security.Warnings);
    }

    [Theory]
    [InlineData("Store:ConnectionString=Server=own;Password=hush")]
    [InlineData("Store:ConnectionString:Orders=Server=own;Password=hush")]
    [InlineData("Store:Connection=Server=own;Password=hush")]
    [InlineData("Store:Currency=hush")]
    [InlineData("Streams:ProviderName=hush")]
    [InlineData("Membership:Tier=hush")]
    [InlineData("SiteLink:Caption=hush")]
    public void OwnKey_InASectionOfOurs_IsLeftAloneWithAWarning(string own)
    {
        var configuration = Configuration([.. Prefixed, own]);

        var silo = SiloSettings.Read(configuration);

        Assert.Equal("localhost:6379", silo.Store.ConnectionString);
        Assert.EndsWith("hush", configuration[own.Split('=')[0]], StringComparison.Ordinal);
        var warning = Assert.Single(silo.Security.Warnings).ToString();
        Assert.All(own.Split('=')[0].Split(':'), part => Assert.Contains(part, warning, StringComparison.Ordinal));
        Assert.DoesNotContain("hush", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Store:CommandTimout=3s", "Store:CommandTimout: there is no such key; did you mean Store:CommandTimeout?")]
    [InlineData("Replication:Hubs:a:Colour=red", "Replication:Hubs:a:Colour: there is no such key")]
    [InlineData("ActiveActive:Store:Currency=EUR", "ActiveActive:Store:Currency: there is no such key")]
    [InlineData("ActiveActive:Silo:Nmae=", "ActiveActive:Silo:Nmae: there is no such key; did you mean ActiveActive:Silo:Name?")]
    [InlineData("ActiveActive:Stroe:Shards=1", "ActiveActive:Stroe: there is no such section; did you mean ActiveActive:Store?")]
    [InlineData("ActiveActive:ServiceId=orders", "ActiveActive:ServiceId: there is no such section")]
    [InlineData("ActiveActive:Sharing=Strong", "ActiveActive:Sharing: is a section, not a value")]
    [InlineData("ActiveActive:Silo:SiloPort=0", "ActiveActive:Silo:SiloPort = '0'")]
    public void Mistake_UnderThePrefixOrNearAKeyOfOurs_IsRefusedAsWritten(string setting, string expected)
    {
        var error = Assert.Throws<ConfigurationException>(() => SiloSettings.Read(Configuration([.. Prefixed, setting])));

        Assert.StartsWith(expected, Assert.Single(error.Problems).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Store:Currency=EUR", true)]
    [InlineData("Membership=gold", true)]
    [InlineData("ActiveActive:Sharing:Default=Strong", true)]
    [InlineData("ActiveActive:Silo:Site=a", false)]
    [InlineData("ActiveActive:Store:ConnectionString=", false)]
    [InlineData("Store:ConectionString=redis:6379", false)]
    public void SiteInMemory_IsMeantOnlyWithoutSettingsOfOurs(string setting, bool isMeant) =>
        Assert.Equal(isMeant, LoneSite.IsMeant(Configuration([setting])));

    [Fact]
    public void GatewayAndFrontEnd_UnderThePrefixBesideOwnSections_ReadOnlyOurs()
    {
        var configuration = Configuration(
            [.. Prefixed, "Gateway:CallTimeout=9s", "Gateway:Provider=stripe", "Clusters:search:Url=x", "Testing:Seed=1", "Dns:Cache=1"]);
        using var services = new ServiceCollection().AddActiveActiveClient(configuration).BuildServiceProvider();

        var client = services.GetRequiredService<IOptions<MultiClusterClientOptions>>().Value;

        Assert.Equal((9, "a"), (client.CallTimeout.TotalSeconds, Assert.Single(client.Clusters).Site.Value));
        Assert.Equal("a", Assert.Single(GatewaySettings.Read(configuration).Clusters).Key.Value);
        configuration["ActiveActive:Gatway:Name"] = "g";
        Assert.Throws<ConfigurationException>(() => GatewaySettings.Read(configuration));
    }

    [Fact]
    public void Launcher_ForAnOwnProgram_SetsOnlyPrefixedStoresAndKeepsWhatTheUserGave()
    {
        var given = new Dictionary<string, string> { ["Store:Currency"] = "EUR", ["Streams:Hub"] = "", ["ActiveActive:Silo:Name"] = "x" };
        var planned = new Dictionary<string, string>
        {
            ["Store__ConnectionString"] = "ours", ["Silo__Site"] = "a", ["Silo__Name"] = "a-1",
            ["Store__Currency"] = "EUR", ["Streams__Hub"] = "", ["ActiveActive__Silo__Name"] = "x",
        };

        Assert.Equal(
            [
                "ActiveActive__Silo__Name=x", "ActiveActive__Silo__Site=a", "ActiveActive__Store__ConnectionString=ours", "Silo__Site=a",
                "Store__Currency=EUR", "Streams__Hub=",
            ],
            PrefixedSettings.Of(planned, given).Select(variable => $"{variable.Key}={variable.Value}").Order(StringComparer.Ordinal));
        Assert.True(PrefixedSettings.AreReadBy(Path.Combine(AppContext.BaseDirectory, "Silo.dll")));
    }

    private static IConfigurationRoot Configuration(string[] settings) => new ConfigurationBuilder().AddCommandLine(settings).Build();
}
