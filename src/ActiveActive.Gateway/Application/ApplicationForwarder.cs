using System.Buffers;
using System.Net;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Load;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Operations;
using ActiveActive.Traffic;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Orleans.Runtime;
using Yarp.ReverseProxy.Forwarder;

namespace ActiveActive.Gateway.Application;

/// <summary>Forwards a request to the application's web servers, in the sites that the traffic policy gives it, and counts it.</summary>
internal sealed class ApplicationForwarder(
    GatewaySettings settings, ApplicationServers servers, IHttpForwarder forwarder, TrafficState traffic, MultiClusterClient clusters,
    CallMeter meter, Leaving leaving, TimeProvider time)
{
    private static readonly GrainType Caller = GrainType.Create("http.caller");

    private static readonly ForwarderRequestConfig Config = new()
    {
        // Longer than the two minutes between the pings of ASP.NET Core's WebSockets.
        ActivityTimeout = TimeSpan.FromMinutes(5), Version = HttpVersion.Version11,
    };

    /// <summary>How long a body of unknown length gets to arrive whole. Its sender may be waiting for an answer.</summary>
    private static readonly TimeSpan BodyPatience = TimeSpan.FromMilliseconds(100);

    /// <summary>Begins with the time, so that gateways give their new callers different keys.</summary>
    private long _serial = time.GetUtcNow().UtcTicks;

    private int _open;

    public async Task ForwardAsync(HttpContext context)
    {
        // In HTTP/2 the limits of connections do not bound this: as many streams, and as many WebSockets.
        var most = 2 * settings.Gateway.MaxConnections;
        try
        {
            if (Interlocked.Increment(ref _open) > most)
                throw new OverloadedException($"{most} requests are open, which is twice Gateway:MaxConnections.", TimeSpan.FromSeconds(1));
            await ServeAsync(context);
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }

    private async Task ServeAsync(HttpContext context)
    {
        var method = context.Request.Method;
        var isRead = HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || HttpMethods.IsOptions(method) || IsWebSocket(context);
        var affinity = new Affinity(context, servers, Interlocked.Increment(ref _serial));
        var sites = SitesFor(context, affinity, isRead);
        var (note, place) = (context.Features.GetRequiredFeature<RouteNote>(), context.Features.GetRequiredFeature<LoadShedding.Place>());
        var body = await SmallBodyAsync(context);
        var begun = time.GetTimestamp();
        // A long poll has no response for minutes, and is no load.
        using var patience = time.CreateTimer(_ => place.Dispose(), null, settings.Gateway.AttemptTimeout, Timeout.InfiniteTimeSpan);
        using var attempts = new ForwardedRequest(servers, [.. sites.Select(one => one.Site)], affinity, body, isRead);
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
        await using var ending = IsEndless(context, affinity) ? leaving.Ended.Register(context.Abort) : default;
        var error = await forwarder.SendAsync(context, "http://application", invoker, Config, new ForwardedHead(affinity, attempts));

        if (context.Response.HasStarted) return;
        context.RequestAborted.ThrowIfCancellationRequested();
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

    private static bool IsWebSocket(HttpContext context) => context.Features.Get<IHttpExtendedConnectFeature>()?.IsExtendedConnect == true
        || (HttpMethods.IsGet(context.Request.Method) && context.Features.Get<IHttpUpgradeFeature>()?.IsUpgradableRequest == true
            && context.Request.Headers.Upgrade == "websocket");

    /// <summary>Whether its caller listens for as long as it can, and then comes again. A stop would wait for it in vain.</summary>
    private static bool IsEndless(HttpContext context, Affinity affinity) => IsWebSocket(context)
        || (HttpMethods.IsGet(context.Request.Method)
            && (affinity.Wish.Owner is not null || context.Request.Headers.Accept == "text/event-stream"));

    /// <summary>Reads a body that can be kept for another attempt; null for one that is large or slow, which is left unread.</summary>
    private async ValueTask<byte[]?> SmallBodyAsync(HttpContext context)
    {
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == false) return [];
        if (context.Request.ContentLength > JsonBody.MaxBytes) return null;
        // A call may be silent for long between its messages. The forwarder allows that too, but too late for a read that has begun.
        if (ApplicationServer.IsGrpc(context.Request.ContentType))
            context.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        var reader = context.Request.BodyReader;
        var limit = context.Request.ContentLength is null ? BodyPatience : Timeout.InfiniteTimeSpan;
        using var patience = new CancellationTokenSource(limit, time);
        try
        {
            var arrived = await reader.ReadAtLeastAsync(JsonBody.MaxBytes + 1, patience.Token);
            var whole = arrived.IsCompleted ? arrived.Buffer.ToArray() : null;
            reader.AdvanceTo(whole is null ? arrived.Buffer.Start : arrived.Buffer.End, arrived.Buffer.End);
            return whole;
        }
        catch (OperationCanceledException) when (patience.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>The sites with servers that may take a request, best first; at least one.</summary>
    private (SiteId Site, RouteReason Reason)[] SitesFor(HttpContext context, Affinity affinity, bool isRead)
    {
        var (snapshot, headers) = (traffic.Snapshot, context.Request.Headers);
        var wish = new RouteWish { PreferSite = CallHeaders.ReadSite(headers, settings.Sites), Caller = new HttpCaller(context) };
        var chosen = snapshot.Choose(-1, -1, GrainId.Create(Caller, $"-{affinity.Caller}"), !isRead, wish, out var rule);
        if (chosen.Length == 0) throw new WritesForbiddenException(rule!.Rule.Name);
        (SiteId Site, RouteReason Reason)[] sites =
            [.. chosen.Select(one => (snapshot.Sites[one.Index].Site, one.Reason)).Where(one => servers.AreIn(one.Site))];
        // A connection exists only in its server, so it stays there in a drain or a shift.
        if (affinity.Wish.Owner is { } owner && servers[owner].Address.Site is var site && rule is not { Rule.Only: true })
            return [(site, RouteReason.Pinned), .. sites.Where(one => one.Site != site)];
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
