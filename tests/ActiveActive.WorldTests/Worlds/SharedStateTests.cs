using System.Net;
using System.Text.Json.Nodes;
using ActiveActive.LocalWorld.Demo.Steps;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;
using static ActiveActive.WorldTests.Harness.ResponseHeaders;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>G1, G2, G3, G6, S5: what callers see of state that both sites write, through gateways, silos, stores and hubs.</summary>
public abstract class SharedStateTests(WorldFixture world) : WorldTests(world)
{
    private readonly string _key = $"shared-{Guid.NewGuid():N}";

    [Fact]
    public async Task SetAndCounter_WrittenInBothSites_BecomeTheSame()
    {
        var (set, counter) = ($"/test/replicated/set/{_key}", $"/test/replicated/counter/{_key}");
        for (var i = 0; i < 5; i++)
        {
            await WriteAsync("a", HttpMethod.Post, set, new() { ["add"] = $"a{i}" });
            await WriteAsync("b", HttpMethod.Post, set, new() { ["add"] = $"b{i}" });
            await WriteAsync("a", HttpMethod.Post, counter, new() { ["delta"] = 10 });
            await WriteAsync("b", HttpMethod.Post, counter, new() { ["delta"] = -1 });
        }

        await EverywhereAsync(set, a => a["items"]!.AsArray().Count == 10);
        await WriteAsync("b", HttpMethod.Post, set, new() { ["remove"] = "a0" });
        await EverywhereAsync(set, a => a["items"]!.AsArray().Count == 9);
        await EverywhereAsync(counter, a => (long)a["value"]! == 45);
    }

    [Fact]
    public async Task Product_FieldsChangedInDifferentSites_AreBothThere()
    {
        var product = $"/shop/products/{_key}";
        await WriteAsync("a", HttpMethod.Put, product, new() { ["name"] = "Tea", ["priceCents"] = 250 });
        await EverywhereAsync(product, p => (string?)p["name"] == "Tea");

        // Apart, so that neither write can have seen the other.
        foreach (var (kind, target) in new[] { (FaultKinds.Cut, "link:a-b"), (FaultKinds.Pause, "hub-a"), (FaultKinds.Pause, "hub-b") })
            await World.Access.Clients.InjectAsync(
                new FaultRequest { Kind = kind, Target = target, DurationSeconds = 120 }, TestContext.Current.CancellationToken);
        await WriteAsync("a", HttpMethod.Put, product, new() { ["name"] = "Green tea", ["priceCents"] = 250 });
        await WriteAsync("b", HttpMethod.Put, product, new() { ["name"] = "Tea", ["priceCents"] = 300 });
        await World.Access.HealAsync();

        await EverywhereAsync(product, p => ((string?)p["name"], (long)p["priceCents"]!) is ("Green tea", 300));
    }

    /// <summary>G6.</summary>
    [Fact]
    public Task Product_RenamedInBothSitesWhileTheyAreApart_IsAConflictOnRecordAndTheLostNameComesBack() =>
        World.TourAsync(new ConflictStep("a", "b"));

    [Fact]
    public async Task Order_WhileTheOtherSiteAdds_TakesExactlyWhatItSaw()
    {
        var cart = $"/shop/carts/{_key}";
        await WriteAsync("a", HttpMethod.Put, $"/shop/stock/{_key}", new() { ["onHand"] = 100 }, isOwned: true);
        await WriteAsync("a", HttpMethod.Post, $"{cart}/items", new() { ["sku"] = _key, ["quantity"] = 2 });

        var adding = Enumerable.Range(0, 20).Select(
            _ => WriteAsync("b", HttpMethod.Post, $"{cart}/items", new() { ["sku"] = _key, ["quantity"] = 1 })).ToArray();
        var order = await WriteAsync("a", HttpMethod.Post, "/shop/orders", new() { ["orderId"] = _key, ["cart"] = _key }, isOwned: true);
        await Task.WhenAll(adding);

        var ordered = (long)order["lines"]![0]!["quantity"]!;
        Assert.InRange(ordered, 2, 22);
        await EverywhereAsync(cart, c => c["items"]!.AsArray().Sum(i => (long)i!["quantity"]!) == 22 - ordered);
    }

    /// <summary>The hub of one site is away meanwhile: the outbox needs none (S18).</summary>
    [Fact]
    public async Task Orders_OfBothSites_CountOnceAmongTheBestSellersOfEach()
    {
        await WriteAsync("a", HttpMethod.Put, $"/shop/stock/{_key}", new() { ["onHand"] = 1_000_000 }, isOwned: true);
        await World.Access.Clients.InjectAsync(
            new FaultRequest { Kind = FaultKinds.Kill, Target = "hub-a", DurationSeconds = 120 }, TestContext.Current.CancellationToken);
        foreach (var (site, quantity) in new[] { ("a", 300_000), ("b", 400_000) })
        {
            var id = $"{_key}-{site}";
            await WriteAsync(site, HttpMethod.Post, $"/shop/carts/{id}/items", new() { ["sku"] = _key, ["quantity"] = quantity });
            await WriteAsync(site, HttpMethod.Post, "/shop/orders", new() { ["orderId"] = id, ["cart"] = id }, isOwned: true);
        }

        await EverywhereAsync("/shop/bestsellers", IsCounted);
        await World.Access.HealAsync("hub-a");
        await WholeAsync();
        await EverywhereAsync("/shop/bestsellers", IsCounted);

        bool IsCounted(JsonNode best) => best["items"]!.AsArray().Any(p => (string?)p!["sku"] == _key && (long)p["sold"]! == 700_000);
    }

