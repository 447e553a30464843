using System.Net;
using System.Text.Json.Nodes;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;
using static ActiveActive.WorldTests.Harness.ResponseHeaders;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>T3: a client that returns its session token reads its own writes at either site.</summary>
/// <remarks>Gateways and silos do it, whatever servers are behind them.</remarks>
[Collection(ServicesWorldTests.Name)]
public sealed class SessionTests(ServicesWorld world) : WorldTests(world)
{
    private readonly string _run = $"{Guid.NewGuid():N}";

    /// <summary>It alternates writes between the sites, and is told when each has something that the other lacks.</summary>
    [Fact]
    public async Task Session_WritesHereAndReadsThere_SeesEachOfItsWritesOrIsTold()
    {
        var (session, complete) = ("", 0);
        for (var i = 1; i <= 40; i++)
        {
            var (here, there) = i % 2 == 0 ? ("a", "b") : ("b", "a");
            (_, session, _) = await CallAsync(here, HttpMethod.Post, $"{_run}", session, new() { ["add"] = $"{i}" });
            var (items, next, answer) = await CallAsync(there, HttpMethod.Get, $"{_run}", session);
            session = next;

            if (items.Count == i) complete++;
            else Assert.NotEqual("", Header(answer, "Session-Behind"));
            Assert.InRange(session.Length, 24, 500);
        }

        Assert.InRange(complete, 1, 40);
    }

    /// <summary>Replication is cut: the call goes to the site that has the write, or reports how stale its answer is.</summary>
    [Fact]
    public async Task Session_SitesDoNotHearOfEachOther_IsForwardedOrTold()
    {
        var (_, session, _) = await CallAsync("a", HttpMethod.Post, $"{_run}", "", new() { ["add"] = "before" });
        await EventuallyAsync("the other site to have it", async () =>
            (await CallAsync("b", HttpMethod.Get, $"{_run}", "")).Items.Count == 1 ? null : "not yet");
        await PauseAsync("hub-a");
        (_, session, _) = await CallAsync("a", HttpMethod.Post, $"{_run}", session, new() { ["add"] = "now" });

        var forwarded = await CallAsync("b", HttpMethod.Get, $"{_run}", session);
        var told = await CallAsync("b", HttpMethod.Get, $"{_run}", session, null, "When-Behind: answer");
        var stranger = await CallAsync("b", HttpMethod.Get, $"{_run}", "");
        await World.Access.HealAsync();

        Assert.Equal((2, "a session"),
            (forwarded.Items.Count, $"{Header(forwarded.Answer, "Site")} {Header(forwarded.Answer, "Site-Reason")}"));
        Assert.Equal((1, "b"), (told.Items.Count, Header(told.Answer, "Site")));
        Assert.InRange(int.Parse(Header(told.Answer, "Session-Behind"), System.Globalization.CultureInfo.InvariantCulture), 1, 600_000);
        Assert.Equal((1, ""), (stranger.Items.Count, Header(stranger.Answer, "Session-Behind")));
    }

    /// <summary>
    /// The owning site takes the order, while the shopper reads the cart at the local site. Replication is cut, so the cart cannot be
    /// emptied from the other site.
    /// </summary>
    /// <remarks>Through both gateways in turn: one site may own everything, when the other was lost before.</remarks>
    [Fact]
    public async Task Order_TakenByTheOtherSite_EmptiesTheCartWhereItsShopperIs()
    {
        await SendAsync("a", HttpMethod.Put, $"/shop/stock/{_run}", new() { ["onHand"] = 1000 });
        await PauseAsync("hub-a");
        await PauseAsync("hub-b");
        var (home, takenBy) = ("b", "b");
        for (var i = 0; takenBy == home; i++)
        {
            home = i % 2 == 0 ? "a" : "b";
            await SendAsync(home, HttpMethod.Post, $"/shop/carts/{_run}-{i}/items", new() { ["sku"] = _run, ["quantity"] = 1 });
            var order = new JsonObject { ["orderId"] = $"{_run}-{i}", ["cart"] = $"{_run}-{i}" };
            takenBy = Header((await SendAsync(home, HttpMethod.Post, "/shop/orders", order)).Answer, "Site");

            var (cart, answer) = await SendAsync(home, HttpMethod.Get, $"/shop/carts/{_run}-{i}");
            Assert.Equal((home, "[]"), (Header(answer, "Site"), cart["items"]!.ToJsonString()));
        }

        await World.Access.HealAsync();
    }

