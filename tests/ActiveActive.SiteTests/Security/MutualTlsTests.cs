using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Hosting;
using ActiveActive.LocalWorld.Issuer;
using ActiveActive.Silo;
using ActiveActive.Tests.Gateway;
using ActiveActive.Tests.Silo;
using ActiveActive.Traffic;

namespace ActiveActive.Tests.Security;

/// <summary>X1: a silo and a custom application's gateways with section <c>Tls</c>, on real sockets.</summary>
public sealed class MutualTlsTests(SecuredSilo site) : IClassFixture<SecuredSilo>
{
    private TestSecrets Secrets => site.Secrets;

    [Theory]
    [InlineData("Silo:SiloPort", "silo", true)]
    [InlineData("Silo:SiloPort", "gateway", false)]
    [InlineData("Silo:SiloPort", "client", false)]
    [InlineData("Silo:SiloPort", "none", false)]
    [InlineData("Silo:SiloPort", "foreign", false)]
    [InlineData("Silo:SiloPort", "expired", false)]
    [InlineData("Silo:GatewayPort", "gateway", true)]
    [InlineData("Silo:GatewayPort", "client", true)]
    [InlineData("Silo:GatewayPort", "store", false)]
    [InlineData("Silo:GatewayPort", "none", false)]
    [InlineData("Silo:GatewayPort", "foreign", false)]
    [InlineData("Silo:GatewayPort", "expired", false)]
    public async Task OrleansPort_ByTheCertificateShown_AdmitsOrCloses(string port, string who, bool isAdmitted)
    {
        using var other = new TestSecrets();
        var certificate = who switch
        {
            "none" => null,
            "foreign" => other.Issue("silo"),
            "expired" => Secrets.Issue("silo", days: -1, name: "caller"),
            _ => Secrets.Issue(who, name: "caller"),
        };

        Assert.Equal(isAdmitted, await IsAdmittedAsync(port, certificate));
    }

    [Fact]
    public async Task Certificate_IsReplaced_NewConnectionsGetItAndTheMetricSaysSo()
    {
        var gateway = Secrets.Issue("gateway", name: "caller");
        using var renewed = X509Certificate2.CreateFromPemFile(Secrets.Issue("silo", days: 200));

        await Until.HoldsAsync("the new certificate", async () =>
        {
            await using var connection = await ConnectAsync("Silo:GatewayPort", gateway);
            return connection.RemoteCertificate!.GetCertHashString() == renewed.Thumbprint ? null : "the old one";
        });
        using var http = Secrets.Http(site.Silo["Silo:OperationsUrl"]);
        Assert.Matches("activeactive_tls_certificate_end_seconds{.*use=\"service\"", await http.GetStringAsync("/metrics"));
        Assert.Equal(renewed.NotAfter, site.Host.App.Services.GetRequiredService<SiloSettings>().Security.Own!.Current.NotAfter);
    }

    [Fact]
    public async Task Authority_ASecondOneIsAddedAndRemoved_HoldsMeanwhileBesideTheFirst()
    {
        using var next = new TestSecrets();
        var (first, newcomer) = (await File.ReadAllTextAsync(Secrets.Authority), next.Issue("gateway"));

        Secrets.Write("authority.pem", first + await File.ReadAllTextAsync(next.Authority));
        await Until.HoldsAsync("the second authority", async () => await IsAdmittedAsync("Silo:GatewayPort", newcomer) ? null : "refused");
        Assert.True(await IsAdmittedAsync("Silo:GatewayPort", Secrets.Issue("gateway", name: "caller")));

        Secrets.Write("authority.pem", first);
        await Until.HoldsAsync("its end", async () => await IsAdmittedAsync("Silo:GatewayPort", newcomer) ? "admitted" : null);
    }

