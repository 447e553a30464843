using ActiveActive.Tests.Habits;
using ActiveActive.Traffic;
using Orleans.Configuration;

namespace ActiveActive.Tests.Sharing;

internal static class FrontEnds
{
    /// <summary>Starts an application with <c>AddActiveActiveClient</c>, whose home is site a.</summary>
    public static async Task<WebApplication> StartAsync(
        ScriptedSites sites, Action<IClientBuilder>? configure = null, Action<WebApplicationBuilder>? add = null,
        Action<WebApplication>? map = null)
    {
        var builder = WebApplication.CreateSlimBuilder(
        [
            "--urls=http://127.0.0.1:0", "--Gateway:Site=a", "--Clusters:a=", "--Clusters:b=", "--Gateway:BusyLimit=1",
            "--Gateway:ProbeTimeout=1m",
        ]);
        builder.Logging.ClearProviders();
        add?.Invoke(builder);
        builder.Services.AddActiveActiveClient(builder.Configuration, (site, client) =>
        {
            var silo = (site == sites.A.Id ? sites.A : sites.B).Services.GetRequiredService<ILocalSiloDetails>();
            client.Configure<ClusterOptions>(o => o.ClusterId = silo.ClusterId).UseStaticClustering(silo.GatewayAddress.Endpoint);
            configure?.Invoke(client);
        });
        var app = builder.Build();
        map?.Invoke(app);
        await app.StartAsync();
        foreach (var site in new[] { sites.A, sites.B })
            await app.Services.GetRequiredService<IMultiClusterClient>().WaitForSiteAsync(site.Id, LastResort.Limit);
        return app;
    }
}
