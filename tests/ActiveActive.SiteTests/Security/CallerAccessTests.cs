using System.Security.Cryptography;
using ActiveActive.Tests.Gateway;
using Microsoft.IdentityModel.Tokens;
using static ActiveActive.Tests.Security.GuardedGateway;

namespace ActiveActive.Tests.Security;

/// <summary>X3: what callers may do.</summary>
[Collection<OnShopGateway>]
public sealed class CallerAccessTests(GuardedGateway guarded, ShopGateway shop) : IClassFixture<GuardedGateway>
{
    [Theory]
    [InlineData("PUT", "/shop/products/x")]
    [InlineData("DELETE", "/shop/products/x")]
    [InlineData("PUT", "/shop/stock/x")]
    [InlineData("POST", "/shop/stock/x/reservations")]
    [InlineData("DELETE", "/shop/stock/x/reservations/r")]
    [InlineData("PUT", "/shop/credit/ann")]
    [InlineData("GET", "/shop/credit/bob")]
    [InlineData("GET", "/shop/carts/bob")]
    [InlineData("HEAD", "/SHOP/carts/Ann")]
    [InlineData("POST", "/shop/carts/bob/items")]
    [InlineData("DELETE", "/shop/carts/bob/items/x")]
    [InlineData("POST", "/shop/orders")]
    public async Task Route_OfStaffOrAnotherCustomer_RefusesStrangersAndCustomers(string method, string path)
    {
        var body = method is "PUT" or "POST" ? """{"orderId":"o","cart":"bob"}""" : null;

        Assert.Equal(401, (await SendAsync(method, path, body)).Status);
        Assert.Equal(401, (await SendAsync(method, path, body, Bearer(guarded.Gateway.Key.Text))).Status);
        Assert.Equal(403, (await SendAsync(method, path, body, Customer("ann"))).Status);
    }

    [Theory]
    [InlineData("nothing", 200)]
    [InlineData("scp", 200)]
    [InlineData("scope", 403)]
    [InlineData("audience", 401)]
    [InlineData("issuer", 401)]
    [InlineData("time", 401)]
    [InlineData("key", 401)]
    [InlineData("signature", 401)]
    public async Task Token_WithOneThingChanged_HoldsOrNot(string changed, int status)
    {
        using var foreign = RSA.Create(2048);
        var token = guarded.Issuer.Token("ann", "shop", "openid shop.buy", change: made =>
        {
            if (changed == "scp") (made.Claims["scope"], made.Claims["scp"]) = ("", new List<string> { "openid", "shop.buy" });
            if (changed == "scope") made.Claims["scope"] = "shop.buyer";
            if (changed == "audience") made.Audience = "console";
            if (changed == "issuer") made.Issuer = "urn:another";
            if (changed == "time") (made.NotBefore, made.Expires) = (DateTime.UtcNow.AddHours(-2), DateTime.UtcNow.AddHours(-1));
            if (changed == "key")
                made.SigningCredentials = new(new RsaSecurityKey(foreign) { KeyId = made.SigningCredentials.Kid }, "RS256");
            if (changed == "signature") made.SigningCredentials = null;
        });

        Assert.Equal(status, (await SendAsync("GET", "/shop/carts/ann", null, Bearer(token))).Status);
    }

    [Fact]
    public async Task Order_IsPlacedFromTheCommandLine_AndSeenByItsCustomerAndStaffAlone()
    {
        var (sku, ann, order) = (shop.NewKey("sku"), shop.NewKey("auth0|ann/x"), shop.NewKey("order"));
        var token = guarded.Secrets.Write("token", guarded.Issuer.Token(ann, "shop", "shop.buy"));
        await ShopAsync($"{guarded.Secrets.Folder}/staff", "put-product", sku, "Tea", "4.50");
        await ShopAsync($"{guarded.Secrets.Folder}/staff", "stock", sku, "--set", "5");
        await ShopAsync(token, "add", ann, sku, "2");
        await ShopAsync(token, "checkout", ann, "--order", order);

        Assert.Equal("900", (await SendAsync("GET", $"/shop/orders/{order}", null, Customer(ann))).Text("totalCents"));
        Assert.Equal(200, (await SendAsync("GET", $"/shop/orders/{order}", null, Key("staff"))).Status);
        Assert.Equal(404, (await SendAsync("GET", $"/shop/orders/{order}", null, Customer("bob"))).Status);
        var again = await SendAsync("POST", "/shop/orders", $$"""{"orderId":"{{order}}","cart":"bob"}""", Customer("bob"));
        Assert.Equal(409, again.Status);
        Assert.DoesNotContain(ann, again.Text("detail"), StringComparison.Ordinal);
        Assert.Equal("3", (await SendAsync("GET", $"/shop/stock/{sku}")).Text("available"));
    }

    [Fact]
    public async Task Contract_NamesTheScopes_AndMetricsAreNotPublic()
    {
        var product = (await SendAsync("GET", "/openapi/v1.json")).Body.GetProperty("paths").GetProperty("/shop/products/{sku}");

        Assert.Equal("shop.manage", product.GetProperty("put").GetProperty("security")[0].GetProperty("bearer")[0].GetString());
        Assert.False(product.GetProperty("get").TryGetProperty("security", out _));
        Assert.Equal(404, (await SendAsync("GET", "/metrics")).Status);
    }

    [Fact]
    public async Task Quota_OfOneCallerOrAddress_IsUsedUpForThatOneAlone()
    {
        await using var gateway = await RunningGateway.StartAsync(
            shop.Sites, null, $"Callers:Issuer={guarded.Issuer.Url}", "Callers:Audience=shop", "Gateway:TrustedProxies=127.0.0.0/8",
            "Callers:Quota:PerCaller=1", "Callers:Quota:PerAddress=2", "Callers:Quota:Period=1h", "Gateway:PublicMetrics=true");
        await gateway.WaitForSitesAsync();

        Assert.Equal((200, 429), (await FromAsync("192.0.2.1", Customer("ann")), await FromAsync("192.0.2.2", Customer("ann"))));
        Assert.Equal((200, 429), (await FromAsync("192.0.2.1", Customer("bob")), await FromAsync("192.0.2.1", Customer("cat"))));
        Assert.Equal((200, 200, 429), (await FromAsync("2001:db8::1"), await FromAsync("2001:db8::2"), await FromAsync("2001:db8::3")));
        Assert.Equal(200, await FromAsync("2001:db8:0:1::1"));
        Assert.Equal(200, (await Answer.SendAsync(gateway.Public, "GET", "/metrics", null, "X-Forwarded-For: 192.0.2.1")).Status);

        async Task<int> FromAsync(string address, params string[] headers) =>
            (await Answer.SendAsync(
                gateway.Public, "GET", "/shop/products/x/views", null, [$"X-Forwarded-For: {address}", .. headers])).Status;
    }

    private string Customer(string name) => Bearer(guarded.Issuer.Token(name, "shop", "shop.buy"));

    private Task<Answer> SendAsync(string method, string path, string? body = null, params string[] headers) =>
        Answer.SendAsync(guarded.Gateway.Public, method, path, body, headers);

    private async Task ShopAsync(string tokenFile, params string[] command)
    {
        var (code, text) = await TestSecrets.ClientAsync(
            ["shop", .. command, "--gateway", $"{guarded.Gateway.Public.BaseAddress}", "--token-file", tokenFile]);
        Assert.True(code == 0, text);
    }
}
