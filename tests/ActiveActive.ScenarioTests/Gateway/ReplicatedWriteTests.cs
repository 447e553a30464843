using ActiveActive.Protocol.Replication;
using ActiveActive.Tests.Shop;
using ActiveActive.Traffic;

namespace ActiveActive.Tests.Gateway;

/// <summary>
/// S5 for replicated state: a keyed write is deduplicated within one site, and its retries stay there, through any gateway.
/// </summary>
[Collection<OnShopGateway>]
public sealed class ReplicatedWriteTests(ShopGateway gateway)
{
    private const string Line = """{"sku":"s","quantity":1}""";

    [Fact]
    public async Task Retry_ThroughANewGatewayWhileTheFirstSiteIsAway_IsUnknownAndIsAppliedOnceWhenItIsBack()
    {
        await using var a = new ShopSite("a");
        await using var b = new ShopSite("b");
        await Task.WhenAll(a.StartAsync(), b.StartAsync());
        var items = "/shop/carts/c/items";
        string session;
        await using (var first = await RunningGateway.StartAsync([a, b]))
        {
            await first.WaitForSitesAsync();
            var taken = await Send(first, "POST", items, Line, "Idempotency-Key: k");
            Assert.Equal((200, "a", "home"), (taken.Status, taken.Header("Site"), taken.Header("Site-Reason")));
            session = $"Session: {taken.Header("Session")}";
        }

        await a.StopAsync();
        await using var second = await RunningGateway.StartAsync([b, a]);
        await second.WaitForTrafficAsync(
            "waiting for a to be down and b to be up", s => s.Sites[0].Health == SiteHealth.Down && s.Sites[1].Health == SiteHealth.Up);

        var away = await Send(second, "POST", items, Line, "Idempotency-Key: k", session);
        var other = await Send(second, "POST", items, Line, "Idempotency-Key: another", session);
        var stranger = await Send(second, "POST", items, """{"sku":"t","quantity":1}""", "Idempotency-Key: k");
        await a.StartAsync();
        await second.WaitForSitesAsync();
        var back = await Send(second, "POST", items, Line, "Idempotency-Key: k", session);

        Assert.Equal((504, "outcome-unknown", "unknown"), (away.Status, away.Text("type"), away.Text("outcome")));
        Assert.Contains("pinned to site 'a'", away.Text("detail"), StringComparison.Ordinal);
        Assert.StartsWith(
            $"Session: {away.Header("Session")}", session, StringComparison.Ordinal); // what was seen is signed with another key
        Assert.Equal((200, "b"), (other.Status, other.Header("Site")));
        Assert.Equal((200, "b"), (stranger.Status, stranger.Header("Site")));
        Assert.Equal((200, "a", "pinned"), (back.Status, back.Header("Site"), back.Header("Site-Reason")));
        Assert.Equal("1", back.Body.GetProperty("items")[0].GetProperty("quantity").ToString());
    }

    [Fact]
    public async Task Retry_AllowedToBeADuplicate_GoesWhereAnySiteTakesIt()
    {
        await using var a = new ShopSite("a");
        await using var b = new ShopSite("b");
        await b.StartAsync();
        await using var running = await RunningGateway.StartAsync([b, a]);
        await running.WaitForTrafficAsync("waiting for b to be up", s => s.Sites[1].Health == SiteHealth.Up);

        var wished = await Send(running, "POST", "/shop/carts/c/items", Line, "Idempotency-Key: k1", "Prefer-Site: a");
        var insisted = await Send(
            running, "POST", "/shop/carts/c/items", Line, "Idempotency-Key: k2", "Prefer-Site: a", "Allow-Duplicate: false");
        var allowed = await Send(
            running, "POST", "/shop/carts/c/items", Line, "Idempotency-Key: k2", "Prefer-Site: a", "Allow-Duplicate: true");

        Assert.Equal((200, "b", "failover"), (wished.Status, wished.Header("Site"), wished.Header("Site-Reason")));
        Assert.Equal((504, "outcome-unknown", "a", "pinned"),
            (insisted.Status, insisted.Text("type"), insisted.Header("Site"), insisted.Header("Site-Reason")));
        Assert.Equal((200, "b"), (allowed.Status, allowed.Header("Site")));
    }

    [Theory]
    [InlineData("/shop/carts/{0}/items", Line, "cart")]
    [InlineData("/test/replicated/set/{0}", """{"add":"x"}""", "set")]
    [InlineData("/test/replicated/counter/{0}", """{"delta":-2}""", "counter")]
    [InlineData("/shop/products/{0}/views", null, "views")]
    public async Task Retry_ThroughTheOtherGatewayAfterNoAnswer_StaysAndCountsOnce(string path, string? body, string state)
    {
        await using var here = await RunningGateway.StartAsync(gateway.Sites, null, "Testing:Enabled=true");
        await using var there = await RunningGateway.StartAsync([gateway.Sites[1], gateway.Sites[0]], null, "Testing:Enabled=true");
        await Task.WhenAll(here.WaitForSitesAsync(), there.WaitForSitesAsync());
        var key = gateway.NewKey("pinned");
        path = string.Format(null, path, key);
        gateway.Sites[0].Replicated.Arm(state, key, WriteFault.AppliedUnconfirmed);
        gateway.Sites[0].Replicated.ArmRead(state, key, after: 1, times: 20 * ReplicaLimits.Default.SettleAttempts);

        var lost = await Send(here, "POST", path, body, "Idempotency-Key: k");
        gateway.Sites[0].Replicated.ArmRead(state, key, times: 0);
        var retried = await Send(there, "POST", path, body, "Idempotency-Key: k", $"Session: {lost.Header("Session")}");
        var again = await Send(there, "POST", path, body, "Idempotency-Key: k", $"Session: {retried.Header("Session")}");

        Assert.Equal((504, "a"), (lost.Status, lost.Header("Site")));
        Assert.Equal((200, "a", "pinned"), (retried.Status, retried.Header("Site"), retried.Header("Site-Reason")));
        Assert.Equal(retried.Body.GetRawText(), again.Body.GetRawText());
        Assert.DoesNotContain(gateway.Sites[1].Replicated.All(), s => s.Grain.Key.ToString() == key);
    }

    [Fact]
    public async Task Write_RefusedEverywhere_PinsNothing()
    {
        var cart = gateway.NewKey("cart");
        foreach (var site in gateway.Sites)
            for (var i = 0; i < 100; i++) site.Replicated.Arm("cart", cart, WriteFault.NotSent);
        // Run out of attempts, not time: a call that a busy machine cuts short is unknown, and pinned.
        await using var patient = await RunningGateway.StartAsync(
            gateway.Sites, null, "Gateway:CallTimeout=00:01:00", "Gateway:AttemptTimeout=00:00:30");
        await patient.WaitForSitesAsync();

        var refused = await Send(patient, "POST", $"/shop/carts/{cart}/items", Line, "Idempotency-Key: k");

        Assert.Equal((503, 24), (refused.Status, refused.Header("Session")!.Length));
    }

    private static Task<Answer> Send(RunningGateway to, string method, string path, string? json, params string[] headers) =>
        Answer.SendAsync(to.Public, method, path, json, headers);
}
