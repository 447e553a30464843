using ActiveActive.Operations;
using ActiveActive.Tests.Gateway;
using ActiveActive.Tests.Security;

namespace ActiveActive.Tests.Forwarding;

/// <summary>T9: a request gets a stream that an earlier response has left marked as queued.</summary>
[Collection<OnShopGateway>]
public sealed class ReusedStreamTests(ShopGateway shop)
{
    [Fact]
    public async Task Request_OnAStreamThatIsStillMarkedAsQueued_IsAnswered()
    {
        using var secrets = new TestSecrets();
        var race = new LostRace();
        await using var server = await new ApplicationStub("a1", secrets.Issue("silo"))
        {
            Services = services => services.AddSingleton<IStartupFilter>(race),
            Routes = app => app.MapGet("/", () => "answered"),
        }.StartAsync();
        await using var gateway = await ApplicationStub.GatewayAsync(
            shop, [$"Gateway:Application:a={server.Url}", .. ApplicationStub.Tls(secrets), "Gateway:PublicUrl=https://127.0.0.1:0"]);
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = secrets.Trusting(), UseProxy = false });
        http.Timeout = LastResort.Limit;

        Assert.Equal("answered", await http.GetStringAsync(gateway.Public.BaseAddress, TestContext.Current.CancellationToken));
        Assert.True(race.HasMarked, "Kestrel has changed: see whether it still loses such responses");
        Assert.Contains(gateway.Host.Public.Services.GetServices<IStartupFilter>(), filter => filter is ReusedStreams);
    }

    private sealed class LostRace : IStartupFilter
    {
        public bool HasMarked { get; private set; }

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(application => context =>
        {
            HasMarked = ReusedStreams.Mark(context, isQueued: true);
            return application(context);
        }));
    }
}
