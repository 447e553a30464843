using ActiveActive.Gateway.Admin;
using ActiveActive.Gateway.Application;
using ActiveActive.Gateway.Callers;
using ActiveActive.Gateway.Clusters;
using ActiveActive.Gateway.Dns;
using ActiveActive.Gateway.Issuers;
using ActiveActive.Gateway.Load;
using ActiveActive.Gateway.Problems;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Testing;
using ActiveActive.Operations;
using ActiveActive.Traffic;
using OpenTelemetry.Metrics;

namespace ActiveActive.Gateway.Hosting;

/// <summary>The listener that callers of the application reach.</summary>
internal static class PublicListener
{
    /// <summary>Adds its services, and those the other listeners borrow.</summary>
    public static void AddGateway(
        this WebApplicationBuilder builder, GatewaySettings settings, GatewayFiles files, Action<SiteId, IClientBuilder>? connect)
    {
        var gateway = settings.Gateway;
        builder.ListenOn(settings.Public, gateway.MaxConnections, settings.Tls.Public, offersHttp2: settings.Application.Count > 0);
        VisibleLogs.AddTo(builder.Services);
        ReusedStreams.AddTo(builder.Services);
        StartWarnings.Add(builder.Services, () => settings.Warnings);
        SecretsWatch.Add(builder.Services, "service", settings.Tls.Own);
        if (settings.Tls.Public != settings.Tls.Own) SecretsWatch.Add(builder.Services, "public", settings.Tls.Public);
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = gateway.LeaveTime + gateway.ShutdownTimeout);
        builder.Services.AddSingleton(
            services => new Leaving(
                gateway.LeaveTime, services.GetRequiredService<TimeProvider>(), services.GetRequiredService<ILogger<Leaving>>()));
        builder.Services.AddHostedService(services => services.GetRequiredService<Leaving>());
        builder.Services.AddSingleton<TokenIssuers>().AddHostedService(services => services.GetRequiredService<TokenIssuers>());
        builder.Services.AddCallers(settings.Callers);
        builder.Services.AddSingleton(new CallerAccess(settings.Callers.HasCredentials, settings.Public.IsLoopback));
        builder.Services.AddSingleton(TimeProvider.System).AddSingleton(settings.Sites);
        builder.Services.AddSingleton(services => new CallMeter(settings.Sites.All, services.GetRequiredService<TimeProvider>()));
        var areTraced = OperationsTelemetry.AreTraced(builder.Configuration);
        builder.Services.AddMultiClusterClient(options => options.AddClusters(gateway, settings.Clusters, connect, areTraced));
        builder.Services.AddSingleton<IGrainFactory>(services => services.GetRequiredService<IMultiClusterClient>());
        ClientTransactions.AddTo(builder.Services, builder.Configuration);
        builder.Services.AddAdminServices(settings, files);
        builder.Services.AddLoadShedding("calls", gateway.MaxConcurrentRequests, gateway.MaxQueuedRequests);
        if (settings.Application.Count > 0) builder.AddApplication(settings);
        builder.Services.AddTraces(builder.Configuration).AddOperations("gateway", gateway.Name, metrics =>
        {
            if (gateway.PublicMetrics) metrics.AddAspNetCoreInstrumentation();
        }).AddCheck<SitesHealthCheck>("sites").AddCheck<Leaving>("leaving");
    }

    /// <summary>Adds the middleware for every call ahead of the application's endpoints, and maps the gateway's own.</summary>
    public static void UseGateway(this WebApplication app)
    {
        var (settings, files) = (app.Services.GetRequiredService<GatewaySettings>(), app.Services.GetRequiredService<GatewayFiles>());
        var leaving = app.Services.GetRequiredService<Leaving>();
        app.Use((context, next) =>
        {
            leaving.AskToReconnect(context);
            return next(context);
        });
        app.UseContractHeaders(settings.Sites.Home, new SessionToken.SessionKey(files.Key), settings.Gateway.SessionCookie);
        app.UseMiddleware<FailedCalls>();
        app.UseMiddleware<ProblemMiddleware>();
        if (settings.Application.Count > 0) app.UseRoutingWithApplication(settings);
        else app.UseHeadAsGet().UseStrictPaths().UseRouting();
        app.UseCallers(settings.Callers);
        app.UseLoadShedding();
        app.MapOperations(settings.Gateway.PublicMetrics).AllowAnonymous();
        app.MapGroup(string.Empty).AllowAnonymous().MapSiteReadiness(settings.Sites.Home);
        if (!settings.Testing.Enabled) return;
        var testing = app.MapGroup(string.Empty);
        // The launcher's chaos runs and drills have the admin key, and no caller's credential.
        if (settings.Callers.HasCredentials) testing.RequireCallerOr(files.Key);
        testing.MapTesting();
    }
}
