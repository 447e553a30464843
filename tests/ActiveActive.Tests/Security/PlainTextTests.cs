using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;
using ActiveActive.Silo;

namespace ActiveActive.Tests.Security;

/// <summary>X1: plain text only on loopback. Settings are read here, and nothing is dialled.</summary>
public sealed class PlainTextTests : IDisposable
{
    private static readonly string[] OnLoopback =
    [
        "Silo:Site=a", "Membership:ConnectionString=Host=localhost", "Store:ConnectionString=[::1]:6379", "Replication:KeyFile=/key",
        "Replication:Hubs:a:BootstrapServers=localhost:9092", "Arbiter:Kind=etcd", "Arbiter:Endpoints:0=http://127.0.0.1:2379",
        "Gateway:Site=a", "Gateway:Name=g", "Gateway:AdminKeyFile=/key", "Gateway:DataFolder=/data",
        "Clusters:a:Membership:ConnectionString=Host=/run/postgresql",
    ];

    private readonly TestSecrets _secrets = new();

    public void Dispose() => _secrets.Dispose();

    [Theory]
    [InlineData("silo", "Silo:Address", "192.0.2.1")]
    [InlineData("silo", "Silo:OperationsUrl", "http://0.0.0.0:8081")]
    [InlineData("silo", "Membership:ConnectionString", "Host=sql;Password=hunter2")]
    [InlineData("silo", "Membership:ConnectionString", "Host=localhost,sql;SSL Mode=Require")]
    [InlineData("silo", "Store:ConnectionString", "redis://:hunter2@localhost.example:6379")]
    [InlineData("silo", "Arbiter:Endpoints:1", "http://etcd:2379")]
    [InlineData("silo", "Replication:Hubs:a:BootstrapServers", "localhost:9092,hub:9092")]
    [InlineData("silo", "Replication:Hubs:a:ConnectionString",
        "Endpoint=sb://hub;SharedAccessKeyName=n;SharedAccessKey=hunter2;UseDevelopmentEmulator=true")]
    [InlineData("gateway", "Gateway:PublicUrl", "http://[::]:8080")]
    [InlineData("gateway", "Gateway:AdminUrl", "http://0.0.0.0:8090")]
    [InlineData("gateway", "Gateway:DashboardUrl", "http://0.0.0.0:8100")]
    [InlineData("gateway", "Gateway:Peers:other", "http://other:8090")]
    [InlineData("gateway", "Clusters:a:Membership:ConnectionString", "Host=sql;Password=hunter2")]
    [InlineData("gateway", "Clusters:a:PlainText", "true")]
    public void Address_BeyondLoopback_IsRefusedUnlessAllowed(string host, string key, string value)
    {
        var setting = $"{key}={value}";

        var refused = Assert.Throws<ConfigurationException>(() => Warnings(host, setting, "Tls:AllowPlainText=Dns:Url,Sil,Gate"));
        var allowed = Assert.Single(Warnings(host, setting, $"Tls:AllowPlainText=Dns:Url, {key}"));
        var byDefault = Assert.Throws<ConfigurationException>(() => Warnings(host, setting));

        Assert.Equal([key, key, key], [Assert.Single(refused.Problems).Key, allowed.Key, Assert.Single(byDefault.Problems).Key]);
        Assert.DoesNotContain("hunter2", $"{refused.Message}{allowed}{byDefault.Message}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("silo")]
    [InlineData("gateway")]
    public void Addresses_OnLoopbackOrWithTls_PassWithoutAWord(string host)
    {
        Assert.Empty(Warnings(host, "Tls:AllowPlainText=false"));
        Assert.Empty(Warnings(host,
        [
            .. _secrets.Settings(host), "Silo:Address=192.0.2.1", "Silo:OperationsUrl=https://0.0.0.0:8081",
            "Gateway:AdminUrl=https://0.0.0.0:8090",
            "Membership:ConnectionString=Host=sql;SSL Mode=VerifyFull",
            $"Store:ConnectionString=store:6379,authorityFile={_secrets.Authority}",
            "Arbiter:Endpoints:0=https://etcd:2379", "Replication:Hubs:a:Namespace=shop.servicebus.windows.net",
        ]));
    }

    [Fact]
    public void Hub_WithAUserBeyondLoopback_IsRefusedOnlyIfItTurnsTlsOff()
    {
        const string Hub = "Replication:Hubs:a";
        string[] settings = [$"{Hub}:BootstrapServers=hub:9092", $"{Hub}:UserName=silo", $"{Hub}:PasswordFile=/secrets/hub"];

        var refused = Assert.Throws<ConfigurationException>(() => Warnings("silo", [.. settings, $"{Hub}:SecurityProtocol=SaslPlaintext"]));

        Assert.Empty(Warnings("silo", settings));
        Assert.Equal($"{Hub}:BootstrapServers", Assert.Single(refused.Problems).Key);
    }

    [Theory]
    [InlineData("gateway", 90, "urn:activeactive:role:silo")]
    [InlineData("silo", -1, "NotTimeValid")]
    public void Certificate_ThatPeersWouldRefuse_IsRefusedAtTheStart(string role, int days, string told) => Assert.Contains(
        told,
        Assert.Throws<ConfigurationException>(
            () => Warnings("silo", $"Tls:CertificateFile={_secrets.Issue(role, days)}", $"Tls:AuthorityFile={_secrets.Authority}")).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("silo", "Silo:OperationsUrl=https://127.0.0.1:8081", "Tls:CertificateFile")]
    [InlineData("silo", "Store:ConnectionString=store:6379,password=change-me-store", "which is public")]
    [InlineData("silo", "Store:ConnectionString=localhost,passwordFile=hunter2", "passwordFile")]
    [InlineData("gateway", "Gateway:AdminUrl=https://127.0.0.1:8090", "Tls:CertificateFile")]
    [InlineData("gateway", "Callers:Issuer=http://login.example", "only on loopback")]
    [InlineData("gateway", "Callers:Issuer=https://login.example", "Callers:Audience")]
    [InlineData("gateway", "Callers:ClockSkew=1h", "a duration from")]
    [InlineData("gateway", "Operators:KeyRefresh=10ms", "a duration from")]
    [InlineData("gateway", "Operators:RolesFrom=profile", "Operators:RolesFrom")]
    [InlineData("gateway", "Operators:ClientId=console", "Operators:Issuer")]
    [InlineData("gateway", "Operators:Keys:ann:File=hunter2", "Operators:Keys:ann:Role")]
    public void Setting_ThatCannotBeSafe_IsRefusedWithItsRemedy(string host, string setting, string told)
    {
        var message = Assert.Throws<ConfigurationException>(() => Warnings(host, setting)).Message;

        Assert.Contains(told, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    [Fact]
    public void Sections_ThatAnApplicationHadUnderTheseNames_AreLeftToItButNotATypo()
    {
        Assert.Equal(3, Warnings("gateway", "Tls:Thumbprint=x", "Callers:0=x", "Operators:Vodafone:Prefix=x").Count);
        Assert.Throws<ConfigurationException>(() => Warnings("gateway", "Callers:Isuer=https://login.example"));
    }

    [Fact]
    public void AdminKey_OfTheExample_WorksOnLoopbackOnly()
    {
        string[] settings =
            [$"Gateway:AdminKeyFile={_secrets.Write("key", "change-me-admin-key-0000")}", $"Gateway:DataFolder={_secrets.Folder}"];
        GatewayFiles.Open(GatewaySettings.Read(Configuration(settings))).Dispose();
        var exposed = GatewaySettings.Read(
            Configuration([.. settings, "Gateway:AdminUrl=http://0.0.0.0:8090", "Tls:AllowPlainText=Gateway:AdminUrl"]));

        Assert.Throws<ConfigurationException>(() => GatewayFiles.Open(exposed));
    }

    private static IReadOnlyList<ConfigurationProblem> Warnings(string host, params string[] settings) => host == "silo"
        ? SiloSettings.Read(Configuration(settings)).Security.Warnings : GatewaySettings.Read(Configuration(settings)).Warnings;

    private static IConfigurationRoot Configuration(string[] settings) =>
        new ConfigurationBuilder().AddCommandLine([.. OnLoopback, .. settings]).Build();
}
