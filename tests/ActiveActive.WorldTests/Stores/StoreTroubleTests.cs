using System.Net;
using System.Text.Json.Nodes;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;
using StackExchange.Redis;
using static ActiveActive.WorldTests.Harness.ResponseHeaders;

namespace ActiveActive.WorldTests.Stores;

/// <summary>
/// S5, T1: the store of site a hangs, or is full, while people write. The site says so, the other one serves, and the site gets its callers
/// back. Nothing is lost, and nothing counts twice.
/// </summary>
[Collection(ServicesWorldTests.Name)]
public sealed class StoreTroubleTests(ServicesWorld world) : Worlds.WorldTests(world)
{
    private readonly string _cart = $"/shop/carts/trouble-{Guid.NewGuid():N}";
    private int _acknowledged;
    private int _unknown;

    [Theory]
    [InlineData("hangs", "answers nothing")]
    [InlineData("is full", "is full")]
    public async Task Store_TakesNoWritesForAWhile_TheOtherSiteServesMeanwhile(string what, string told)
    {
        using var enough = new CancellationTokenSource();
        var writing = WriteAsync(enough.Token);
        try
        {
            await SetAsync(what, isOn: true);
            await ReadyAsync(HttpStatusCode.ServiceUnavailable);
            Assert.Equal(("b", "failover"), await AddAsync());
            await EventuallyAsync("the doctor to name the cause", async () =>
            {
                using var answer = await World.Access.SendAsync(
                    HttpMethod.Get, $"{World.Access.Addresses.Admins["b"]}/admin/doctor", withKey: true);
                var text = await answer.Content.ReadAsStringAsync();
                return text.Contains($"s store {told}", StringComparison.Ordinal) ? null : text;
            });
        }
        finally
        {
            await SetAsync(what, isOn: false);
            await ReadyAsync(HttpStatusCode.OK);
            await enough.CancelAsync();
            await writing;
        }

        Assert.Equal("a", (await AddAsync()).Site);
        await WholeAsync();
        foreach (var gateway in World.Access.Addresses.Gateways.Values)
            await EventuallyAsync("every acknowledged write to be there once", async () =>
            {
                var cart = JsonNode.Parse(await World.Access.Http.GetStringAsync(gateway + _cart))!;
                var items = cart["items"]!.AsArray().Sum(i => (int)i!["quantity"]!);
                return items >= _acknowledged && items <= _acknowledged + _unknown
                    ? null : $"{items} of {_acknowledged} acknowledged, {_unknown} unknown";
            });
    }

    private async Task SetAsync(string what, bool isOn)
    {
        if (what == "hangs" && isOn)
        {
            await World.Access.Clients.InjectAsync(
                new FaultRequest { Kind = FaultKinds.Pause, Target = "store-a", DurationSeconds = 600 },
                TestContext.Current.CancellationToken);
        }
        else if (what == "hangs")
        {
            await World.Access.HealAsync("store-a");
        }
        else
        {
            var address = World.Access.World.Stores.First(s => s.Site == "a").Endpoint.Split("//")[^1];
            await using var redis = await ConnectionMultiplexer.ConnectAsync($"{address},allowAdmin=true");
            await redis.GetServers()[0].ConfigSetAsync("maxmemory", isOn ? "1" : "0");
        }
    }

    private Task ReadyAsync(HttpStatusCode status) =>
        EventuallyAsync($"site a to answer {status} to whether callers should come", async () =>
        {
            using var answer = await World.Access.Http.GetAsync($"{World.Access.Addresses.Gateways["a"]}/readyz/site");
            return answer.StatusCode == status ? null : await answer.Content.ReadAsStringAsync();
        });

    private async Task WriteAsync(CancellationToken enough)
    {
        while (!enough.IsCancellationRequested) await AddAsync();
    }

    /// <summary>Adds one item as a caller of site a who does not repeat what failed.</summary>
    private async Task<(string Site, string Reason)> AddAsync()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{World.Access.Addresses.Gateways["a"]}{_cart}/items")
        {
            Content = new StringContent("""{"sku":"tea","quantity":1}""", System.Text.Encoding.UTF8, "application/json"),
        };
        request.Headers.Add("Idempotency-Key", $"{Guid.NewGuid():N}");
        using var answer = await World.Access.Http.SendAsync(request);
        if (answer.IsSuccessStatusCode) Interlocked.Increment(ref _acknowledged);
        else if (answer.StatusCode == HttpStatusCode.GatewayTimeout) Interlocked.Increment(ref _unknown);
        else Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        return (Header(answer, "Site"), Header(answer, "Site-Reason"));
    }
}
