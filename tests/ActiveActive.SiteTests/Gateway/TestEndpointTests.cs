using ActiveActive.Tests.Shop;

namespace ActiveActive.Tests.Gateway;

/// <summary>The registers and counters for black-box tests, as the HTTP contract describes them. G2, G3.</summary>
[Collection<OnShopGateway>]
public sealed class TestEndpointTests(ShopGateway gateway, TestEndpointTests.WithTestRoutes testing)
    : IClassFixture<TestEndpointTests.WithTestRoutes>
{
    [Fact]
    public async Task Set_AddedAndRemoved_AnswersTheSet()
    {
        var set = $"/test/replicated/set/{gateway.NewKey("set")}";

        Assert.Equal("""{"items":[],"version":0}""", (await Send("GET", set)).Body.GetRawText());
        await Send("POST", set, """{"add":"b"}""");
        Assert.Equal("""{"items":["a","b"],"version":2}""", (await Send("POST", set, """{"add":"a"}""")).Body.GetRawText());
        Assert.Equal("""{"items":["a"],"version":3}""", (await Send("POST", set, """{"remove":"b"}""")).Body.GetRawText());
        Assert.Equal("""{"items":["a"],"version":3}""", (await Send("POST", set, """{"remove":"b"}""")).Body.GetRawText());
        Assert.Equal("""{"items":["a"],"version":3}""", (await Send("GET", set)).Body.GetRawText());
    }

    [Fact]
    public async Task Counter_Changed_GoesBothWays()
    {
        var counter = $"/test/replicated/counter/{gateway.NewKey("counter")}";

        Assert.Equal("""{"value":0,"version":0}""", (await Send("GET", counter)).Body.GetRawText());
        Assert.Equal("5", (await Send("POST", counter, """{"delta":5}""")).Text("value"));
        Assert.Equal("-2", (await Send("POST", counter, """{"delta":-7}""", "Idempotency-Key: k")).Text("value"));
        Assert.Equal("-2", (await Send("POST", counter, """{"delta":-7}""", "Idempotency-Key: k")).Text("value"));
        Assert.Equal(409, (await Send("POST", counter, """{"delta":-8}""", "Idempotency-Key: k")).Status);
    }

    /// <summary>The baseline for other registers: the other site has none of its data, so no call may go there.</summary>
    [Fact]
    public async Task Plain_WhateverSiteIsPreferred_IsTheGatewaysOwn()
    {
        var plain = $"/test/plain/{gateway.NewKey("plain")}";

        var written = await Send("PUT", plain, """{"value":7}""", "Prefer-Site: b", "Idempotency-Key: k");
        var read = await Send("GET", plain, null, "Prefer-Site: b");

        Assert.Equal((200, "a", "pinned"), (written.Status, written.Header("Site"), written.Header("Site-Reason")));
        Assert.Equal((200, "a", """{"value":7,"version":1}"""), (read.Status, read.Header("Site"), read.Body.GetRawText()));
    }

    [Fact]
    public async Task BothSites_WrittenByPreference_MergeAddWins()
    {
        var key = gateway.NewKey("merged");
        var (set, counter) = ($"/test/replicated/set/{key}", $"/test/replicated/counter/{key}");
        await At("a", set, """{"add":"x"}""");
        await ExchangeAsync(key);
        await At("a", set, """{"remove":"x"}""");
        await At("b", set, """{"add":"x"}""");
        await At("b", set, """{"add":"y"}""");
        await At("a", counter, """{"delta":3}""");
        await At("b", counter, """{"delta":-1}""");

        await ExchangeAsync(key);

        foreach (var site in new[] { "a", "b" })
        {
            Assert.Equal("""["x","y"]""", (await Send("GET", set, null, $"Prefer-Site: {site}")).Body.GetProperty("items").GetRawText());
            Assert.Equal("2", (await Send("GET", counter, null, $"Prefer-Site: {site}")).Text("value"));
        }
    }

    [Theory]
    [InlineData("set", """{}""", "add")]
    [InlineData("set", """{"add":""}""", "add")]
    [InlineData("set", """{"add":"x","remove":"y"}""", "add")]
    [InlineData("set", """{"remove":1}""", "remove")]
    [InlineData("counter", """{"delta":1.5}""", "delta")]
    [InlineData("counter", """{"delta":1000000001}""", "delta")]
    [InlineData("counter", """{}""", "delta")]
    public async Task Body_NotLegal_IsRefusedNamingTheField(string kind, string body, string field)
    {
        var key = gateway.NewKey("refused");

        var answer = await Send("POST", $"/test/replicated/{kind}/{key}", body);

        Assert.Equal((400, "invalid-request", field), (answer.Status, answer.Text("type"), answer.Text("field")));
        Assert.Equal(0, gateway.Sites.Sum(s => s.Replicated.WritesOf(kind, key)));
    }

    [Fact]
    public async Task Document_WithTesting_DescribesThem_AndWithout_TheyAreNotThere()
    {
        var document = (await Send("GET", "/openapi/v1.json")).Body;
        var paths = document.GetProperty("paths");

        Assert.Equal(
            ["get", "post"],
            paths.GetProperty("/test/replicated/set/{key}").EnumerateObject()
            .Concat(paths.GetProperty("/test/replicated/counter/{key}").EnumerateObject()).Select(m => m.Name).Distinct().Order());
        var delta = document.GetProperty("components").GetProperty("schemas").GetProperty("CounterChange").GetProperty("properties")
            .GetProperty("delta");
        Assert.Equal(("-1000000000", "1000000000"), (delta.GetProperty("minimum").ToString(), delta.GetProperty("maximum").ToString()));
        Assert.Equal(404, (await Answer.SendAsync(gateway.Http, "GET", "/test/replicated/counter/x")).Status);
    }

    private async Task At(string site, string path, string body)
    {
        var answer = await Send("POST", path, body, $"Prefer-Site: {site}");
        Assert.Equal((200, site), (answer.Status, answer.Header("Site")));
    }

    private async Task ExchangeAsync(string key)
    {
        await gateway.Sites[0].Replicated.DeliverAsync(gateway.Sites[1].Grains, key);
        await gateway.Sites[1].Replicated.DeliverAsync(gateway.Sites[0].Grains, key);
    }

    private Task<Answer> Send(string method, string path, string? json = null, params string[] headers) =>
        Answer.SendAsync(testing.Gateway.Public, method, path, json, headers);

    public sealed class WithTestRoutes(ShopGateway shop) : IAsyncLifetime
    {
        internal RunningGateway Gateway { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Gateway = await RunningGateway.StartAsync(shop.Sites, null, "Testing:Enabled=true");
            await Gateway.WaitForSitesAsync();
        }

        public ValueTask DisposeAsync() => Gateway.DisposeAsync();
    }
}
