using ActiveActive.Gateway.Admin;
using ActiveActive.Gateway.Admin.Access;
using ActiveActive.Gateway.Clusters;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Problems;
using ActiveActive.Gateway.Requests;
using ActiveActive.Operations;
using ActiveActive.Traffic;
using Orleans.Dashboard;

namespace ActiveActive.Gateway.Dashboard;

/// <summary>
/// The dashboard of this site's cluster, behind the operators' key. It shows only the cluster its container knows, so it has its own
/// listener; it borrows the client that routes to the site.
/// </summary>
internal static class DashboardListener
{
    /// <returns>The listener; null when it is switched off.</returns>
    public static WebApplication? Build(IServiceProvider owner, GatewaySettings settings)
    {
        if (settings.Dashboard is null) return null;
        var builder = WebHosting.CreateBorrower(owner);
        builder.ListenOn(settings.Dashboard, settings.Gateway.MaxConnections, settings.Tls.Own);
        var clusters = owner.GetRequiredService<IMultiClusterClient>();
        // Fetched for each request: before the first connection there is no client to keep.
        builder.Services.AddTransient<IClusterClient>(_ => clusters.GetCluster(settings.Sites.Home));
        builder.Services.AddTransient<IGrainFactory>(_ => clusters.GetCluster(settings.Sites.Home));
        new DashboardServices(builder.Services, builder.Configuration).AddDashboard();
        owner.GetRequiredService<SignOn>().AddTo(builder.Services);

        var app = builder.Build();
        app.UseMiddleware<ProblemMiddleware>();
        app.UseHeadAsGet();
        app.UseRouting();
        app.UseOperatorAccess(owner.GetRequiredService<AdminAccess>());
        app.Use(next => context => clusters.Lacks(settings.Sites.Home, Packages.Dashboard)
            ? throw new NotFoundException($"this site has no dashboard: {Packages.Remedy(Packages.Dashboard)}.") : next(context));
        app.MapLazily("", dashboard => dashboard.MapOrleansDashboard("/").TellSilos());
        return app;
    }

    /// <summary>A client builder that builds no client: the dashboard only asks it where to register its services.</summary>
    private sealed record DashboardServices(IServiceCollection Services, IConfiguration Configuration) : IClientBuilder;
}
