using ActiveActive.Drills.Nemesis;
using ActiveActive.Gateway.Admin.Access;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Admin.Conflicts;
using ActiveActive.Gateway.Admin.Doctor;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Admin.Failover;
using ActiveActive.Gateway.Admin.Faults;
using ActiveActive.Gateway.Admin.History;
using ActiveActive.Gateway.Admin.Outbox;
using ActiveActive.Gateway.Admin.Ownership;
using ActiveActive.Gateway.Admin.Replication;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Admin.World;
using ActiveActive.Gateway.Clusters;
using ActiveActive.Gateway.Console;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Load;
using ActiveActive.Gateway.Problems;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Gateway.Testing;
using ActiveActive.Operations;
using ActiveActive.Security;
using ActiveActive.Traffic;
using ActiveActive.World;
using OpenTelemetry.Metrics;

namespace ActiveActive.Gateway.Admin;

/// <summary>The operators' listener: everything but health and metrics requires a role.</summary>
internal static class AdminListener
{
    /// <summary>Active and queued requests: operators and gateways are few.</summary>
    private const int MaxConcurrent = 64;

    public static WebApplication Build(IServiceProvider owner, GatewaySettings settings, GatewayFiles files)
    {
        var builder = WebHosting.CreateBorrower(owner);
        builder.ListenOn(settings.Admin, settings.Gateway.MaxConnections, settings.Tls.Own, ServiceRoles.Gateway);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = PolicyDocument.MaxBytes);
        builder.Services.Borrow<GatewaySettings>(owner).Borrow<KnownSites>(owner).Borrow<AuditLog>(owner).Borrow<AuditTrail>(owner)
            .Borrow<PolicyKeeper>(owner).Borrow<PolicyExchange>(owner)
            .Borrow<TrafficReader>(owner).Borrow<IMultiClusterClient>(owner).Borrow<GatewayReporter>(owner)
            .Borrow<WorldReader>(owner).Borrow<HistoryRecorder>(owner)
            .Borrow<ReplicationSites>(owner).Borrow<OwnershipSites>(owner).Borrow<ConflictSites>(owner)
            .Borrow<DoctorReader>(owner).Borrow<FailoverDriver>(owner).Borrow<DrillDesk>(owner).Borrow<DrillLibrary>(owner)
            .Borrow<CallMeter>(owner).Borrow<SiteCheckups>(owner);
        builder.Services.AddLoadShedding("admin", MaxConcurrent, MaxConcurrent);
        builder.Services.AddOperations("gateway", settings.Gateway.Name, metrics => metrics.AddAspNetCoreInstrumentation())
            .AddCheck("sites", new SitesHealthCheck(owner.GetRequiredService<ITrafficControl>()))
            .AddCheck("leaving", owner.GetRequiredService<Leaving>());
        var signOn = owner.GetRequiredService<SignOn>();
        signOn.AddTo(builder.Services);

        var app = builder.Build();
        // Drill callers use their own state, behind the key, even if the public listener does not expose it.
        app.UseWhen(context => context.Request.Path.StartsWithSegments("/test"), test => test.UseContractHeaders(
            settings.Sites.Home, new SessionToken.SessionKey(files.Key), cookie: ""));
        app.UseMiddleware<ProblemMiddleware>();
        app.UseSecurityHeaders();
        app.UseHeadAsGet();
        app.UseStrictPaths();
        app.UseRouting();
        signOn.Use(app);
        app.UseOperatorAccess(owner.GetRequiredService<AdminAccess>());
        app.UseLoadShedding();
        app.MapOperations();
        app.MapGet("/", () => ConsolePage.Front);
        app.MapSession(owner.GetRequiredService<AdminAccess>());

        var admin = app.MapGroup("/admin");
        admin.Shed();
        admin.MapGet("/world", async (WorldReader world, HttpContext context) =>
            Results.Json(await world.ReadAsync(context.RequestAborted), WorldJson.Default.WorldDocument));
        admin.MapTraffic();
        admin.MapShifts();
        admin.MapFailover();
        admin.MapFaults(owner.GetService<ControlClient>());
        admin.MapAudit();
        admin.MapHistory();
        admin.MapReplication();
        admin.MapReplicationSites();
        admin.MapOutbox();
        admin.MapOwnership();
        admin.MapConflicts();
        admin.MapDrills();
        admin.MapDoctor();
        foreach (var routes in owner.GetServices<AdminRoutes>()) routes.Map(admin);
        app.MapTesting();
        return app;
    }
}

/// <summary>What the served application adds below <c>/admin</c>.</summary>
internal sealed record AdminRoutes(Action<IEndpointRouteBuilder> Map);

/// <summary>Security headers that stop browsers from misusing the operators' pages.</summary>
internal static class SecurityHeaders
{
    public static IApplicationBuilder UseSecurityHeaders(this IApplicationBuilder app) => app.Use((context, next) =>
    {
        var headers = context.Response.Headers;
        headers.XContentTypeOptions = "nosniff";
        headers.XFrameOptions = "DENY";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers.CacheControl = "no-store";
        // Only the console is a page; it overrides this with what it needs.
        headers.ContentSecurityPolicy = "default-src 'none'; frame-ancestors 'none'";
        return next(context);
    });
}

/// <summary>Where this gateway's own admin listener is reached from this machine; known once it listens.</summary>
internal sealed class AdminAddress
{
    /// <summary>The address, without a trailing slash.</summary>
    public string Url { get; private set; } = "";

    /// <summary>Notes where it listens.</summary>
    public void Set(string listening)
    {
        var url = new UriBuilder(listening);
        if (url.Host is "0.0.0.0" or "*" or "+") url.Host = "127.0.0.1";
        else if (url.Host is "[::]") url.Host = "[::1]";
        Url = url.Uri.GetLeftPart(UriPartial.Authority);
    }
}