    [Fact]
    public async Task Gateway_OfAnApplication_CallsOverTlsAndTellsTheGrainWhoCalled()
    {
        await using var issuer = new TestIssuer(0);
        await issuer.StartAsync(default);
        await using var app = await StartGatewayAsync(
            "own", $"Callers:Issuer={issuer.Url}", "Callers:Audience=ballots", "Callers:IssuerTimeout=1m");
        await app.Services.GetRequiredService<IMultiClusterClient>().WaitForSiteAsync(default, LastResort.Limit);
        using var http = Secrets.Http(app.Urls.Single());
        var (ann, bob) =
            ($"Authorization: Bearer {issuer.Token("ann", "ballots", "vote")}", $"Authorization: Bearer {issuer.Token("bob", "ballots")}");

        Assert.Equal("ann", (await Answer.SendAsync(http, "GET", "/scope", null, ann)).Text("subject"));
        Assert.Equal("nobody", (await Answer.SendAsync(http, "GET", "/open")).Text("subject"));
        Assert.Equal("bob", (await Answer.SendAsync(http, "GET", "/policy", null, bob)).Text("subject"));
        Assert.Equal("forbidden", (await Answer.SendAsync(http, "GET", "/scope", null, bob)).Text("type"));
        Assert.Equal("unauthorized", (await Answer.SendAsync(http, "GET", "/scope")).Text("type"));
        Assert.Equal("unauthorized", (await Answer.SendAsync(http, "GET", "/policy")).Text("type"));
        var stray = await Answer.SendAsync(http, "GET", "/policy", null, $"Authorization: Bearer {issuer.Token("ann", "shop")}");
        Assert.Equal((401, "The token's 'aud' is 'shop', not 'ballots'."), (stray.Status, stray.Text("detail")));
        await app.StopAsync();
    }

    [Fact]
    public async Task Gateways_WithDifferentKeys_ExchangeByCertificateWhichOpensNothingElse()
    {
        var admin = $"https://127.0.0.1:{FreePorts.Take()}";
        await using var one = await StartGatewayAsync("one", $"Gateway:AdminUrl={admin}");
        await using var two = await StartGatewayAsync("two", $"Gateway:Peers:one={admin}");
        using HttpClient gateway = Secrets.Http(admin, Secrets.Issue("gateway", name: "caller")), stranger = Secrets.Http(admin),
            silo = Secrets.Http(admin, Secrets.Issue("silo", name: "caller"));

        await Until.HoldsAsync(
            "the exchange", () => Task.FromResult(two.Services.GetRequiredService<PolicyExchange>().Peers.Single().Error));
        Assert.Equal(400, (await Answer.SendAsync(gateway, "PUT", "/test/strong/x", "[")).Status);
        Assert.Equal(401, (await Answer.SendAsync(gateway, "POST", "/admin/sites/a/drain")).Status);
        Assert.Equal(401, (await Answer.SendAsync(stranger, "POST", "/admin/traffic/exchange", "{}")).Status);
        await Assert.ThrowsAsync<HttpRequestException>(() => Answer.SendAsync(silo, "POST", "/admin/traffic/exchange", "{}"));

        string[] command = ["audit", "verify", "--admin", admin, "--key-file", $"{Secrets.Folder}/one.key"];
        using var other = new TestSecrets();
        Assert.Equal(0, (await TestSecrets.ClientAsync([.. command, "--authority", Secrets.Authority])).Code);
        Assert.Contains(
            "--authority", (await TestSecrets.ClientAsync([.. command, "--authority", other.Authority])).Text, StringComparison.Ordinal);
        await Task.WhenAll(one.StopAsync(), two.StopAsync());
    }

