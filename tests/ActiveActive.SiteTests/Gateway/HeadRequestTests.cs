namespace ActiveActive.Tests.Gateway;

/// <summary><c>HEAD</c> is answered as <c>GET</c> is, without a body: load balancers and link checkers ask that way.</summary>
[Collection<OnShopGateway>]
public sealed class HeadRequestTests(ShopGateway gateway)
{
    [Theory]
    [InlineData("/shop/carts/a", 200, "home")]
    [InlineData("/shop/products", 200, "home")]
    [InlineData("/shop/products/no-such-product", 404, "home")]
    [InlineData("/openapi/v1.json", 200, "gateway")]
    [InlineData("/healthz", 200, "gateway")]
    [InlineData("/readyz", 200, "gateway")]
    [InlineData("/metrics", 404, "gateway")]
    [InlineData("/", 200, "gateway")]
    [InlineData("/nowhere", 404, "gateway")]
    public async Task Head_WhereGetIsServed_AnswersTheSameWithoutABody(string path, int status, string reason)
    {
        using var get = await SendAsync(gateway.Http, HttpMethod.Get, path);
        using var head = await SendAsync(gateway.Http, HttpMethod.Head, path);

        Assert.Equal((status, status), ((int)get.StatusCode, (int)head.StatusCode));
        Assert.Equal(get.Content.Headers.ContentType, head.Content.Headers.ContentType);
        Assert.Equal(("a", reason), (head.Headers.GetValues("Site").Single(), head.Headers.GetValues("Site-Reason").Single()));
        Assert.Empty(await head.Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken));
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/admin/world")]
    public async Task Head_OfTheOperatorsListener_NeedsTheKeyAsGetDoes(string path)
    {
        using var stranger = new HttpClient { BaseAddress = gateway.Running.Admin.BaseAddress };
        using var refused = await SendAsync(stranger, HttpMethod.Head, path);
        using var answered = await SendAsync(gateway.Running.Admin, HttpMethod.Head, path);

        Assert.Equal((401, 200), ((int)refused.StatusCode, (int)answered.StatusCode));
    }

    [Fact]
    public async Task Head_WhereNothingCanBeGot_IsRefusedAndTheMethodsAreNamed()
    {
        using var head = await SendAsync(gateway.Http, HttpMethod.Head, "/shop/orders");
        using var delete = await SendAsync(gateway.Http, HttpMethod.Delete, "/shop/carts/a");

        Assert.Equal((405, "POST"), ((int)head.StatusCode, string.Join(',', head.Content.Headers.Allow)));
        Assert.Equal((405, "GET,HEAD"), ((int)delete.StatusCode, string.Join(',', delete.Content.Headers.Allow)));
    }

    private static Task<HttpResponseMessage> SendAsync(HttpClient http, HttpMethod method, string path) =>
        http.SendAsync(new HttpRequestMessage(method, path), TestContext.Current.CancellationToken);
}
