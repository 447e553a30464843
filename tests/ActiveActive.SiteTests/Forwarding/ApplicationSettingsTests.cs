using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;

namespace ActiveActive.Tests.Forwarding;

/// <summary>An invalid <c>Gateway:Application</c> is refused with its key and a remedy.</summary>
public sealed class ApplicationSettingsTests
{
    [Theory]
    [InlineData("c", "http://127.0.0.1:1", "no such site")]
    [InlineData("a", "silo-a-1:8080", "addresses such as")]
    [InlineData("a", "http://127.0.0.1:1/app", "without a path")]
    [InlineData("a", "http://127.0.0.1:1;http://127.0.0.1:2", "separated by commas")]
    [InlineData("a", ",", "leave the key out")]
    [InlineData("a", "http://127.0.0.1:1,http://127.0.0.1:1/", "listed twice")]
    [InlineData("a", "https://silo-a-1:8080", "Tls:AuthorityFile")]
    [InlineData("a", "http://127.0.0.1:1,http://silo-a-1:8080", "Tls:AllowPlainText")]
    [InlineData("a", "http://127.0.0.1:8080", "this gateway itself")]
    public void Servers_Invalid_AreRefused(string site, string servers, string remedy)
    {
        var error = Assert.Throws<ConfigurationException>(() => Read(site, servers, "Dns:Url"));

        Assert.Contains($"Gateway:Application:{site}", error.Message, StringComparison.Ordinal);
        Assert.Contains(remedy, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Servers_InPlainTextThatIsAllowed_AreReadWithAWarning()
    {
        var settings = Read("A", "http://web-1:8080, http://web-2", "Gateway:Application");

        Assert.Equal(["a web-1 8080", "a web-2 80"], settings.Application.Select(one => $"{one.Site} {one.Url.Host} {one.Url.Port}"));
        Assert.Contains(settings.Warnings, warning => warning.Key == "Gateway:Application:a");
    }

    private static GatewaySettings Read(string site, string servers, string plainText) => GatewaySettings.Read(
        new ConfigurationBuilder().AddCommandLine(
        [
            "Gateway:Site=a", "Gateway:Name=gateway-a", "Gateway:AdminKeyFile=admin.key", "Gateway:DataFolder=data",
            "Clusters:a:ClusterId=a", "Clusters:a:Membership:ConnectionString=Host=localhost", $"Tls:AllowPlainText={plainText}",
            $"Gateway:Application:{site}={servers}",
        ]).Build());
}
