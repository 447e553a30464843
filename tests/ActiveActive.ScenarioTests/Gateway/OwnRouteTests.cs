using ActiveActive.Gateway.Requests;
using ActiveActive.Arbitration;
using ActiveActive.Tests.Traffic;
using ActiveActive.Traffic;
using Shop.Contracts;

namespace ActiveActive.Tests.Gateway;

/// <summary>S5, and true outcomes, on the routes of an application's own gateway, which carry no marks.</summary>
public sealed class OwnRouteTests(OwnRouteTests.WithoutSiteA world) : IClassFixture<OwnRouteTests.WithoutSiteA>
{
    private static readonly string[] Insisting = ["Prefer-Site: a", "Allow-Duplicate: false"];

    [Theory]
    [InlineData("/views/{0}/id", "Accept: */*")]
    [InlineData("/views/{0}/id", "Idempotency-Key: id")]
    [InlineData("/views/{0}", "Accept: */*")]
    [InlineData("/scoped/{0}", "Accept: */*")]
    public async Task Retry_RestrictedToASiteThatIsDown_IsNotAppliedInTheOther(string path, string header)
    {
        var key = $"{Guid.NewGuid():N}";

        var answer = await world.Gateway.PostAsync(string.Format(null, path, key), [header, .. Insisting]);

        Assert.Equal((504, "unknown"), (answer.Status, answer.Text("outcome")));
        Assert.Equal(0, await world.B.Grains.GetGrain<IProductViewsGrain>(key).Get(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task StrongWriteAndRead_RestrictedToASiteThatIsDown_FailOver()
    {
        var write = await world.Gateway.PostAsync("/credit/ann", ["Idempotency-Key: k", .. Insisting]);
        var read = await Answer.SendAsync(world.Gateway.Http, "GET", "/views/tea", null, Insisting);

        Assert.Equal((200, "b", 200, "b"), (write.Status, write.Header("Site"), read.Status, read.Header("Site")));
    }

    [Fact]
    public async Task Retry_WithTheSessionWhileItsSiteIsDown_IsNotAppliedInTheOtherButNewWritesAre()
    {
        await using var a = new ShopSite("a");
        await a.StartAsync();
        await using var gateway = await OwnGateway.StartAsync(a, world.B);
        await gateway.Traffic.WaitForAsync("both sites", s => s.Sites.All(site => site.Health == SiteHealth.Up));
        var first = await gateway.PostAsync("/views/session/one");
        var unkeyed = await gateway.PostAsync("/views/session", $"Session: {first.Header("Session")}");
        var session = $"Session: {unkeyed.Header("Session")}";
        await a.StopAsync();
        await gateway.Traffic.WaitForAsync("a to be down", s => s.Sites[0].Health == SiteHealth.Down);

        var retry = await gateway.PostAsync("/views/session/one", session);
        var other = await gateway.PostAsync("/views/session/two", session);
        var another = await gateway.PostAsync("/views/session", session);

        Assert.Equal(("a", 504, 200, 200), (first.Header("Site"), retry.Status, other.Status, another.Status));
        Assert.Equal(2, await world.B.Grains.GetGrain<IProductViewsGrain>("session").Get(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Retry_WithoutAnId_IsPinnedFromItsFailureUntilItsAnswer()
    {
        var lost = await world.Gateway.PostAsync("/times-out/unnamed");
        var retry = await world.Gateway.PostAsync("/times-out/unnamed", $"Session: {lost.Header("Session")}");
        var next = await world.Gateway.PostAsync("/times-out/unnamed", $"Session: {retry.Header("Session")}");

        Assert.Equal((504, 200, 200), (lost.Status, retry.Status, next.Status));
        Assert.Equal((true, false), (retry.Header("Site-Reason") == "pinned", next.Header("Site-Reason") == "pinned"));
    }

    [Theory]
    [InlineData("/then/refused", 404, "unknown")]
    [InlineData("/then/unavailable", 504, "unknown")]
    [InlineData("/then/status", 404, "unknown")]
    [InlineData("/beside/refused", 404, "unknown")]
    [InlineData("/read/refused", 404, "not-applied")]
    public async Task Route_RefusedAfterAnEarlierCall_SaysNotAppliedOnlyIfThatWasARead(string path, int status, string outcome)
    {
        var answer = await world.Gateway.PostAsync(path);

        Assert.Equal((status, outcome), (answer.Status, answer.Text("outcome")));
    }

    [Fact]
    public async Task Call_ThatIgnoresTheIdempotencyKey_IsNotRepeatedAfterATimeout()
    {
        var answer = await world.Gateway.PostAsync("/times-out/x", "Idempotency-Key: k");

        Assert.Equal((504, 1), (answer.Status, await world.B.Grains.GetGrain<ITimesOutGrain>("x").Count()));
        Assert.DoesNotContain("Idempotency-Key", answer.Text("detail"), StringComparison.Ordinal);
    }

    [Theory, InlineData("keyed", true), InlineData("mixed", false)]
    public async Task Advice_ToRepeatWithTheKey_IsGivenOnlyIfEveryWriteTookIt(string kind, bool isGiven)
    {
        var answer = await world.Gateway.PostAsync($"/advice/{kind}", "Idempotency-Key: k");

        Assert.Equal((504, isGiven), (answer.Status, answer.Text("detail")!.Contains("same Idempotency-Key", StringComparison.Ordinal)));
    }

    public sealed class WithoutSiteA : IAsyncLifetime
    {
        internal ShopSite B { get; } = new("b", new VolatileArbiter()) { OwnsStrongState = true };

        internal OwnGateway Gateway { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            await B.StartAsync();
            Gateway = await OwnGateway.StartAsync(new ShopSite("a"), B);
            await Gateway.Traffic.WaitForAsync("b to be up", s => s.Sites[1].Health == SiteHealth.Up);
        }

        public async ValueTask DisposeAsync()
        {
            await Gateway.DisposeAsync();
            await B.DisposeAsync();
        }
    }

    internal sealed class OwnGateway(WebApplication app) : IAsyncDisposable
    {
        public HttpClient Http { get; } = new() { BaseAddress = new Uri(app.Urls.Single()), Timeout = LastResort.Limit };

        public ITrafficControl Traffic => app.Services.GetRequiredService<ITrafficControl>();

        public static async Task<OwnGateway> StartAsync(ShopSite a, ShopSite b)
        {
            var folder = TestFolder.Create();
            var builder = WebApplication.CreateSlimBuilder(
            [
                "--Gateway:Site=a", "--Gateway:Name=gateway-a", $"--Clusters:a:ClusterId={a.ClusterId}",
                $"--Clusters:b:ClusterId={b.ClusterId}", "--Gateway:PublicUrl=http://127.0.0.1:0", "--Gateway:AdminUrl=http://127.0.0.1:0",
                $"--Gateway:AdminKeyFile={folder}/key", $"--Gateway:DataFolder={folder}", "--Gateway:BusyLimit=1",
                $"--Gateway:AttemptTimeout={LastResort.Limit}", $"--Gateway:CallTimeout={LastResort.Limit}", "--Gateway:ProbeTimeout=1m",
            ]);
            builder.Logging.ClearProviders();
            builder.AddActiveActiveGateway((site, client) => (site == a.Site ? a : b).Connect(client));
            var app = builder.Build();
            Map(app.MapActiveActiveGateway(), app.Services.GetRequiredService<IGrainFactory>());
            await app.StartAsync(TestContext.Current.CancellationToken);
            return new OwnGateway(app);
        }

        public Task<Answer> PostAsync(string path, params string[] headers) => Answer.SendAsync(Http, "POST", path, null, headers);

        public async ValueTask DisposeAsync()
        {
            Http.Dispose();
            await app.DisposeAsync();
        }

        private static void Map(RouteGroupBuilder calls, IGrainFactory grains)
        {
            calls.MapGet("/views/{key}", (string key) => Views(key).Get());
            calls.MapPost("/views/{key}", (string key) => Views(key).Increment());
            calls.MapPost("/views/{key}/{id}", (string key, string id) => Views(key).Increment(OperationId.Parse(id)));
            calls.MapPost("/credit/{key}", (string key) => grains.GetGrain<ICreditGrain>(key).Set(5, OperationId.Parse("k")));
            calls.MapPost("/times-out/{key}", (string key) => grains.GetGrain<ITimesOutGrain>(key).Add());
            calls.MapPost("/scoped/{key}", async (string key) =>
            {
                using var scope = RouteScope.Begin();
                await Views(key).Increment();
            });
            calls.MapPost("/then/{end}", async (string end) =>
            {
                await Views("then").Increment();
                if (end == "refused") await Refused();
                return end == "status" ? Results.NotFound() : throw new SiteUnavailableException("no site took the second call.");
            });
            calls.MapPost("/advice/{kind}", async (string kind, CallHeaders call) =>
            {
                await Views(kind).Increment(call.Operation);
                if (kind == "mixed") await Views(kind).Increment();
                throw new TimeoutException();
            });
            calls.MapPost("/beside/refused", () => Task.WhenAll(Refused(), Views("beside").Increment()));
            calls.MapPost("/read/refused", async () =>
            {
                await Views("read").Get();
                await Refused();
            });

            IProductViewsGrain Views(string key) => grains.GetGrain<IProductViewsGrain>(key);
            Task Refused() => grains.GetGrain<IStockGrain>("never-set").Reserve("r", 1);
        }
    }
}

[Alias("test.ITimesOutGrain")]
public interface ITimesOutGrain : IGrainWithStringKey
{
    /// <summary>Counts, and then fails as if a call of its own had timed out.</summary>
    [Alias("Add")]
    Task Add();

    [Alias("Count")]
    Task<int> Count();
}

public sealed class TimesOutGrain : Grain, ITimesOutGrain
{
    private int _count;

    public Task Add() => ++_count == 1 ? throw new TimeoutException() : Task.CompletedTask;

    public Task<int> Count() => Task.FromResult(_count);
}
