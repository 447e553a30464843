namespace ActiveActive.Traffic;

/// <summary>
/// Carries a wish to the calls made within it, and brings back where the last of them went. Flows with the asynchronous call; scopes nest,
/// the innermost counts. Dispose it where it was begun.
/// </summary>
/// <remarks>Calls made concurrently within one scope are all routed by its wish; <see cref="Site"/> is then that of whichever finished
/// last.</remarks>
public sealed class RouteScope : IDisposable
{
    private static readonly AsyncLocal<RouteScope?> Ambient = new();

    private readonly RouteScope? _outer;

    private RouteScope(RouteWish wish, RouteScope? outer)
    {
        Wish = wish;
        _outer = outer;
    }

    /// <summary>The wish of the scope.</summary>
    public RouteWish Wish { get; }

    /// <summary>Site that executed the last call, or that was tried last; the default value before the first.</summary>
    public SiteId Site { get; private set; }

    /// <summary>Why it was that site.</summary>
    public RouteReason Reason { get; private set; }

    /// <summary>How often the last call was sent; 0 when it could not be sent at all.</summary>
    public int Attempts { get; private set; }

    internal static RouteScope? Current => Ambient.Value;

    /// <summary>Begins a scope.</summary>
    public static RouteScope Begin(RouteWish wish = default)
    {
        // A nested scope keeps the outer scope's caller.
        if (wish.Caller is null) wish = wish with { Caller = Ambient.Value?.Wish.Caller };
        var scope = new RouteScope(wish, Ambient.Value);
        Ambient.Value = scope;
        return scope;
    }

    /// <inheritdoc/>
    public void Dispose() => Ambient.Value = _outer;

    internal void Record(SiteId site, RouteReason reason, int attempts)
    {
        Site = site;
        Reason = reason;
        Attempts = attempts;
    }
}

/// <summary>What a caller says about its next calls. The default value wishes nothing.</summary>
public readonly record struct RouteWish
{
    /// <summary>Go there while it is healthy and not drained; elsewhere otherwise.</summary>
    public SiteId PreferSite { get; init; }

    /// <summary>Go there or fail.</summary>
    public SiteId Pin { get; init; }

    /// <summary>
    /// A repeat within one site does no harm, e.g. because the call carries an operation id: a call whose outcome is unknown may be sent
    /// again to the <em>same</em> site. Another site would not know the operation.
    /// </summary>
    public bool Idempotent { get; init; }

    /// <summary>
    /// A read of replicated state shows everything that any site acknowledged longer ago than this, or fails. Strong state is never stale.
    /// Null: whatever the site has.
    /// </summary>
    /// <remarks>It is about the sites that this client has: add all of them.</remarks>
    public TimeSpan? MaxStaleness { get; init; }

    /// <summary>From when <see cref="MaxStaleness"/> counts back, for calls that answer one request together; 0: from each call.</summary>
    internal long AskedAt { get; init; }

    /// <summary>
    /// The call does not depend on how recent its site is: it removes what was observed there, for instance. It is routed as if there were
    /// no session, but the session still records it.
    /// </summary>
    internal bool NeedsNothing { get; init; }

    /// <summary>Who calls, for the rules of the policy; null: only rules that ask nothing of the caller hold.</summary>
    public ICaller? Caller { get; init; }
}
