using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>A world as its users meet it: shop, keys, faults, and the document that says what runs where.</summary>
/// <remarks>Gateways, silos and launcher do all this alike, whatever servers are behind them.</remarks>
[Collection(EmbeddedWorldTests.Name)]
public sealed class ContractTests(EmbeddedWorld world) : WorldTests(world)
{
    [Fact]
    public async Task Shop_ThroughBothGateways_ServesEitherSiteAndSaysWhich()
    {
        foreach (var gateway in World.Access.Addresses.Gateways)
            foreach (var site in World.Access.Addresses.Sites)
            {
                var path = $"{gateway.Value}/shop/products/contract-{gateway.Key}-{site}";
                await EventuallyAsync($"site {site} to answer {path}", async () =>
                {
                    using var put = new HttpRequestMessage(HttpMethod.Put, path)
                    {
                        Content = new StringContent(
                            """{"name": "Cup", "priceCents": 900}""", System.Text.Encoding.UTF8, "application/json"),
                    };
                    put.Headers.Add("Prefer-Site", site);
                    using var answer = await World.Access.Http.SendAsync(put);
                    // A silo's first call of a kind may time out; the other site then answers, or none does.
                    if (answer.StatusCode != HttpStatusCode.OK || answer.Headers.GetValues("Site").Single() != site)
                        return $"{answer.StatusCode}: {await answer.Content.ReadAsStringAsync()}";

                    Assert.Equal(site == gateway.Key ? "home" : "preferred", Reason(answer, site == gateway.Key));
                    Assert.NotEmpty(answer.Headers.GetValues("Session").Single());
                    return null;
                });
            }
    }

    [Fact]
    public async Task Shop_BadRequest_NamesTheFieldAndChangesNothing()
    {
        var gateway = World.Access.Addresses.Gateways["a"];
        using var answer = await World.Access.SendAsync(
            HttpMethod.Put, $"{gateway}/shop/products/bad", new JsonObject { ["name"] = "Cup", ["priceCents"] = -1 });
        var problem = await ProblemAsync(answer, HttpStatusCode.BadRequest);
        using var get = await World.Access.SendAsync(HttpMethod.Get, $"{gateway}/shop/products/bad");

        Assert.Equal("priceCents", (string?)problem["field"]);
        Assert.Equal(HttpStatusCode.NotFound, get.StatusCode);
    }

    [Fact]
    public async Task OperatingEndpoints_WithoutTheKey_AreClosed()
    {
        var closed = World.Access.World.Gateways.SelectMany(
            g => new[] { $"{g.OperationsUrl}/", $"{g.OperationsUrl}/admin/world", $"{g.OperationsUrl}/admin/faults" })
            .Concat(World.Access.World.Sites.Select(s => s.Dashboard!))
            .Concat(World.Access.World.Silos.SelectMany(
                s => new[] { $"{s.OperationsUrl}/dashboard/", $"{s.OperationsUrl}/faults/connections" }))
            .Concat([$"{World.Access.Control}/world", $"{World.Access.Control}/faults"]);

        foreach (var address in closed)
        {
            using var without = await World.Access.SendAsync(HttpMethod.Get, address);
            using var with = await World.Access.SendAsync(HttpMethod.Get, address, withKey: true);
            Assert.True(without.StatusCode == HttpStatusCode.Unauthorized, $"{address} answers {without.StatusCode} without the key");
            Assert.True(with.StatusCode != HttpStatusCode.Unauthorized, $"{address} does not take the key");
        }
    }

    [Fact]
    public async Task EveryHost_Health_IsOpenAndMetricsArePublished()
    {
        foreach (var process in World.Access.World.Silos.Concat(World.Access.World.Gateways))
        {
            using var health = await World.Access.SendAsync(HttpMethod.Get, $"{process.OperationsUrl}/healthz");
            using var metrics = await World.Access.SendAsync(HttpMethod.Get, $"{process.OperationsUrl}/metrics");
            Assert.Equal(HttpStatusCode.OK, health.StatusCode);
            Assert.Contains("# TYPE", await metrics.Content.ReadAsStringAsync());
        }
    }

    [Theory]
    [InlineData("""{"kind": "explode", "target": "a-1"}""", "kind")]
    [InlineData("""{"kind": "pause", "target": "a-99"}""", "target")]
    [InlineData("""{"kind": "pause", "target": "a-1", "durationSeconds": 0}""", "durationSeconds")]
    [InlineData("""{"kind": "pause", "target": "a-1", "durationSeconds": "soon"}""", "durationSeconds")]
    [InlineData("""{"kind": "delay", "target": "link:a-b", "delayMilliseconds": -1}""", "delayMilliseconds")]
    public async Task Fault_IsNotLegal_NamesTheFieldAndHarmsNobody(string body, string field)
    {
        foreach (var address in (string[])[$"{World.Access.Addresses.Admins["a"]}/admin/faults", $"{World.Access.Control}/faults"])
        {
            var before = await World.Access.FaultsAsync();
            using var answer = await World.Access.SendAsync(HttpMethod.Post, address, (JsonObject)JsonNode.Parse(body)!, withKey: true);
            Assert.Equal(field, (string?)(await ProblemAsync(answer, HttpStatusCode.BadRequest))["field"]);
            Assert.Equal(before.Count, (await World.Access.FaultsAsync()).Count);
        }
    }

