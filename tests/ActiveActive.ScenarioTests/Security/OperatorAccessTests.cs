using System.Net;
using ActiveActive.Tests.Gateway;
using static ActiveActive.Tests.Security.GuardedGateway;

namespace ActiveActive.Tests.Security;

/// <summary>X4: what operators may do, and that it is on record under their names.</summary>
[Collection<OnShopGateway>]
public sealed class OperatorAccessTests(GuardedGateway guarded, ShopGateway shop) : IClassFixture<GuardedGateway>
{
    private HttpClient Admin => guarded.Gateway.Admin;

    /// <summary>Covers every route, so that a new one must be classified. The bodies are invalid, so nothing changes.</summary>
    [Fact]
    public async Task Routes_ThatChangeSomething_AreClosedToLookAndTheDangerousOnesToOperate()
    {
        var (looked, closed) = (new List<string>(), new List<string>());
        IEndpointRouteBuilder routes = guarded.Gateway.Host.Admin;
        foreach (var endpoint in routes.DataSources.SelectMany(s => s.Endpoints).Cast<RouteEndpoint>())
        {
            if (endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods is not [var method and not "GET"]) continue;
            var path = endpoint.RoutePattern.RawText!;
            if ((await Answer.SendAsync(Admin, method, path, "[", Key("look"))).Status != 403) looked.Add(path);
            if ((await Answer.SendAsync(Admin, method, path, "[", Key("operate"))).Status == 403) closed.Add($"{method} {path}");
        }

        Assert.Equal(
            ["/admin/drills/check", "/admin/traffic/check", "/admin/traffic/explain", "/session", "/session"],
            looked.Order(StringComparer.Ordinal));
        Assert.Equal(
            [
                "DELETE /admin/shop/stock/{sku}/reservations/{handle}/force", "POST /admin/drills", "POST /admin/outbox/drop",
                "POST /admin/replication/parked/drop",
                "POST /admin/replication/sites/remove", "POST /admin/traffic/exchange",
            ],
            closed.Where(route => !route.Contains(" /test/", StringComparison.Ordinal)).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Audit_NamesWhoByTheCredential()
    {
        await Answer.SendAsync(Admin, "POST", "/admin/sites/b/drain", null, Key("operate"));
        await Answer.SendAsync(
            Admin, "POST", "/admin/sites/b/undrain", null, Bearer(guarded.Issuer.Token("bob", "console", roles: "x operate")));

        var items = (await Answer.SendAsync(Admin, "GET", "/admin/audit?last=2", null, Key("look"))).Body.GetProperty("items");
        Assert.Equal(
            ["user:bob@127.0.0.1", "key:otto@127.0.0.1"], items.EnumerateArray().Select(item => item.GetProperty("actor").GetString()));
        var (code, text) = await TestSecrets.ClientAsync(
            "audit", "list", "--admin", $"{Admin.BaseAddress}", "--key-file", $"{guarded.Secrets.Folder}/look");
        Assert.True(code == 0 && text.Contains("key:otto", StringComparison.Ordinal), text);
    }

    [Fact]
    public async Task Credential_OfACallerOrWithoutARole_OpensNothingAndIsLogged()
    {
        var log = new TestLog();
        await using var gateway = await RunningGateway.StartAsync(
            shop.Sites, null, $"Operators:Issuer={guarded.Issuer.Url}", "Operators:Audience=console",
            "Logging:LogLevel:ActiveActive.Operations=Warning", "Logging:Console:LogLevel:Default=None");
        gateway.Host.Public.Services.GetRequiredService<ILoggerFactory>().AddProvider(log);

        Assert.Equal(401, await LookAsync(gateway.Admin, Key("staff")));
        Assert.Equal(401, await LookAsync(gateway.Admin, Bearer(guarded.Issuer.Token("ann", "shop", roles: "break"))));
        Assert.Equal(403, await LookAsync(gateway.Admin, Bearer(guarded.Issuer.Token("ann", "console"))));

        Assert.Equal(3, log.Lines.Count(line => line.Contains("from 127.0.0.1", StringComparison.Ordinal)));
        Assert.DoesNotContain("the-long-key", log.ToString(), StringComparison.Ordinal);
        Assert.Matches(
            "activeactive_operators_refused_total{.*reason=\"credential\"} [1-9]", await gateway.Admin.GetStringAsync("/metrics"));

        await File.WriteAllTextAsync($"{gateway.Folder}/admin.key", "short");
        await Until.HoldsAsync("a word about the file, while the old key holds", async () =>
            await LookAsync(gateway.Admin) == 200 && $"{log}".Contains($"{gateway.Folder}/admin.key", StringComparison.Ordinal)
                ? null : $"{log}");
    }

    [Fact]
    public async Task Key_WhoseFileIsEmptied_IsRevoked()
    {
        Assert.Equal(200, await LookAsync(Admin, Key("leaver")));

        guarded.Secrets.Write("leaver", "");

        await Until.HoldsAsync("the key's end", async () => await LookAsync(Admin, Key("leaver")) == 401 ? null : "it holds");
    }

    [Fact]
    public async Task Console_SignsInAtTheIssuer_AndTheSessionHasThatRoleOnly()
    {
        using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = Admin.BaseAddress };
        using var form = await browser.GetAsync("/");
        Assert.StartsWith($"{guarded.Issuer.Url}/authorize", $"{form.RequestMessage!.RequestUri}", StringComparison.Ordinal);
        Assert.Equal(401, await LookAsync(browser));
        Assert.Equal(401, (await Answer.SendAsync(browser, "GET", "/signin-oidc?code=x&state=y")).Status);

        using var console = await browser.GetAsync($"{form.RequestMessage.RequestUri!.AbsoluteUri}&sub=ann&roles=operate");

        Assert.Equal((HttpStatusCode.OK, Admin.BaseAddress), (console.StatusCode, console.RequestMessage!.RequestUri));
        Assert.Equal(200, (await Answer.SendAsync(browser, "GET", guarded.Gateway.Host.Dashboard!.Urls.Single())).Status);
        Assert.Equal(200, (await Answer.SendAsync(browser, "POST", "/admin/sites/b/undrain", null, "Sec-Fetch-Site: same-origin")).Status);
        Assert.Equal(401, (await Answer.SendAsync(browser, "POST", "/admin/sites/b/undrain", null, "Sec-Fetch-Site: same-site")).Status);
        Assert.Equal(403, (await Answer.SendAsync(browser, "POST", "/admin/faults", "{}", "Sec-Fetch-Site: same-origin")).Status);
    }

    [Fact]
    public async Task Console_BehindAProxy_HasTheIssuerSendBrowsersThere()
    {
        await using var gateway = await RunningGateway.StartAsync(
            shop.Sites, null, $"Operators:Issuer={guarded.Issuer.Url}", "Operators:ClientId=console",
            "Operators:ConsoleUrl=https://ops.example/a/");

        var sent = await Answer.SendAsync(gateway.Public, "GET", $"{gateway.Admin.BaseAddress}");

        Assert.Contains(
            "redirect_uri=https://ops.example/a/signin-oidc&", Uri.UnescapeDataString(sent.Header("Location")!), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Issuer_IsAway_KeysStillWork()
    {
        await using var gateway = await RunningGateway.StartAsync(
            shop.Sites, null, $"Operators:Issuer=http://127.0.0.1:{FreePorts.Take()}", "Operators:ClientId=console");

        Assert.Equal(200, await LookAsync(gateway.Admin));
        Assert.Equal(503, await LookAsync(gateway.Admin, Bearer(guarded.Issuer.Token("ann", "console", roles: "break"))));
        Assert.Contains("?key=", (await Answer.SendAsync(gateway.Public, "GET", $"{gateway.Admin.BaseAddress}")).Text("detail"),
            StringComparison.Ordinal);
    }

    private static async Task<int> LookAsync(HttpClient http, params string[] headers) =>
        (await Answer.SendAsync(http, "GET", "/admin/traffic", null, headers)).Status;
}
