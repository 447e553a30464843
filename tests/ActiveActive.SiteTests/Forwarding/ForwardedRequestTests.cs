using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using ActiveActive.Gateway.Load;
using ActiveActive.Tests.Gateway;
using ActiveActive.Tests.Security;
using ActiveActive.Traffic;

namespace ActiveActive.Tests.Forwarding;

/// <summary>A gateway with <c>Gateway:Application</c> passes requests and responses on as they are, to the site of the policy.</summary>
[Collection<OnShopGateway>]
public sealed class ForwardedRequestTests(ShopGateway shop)
{
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId B = SiteId.Parse("b");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Request_OfAnyShape_PassesUnchanged(bool isTls)
    {
        using var secrets = new TestSecrets();
        await using var server = await new ApplicationStub("a1", isTls ? secrets.Issue("client") : null).StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(
            shop, [$"Gateway:Application:a={server.Url}", .. ApplicationStub.Tls(secrets).Where(_ => isTls)]);

        var answer = await Answer.SendAsync(
            gateway.Public, "PUT", "/things/1", "{}", "Host: app.example", "Authorization: Basic dXNlcg==",
            "Cookie: aa-key=secret; a=1; aa-name=ann; b=2; aa-session-a=sealed",
            "Max-Staleness: ours", "X-Forwarded-For: 192.0.2.1", "X-Forwarded-Proto: https", "X-Forwarded-Host: other.example",
            "X-Forwarded-Prefix: /x", "Forwarded: for=192.0.2.1");

        Assert.Equal(
            ["app.example", "a=1; b=2", "Basic dXNlcg==", "ours", "application/json", "127.0.0.1", "http", "app.example", null, null, null],
            new[]
            {
                "host", "cookie", "authorization", "max-staleness", "content-type", "x-forwarded-for", "x-forwarded-proto",
                "x-forwarded-host", "x-forwarded-prefix", "forwarded", "certificate",
            }.Select(answer.Text));
        Assert.Equal(isTls ? "HTTP/2" : "HTTP/1.1", answer.Text("protocol"));
        Assert.Equal(
            ["a", "home", null, null], new[] { "Site", "Site-Reason", "Session", "Cache-Control" }.Select(answer.Header));
        Assert.StartsWith("one=1,two=2,ActiveActive.Server=", answer.Header("Set-Cookie"), StringComparison.Ordinal);
        foreach (var line in new[]
        {
            "GET /", "HEAD /page", "GET /a%2Fb/%zz/%ff?q=%zz&r=a+b", "GET //a/../b/./c%41", "GET /shop/products", "GET /openapi/v1.json",
            "POST /healthz", "PROPFIND /file.txt",
        })
        {
            var response = await RawAsync(gateway, line);
            Assert.StartsWith("HTTP/1.1 200", response, StringComparison.Ordinal);
            Assert.Contains("filename=é", response, StringComparison.Ordinal);
            Assert.Equal(line, server.Seen.Last());
        }

        foreach (var status in new[] { 204, 304, 401, 404, 405, 500 })
            Assert.Equal($"{status}  ", $"{await Answer.SendAsync(gateway.Public, "GET", $"/status/{status}")}");
        foreach (var own in new[] { "/healthz", "/readyz", "/readyz/site" })
            Assert.Equal("gateway", (await Answer.SendAsync(gateway.Public, "HEAD", own)).Header("Site-Reason"));
    }