    protected async Task RetryWhileItsSiteIsLostAsync()
    {
        var counter = $"/test/replicated/counter/{_key}";
        await EverywhereAsync(counter, _ => true);
        var session = "";
        await EventuallyAsync("site b to take the first attempt", async () =>
        {
            using var first = await SendAsync("b", HttpMethod.Post, counter, new() { ["delta"] = 5 }, "b", _key, staysThere: true);
            session = Header(first, "Session");
            return (first.StatusCode, Header(first, "Site")) == (HttpStatusCode.OK, "b")
                ? null
                : $"{first.StatusCode} from {Header(first, "Site")}";
        });
        await World.Access.Clients.InjectAsync(
            new FaultRequest { Kind = FaultKinds.Kill, Target = "site:b", DurationSeconds = 120 }, TestContext.Current.CancellationToken);

        using var away = await SendAsync("a", HttpMethod.Post, counter, new() { ["delta"] = 5 }, null, _key, session);
        using var fresh = await SendAsync("a", HttpMethod.Post, counter, new() { ["delta"] = 1 }, "b", $"{_key}-fresh", session);
        await World.Access.HealAsync("site:b");

        Assert.Equal((HttpStatusCode.GatewayTimeout, "b", "pinned"), (away.StatusCode, Header(away, "Site"), Header(away, "Site-Reason")));
        Assert.Equal((HttpStatusCode.OK, "a", "failover"), (fresh.StatusCode, Header(fresh, "Site"), Header(fresh, "Site-Reason")));
        await EventuallyAsync("site b to take the retry", async () =>
        {
            using var back = await SendAsync("a", HttpMethod.Post, counter, new() { ["delta"] = 5 }, null, _key, session);
            return back.StatusCode == HttpStatusCode.OK && Header(back, "Site") == "b"
                ? null : $"{(int)back.StatusCode} from site {Header(back, "Site")}";
        });
        await EverywhereAsync(counter, c => (long)c["value"]! == 6);
        await WholeAsync();
    }

    /// <summary>Waits until both sites answer the same, and what is wanted.</summary>
    private Task EverywhereAsync(string path, Func<JsonNode, bool> wanted) => EventuallyAsync($"both sites to agree on {path}", async () =>
    {
        var answers = new List<string>();
        foreach (var site in World.Access.Addresses.Sites)
        {
            using var answer = await SendAsync("a", HttpMethod.Get, path, null, site);
            var text = await answer.Content.ReadAsStringAsync();
            if (!answer.IsSuccessStatusCode || Header(answer, "Site") != site || !wanted(JsonNode.Parse(text)!))
                return $"site {site}: {(int)answer.StatusCode} from {Header(answer, "Site")}: {text}";
            answers.Add(text);
        }

        return answers.Distinct(StringComparer.Ordinal).Count() == 1 ? null : string.Join(" and ", answers);
    });

    /// <summary>
    /// Writes through a site's gateway, and makes sure that this site took it, once; strong state is taken by whichever site owns it at the
    /// time.
    /// </summary>
    /// <remarks>Retries with the same key, as a caller would: a silo's first call of a kind may time out.</remarks>
    private async Task<JsonNode> WriteAsync(string site, HttpMethod method, string path, JsonObject body, bool isOwned = false)
    {
        var (key, written) = ($"{Guid.NewGuid():N}", (JsonNode?)null);
        await EventuallyAsync($"{method} {path} at {site}", async () =>
        {
            // Otherwise the other site would take the write when this site's store is slow.
            using var answer = await SendAsync(site, method, path, body, site, key, staysThere: !isOwned);
            var text = await answer.Content.ReadAsStringAsync();
            var instead = $"{(int)answer.StatusCode} from {Header(answer, "Site")}: {text}";
            if (IsToBeRepeated(answer.StatusCode)) return instead;
            Assert.True(answer.IsSuccessStatusCode && (isOwned || Header(answer, "Site") == site), $"{method} {path} at {site}: {instead}");
            written = JsonNode.Parse(text);
            return null;
        });
        return written!;
    }

    private async Task<HttpResponseMessage> SendAsync(
        string gateway, HttpMethod method, string path, JsonObject? body, string? prefer, string? key = null, string? session = null,
        bool staysThere = false)
    {
        using var request = new HttpRequestMessage(method, World.Access.Addresses.Gateways[gateway] + path);
        if (body is not null) request.Content = new StringContent(body.ToJsonString(), System.Text.Encoding.UTF8, "application/json");
        if (prefer is not null) request.Headers.Add("Prefer-Site", prefer);
        if (key is not null) request.Headers.Add("Idempotency-Key", key);
        if (session is not null) request.Headers.Add("Session", session);
        if (staysThere) request.Headers.Add("Allow-Duplicate", "false");
        return await World.Access.Http.SendAsync(request, TestContext.Current.CancellationToken);
    }
}

[Collection(EmbeddedWorldTests.Name)]
public sealed class EmbeddedSharedStateTests(EmbeddedWorld world) : SharedStateTests(world);

[Collection(ServicesWorldTests.Name)]
public sealed class ServicesSharedStateTests(ServicesWorld world) : SharedStateTests(world)
{
    /// <remarks>What a gateway and a silo do about it is the same on both profiles.</remarks>
    [Fact]
    public Task Retry_WhileItsSiteIsLost_IsUnknownAndCountsOnceWhenItIsBack() => RetryWhileItsSiteIsLostAsync();
}
