using System.Buffers;
using System.Net;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Load;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Operations;
using ActiveActive.Traffic;
using Microsoft.AspNetCore.Http.Features;
using Orleans.Runtime;
using Yarp.ReverseProxy.Forwarder;

namespace ActiveActive.Gateway.Application;

/// <summary>Forwards a request to the application's web servers, in the sites that the traffic policy gives it, and counts it.</summary>
internal sealed class ApplicationForwarder(
    GatewaySettings settings, ApplicationServers servers, IHttpForwarder forwarder, TrafficState traffic, MultiClusterClient clusters,
    CallMeter meter, TimeProvider time)
{
    private static readonly GrainType Caller = GrainType.Create("http.caller");

    private static readonly ForwarderRequestConfig Config = new()
    {
        // Longer than the two minutes between the pings of ASP.NET Core's WebSockets.
        ActivityTimeout = TimeSpan.FromMinutes(5), Version = HttpVersion.Version11,
    };

    private long _anonymous;

    public async Task ForwardAsync(HttpContext context)
    {
        var method = context.Request.Method;
        var isRead = HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || HttpMethods.IsOptions(method);
        var sites = SitesFor(context, isRead);
        var (note, place) = (context.Features.GetRequiredFeature<RouteNote>(), context.Features.GetRequiredFeature<LoadShedding.Place>());
        var body = await SmallBodyAsync(context);
        var begun = time.GetTimestamp();
        // A long poll has no response for minutes, and is no load.
        using var patience = time.CreateTimer(_ => place.Dispose(), null, settings.Gateway.AttemptTimeout, Timeout.InfiniteTimeSpan);
        using var attempts = new ForwardedRequest(servers, [.. sites.Select(one => one.Site)], TargetOf(context), body, isRead);
        var isAnswered = false;
        attempts.Answered += status =>
        {
            place.Dispose();
            isAnswered = note.IsApplications = true;
            // Now, and not when a stream ends. An upload takes as long as its sender does.
            var took = attempts.Attempts == 1 && body is not null ? time.GetElapsedTime(begun) : (TimeSpan?)null;
            var (tag, reason) = Count(note, sites, attempts, took, failed: status >= HttpStatusCode.InternalServerError);
            clusters.Metrics.Served(tag, reason);
        };
        using var invoker = new HttpMessageInvoker(attempts, disposeHandler: false);
        var error = await forwarder.SendAsync(context, "http://application", invoker, Config, ForwardedHead.Instance);

        if (context.Response.HasStarted) return;
        context.RequestAborted.ThrowIfCancellationRequested();
        if (error == ForwarderError.None)
        {
            // Or a status without a body would be given a problem document.
            await context.Response.CompleteAsync();
            return;
        }

        note.IsApplications = false;
        context.Response.Clear();
        if (!isAnswered && attempts.Attempts > 0 && error != ForwarderError.RequestBodyClient)
        {
            var (tag, _) = Count(note, sites, attempts, took: null, failed: true);
            var isUnknown = attempts.Arrivals > 0 && !isRead;
            clusters.Metrics.GivenUp(tag, isUnknown ? GivenUp.NotRepeatable : GivenUp.Attempts, isUnknown);
        }

        await ProblemOf(attempts, isRead).WriteAsync(context);
    }

    /// <summary>The servers' names are not for callers: the log has them.</summary>
    private static Problem ProblemOf(ForwardedRequest attempts, bool isRead) => attempts switch
    {
        { Attempts: 0 } => ProblemMap.Of(ErrorSlugs.InvalidRequest, "A request of this kind cannot be forwarded.", "request"),
        { Arrivals: 0 } => ProblemMap.Of(ErrorSlugs.SiteUnavailable, "No server of the application can be reached; see the gateway's log."),
        _ when isRead => ProblemMap.Of(ErrorSlugs.SiteUnavailable, "The application did not answer. It was a read and changed nothing."),
        _ => ProblemMap.Of(ErrorSlugs.OutcomeUnknown, "The application did not answer. The request may have been applied."),
    };

    private static string TargetOf(HttpContext context) => context.Features.Get<IHttpRequestFeature>()?.RawTarget is ['/', ..] raw
        ? raw : $"{(context.Request.Path.HasValue ? context.Request.Path.ToUriComponent() : "/")}{context.Request.QueryString}";

    /// <summary>Reads a body that is small enough to be kept for another attempt; null for a larger one, which is left unread.</summary>
    private static async ValueTask<byte[]?> SmallBodyAsync(HttpContext context)
    {
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == false) return [];
        if (context.Request.ContentLength > JsonBody.MaxBytes) return null;
        var reader = context.Request.BodyReader;
        var arrived = await reader.ReadAtLeastAsync(JsonBody.MaxBytes + 1, context.RequestAborted);
        var whole = arrived.IsCompleted ? arrived.Buffer.ToArray() : null;
        reader.AdvanceTo(whole is null ? arrived.Buffer.Start : arrived.Buffer.End, arrived.Buffer.End);
        return whole;
    }

    /// <summary>The sites with servers that may take a request, best first; at least one.</summary>
    private (SiteId Site, RouteReason Reason)[] SitesFor(HttpContext context, bool isRead)
    {
        var (snapshot, headers) = (traffic.Snapshot, context.Request.Headers);
        var wish = new RouteWish { PreferSite = CallHeaders.ReadSite(headers, settings.Sites), Caller = new HttpCaller(context) };
        // Shares are of keys. A known caller stays in one site, where its own writes are.
        var key = (string?)headers.Authorization is { Length: > 0 } credential ? credential
            : (string?)headers.Cookie is { Length: > 0 } cookies ? cookies : $"{Interlocked.Increment(ref _anonymous)}";
        var chosen = snapshot.Choose(-1, -1, GrainId.Create(Caller, $"-{key}"), !isRead, wish, out var rule);
        if (chosen.Length == 0) throw new WritesForbiddenException(rule!.Rule.Name);
        (SiteId Site, RouteReason Reason)[] sites =
            [.. chosen.Select(one => (snapshot.Sites[one.Index].Site, one.Reason)).Where(one => servers.AreIn(one.Site))];
        if (sites.Length > 0) return sites;
        if (rule is { Rule.Only: true })
            throw new SiteUnavailableException(
                $"the rule '{rule.Rule.Name}' allows only a site that has no server of the application (Gateway:Application).");
        // All servers are in sites that are drained or down. Front ends there still work: they call the other sites' grains.
        return [.. snapshot.Sites.Where(one => servers.AreIn(one.Site)).OrderBy(one => one.Health)
            .Select(one => (one.Site, RouteReason.Failover))];
    }

    /// <summary>
    /// Counts a request for its site. It is also a failure of each site before that one, or a shift to a site whose servers are all
    /// gone would see nothing wrong.
    /// </summary>
    private (KeyValuePair<string, object?> Tag, RouteReason Reason) Count(
        RouteNote note, (SiteId Site, RouteReason Reason)[] sites, ForwardedRequest attempts, TimeSpan? took, bool failed)
    {
        var last = Array.FindIndex(sites, one => one.Site == attempts.Site);
        foreach (var (passed, _) in sites.AsSpan(0, last))
        {
            meter.Record(passed, null, failed: true);
            clusters.Metrics.WentElsewhere(TagOf(passed), CallFailure.NotApplied);
            traffic.WentElsewhere(
                traffic.Snapshot.IndexOf(passed), TrafficMetrics.Word(CallFailure.NotApplied),
                $"none of the servers in Gateway:Application:{passed} answers; the gateway's log says why", time.GetUtcNow());
        }

        var (site, reason) = sites[last];
        note.Executed(site, reason.Text());
        note.IsCountedAsFailed = failed;
        meter.Record(site, took, failed);
        return (TagOf(site), reason);

        static KeyValuePair<string, object?> TagOf(SiteId site) => new("activeactive.site", site.Value);
    }
}
