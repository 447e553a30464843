using ActiveActive.Client.Commands;
using ActiveActive.LocalWorld.Issuer;
using ActiveActive.Tests.Gateway;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>A small world whose shop and consoles ask for tokens of an issuer, and whose callers have quotas.</summary>
public sealed class GuardedWorld() : SmallWorld("Silo")
{
    internal const int PerCaller = 20;
    internal const int PerAddress = 200;

    internal TestIssuer Issuer { get; } = new(0);

    /// <inheritdoc/>
    protected override string[] GatewaySettings =>
    [
        $"Callers:Issuer={Issuer.Url}", "Callers:Audience=shop", $"Operators:Issuer={Issuer.Url}", "Operators:ClientId=console",
        $"Callers:Quota:PerCaller={PerCaller}", $"Callers:Quota:PerAddress={PerAddress}", "Callers:Quota:Period=1h",
        "Gateway:TrustedProxies=127.0.0.0/8",
    ];

    /// <inheritdoc/>
    public override async ValueTask InitializeAsync()
    {
        await Issuer.StartAsync(default);
        await base.InitializeAsync();
    }

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await Issuer.DisposeAsync();
    }
}

/// <summary>X3 and X4 with real gateway and silo processes: each refused call next to an admitted one.</summary>
[Collection(EmbeddedWorldTests.Name)]
public sealed class AccessTests(GuardedWorld world) : IClassFixture<GuardedWorld>
{
    private const string SameOrigin = "Sec-Fetch-Site: same-origin";

    private string Staff => Bearer(world.Issuer.Token($"staff-{Guid.NewGuid()}", "shop", "shop.manage"));

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public async Task Token_IsMissingOldForgedOrForSomethingElse_OpensNoCart(string site)
    {
        await using var another = new TestIssuer(0);
        await another.StartAsync(TestContext.Current.CancellationToken);
        var (issuer, now) = (world.Issuer, DateTime.UtcNow);
        string[] wrong =
        [
            "", world.Access.Key, issuer.Token("eve", "console", "shop.buy"),
            issuer.Token("eve", "shop", "shop.buy", change: made => (made.NotBefore, made.Expires) = (now.AddHours(-2), now.AddHours(-1))),
            issuer.Token("eve", "shop", "shop.buy", change: made => made.SigningCredentials = null),
            another.Token("eve", "shop", "shop.buy", change: made => made.Issuer = issuer.Url),
        ];

        await AnsweredAsync(200, "GET", "/shop/carts/eve", null, Customer("eve"), site);
        foreach (var token in wrong) await AnsweredAsync(401, "GET", "/shop/carts/eve", null, Bearer(token), site);
        await AnsweredAsync(403, "GET", "/shop/carts/eve", null, Bearer(issuer.Token("eve", "shop", "openid")), site);
    }

    /// <summary>The grain decides who owns an order, so the subject must reach the silo.</summary>
    [Fact]
    public async Task Customer_AtAnotherOnesCartAndOrderOrAtThePrices_IsRefusedInBothSites()
    {
        const string Order = """{"orderId":"of-ann","cart":"ann"}""", Item = """{"sku":"tea","quantity":2}""";
        await AnsweredAsync(200, "PUT", "/shop/products/tea", """{"name":"Tea","priceCents":450}""", Staff);
        await AnsweredAsync(200, "PUT", "/shop/stock/tea", """{"onHand":5}""", Staff);
        await AnsweredAsync(200, "POST", "/shop/carts/ann/items", Item, Customer("ann"));

        foreach (var site in world.Access.Addresses.Sites)
        {
            await AnsweredAsync(403, "GET", "/shop/carts/ann", null, Customer("bob"), site);
            await AnsweredAsync(403, "POST", "/shop/carts/ann/items", Item, Customer("bob"), site);
            await AnsweredAsync(403, "POST", "/shop/orders", Order, Customer("bob"), site);
            await AnsweredAsync(403, "PUT", "/shop/products/tea", """{"name":"Tea","priceCents":0}""", Customer("ann"), site);
        }

        await AnsweredAsync(201, "POST", "/shop/orders", Order, Customer("ann"));
        foreach (var site in world.Access.Addresses.Sites)
        {
            await AnsweredAsync(404, "GET", "/shop/orders/of-ann", null, Customer("bob"), site);
            Assert.Equal("900", (await AnsweredAsync(200, "GET", "/shop/orders/of-ann", null, Customer("ann"), site)).Text("totalCents"));
        }
    }

    [Fact]
    public async Task Quota_OfACallerOrAnAddress_IsUsedUpForThatOneAlone()
    {
        const string Views = "/shop/products/x/views";
        for (var i = 0; i < GuardedWorld.PerCaller; i++) await AnsweredAsync(200, "GET", Views, null, Customer("greedy"));
        for (var i = 0; i < GuardedWorld.PerAddress; i++) await AnsweredAsync(200, "GET", Views, null, "X-Forwarded-For: 192.0.2.1");

        Assert.Equal("3600", (await AnsweredAsync(429, "GET", Views, null, Customer("greedy"))).Header("Retry-After"));
        await AnsweredAsync(429, "GET", Views, null, "X-Forwarded-For: 192.0.2.1");
        await AnsweredAsync(200, "GET", Views, null, Customer("modest"));
        await AnsweredAsync(200, "GET", Views, null, "X-Forwarded-For: 192.0.2.2");
    }

