using System.Net;
using ActiveActive.Gateway.Callers;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Load;
using ActiveActive.Gateway.Requests;
using ActiveActive.Traffic;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Features.Authentication;

namespace ActiveActive.Gateway.Routing;

/// <summary>
/// Routes the grain calls of an endpoint: opens a <see cref="RouteScope"/> from the request's headers and records the result.
/// </summary>
internal static class CallRouting
{
    /// <summary>Routes the endpoints of a group.</summary>
    public static RouteGroupBuilder RouteCalls(this RouteGroupBuilder group)
    {
        group.AddEndpointFilterFactory((_, next) => context => Route(context, next));
        return group;
    }

    /// <summary>Pins the call to the gateway's own site: what it finds there exists nowhere else.</summary>
    public static RouteHandlerBuilder AtHome(this RouteHandlerBuilder endpoint) => endpoint.WithMetadata(new AtHomeMetadata());

    private static async ValueTask<object?> Route(EndpointFilterInvocationContext invocation, EndpointFilterDelegate next)
    {
        var context = invocation.HttpContext;
        var sites = context.RequestServices.GetRequiredService<KnownSites>();
        var call = invocation.Arguments.OfType<CallHeaders>().SingleOrDefault()
            ?? CallHeaders.Read(context.Request.Headers, sites, context.RequestAborted);
        var note = context.Features.GetRequiredFeature<RouteNote>();
        var meter = context.RequestServices.GetRequiredService<CallMeter>();
        var time = context.RequestServices.GetRequiredService<TimeProvider>();
        var marks = context.GetEndpoint()?.Metadata ?? EndpointMetadataCollection.Empty;
        var isRead = HttpMethods.IsGet(context.Request.Method);
        var idempotent = marks.GetMetadata<IdempotentByIdMetadata>() is not null || (isRead && !call.Operation.IsNone);
        var pin = marks.GetMetadata<AtHomeMetadata>() is null ? default : sites.Home;
        var writes = isRead ? null : new PinnedWrites(context, call, note.Session, sites, marks.GetMetadata<UnpinnedMetadata>() is null);

        if (context.Features.Get<IHttpAuthenticationFeature>()?.User?.Subject() is { } subject) CallerContext.Subject = subject;
        var begun = time.GetTimestamp();
        using var session = SessionScope.Begin(note.Session.Marks, call.WhenBehind);
        using var scope = RouteScope.Begin(new RouteWish
        {
            PreferSite = call.PreferSite, Pin = pin, Idempotent = idempotent, Caller = new HttpCaller(context),
            MaxStaleness = call.MaxStaleness, AskedAt = begun,
        });
        scope.Writes = writes;
        var (failed, isAnswered) = (false, true);
        try
        {
            return await next(invocation);
        }
        catch (Exception error)
        {
            isAnswered = false;
            failed = error is SiteUnavailableException or not ActiveActiveException { Outcome: CallOutcome.NotApplied };
            throw;
        }
        finally
        {
            // Also if all calls were made in scopes of the route's own.
            note.Seen(session.Marks, session.Behind);
            writes?.Remember(note, isAnswered);
            if (!scope.Site.IsNone)
            {
                note.Executed(scope.Site, RouteReasons.Text(scope.Reason));
                note.IsCountedAsFailed = failed;
                if (!context.RequestAborted.IsCancellationRequested)
                    meter.Record(scope.Site, scope.Attempts > 1 ? null : time.GetElapsedTime(begun), failed);
            }
        }
    }

    private sealed class AtHomeMetadata;

    internal sealed class IdempotentByIdMetadata;

    internal sealed class UnpinnedMetadata;
}

/// <summary>The sites of this installation and which of them is the gateway's own. Immutable.</summary>
internal sealed class KnownSites
{
    /// <param name="home">The gateway's own site.</param>
    /// <param name="all">All sites, including the local one.</param>
    public KnownSites(SiteId home, IEnumerable<SiteId> all)
    {
        Home = home;
        All = [.. all.Distinct().Order()];
    }

    /// <summary>The gateway's own site.</summary>
    public SiteId Home { get; }

    /// <summary>All sites in ordinal order.</summary>
    public IReadOnlyList<SiteId> All { get; }

    /// <summary>Whether the site belongs to this installation.</summary>
    public bool Contains(SiteId site) => All.Contains(site);

    /// <summary>The site that a field of a request names.</summary>
    /// <exception cref="InvalidRequestException">It names none of this installation.</exception>
    public SiteId Read(string field, string? text) =>
        SiteId.TryParse(text, out var site) && Contains(site)
            ? site : throw new InvalidRequestException(field, $"{field} must be one of {this}.");

    /// <summary>The ids, for error messages.</summary>
    public override string ToString() => string.Join(", ", All);
}

/// <summary>Who sent a request, for the rules of the traffic policy.</summary>
internal sealed class HttpCaller(HttpContext context) : ICaller
{
    /// <summary>Header that names the tenant where no tokens are read.</summary>
    public const string TenantHeader = "Tenant";

    /// <summary>Claim that names the tenant.</summary>
    public const string TenantClaim = "tenant";

    /// <inheritdoc/>
    public string? Route => context.Request.Path.Value;

    /// <inheritdoc/>
    public string? Tenant => Claim(TenantClaim) ?? (AreTokensRead ? null : Header(TenantHeader));

    /// <inheritdoc/>
    public IPAddress? Address => context.Connection.RemoteIpAddress is { IsIPv4MappedToIPv6: true } mapped
        ? mapped.MapToIPv4() : context.Connection.RemoteIpAddress;

    /// <inheritdoc/>
    public string? Header(string name) => context.Request.Headers.TryGetValue(name, out var values) ? values.ToString() : null;

    /// <inheritdoc/>
    public string? Claim(string type) => context.User.FindFirst(type)?.Value;

    /// <summary>Where tokens are read, a caller must not be able to pick a tenant by leaving the token out.</summary>
    private bool AreTokensRead => context.RequestServices.GetRequiredService<GatewaySettings>().Callers.AreTokensRead;
}
