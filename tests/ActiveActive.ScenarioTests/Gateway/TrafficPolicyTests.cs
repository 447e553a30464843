using ActiveActive.Arbitration;
using ActiveActive.Tests.Strong;

namespace ActiveActive.Tests.Gateway;

/// <summary>Rules of the traffic policy as operators write them, and what callers notice of them.</summary>
[Collection<OnShopGateway>]
public sealed class TrafficPolicyTests(ShopGateway shop)
{
    private const string Rules = """
        {"rules":[
          {"name":"acme-in-b","match":{"tenant":"acme"},"site":"b"},
          {"name":"freeze","match":{"grain":"shop.product-views"},"forbid":"writes"},
          {"name":"near","match":{"networks":["127.0.0.0/8"],"route":"/shop/products"},"site":"B"}]}
        """;

    [Fact]
    public async Task Rules_InForce_SendCallsAndForbidWrites()
    {
        await using var gateway = await StartAsync();
        Assert.Equal(200, (await Answer.SendAsync(gateway.Admin, "PUT", "/admin/traffic", Rules)).Status);

        var acme = await Answer.SendAsync(gateway.Public, "GET", "/shop/carts/ann", null, "Tenant: ACME");
        var other = await Answer.SendAsync(gateway.Public, "GET", "/shop/carts/ann", null, "Tenant: umbrella");
        var near = await Answer.SendAsync(gateway.Public, "GET", "/shop/products/none");
        var refused = await Answer.SendAsync(gateway.Public, "POST", "/shop/products/tea/views");

        Assert.Equal(("b", "policy"), (acme.Header("Site"), acme.Header("Site-Reason")));
        Assert.Equal(("a", "home"), (other.Header("Site"), other.Header("Site-Reason")));
        Assert.Equal(("b", "policy"), (near.Header("Site"), near.Header("Site-Reason")));
        Assert.Equal((403, "writes-forbidden", "not-applied"), (refused.Status, refused.Text("type"), refused.Text("outcome")));
        Assert.Equal(200, (await Answer.SendAsync(gateway.Public, "GET", "/shop/products/tea/views")).Status);
        // The callers of drills have the same rules.
        Assert.NotEqual(500, (await Answer.SendAsync(gateway.Admin, "GET", "/test/strong/tea")).Status);
    }

    [Theory]
    [InlineData("""{"rules":[{"name":"x","site":"z"}]}""", "rules[0].site")]
    [InlineData("""{"rules":[{"name":"x","site":"a"},{"name":"X","site":"a"}]}""", "rules[1].name")]
    [InlineData("""{"rules":[{"name":"x","site":"a","math":{}}]}""", "rules[0].math")]
    [InlineData("""{"rules":[{"name":"x","site":"a","match":{"networks":["10.0.0/x"]}}]}""", "rules[0].match.networks[0]")]
    [InlineData("""{"rules":[{"name":"x","site":"a","match":{"percentTo":"all"}}]}""", "rules[0].match.percentTo")]
    [InlineData("""{"rules":[{"name":"x","site":"a","match":{"key":"k","keyTo":"m"}}]}""", "rules[0].match.key")]
    [InlineData("""{"rules":[{"name":"x","forbid":"reads"}]}""", "rules[0].forbid")]
    [InlineData("""{"rules":{}}""", "rules")]
    [InlineData("""{"rules":[{"site":"a"}]}""", "rules[0]")]
    [InlineData("""{"rules":[{"name":"x","site":"b","only":true}],"drained":["b"]}""", "rules[0].site")]
    public async Task Rule_ThatCannotWork_IsRefusedWholeWithItsField(string body, string field)
    {
        foreach (var (method, path) in new[] { ("PUT", "/admin/traffic"), ("POST", "/admin/traffic/check") })
        {
            var answer = await Answer.SendAsync(shop.Running.Admin, method, path, body);

            Assert.Equal((400, field), (answer.Status, answer.Text("field")));
        }

        Assert.Empty(shop.Running.Traffic.Policy.Rules);
    }

