using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Gateway.Admin;
using ActiveActive.Operations;
using ActiveActive.Traffic;
using Microsoft.Extensions.Time.Testing;
using static ActiveActive.Tests.Operations.IdleTraceTests;

namespace ActiveActive.Tests.Operations;

/// <summary>Traces show callers' requests, and nothing of a gateway's probes, polling and operators' pages.</summary>
public sealed class IdleGatewayTraceTests
{
    [Fact]
    public Task Gateway_Idle_SendsNoSpans_AndARequestIsOneTrace() => OwnProcess.RunAsync(GatewayAsync, "parentbased_always_on");

    /// <summary>Service defaults trace every <c>HttpClient</c>.</summary>
    [Fact]
    public async Task Requests_ToTheArbiterAndToOtherGateways_AreNotTraced()
    {
        var parents = new ConcurrentQueue<string>();
        await using var server = StubServer.Create();
        server.Run(context =>
        {
            parents.Enqueue(context.Request.Headers.TraceParent.ToString());
            return context.Response.WriteAsync("{}");
        });
        await server.StartAsync(TestContext.Current.CancellationToken);
        using var span = new System.Diagnostics.Activity("polling").Start();
        using var peers = new HttpClient(new PeerHandler(OperationsKeyFile.FollowOrCreate($"{TestFolder.Create()}/key"), null));
        using var arbiter = new ArbiterMembers(
            new EtcdArbiterOptions { Endpoints = [new Uri(server.Urls.Single())] }, new FakeTimeProvider());

        await arbiter.SendAsync(
            "/", "{}"u8.ToArray(), isRepeatable: false, null, (_, _) => ArbiterVerdict.Answered, TestContext.Current.CancellationToken);
        (await peers.GetAsync(server.Urls.Single(), TestContext.Current.CancellationToken)).Dispose();

        Assert.Equal(["", ""], parents);
    }

    private static async Task GatewayAsync(string sampler)
    {
        using var sink = new OtlpSink();
        await using var sites = await StartAsync(sink, sampler, silos: 1);
        var (folder, admin, dashboard) = (TestFolder.Create(), FreePorts.Take(), FreePorts.Take());
        var builder = WebApplication.CreateSlimBuilder(
        [
            "Gateway:Site=b", "Gateway:Name=gateway-b", "Clusters:a=", "Clusters:b=", "Gateway:PublicUrl=http://127.0.0.1:0",
            $"Gateway:AdminUrl=http://127.0.0.1:{admin}", $"Gateway:DashboardUrl=http://127.0.0.1:{dashboard}",
            $"Gateway:AdminKeyFile={folder}/key", $"Gateway:DataFolder={folder}", $"OTEL_TRACES_SAMPLER={sampler}",
            $"Gateway:AttemptTimeout={LastResort.Limit}", $"Gateway:CallTimeout={LastResort.Limit}", "Gateway:ProbeTimeout=1m",
            "Gateway:BusyLimit=1", "Gateway:LeaveTime=0s",
        ]);
        builder.Configuration.AddInMemoryCollection(sink.Settings);
        builder.Logging.ClearProviders();
        builder.AddActiveActiveGateway((site, client) => client.AddActivityPropagation().UseStaticClustering(
            (site == sites.A.Id ? sites.A : sites.B).Services.GetRequiredService<ILocalSiloDetails>().GatewayAddress.Endpoint));
        await using var gateway = builder.Build();
        gateway.MapActiveActiveGateway()
            .MapGet("/take", (IGrainFactory grains) => grains.GetGrain<ISeats>("hall").Take(1, OperationId.Parse("1")));
        await gateway.StartAsync();
        foreach (var site in new[] { sites.A, sites.B })
            await gateway.Services.GetRequiredService<IMultiClusterClient>().WaitForSiteAsync(site.Id, LastResort.Limit);

        var key = OperationsKeyFile.Read($"{folder}/key").Text;
        await GetAsync(gateway.Urls.Single(), "/healthz", "/readyz", "/readyz/site");
        await GetAsync($"http://127.0.0.1:{admin}", "/metrics", $"/?key={key}", "/admin/world", "/admin/doctor");
        await GetAsync($"http://127.0.0.1:{dashboard}", $"/?key={key}", "/DashboardCounters");
        await IdleAsync(sites, "IAsyncEnumerableGrainExtension");
        Assert.Equal("", Names(await FlushAsync(sites, sink)));

        await GetAsync(gateway.Urls.Single(), "/take");
        await IdleAsync(sites, "IAsyncEnumerableGrainExtension");
        var spans = await FlushAsync(sites, sink);
        Assert.True(spans.DistinctBy(span => span.Trace).Count() == 1, Names(spans));
        Assert.Equal(4, Ancestry(spans, "strong change").Count);
        await gateway.StopAsync();
    }
}