    private async Task<WebApplication> StartGatewayAsync(string name, params string[] more)
    {
        string[] settings =
        [
            "Gateway:Site=a", $"Gateway:Name={name}", "Gateway:PublicUrl=https://127.0.0.1:0", "Gateway:AdminUrl=https://127.0.0.1:0",
            $"Gateway:AdminKeyFile={Secrets.Folder}/{name}.key", $"Gateway:DataFolder={Secrets.Folder}/{name}", "Gateway:ProbeTimeout=1m",
            $"Gateway:AttemptTimeout={LastResort.Limit}", $"Gateway:CallTimeout={LastResort.Limit}",
            $"Clusters:a:ClusterId={site.Silo["Silo:ClusterId"]}", $"Clusters:a:Membership:Invariant={site.Silo["Membership:Invariant"]}",
            $"Clusters:a:Membership:ConnectionString={site.Silo["Membership:ConnectionString"]}", .. Secrets.Settings("gateway"), .. more,
        ];
        var builder = WebApplication.CreateBuilder(settings);
        builder.Logging.ClearProviders();
        // Authentication of its own, under the framework's usual name.
        TokenIssuer.AddAuthentication(builder.Services).AddJwtBearer();
        var app = builder.AddActiveActiveGateway().Build();
        var calls = app.MapActiveActiveGateway();
        var who = async (IGrainFactory grains) => new { subject = await grains.GetGrain<IWhoGrain>("x").Ask() };
        calls.MapGet("/open", who);
        calls.MapGet("/scope", who).RequireCallerScope("vote");
        calls.MapGet("/policy", who).RequireAuthorization();
        await app.StartAsync();
        return app;
    }

    /// <summary>
    /// Whether the silo answers the Orleans preamble. With TLS 1.3, a client's handshake ends before the server has verified it.
    /// </summary>
    private async Task<bool> IsAdmittedAsync(string port, string? certificate)
    {
        try
        {
            await using var connection = await ConnectAsync(port, certificate);
            // On the silo port the silo greets first; on the client port the client does.
            if (port == "Silo:GatewayPort") await connection.WriteAsync(site.Greeting());
            return await connection.ReadAsync(new byte[1]).AsTask().WaitAsync(LastResort.Limit) == 1;
        }
        catch (Exception error) when (error is IOException or AuthenticationException)
        {
            return false;
        }
    }

    private async Task<SslStream> ConnectAsync(string port, string? certificate)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, int.Parse(site.Silo[port], CultureInfo.InvariantCulture));
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await stream.AuthenticateAsClientAsync(Secrets.Trusting(certificate));
        return stream;
    }
}

/// <summary>A silo with section <c>Tls</c>.</summary>
public sealed class SecuredSilo : IAsyncLifetime
{
    internal TestSecrets Secrets { get; } = new();

    internal TestSilo Silo { get; } = new();

    internal SiloHost Host { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        foreach (var setting in Secrets.Settings("silo").Select(setting => setting.Split('='))) Silo[setting[0]] = setting[1];
        Silo["Silo:OperationsUrl"] = Silo.OperationsUrl.Replace("http:", "https:", StringComparison.Ordinal);
        Host = await Silo.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        Silo.Dispose();
        Secrets.Dispose();
    }

    /// <summary>What a client of Orleans says first. The type is internal to Orleans.</summary>
    internal byte[] Greeting()
    {
        var type = typeof(IClusterClient).Assembly.GetType("Orleans.Runtime.Messaging.ConnectionPreamble", throwOnError: true)!;
        var greeting = Activator.CreateInstance(type)!;
        type.GetProperty("NodeIdentity")!.SetValue(greeting, GrainId.Create("sys.client", Guid.NewGuid().ToString("N")));
        type.GetProperty("ClusterId")!.SetValue(greeting, Silo["Silo:ClusterId"]);
        var bytes = Host.App.Services.GetRequiredService<Orleans.Serialization.Serializer>().SerializeToArray(greeting);
        return [.. BitConverter.GetBytes(bytes.Length), .. bytes];
    }
}

[Alias("test.IWhoGrain")]
public interface IWhoGrain : IGrainWithStringKey
{
    [Alias("Ask")]
    Task<string> Ask();
}

internal sealed class WhoGrain : Grain, IWhoGrain
{
    public Task<string> Ask() => Task.FromResult(CallerContext.Subject ?? "nobody");
}