    /// <summary>Max-Staleness: if a site may be too stale, the read is forwarded, refused, or marked as stale.</summary>
    [Fact]
    public async Task MaxStaleness_SitesDoNotHearOfEachOther_IsForwardedRefusedOrTold()
    {
        await CallAsync("a", HttpMethod.Post, _run, "", new() { ["add"] = "before" });
        await EventuallyAsync("the other site to have it", async () =>
            (await CallAsync("b", HttpMethod.Get, _run, "")).Items.Count == 1 ? null : "not yet");
        await ServedAsync("b", items: 1, "Max-Staleness: 2000");
        await PauseAsync("hub-a");
        await CallAsync("a", HttpMethod.Post, _run, "", new() { ["add"] = "in a" });

        await ServedAsync("a", items: 2, "Max-Staleness: 0");
        await PauseAsync("hub-b");
        await CallAsync("b", HttpMethod.Post, _run, "", new() { ["add"] = "in b" });
        var (status, _, problem) = await AskAsync("Max-Staleness: 0");
        var told = await CallAsync("b", HttpMethod.Get, _run, "", null, "Max-Staleness: 0", "When-Behind: answer");
        await World.Access.HealAsync();

        Assert.Equal((HttpStatusCode.ServiceUnavailable, "site-unavailable"), (status, (string?)problem["type"]));
        Assert.Equal((2, "b"), (told.Items.Count, Header(told.Answer, "Site")));
        Assert.InRange(int.Parse(Header(told.Answer, "Session-Behind"), System.Globalization.CultureInfo.InvariantCulture), 1, 86_400_000);
    }

    /// <summary>
    /// Waits until a bounded read through site b is served by a site. On a busy machine the sites do not always say in time what they have;
    /// a read that is answered is never too old.
    /// </summary>
    private Task ServedAsync(string site, int items, string header) => EventuallyAsync($"site {site} to answer", async () =>
    {
        var (status, by, answer) = await AskAsync(header);
        if (status != HttpStatusCode.OK) return $"{status}";
        Assert.Equal(items, answer["items"]!.AsArray().Count);
        return by == site ? null : $"site {by} did";
    });

    private async Task PauseAsync(string hub) => await World.Access.Clients.InjectAsync(
        new FaultRequest { Kind = FaultKinds.Pause, Target = hub, DurationSeconds = 600 }, TestContext.Current.CancellationToken);

    private async Task<(HttpStatusCode Status, string Site, JsonNode Answer)> AskAsync(string header)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{World.Access.Addresses.Gateways["b"]}/test/replicated/set/{_run}");
        request.Headers.Add(header.Split(": ")[0], header.Split(": ")[1]);
        using var answer = await World.Access.Http.SendAsync(request, TestContext.Current.CancellationToken);
        return (answer.StatusCode, Header(answer, "Site"),
            JsonNode.Parse(await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken))!);
    }

    private async Task<(JsonArray Items, string Session, HttpResponseMessage Answer)> CallAsync(
        string gateway, HttpMethod method, string key, string session, JsonObject? body = null, params string[] headers)
    {
        if (session.Length > 0) headers = [.. headers, $"Session: {session}"];
        if (body is not null) headers = [.. headers, $"Prefer-Site: {gateway}", "Allow-Duplicate: false"];
        var (content, answer) = await SendAsync(gateway, method, $"/test/replicated/set/{key}", body, headers);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        return (content["items"]!.AsArray(), Header(answer, "Session"), answer);
    }

    private async Task<(JsonNode Content, HttpResponseMessage Answer)> SendAsync(
        string gateway, HttpMethod method, string path, JsonObject? body = null, params string[] headers)
    {
        var (id, result) = ($"{Guid.NewGuid():N}", default((JsonNode, HttpResponseMessage)));
        // A briefly stalled silo or store is not under test: retry the call, a write with its id and at its site.
        await EventuallyAsync($"{method} {path} through {gateway}", async () =>
        {
            using var request = new HttpRequestMessage(method, World.Access.Addresses.Gateways[gateway] + path);
            foreach (var header in headers) request.Headers.Add(header.Split(": ")[0], header.Split(": ")[1]);
            if (body is not null)
            {
                request.Content = new StringContent(body.ToJsonString(), System.Text.Encoding.UTF8, "application/json");
                request.Headers.Add("Idempotency-Key", id);
            }

            using var answer = await World.Access.Http.SendAsync(request, TestContext.Current.CancellationToken);
            var text = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
            if (IsToBeRepeated(answer.StatusCode)) return $"{answer.StatusCode} {text}";
            Assert.True(answer.IsSuccessStatusCode, $"{method} {path} through {gateway}: {answer.StatusCode} {text}");
            result = (JsonNode.Parse(text)!, answer);
            return null;
        });
        return result;
    }
}
