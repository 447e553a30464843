using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>A second world on the machine: it has everything to itself, keeps what it was given, and forgets what was emptied.</summary>
[Collection(EmbeddedWorldTests.Name)]
public sealed class SmallWorldTests(EmbeddedWorld neighbour, SmallWorld world) : IClassFixture<SmallWorld>
{
    [Fact]
    public async Task TwoWorlds_DifferentFolders_ShareNeitherPortsNorDataNorKeys()
    {
        await SendAsync("a", HttpMethod.Put, "/shop/products/lonely", new() { ["name"] = "Only here", ["priceCents"] = 1 });
        var here = await world.Access.CallAtAsync("a", GatewayCall.Get("/shop/products/lonely"));
        var there = await neighbour.Access.CallAtAsync("a", GatewayCall.Get("/shop/products/lonely"));
        using var foreign = await world.Access.SendAsync(HttpMethod.Get, $"{neighbour.Access.Control}/world", withKey: true);

        Assert.Equal("Only here", (string?)here.Body?["name"]);
        Assert.Equal(404, there.Status);
        Assert.Equal(HttpStatusCode.Unauthorized, foreign.StatusCode);
        Assert.Empty(Ports(world.Access).Intersect(Ports(neighbour.Access)));
    }

    [Fact]
    public async Task World_IsStoppedAndStartedAgain_KeepsItsDataItsKeyAndItsAddresses()
    {
        var (gateways, key) = (world.Access.Addresses.Gateways, world.Access.Key);
        await KeptProducts.WriteAsync(world.Access);

        await world.RestartAsync();

        await KeptProducts.RequireAsync(world.Access);
        Assert.Equal(key, world.Access.Key);
        Assert.Equal(gateways, world.Access.Addresses.Gateways);
    }

    /// <summary>G3, O1: carts that were ordered are empty from then on.</summary>
    [Fact]
    public async Task Carts_AfterCheckout_AreForgottenInBothSites()
    {
        const int Carts = 12;
        var (before, began) = (0L, DateTimeOffset.UtcNow);
        await Until.HoldsAsync("both sites to have what earlier tests wrote, and to have forgotten what they emptied", async () =>
        {
            var sites = await GrainsAsync(began);
            before = sites[0].Grains;
            return before >= 0 && sites.All(s => (s.Grains, s.Tombstones) == (before, 0)) ? null : string.Join(", ", sites);
        });
        await SendAsync("a", HttpMethod.Put, "/shop/stock/tea", new() { ["onHand"] = 1_000 });
        for (var i = 0; i < Carts; i++)
        {
            var site = i % 2 == 0 ? "a" : "b";
            await SendAsync(site, HttpMethod.Post, $"/shop/carts/cart-{i}/items", new() { ["sku"] = "tea", ["quantity"] = 1 });
            await SendAsync(site, HttpMethod.Post, "/shop/orders", new() { ["orderId"] = $"order-{i}", ["cart"] = $"cart-{i}" });
        }

        await SendAsync("a", HttpMethod.Post, "/shop/carts/kept/items", new() { ["sku"] = "tea", ["quantity"] = 2 });

        var written = DateTimeOffset.UtcNow;
        await Until.HoldsAsync("both sites to have one cart more, and to have forgotten those that were ordered", async () =>
        {
            var sites = await GrainsAsync(written);
            return sites.All(s => (s.Grains, s.Tombstones) == (before + 1, 0)) ? null : string.Join(", ", sites);
        });
    }

    /// <summary>G2, S1: the grains of the tutorial, called at the silos of both sites as its reader calls them.</summary>
    [Fact]
    public async Task Tutorial_CalledInBothSites_VotesAddUpAndNoSeatIsSoldTwice()
    {
        var (a, b) = (SiloOf("a"), SiloOf("b"));

        Assert.Equal(1, await PostAsync($"{a}/votes/tea/ann"));
        await PostAsync($"{b}/votes/tea/bob");
        Assert.Equal(98, await PostAsync($"{a}/seats/hall/ann?count=2"));
        Assert.Equal(95, await PostAsync($"{b}/seats/hall/bob?count=3"));
        Assert.Equal(98, await PostAsync($"{a}/seats/hall/ann?count=2"));

        await Until.HoldsAsync("both votes to be known in site a", async () =>
            await PostAsync($"{a}/votes/tea/ann") is var votes && votes == 2 ? null : $"{votes}");
    }

    private string SiloOf(string site) => world.Access.World.Silos.Single(s => s.Site == site).OperationsUrl!;

    /// <summary>Retries until it is answered, as a caller would: each request has an id.</summary>
    private async Task<long> PostAsync(string url)
    {
        var answer = 0L;
        await Until.HoldsAsync($"an answer from {url}", async () =>
        {
            using var response = await world.Access.SendAsync(HttpMethod.Post, url, withKey: false);
            var text = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
            return response.IsSuccessStatusCode && long.TryParse(text, CultureInfo.InvariantCulture, out answer)
                ? null : $"{response.StatusCode} {text}";
        });
        return answer;
    }

    /// <summary>Each site's count; -1 if it has not been refreshed since the given time.</summary>
    private async Task<IReadOnlyList<(SiteId Site, long Grains, long Tombstones)>> GrainsAsync(DateTimeOffset since) =>
        [.. (await world.Access.Admin.GetReplicationAsync(TestContext.Current.CancellationToken)).Sites
            .Select(s => s.Report is { } report && report.At > since
                ? (s.Site, report.Store.Grains, report.Tombstones.Grains) : (s.Site, -1L, -1L))];

    private async Task SendAsync(string site, HttpMethod method, string path, JsonObject body)
    {
        // Retries with the same key, as a caller would: a silo's first call of a kind may time out.
        var answer = await world.Access.CallAsync(
            site, GatewayCall.Write(method, path, body, $"{Guid.NewGuid():N}"), TestContext.Current.CancellationToken);
        Assert.True(answer.IsSuccess, $"{method} {path}: {answer.Status} {answer.Body}");
    }

    private static IEnumerable<int> Ports(WorldAccess access) =>
        access.World.Silos.Concat(access.World.Gateways).Concat(access.World.Stores)
            .SelectMany(p => new[] { p.Endpoint, p.OperationsUrl }).OfType<string>().Append(access.Control)
            .Select(a => int.Parse(a[(a.LastIndexOf(':') + 1)..], CultureInfo.InvariantCulture));
}