    [Fact]
    public async Task Site_OfARequest_FollowsThePolicy_T1()
    {
        await using var a1 = await new ApplicationStub("a1").StartAsync();
        await using var a2 = await new ApplicationStub("a2").StartAsync();
        await using var b1 = await new ApplicationStub("b1").StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(
            shop, $"Gateway:Application:a={a1.Url}, {a2.Url}", $"Gateway:Application:b={b1.Url}");

        Assert.Equal(["a1 a home", "a2 a home"], await ServedAsync(gateway, 4));
        Assert.Equal(["b1 b preferred"], await ServedAsync(gateway, 2, "Prefer-Site: b"));
        Assert.Equal("Prefer-Site", (await Answer.SendAsync(gateway.Public, "GET", "/", null, "Prefer-Site: c")).Text("field"));
        gateway.Traffic.Drain(A, "test");
        Assert.Equal(["b1 b drain"], await ServedAsync(gateway, 2));
        gateway.Traffic.Change("test", policy => policy with { Drained = [], Weights = policy.Weights.Add(A, 1).Add(B, 1) });
        Assert.Equal(["a1 a policy", "a2 a policy", "b1 b policy"], await ServedAsync(gateway, 30));
        Assert.Single((await ServedAsync(gateway, 10, "Cookie: user=1")).DistinctBy(served => served[0]));

        gateway.Traffic.Change("test", policy => policy with
        {
            Rules = [new TrafficRule { Name = "frozen", ForbidsWrites = true, Match = new RuleMatch { Route = "/orders" } }],
        });
        Assert.StartsWith("HTTP/1.1 403", await RawAsync(gateway, "POST /x/../orders"), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 200", await RawAsync(gateway, "HEAD /orders"), StringComparison.Ordinal);

        gateway.Traffic.Change("test", policy => policy with { Weights = policy.Weights.Clear() });
        await Answer.SendAsync(gateway.Public, "GET", "/status/404", null, "Prefer-Site: b");
        await Answer.SendAsync(gateway.Public, "GET", "/status/500");
        var meter = gateway.Host.Public.Services.GetRequiredService<CallMeter>();
        await Until.TrueAsync("the failure to be counted", () => meter.Report(A).Failures.Sum() == 1);
        Assert.Equal(0, meter.Report(B).Failures.Sum());
        Assert.NotEqual(0, meter.Report(B).Calls.Sum());
    }

    [Fact]
    public async Task Request_OnlyADrainedSiteHasServers_IsServedThere()
    {
        await using var b1 = await new ApplicationStub("b1").StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(shop, $"Gateway:Application:b={b1.Url}");

        Assert.Equal(["b1 b failover"], await ServedAsync(gateway, 1));
        gateway.Traffic.Drain(B, "test");
        Assert.Equal(["b1 b failover"], await ServedAsync(gateway, 1));
        gateway.Traffic.Change("test", policy => policy with { Rules = [new TrafficRule { Name = "here", Site = A, Only = true }] });
        Assert.Equal("site-unavailable", (await Answer.SendAsync(gateway.Public, "GET", "/")).Text("type"));
    }

    [Fact]
    public async Task StreamAndWebSocket_WhileOpen_HoldNoPlace_T5()
    {
        await using var server = await new ApplicationStub("a1").StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(
            shop, $"Gateway:Application:a={server.Url}", "Gateway:MaxConcurrentRequests=1", "Gateway:MaxQueuedRequests=0");

        using var events = new StreamReader(await gateway.Public.GetStreamAsync("/events", Stop));
        Assert.Equal("data: first", await events.ReadLineAsync(Stop));
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new Uri($"ws://{gateway.Public.BaseAddress!.Authority}/socket"), Stop);
        await socket.SendAsync("ping"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, Stop);
        var echo = new byte[4];
        await socket.ReceiveAsync(echo, Stop);
        Assert.Equal("ping"u8.ToArray(), echo);

        var poll = Answer.SendAsync(gateway.Public, "GET", "/poll");
        await Until.TrueAsync("the poll to arrive", () => server.Seen.Contains("GET /poll"));
        Assert.Equal(429, (await Answer.SendAsync(gateway.Public, "GET", "/")).Status);
        server.Release.SetResult();
        Assert.Equal(200, (await poll).Status);
        Assert.Equal("data: last", await events.ReadLineAsync(Stop));
    }

    [Fact]
    public async Task LongPoll_AfterTheAttemptTimeout_HoldsNoPlace_T5()
    {
        await using var server = await new ApplicationStub("a1").StartAsync();
        await using var gateway = await RunningGateway.StartAsync(
            shop.Sites, null, $"Gateway:Application:a={server.Url}", "Gateway:MaxConcurrentRequests=1", "Gateway:AttemptTimeout=00:00:01");

        // On a busy machine, connecting may take longer than the timeout.
        await Until.AnswerAsync("a connection", () => Answer.SendAsync(gateway.Public, "GET", "/"), answer => answer.Status == 200);
        var poll = Answer.SendAsync(gateway.Public, "GET", "/poll");
        await Until.TrueAsync("the poll to arrive", () => server.Seen.Contains("GET /poll"));
        await Until.AnswerAsync("a place", () => Answer.SendAsync(gateway.Public, "GET", "/"), answer => answer.Status == 200);

        Assert.False(poll.IsCompleted);
        server.Release.SetResult();
        Assert.Equal(200, (await poll).Status);
    }

    [Fact]
    public async Task Callers_WithAKeyConfigured_MustShowIt()
    {
        using var secrets = new TestSecrets();
        await using var server = await new ApplicationStub("a1").StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(
            shop, $"Gateway:Application:a={server.Url}", $"Callers:Keys:staff:File={secrets.Write("staff", "the-long-key-of-staff")}",
            "Gateway:TrustedProxies=127.0.0.0/8");

        Assert.Equal("unauthorized", (await Answer.SendAsync(gateway.Public, "GET", "/")).Text("type"));
        Assert.StartsWith("HTTP/1.1 401", await RawAsync(gateway, "GET /%zz"), StringComparison.Ordinal);
        Assert.Empty(server.Seen);
        var known = await Answer.SendAsync(
            gateway.Public, "GET", "/", null, GuardedGateway.Key("staff"), "X-Forwarded-For: 192.0.2.1", "X-Forwarded-Proto: https");
        Assert.Equal(
            ["Bearer the-long-key-of-staff", "192.0.2.1", "https"],
            new[] { "authorization", "x-forwarded-for", "x-forwarded-proto" }.Select(known.Text));
    }

    /// <summary>The servers, sites and reasons of some requests, each once and sorted.</summary>
    private static async Task<string[]> ServedAsync(RunningGateway gateway, int count, params string[] headers)
    {
        var served = new SortedSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < count; i++)
        {
            var answer = await Answer.SendAsync(gateway.Public, "GET", "/", null, headers);
            served.Add($"{answer.Text("server")} {answer.Header("Site")} {answer.Header("Site-Reason")}");
        }

        return [.. served];
    }

    /// <summary>A client library would tidy the path.</summary>
    private static async Task<string> RawAsync(RunningGateway gateway, string line)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(gateway.Public.BaseAddress!.Host, gateway.Public.BaseAddress.Port, Stop);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{line} HTTP/1.1\r\nHost: app\r\nConnection: close\r\n\r\n"), Stop);
        using var reader = new StreamReader(client.GetStream());
        return await reader.ReadToEndAsync(Stop);
    }
}
