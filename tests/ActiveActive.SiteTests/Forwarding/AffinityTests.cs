using ActiveActive.Operations;
using ActiveActive.Tests.Gateway;
using ActiveActive.Traffic;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Forwarding;

/// <summary>T9: a connection stays with its server, and a caller with its usual one while that is well.</summary>
[Collection<OnShopGateway>]
public sealed class AffinityTests(ShopGateway shop)
{
    private static readonly SiteId A = SiteId.Parse("a");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(HttpTransportType.WebSockets)]
    [InlineData(HttpTransportType.ServerSentEvents)]
    [InlineData(HttpTransportType.LongPolling)]
    public async Task Connection_WithoutCookiesThroughBothGateways_StaysUntilItsServerGoes(HttpTransportType transport)
    {
        await using var a1 = await HubServer("a1").StartAsync();
        await using var a2 = await HubServer("a2").StartAsync();
        await using var b1 = await HubServer("b1").StartAsync();
        string[] servers = [$"Gateway:Application:a={a1.Url},{a2.Url}", $"Gateway:Application:b={b1.Url}"];
        await using var first = await ApplicationStub.GatewayAsync(shop, servers);
        await using var second = await ApplicationStub.GatewayAsync(shop, servers);
        second.Traffic.Drain(A, "test");
        var again = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var connection = new HubConnectionBuilder().WithAutomaticReconnect().WithServerTimeout(LastResort.Limit)
            .WithUrl(new Uri(second.Public.BaseAddress!, "/chat?room=1"), transport, options =>
                options.HttpMessageHandlerFactory = _ => new NegotiatingAt(first.Public.BaseAddress!.Port))
            .Build();
        connection.Reconnected += _ => Task.FromResult(again.TrySetResult());

        await connection.StartAsync(Stop);

        for (var i = 0; i < 3; i++)
            Assert.Equal($"a1 {connection.ConnectionId} 1", await connection.InvokeAsync<string>(nameof(Chat.Where), Stop));
        await a1.DisposeAsync();
        await again.Task.WaitAsync(LastResort.Limit, Stop);
        Assert.Equal($"a2 {connection.ConnectionId} 1", await connection.InvokeAsync<string>(nameof(Chat.Where), Stop));
    }

    /// <summary>O12.</summary>
    [Fact]
    public async Task Doctor_WhenTheOtherSitesServerStops_SaysSoWithoutARequestToTheApplication()
    {
        await using var a1 = await HubServer("a1").StartAsync();
        await using var b1 = await HubServer("b1").StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(
            shop, $"Gateway:Application:a={a1.Url}", $"Gateway:Application:b={b1.Url}");

        b1.BeginToStop();

        await Until.AnswerAsync("the doctor to name only site b", () => gateway.Admin.GetStringAsync("/admin/doctor", Stop), text =>
            text.Contains("serves in site b", StringComparison.Ordinal) && !text.Contains("serves in site a", StringComparison.Ordinal));
        Assert.Empty(a1.Seen);
    }

    [Fact]
    public async Task Caller_WhomTheApplicationHasGivenACookie_KeepsItsServerWithinThePolicy()
    {
        await using var a1 = await new ApplicationStub("a1").StartAsync();
        await using var a2 = await new ApplicationStub("a2").StartAsync();
        await using var b1 = await new ApplicationStub("b1").StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(
            shop, $"Gateway:Application:a={a1.Url},{a2.Url}", $"Gateway:Application:b={b1.Url}");
        using var browser = new HttpClient { BaseAddress = gateway.Public.BaseAddress, Timeout = LastResort.Limit };

        Assert.Equal(["a1"], await ServersAsync(browser));
        await a1.DisposeAsync();
        Assert.Equal(["a2"], await ServersAsync(browser));
        gateway.Traffic.Drain(A, "test");
        Assert.Equal(["b1"], await ServersAsync(browser));
        Assert.Null((await Answer.SendAsync(gateway.Public, "GET", "/status/200")).Header("Set-Cookie"));
        foreach (var cookie in (string[])["", "x", "0123456789abcdef", "0123456789abcdef.", "0123456789abcdef.c.7", "%0D%0A%00%ff;=;"])
            Assert.Equal(200, (await Answer.SendAsync(gateway.Public, "GET", "/", null, $"Cookie: ActiveActive.Server={cookie}")).Status);
    }

    [Fact]
    public async Task Server_WhoseHealthCheckFails_ServesOnlyIfNoOtherCan()
    {
        var (clock, isWell) = (new FakeTimeProvider(), false);
        await using var a1 = await new ApplicationStub("a1")
        {
            Services = services => ApplicationHealth.AddTo(services.AddSingleton<TimeProvider>(clock).AddHealthChecks()
                .AddCheck("crm", () => new(Volatile.Read(ref isWell) ? HealthStatus.Healthy : HealthStatus.Unhealthy)).Services),
        }.StartAsync();
        await using var a2 = await new ApplicationStub("a2").StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(shop, $"Gateway:Application:a={a1.Url},{a2.Url}");

        Assert.Equal(["a2"], await ServersAsync(gateway.Public));
        Assert.Empty(a1.Seen);
        await a2.DisposeAsync();
        var served = await Answer.SendAsync(gateway.Public, "GET", "/");
        Assert.Equal(("a1", null, null), (served.Text("server"), served.Text("activeactive-health"), served.Header("ActiveActive-Health")));

        Volatile.Write(ref isWell, true);
        clock.Advance(ApplicationHealth.Period);
        await Until.AnswerAsync("a1 to be well", () => Answer.SendAsync(
            gateway.Public, "GET", $"{a1.Url}/", null, "ActiveActive-Health: decline"), answer => answer.Status == 200);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Server_StillListensAsItStops_TakesNoNewConnection(bool skipsNegotiation)
    {
        await using var a1 = await HubServer("a1").StartAsync();
        await using var b1 = await HubServer("b1").StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(
            shop, $"Gateway:Application:a={a1.Url}", $"Gateway:Application:b={b1.Url}");
        await using var direct = ConnectionTo(new(a1.Url));
        await using var forwarded = ConnectionTo(gateway.Public.BaseAddress!);

        a1.BeginToStop();

        Assert.Contains("503", (await Assert.ThrowsAnyAsync<Exception>(() => direct.StartAsync(Stop))).Message, StringComparison.Ordinal);
        await forwarded.StartAsync(Stop);
        Assert.StartsWith("b1", await forwarded.InvokeAsync<string>(nameof(Chat.Where), Stop), StringComparison.Ordinal);

        HubConnection ConnectionTo(Uri origin) => new HubConnectionBuilder().WithServerTimeout(LastResort.Limit)
            .WithUrl(new Uri(origin, "/chat"), HttpTransportType.WebSockets, options => options.SkipNegotiation = skipsNegotiation).Build();
    }

    private static ApplicationStub HubServer(string name) => new(name)
    {
        Services = services => ApplicationHealth.AddTo(services.AddSignalR().Services), Routes = app => app.MapHub<Chat>("/chat"),
    };

    private static async Task<string?[]> ServersAsync(HttpClient caller)
    {
        var servers = new HashSet<string?>();
        foreach (var method in (string[])["GET", "POST", "POST", "GET"])
            servers.Add((await Answer.SendAsync(caller, method, "/")).Text("server"));
        return [.. servers];
    }

    public sealed class Chat([FromKeyedServices("name")] string server) : Hub
    {
        public string Where() => $"{server} {Context.ConnectionId} {Context.GetHttpContext()!.Request.Query["room"]}";
    }

    /// <summary>Keeps no cookies, and opens connections through another gateway than it uses them.</summary>
    private sealed class NegotiatingAt(int port) : DelegatingHandler(new SocketsHttpHandler { UseCookies = false })
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri!.AbsolutePath == "/chat/negotiate")
                request.RequestUri = new UriBuilder(request.RequestUri) { Port = port }.Uri;
            return base.SendAsync(request, cancellationToken);
        }
    }
}