    [Fact]
    public async Task Policy_AsShown_CanBePutAgainAndASecondEditorIsTold()
    {
        await using var gateway = await StartAsync();
        await Answer.SendAsync(gateway.Admin, "PUT", "/admin/traffic", Rules);
        var shown = (await Answer.SendAsync(gateway.Admin, "GET", "/admin/traffic")).Body.GetProperty("policy").GetRawText();

        var first = await Answer.SendAsync(
            gateway.Admin, "PUT", "/admin/traffic", shown.Replace("\"b\"", "\"a\"", StringComparison.Ordinal));
        var second = await Answer.SendAsync(gateway.Admin, "PUT", "/admin/traffic", shown);

        Assert.Equal((200, 409), (first.Status, second.Status));
        Assert.Contains("read it again", second.Text("detail"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Explain_OfACall_NamesSiteRuleAndWhatDoesNotHold()
    {
        await using var gateway = await StartAsync();
        await Answer.SendAsync(gateway.Admin, "PUT", "/admin/traffic", Rules);

        var acme = (await ExplainAsync("""{"grain":"shop.cart","key":"ann","headers":{"tenant":"acme"}}""")).Body;
        var views = (await ExplainAsync("""{"grain":"shop.product-views","key":"tea","write":true}""")).Body;
        var stock = (await ExplainAsync("""{"grain":"shop.stock","key":"tea","headers":{"tenant":"acme"}}""")).Body;

        Assert.Equal(("b", "policy", "acme-in-b"),
            (acme.GetProperty("site").GetString(), acme.GetProperty("reason").GetString(), acme.GetProperty("rule").GetString()));
        Assert.Contains("forbids", views.GetProperty("because").GetString(), StringComparison.Ordinal);
        Assert.Equal(["acme-in-b tenant"], views.GetProperty("passedOver").EnumerateArray()
            .Select(r => $"{r.GetProperty("rule")} {r.GetProperty("condition")}"));
        Assert.NotNull(stock.GetProperty("site").GetString());
        Assert.Equal(400, (await ExplainAsync("""{"grain":"shop.cart","key":"ann","address":"here"}""")).Status);

        Task<Answer> ExplainAsync(string body) => Answer.SendAsync(gateway.Admin, "POST", "/admin/traffic/explain", body);
    }

    /// <summary>Two gateways that do not know each other route alike, because they ask the same arbiter.</summary>
    [Fact]
    public async Task Policy_AtTheArbiter_IsFollowedAndSurvivesItsLoss()
    {
        var arbiter = new CuttableArbiter(new VolatileArbiter());
        await using ShopSite one = new("a", arbiter), two = new("b", arbiter);
        await Task.WhenAll(one.StartAsync(), two.StartAsync());
        await using var a = await RunningGateway.StartAsync([one, two]);
        await using var b = await RunningGateway.StartAsync([two, one]);
        await Task.WhenAll(a.WaitForSitesAsync(), b.WaitForSitesAsync());

        await Answer.SendAsync(a.Admin, "PUT", "/admin/traffic", Rules);
        await b.WaitForTrafficAsync("waiting for the rules at b", s => s.Policy.Rules.Length == 3);
        await Answer.SendAsync(b.Admin, "POST", "/admin/sites/a/drain");
        var late = await Answer.SendAsync(
            a.Admin, "PUT", "/admin/traffic", """{"version":{"counter":1,"origin":"gateway-a"},"rules":[]}""");
        Assert.Equal(409, late.Status); // also when a has not heard of the drain yet
        await a.WaitForTrafficAsync("waiting for the drain at a", s => s.Policy.Drained.Count == 1);
        await TroubleAsync(a, trouble => trouble.Length == 0);

        arbiter.IsCut = true;
        var undrained = await Answer.SendAsync(a.Admin, "POST", "/admin/sites/a/undrain");
        Assert.Equal(200, undrained.Status);
        await TroubleAsync(a, trouble => trouble.Contains("arbiter", StringComparison.Ordinal));
        Assert.Single(b.Traffic.Policy.Drained);
        arbiter.IsCut = false;

        await b.WaitForTrafficAsync("waiting for what was changed meanwhile", s => s.Policy.Drained.Count == 0);
        Assert.Equal(a.Traffic.Policy.Version, b.Traffic.Policy.Version);
    }

    /// <summary>Waits for the wanted arbiter status: after one slow silo reply, a gateway reports trouble until its next poll.</summary>
    private static async Task TroubleAsync(RunningGateway gateway, Func<string, bool> wanted) => await Until.AnswerAsync(
        "the gateway's view of the arbiter",
        async () => (await Answer.SendAsync(gateway.Admin, "GET", "/admin/traffic")).Text("arbiterTrouble") ?? "", wanted);

    private async Task<RunningGateway> StartAsync()
    {
        var gateway = await RunningGateway.StartAsync(shop.Sites);
        await gateway.WaitForSitesAsync();
        return gateway;
    }
}
