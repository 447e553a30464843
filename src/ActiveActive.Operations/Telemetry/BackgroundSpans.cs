using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using Orleans.Diagnostics;

namespace ActiveActive.Operations;

/// <summary>Drops Orleans' spans for activations and storage unless a traced call caused them, whatever the sampler says.</summary>
internal sealed class BackgroundSpans : BaseProcessor<Activity>
{
    /// <inheritdoc/>
    public override void OnStart(Activity data)
    {
        if (data.Source.Name is ActivitySources.LifecycleActivitySourceName or ActivitySources.StorageActivitySourceName
            && !HasRecordedParent(data)) Drop(data);
    }

    /// <summary>Keeps a span from all exporters.</summary>
    public static void Drop(Activity span)
    {
        span.IsAllDataRequested = false;
        span.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
    }

    private static bool HasRecordedParent(Activity span) => span.Parent is { } parent
        ? parent is { Recorded: true, IsStopped: false }
        : ActivityContext.TryParse(span.ParentId, null, out var named) && named.TraceFlags.HasFlag(ActivityTraceFlags.Recorded);
}

/// <summary>Keeps requests out of the traces that are not the application's: probes, scrapes, operators' pages, the site link.</summary>
internal sealed class UntracedRequests(Func<HttpContext, bool> isUntraced) : IStartupFilter
{
    /// <summary>Applies to the paths that supervisors, load balancers and Prometheus poll.</summary>
    public static void AddForProbes(IServiceCollection services) => services.AddSingleton<IStartupFilter>(
        new UntracedRequests(context => context.Request.Path.Value is "/healthz" or "/readyz" or "/readyz/site" or "/metrics"));

    /// <summary>Applies to every request of a host. A tracer listens to all hosts of its process.</summary>
    public static void AddForAll(IServiceCollection services) => services.AddSingleton<IStartupFilter>(new UntracedRequests(_ => true));

    /// <summary>Serves a request without a span, which is no parent either.</summary>
    public static async Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        if (Activity.Current is { } span) BackgroundSpans.Drop(span);
        // Only until this method returns: the server still has to end its span.
        Activity.Current = null;
        await next(context).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
        next(app.Use(rest => context => Activity.Current is not null && isUntraced(context) ? ServeAsync(context, rest) : rest(context)));
}