    [Fact]
    public async Task Fault_ThatDoesNotExist_CannotBeEnded()
    {
        using var answer = await World.Access.SendAsync(HttpMethod.Delete, $"{World.Access.Control}/faults/f-none", withKey: true);
        Assert.Equal("not-found", (string?)(await ProblemAsync(answer, HttpStatusCode.NotFound))["type"]);
    }

    [Fact]
    public async Task Pause_ItsTimeIsOver_EndsByItself()
    {
        var store = (await World.Access.Admin.GetWorldAsync(default)).Stores.First(s => s.Name == "store-b");
        await World.Access.Clients.InjectAsync(
            new FaultRequest { Kind = FaultKinds.Pause, Target = store.Name, DurationSeconds = 600 },
            TestContext.Current.CancellationToken);
        await Until.HoldsAsync("the store to be stopped", () => Task.FromResult(Until.IsStopped(store.Pid!.Value) ? null : "it runs"));
        await World.Access.HealAsync(store.Name);

        var fault = await World.Access.Clients.InjectAsync(
            new FaultRequest { Kind = FaultKinds.Pause, Target = store.Name, DurationSeconds = 2 }, TestContext.Current.CancellationToken);
        await Until.HoldsAsync("the pause to end by itself", async () =>
            (await World.Access.FaultsAsync()).Single(f => f.Id == fault.Id).State is var state && state == "expired"
            && !Until.IsStopped(store.Pid!.Value)
                ? null : $"the fault is {state}");
    }

    [Fact]
    public async Task Link_IsCutOneWay_OnlyThatSitesSilosAreToldAndBothHealAtItsEnd()
    {
        FaultStatus fault = null!;
        // One silo that misses the command's timeout fails the whole command.
        await Until.HoldsAsync("the link to be cut", async () =>
        {
            fault = await World.Access.Clients.InjectAsync(
                new FaultRequest { Kind = FaultKinds.Cut, Target = "link:a>b", DurationSeconds = 600 },
                TestContext.Current.CancellationToken);
            return null;
        });
        Assert.Equal(["a-1", "a-2", "a-3"], fault.Processes);
        await Until.HoldsAsync("site a's silos to be told", async () =>
            (await LinksAsync("a")).FirstOrDefault(l => !l.Contains("\"cut\":true", StringComparison.Ordinal)));
        await Until.HoldsAsync("site b's silos to say that they are not", async () =>
            (await LinksAsync("b")).FirstOrDefault(l => l.Contains("\"cut\":true", StringComparison.Ordinal)));

        await World.Access.HealAsync(fault.Target);
        await Until.HoldsAsync("the link to be open again", async () =>
            (await LinksAsync("a")).FirstOrDefault(l => l.Contains("\"cut\":true", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task SecondLauncher_OnTheSameFolder_IsRefusedAndHarmsNothing()
    {
        World.Require();
        await using var second = LauncherProcess.Start(World.Launcher.Data, "--profile", World.Profile);

        Assert.Equal(1, await second.ExitAsync(LastResort.Limit));
        await second.EventAsync(
            "the refusal", e => (string?)e["event"] == "failed"
            && ((string)e["message"]!).Contains("another launcher", StringComparison.Ordinal), LastResort.Limit);
        Assert.All((await World.Access.Admin.GetWorldAsync(TestContext.Current.CancellationToken)).Gateways,
            g => Assert.Equal(WorldStatus.Up, g.Status));
    }

    private async Task<string[]> LinksAsync(
        string site) => await Task.WhenAll(World.Access.World.Silos.Where(s => s.Site == site).Select(async silo =>
    {
        using var answer = await World.Access.SendAsync(HttpMethod.Get, $"{silo.OperationsUrl}/faults/site-link", withKey: true);
        return $"{silo.Name}: {await answer.Content.ReadAsStringAsync()}";
    }));

    private static string Reason(HttpResponseMessage answer, bool isHome)
    {
        var reason = answer.Headers.GetValues("Site-Reason").Single();
        // Preferring the local site is the same as no preference.
        return isHome && reason == "preferred" ? "home" : reason;
    }

    private static async Task<JsonObject> ProblemAsync(HttpResponseMessage answer, HttpStatusCode status)
    {
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.StatusCode == status, $"answers {answer.StatusCode}: {text}");
        Assert.Equal("application/problem+json", answer.Content.Headers.ContentType?.MediaType);
        return (JsonObject)JsonNode.Parse(text)!;
    }
}
