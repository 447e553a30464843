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

    /// <summary>
    /// Marks the call as idempotent through the ids it carries, so after a lost response it may be retried in the same site without an
    /// <c>Idempotency-Key</c>.
    /// </summary>
    public static RouteHandlerBuilder IdempotentById(this RouteHandlerBuilder endpoint) =>
        endpoint.WithMetadata(new IdempotentByIdMetadata());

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
        var idempotent = !call.Operation.IsNone || context.GetEndpoint()?.Metadata.GetMetadata<IdempotentByIdMetadata>() is not null;

        var write = ReplicatedWrites.WriteOf(context, call);
        var pin = context.GetEndpoint()?.Metadata.GetMetadata<AtHomeMetadata>() is null
            ? ReplicatedWrites.PinOf(write, call, note.Session, sites) : sites.Home;

        if (context.Features.Get<IHttpAuthenticationFeature>()?.User?.Subject() is { } subject) CallerContext.Subject = subject;
        var begun = time.GetTimestamp();
        using var session = SessionScope.Begin(note.Session.Marks, call.WhenBehind);
        using var scope = RouteScope.Begin(new RouteWish
        {
            PreferSite = call.PreferSite, Pin = pin, Idempotent = idempotent, Caller = new HttpCaller(context),
            MaxStaleness = call.MaxStaleness, AskedAt = begun,
        });
        var failed = false;
        var mayBeApplied = true;
        try
        {
            return await next(invocation);
        }
        catch (SiteUnavailableException error) when (write is not null && !pin.IsNone)
        {
            (failed, mayBeApplied) = (true, false);
            throw ReplicatedWrites.NotTaken(pin, error);
        }
        catch (Exception error)
        {
            mayBeApplied = error is not ActiveActiveException { Outcome: CallOutcome.NotApplied };
            failed = mayBeApplied || error is SiteUnavailableException;
            throw;
        }
        finally
        {
            if (!scope.Site.IsNone)
            {
                note.Seen(session.Marks, session.Behind);
                if (write is { } digest && mayBeApplied) note.Pinned(new WritePin(digest, scope.Site));
                note.Executed(scope.Site, RouteReasons.Text(scope.Reason));
                if (!context.RequestAborted.IsCancellationRequested)
                    meter.Record(scope.Site, scope.Attempts > 1 ? null : time.GetElapsedTime(begun), failed);
            }
        }
    }

    private sealed class AtHomeMetadata;

    private sealed class IdempotentByIdMetadata;
}

/// <summary>
/// Pins retries of a replicated write to the site that first took it. Each site deduplicates such writes separately, so the same
/// <c>Idempotency-Key</c> at two sites would count twice once they replicate.
/// </summary>
/// <remarks>
/// A pure function of the request: the site is named by the session's token, which remembers the newest keyed writes, or by the caller, who
/// sends <c>Prefer-Site</c> and <c>Allow-Duplicate: false</c> from the first attempt on. Nothing is kept in the gateway.
/// </remarks>
internal static class ReplicatedWrites
{
    /// <summary>Marks the endpoint as making one replicated write.</summary>
    public static RouteHandlerBuilder Replicated(this RouteHandlerBuilder endpoint) => endpoint.WithMetadata(new Metadata());

    /// <summary>Digest of the request's write; null if it is not one, or has no key.</summary>
    public static ulong? WriteOf(HttpContext context, CallHeaders call) =>
        call.Operation.IsNone || context.GetEndpoint()?.Metadata.GetMetadata<Metadata>() is null
            ? null
            : WritePin.DigestOf(context.Request.Method, context.Request.Path, call.Operation);

    /// <summary>The only site the write may go to; the default value when any may take it.</summary>
    public static SiteId PinOf(ulong? write, CallHeaders call, SessionToken session, KnownSites sites)
    {
        if (write is not { } digest || call.AllowDuplicate == true) return default;
        var first = session.SiteOf(digest);
        if (!first.IsNone && sites.Contains(first)) return first;
        return call.AllowDuplicate == false ? call.PreferSite : default;
    }

    /// <summary>
    /// The error when the pinned site does not take the write: this attempt was not applied, an earlier one may have been.
    /// </summary>
    public static OutcomeUnknownException NotTaken(SiteId pin, SiteUnavailableException error) => new(
        $"the write is pinned to site '{pin}', which may have applied an earlier attempt and is unavailable now: {error.Message} "
        + $"Retry when the site is back, or send {CallHeaders.AllowDuplicateHeader}: true to apply it elsewhere, possibly twice.");

    private sealed class Metadata;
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