    [Fact]
    public async Task Reservation_OfAllTheStockIsNeverOrdered_EndsByItself()
    {
        await AnsweredAsync(200, "PUT", "/shop/stock/cup", """{"onHand":5}""", Staff);
        await AnsweredAsync(201, "POST", "/shop/stock/cup/reservations", """{"reservationId":"all","quantity":5,"seconds":1}""", Staff);

        var asked = 0;
        await Until.HoldsAsync("the stock to be free", async () =>
            await SendAsync("GET", "/shop/stock/cup", null, $"X-Forwarded-For: 198.51.100.{asked++ % 200}", "a") is var stock
            && stock.Text("available") == "5" ? null : $"{stock}");
    }

    [Theory]
    [InlineData("", 403, 403)]
    [InlineData("look", 200, 403)]
    [InlineData("operate", 200, 200)]
    public async Task Console_AfterSignOn_AllowsWhatTheRoleDoesAndOnlyAtThatGateway(string role, int looks, int changes)
    {
        using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(Admin("a")) };
        using var form = await browser.GetAsync("/");
        Assert.Equal(401, (await Answer.SendAsync(browser, "GET", "/admin/traffic")).Status);
        Assert.Equal(401, (await Answer.SendAsync(browser, "GET", "/signin-oidc?code=x&state=y")).Status);

        using var console = await browser.GetAsync($"{form.RequestMessage!.RequestUri!.AbsoluteUri}&sub=olga&roles={role}");

        Assert.Equal(looks, (await Answer.SendAsync(browser, "GET", "/admin/traffic")).Status);
        Assert.Equal(changes, (await Answer.SendAsync(browser, "POST", "/admin/sites/b/undrain", null, SameOrigin)).Status);
        Assert.Equal(403, (await Answer.SendAsync(browser, "POST", "/admin/faults", "{}", SameOrigin)).Status);
        Assert.Equal(401, (await Answer.SendAsync(browser, "GET", $"{Admin("b")}/admin/traffic")).Status);
    }

    [Fact]
    public async Task AuditLog_IsEditedOrCutShort_TheCommandSaysSo()
    {
        var mallory = Bearer(world.Issuer.Token("mallory", "console", roles: "operate"));
        // The other tests write in site a alone, so they do not mind when a gateway hears late of the second change.
        foreach (var change in (string[])[$"{Admin("b")}/admin/sites/b/drain", $"{Admin("b")}/admin/sites/b/undrain"])
            Assert.Equal(200, (await Answer.SendAsync(world.Access.Http, "POST", change, null, mallory)).Status);
        var file = Directory.GetFiles(world.Launcher.Data, "audit.jsonl", SearchOption.AllDirectories)
            .Single(log => File.ReadAllText(log).Contains("user:mallory@", StringComparison.Ordinal));
        var whole = await File.ReadAllLinesAsync(file);
        await VerifiedAsync(0, "is whole");

        await File.WriteAllLinesAsync(file, whole.Select(line => line.Replace("mallory", "someone", StringComparison.Ordinal)));
        await VerifiedAsync(1, "is BROKEN: line");
        await File.WriteAllLinesAsync(file, whole[..^1]);
        await VerifiedAsync(1, "is BROKEN");
        await File.WriteAllLinesAsync(file, whole);
        await VerifiedAsync(0, "is whole");
    }

    private static string Bearer(string token) => $"Authorization: Bearer {token}";

    private string Customer(string name) => Bearer(world.Issuer.Token(name, "shop", "shop.buy"));

    private string Admin(string site) => world.Access.World.Gateways.Single(gateway => gateway.Site == site).OperationsUrl!;

    private Task<Answer> SendAsync(string method, string path, string? body, string header, string site) =>
        Answer.SendAsync(world.Access.Http, method, $"{world.Access.Addresses.Gateways[site]}{path}", body, header);

    private async Task<Answer> AnsweredAsync(int status, string method, string path, string? body, string header, string site = "a")
    {
        var answer = await SendAsync(method, path, body, header, site);
        Assert.True(answer.Status == status, $"{method} {path} at site {site}: expected {status}, got {answer}");
        return answer;
    }

    private async Task VerifiedAsync(int code, string told)
    {
        using var text = new StringWriter();
        var ended = await ClientProgram.RunAsync(
            ["audit", "verify", "--world", world.Launcher.Data, "--timeout", "120"], text, text, _ => null,
            TestContext.Current.CancellationToken);
        Assert.True(ended == code && $"{text}".Contains(told, StringComparison.Ordinal), $"expected {code}, '{told}'; got {ended}: {text}");
    }
}
