using System.Collections.Concurrent;
using System.Net;
using ActiveActive.Operations;
using ActiveActive.Silo;
using ActiveActive.SiteLink;
using ActiveActive.Testing;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.AspNetCore.Authorization;

namespace ActiveActive.Tests.Silo;

/// <summary>An application's start and its web server behave as with plain Orleans, and leave the link and the probes alone.</summary>
public sealed class GuestInHostTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task HostedService_InBothSitesAtOnce_CallsStrongAndReplicatedGrains()
    {
        var done = new ConcurrentQueue<string>();

        await using var sites = await TwoSites.StartAsync(silo => silo.Services.AddHostedService(services => new AtStart(async () =>
        {
            var (grains, site) = (services.GetRequiredService<IGrainFactory>(), services.GetRequiredService<ISiteIdentity>().Site.Value);
            await Task.WhenAll(Enumerable.Range(0, 20).SelectMany(key => new Task[]
            {
                grains.GetGrain<ISeats>($"{key}").Take(1, OperationId.Parse(site)),
                grains.GetGrain<IVotes>($"{key}").Cast(OperationId.Parse(site)),
            }));
            done.Enqueue(site);
        })), cancellationToken: Stop);

        Assert.Equal(["a", "b"], done.Order(StringComparer.Ordinal));
        Assert.Equal(97, await sites.A.Grains.GetGrain<ISeats>("7").Take(1, OperationId.Parse("later")));
    }

    [Fact]
    public async Task Silos_InApplicationsThatRefuseEverything_AreLinkedDuringTheirTasksAndReadyOnlyAfter()
    {
        using TestSilo a = new("a"), b = new("b");
        var files = SiteLinkCertificateFiles.Ensure(
            Path.Combine(a.Folder, "certs"), [SiteId.Parse("a"), SiteId.Parse("b")], ["127.0.0.1"], TimeProvider.System);
        var (linked, mayFinish) = (new ConcurrentQueue<TimeSpan>(), new TaskCompletionSource());
        await using WebApplication atA = Build(a, b), atB = Build(b, a);
        using var http = new HttpClient { Timeout = LastResort.Limit };

        var started = Task.WhenAll(atA.StartAsync(Stop), atB.StartAsync(Stop));
        await Until.TrueAsync("each task to have reached the other site", () => linked.Count == 2 || started.IsCompleted);
        if (started.IsCompleted) await started;

        Assert.Equal((HttpStatusCode.OK, ""), await AskAsync("/healthz"));
        Assert.Equal((HttpStatusCode.ServiceUnavailable, "start"), await AskAsync("/readyz"));
        Assert.Equal((HttpStatusCode.ServiceUnavailable, "start"), await AskAsync("/own"));
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync($"{a["urls"]}/own", Stop));
        mayFinish.SetResult();
        await started;

        Assert.Equal((HttpStatusCode.OK, ""), await AskAsync("/healthz"));
        Assert.Equal((HttpStatusCode.ServiceUnavailable, "store"), await AskAsync("/readyz")); // these silos have none
        using var http2 = new HttpClient();
        http2.DefaultRequestVersion = HttpVersion.Version20;
        http2.DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        using var own = await http2.GetAsync($"{a["urls"]}/own", Stop);
        using var ownAtProbes = await http.GetAsync($"{a.OperationsUrl}/own", Stop);
        Assert.Equal((HttpStatusCode.Gone, HttpStatusCode.NotFound), (own.StatusCode, ownAtProbes.StatusCode));
        await Task.WhenAll(atA.StopAsync(Stop), atB.StopAsync(Stop));

        async Task<(HttpStatusCode, string)> AskAsync(string path)
        {
            using var answer = await http.GetAsync(a.OperationsUrl + path, Stop);
            var reply = await answer.Content.ReadFromJsonAsync<HealthReply>(Stop);
            return (answer.StatusCode, string.Join(' ', reply!.Reasons.Select(reason => reason.Check)));
        }

        WebApplication Build(TestSilo silo, TestSilo other)
        {
            var own = files[SiteId.Parse(silo["Silo:Site"])];
            silo["urls"] = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";
            var builder = WebApplication.CreateBuilder(
            [
                .. silo.Arguments, "--AllowedHosts=orders.example", "--Kestrel:EndpointDefaults:Protocols=Http2", "--SiteLink:Caption=own",
                $"--ActiveActive:SiteLink:ListenUrl={silo.LinkUrl}", $"--ActiveActive:SiteLink:CertificateFile={own.CertificateFile}",
                $"--SiteLink:PrivateKeyFile={own.PrivateKeyFile}", $"--SiteLink:AuthorityFile={own.AuthorityFile}",
                $"--ActiveActive:SiteLink:Peers:{other["Silo:Site"]}:0={other.LinkUrl}", "--SiteLink:KeepAliveTimeout=3m",
            ]);
            builder.AddActiveActiveSilo(orleans => orleans.AddStartupTask(async (services, stop) =>
            {
                var peer = services.GetRequiredService<ISiteLink>().Peers[0];
                await peer.WaitForConnectionAsync(stop);
                linked.Enqueue(await peer.MeasureRoundTripAsync(LastResort.Limit, stop));
                await mayFinish.Task.WaitAsync(stop);
            }));
            builder.Services.Insert(0, ServiceDescriptor.Singleton<IStartupFilter, RefusingFilter>());
            builder.Services.AddGrpc(grpc => grpc.Interceptors.Add<RefusingInterceptor>());
            builder.Services.AddAuthorizationBuilder().SetFallbackPolicy(new AuthorizationPolicyBuilder().RequireClaim("staff").Build());
            var app = builder.Build();
            app.UsePathBase("/orders").UseHttpsRedirection();
            app.MapGet("/own", () => "served");
            return app;
        }
    }

    [Theory]
    [InlineData(typeof(ByConstructor), "IClusterMembershipService for")]
    [InlineData(typeof(ByParent), "IClusterMembershipService for")]
    [InlineData(typeof(ByLookup), "IMembershipTable for")]
    [InlineData(typeof(ByManagement), "IManagementGrain.GetHosts for")]
    [InlineData(typeof(ByService), "ISiloStatusOracle through Roster for")]
    public async Task SharedGrain_ThatAsksForMembership_IsNamedUntilThatIsIntended(Type grain, string asked)
    {
        var warned = Assert.Single(await WarningsAsync(grain));

        Assert.EndsWith(grain.Name, warned.Name, StringComparison.Ordinal);
        Assert.Contains(asked, warned.Warning, StringComparison.Ordinal);
        Assert.Empty(await WarningsAsync(grain, $"--Sharing:SiteLocal:0=membership:{warned.Name}"));
    }

    [Fact]
    public async Task Grain_ThatIsSiteLocalOrKnowsOnlyItsSilo_IsNotNamed()
    {
        Assert.Empty(await WarningsAsync(typeof(ByConstructor), "--Sharing:SiteLocal:0=ActiveActive.Tests.Silo"));
        Assert.Empty(await WarningsAsync(typeof(OwnSiloOnly)));
    }

    private static async Task<SharingEntry[]> WarningsAsync(Type grain, params string[] settings)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { Args = ["--ActiveActive:Sharing:Default=Strong", .. settings] });
        builder.WebHost.UseKestrelCore();
        builder.AddActiveActiveSilo().Services.AddSingleton<Roster>().PostConfigure<Orleans.Configuration.GrainTypeOptions>(options =>
        {
            options.Classes.Clear();
            options.Classes.Add(grain);
        });
        await using var app = builder.Build();
        app.Services.GetRequiredService<ActiveActive.Silo.InMemory.InMemoryWorld>(); // so that it is disposed
        ActivatorUtilities.CreateInstance<SharingCheck>(app.Services).ValidateConfiguration();
        return [.. app.Services.GetRequiredService<SharingReport>().Entries.Where(entry => entry.Warning is not null)];
    }

    internal sealed class RefusingFilter : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
            app => next(app.Use(_ => context => Results.StatusCode(StatusCodes.Status410Gone).ExecuteAsync(context)));
    }

    private sealed class RefusingInterceptor : Interceptor
    {
        public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
            IAsyncStreamReader<TRequest> requestStream, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
            DuplexStreamingServerMethod<TRequest, TResponse> continuation) => throw new RpcException(new(StatusCode.Unauthenticated, ""));
    }

    private sealed class AtStart(Func<Task> run) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => run();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    // These are no grains, so that other tests' silos do not load them.
    private record ByConstructor(IClusterMembershipService Members);

    private sealed record ByParent() : ByConstructor(Members: null!);

    private sealed record ByService(Roster Roster);

    private sealed record Roster(ISiloStatusOracle Oracle);

    private sealed record OwnSiloOnly(ILocalSiloDetails Silo);

    private sealed record ByLookup(IServiceProvider Services)
    {
        public Func<object> Find() => () => Services.GetRequiredService<IMembershipTable>();
    }

    private sealed record ByManagement(IGrainFactory Grains)
    {
        public async Task<int> CountAsync() => (await Grains.GetGrain<IManagementGrain>(0).GetHosts()).Count;
    }
}
