using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Traffic;

/// <summary>
/// Applies routing preferences to the calls made within it, and reports where the last one went. Flows with the async context; scopes nest,
/// and the innermost wins. Dispose it where it was begun.
/// </summary>
/// <remarks>Concurrent calls in one scope all use its preferences; <see cref="Site"/> then reflects whichever finished last.</remarks>
public sealed class RouteScope : IDisposable
{
    private static readonly AsyncLocal<RouteScope?> Ambient = new();

    private readonly RouteScope? _outer;

    private RouteScope(RouteWish wish, RouteScope? outer)
    {
        Wish = wish;
        _outer = outer;
        Writes = outer?.Writes;
    }

    /// <summary>The scope's preferences.</summary>
    public RouteWish Wish { get; }

    /// <summary>Site that executed the last call, or that was tried last; the default value before the first.</summary>
    public SiteId Site { get; private set; }

    /// <summary>Why it was that site.</summary>
    public RouteReason Reason { get; private set; }

    /// <summary>How many times the last call was sent; 0 when it could not be sent at all.</summary>
    public int Attempts { get; private set; }

    /// <summary>Sees every call that may write. Nested scopes keep it: they are part of the same request.</summary>
    internal IWriteRouting? Writes { get; set; }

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

/// <summary>A caller's routing preferences for its next calls. The default value has none.</summary>
public readonly record struct RouteWish
{
    /// <summary>Go there while it is healthy and not drained; elsewhere otherwise.</summary>
    public SiteId PreferSite { get; init; }

    /// <summary>Go there or fail.</summary>
    public SiteId Pin { get; init; }

    /// <summary>
    /// A retry within one site is harmless, e.g. because the call carries an operation id: a call with an unknown outcome may be resent to
    /// the <em>same</em> site. Another site would not know the operation.
    /// </summary>
    public bool Idempotent { get; init; }

    /// <summary>
    /// A read of replicated state includes every write that any site acknowledged longer ago than this, or it fails. Strong state is stale
    /// only in a far site, within this bound, for grains with <see cref="FarReadsAttribute"/>. Null: no bound.
    /// </summary>
    /// <remarks>Covers only this client's sites, so add all of them.</remarks>
    public TimeSpan? MaxStaleness { get; init; }

    /// <summary>The reference time of <see cref="MaxStaleness"/>, for calls that serve one request; 0: each call's own.</summary>
    internal long AskedAt { get; init; }

    /// <summary>
    /// The call does not depend on how fresh its site is, e.g. because it removes what was observed there. It is routed as if there were no
    /// session, but the session still records it.
    /// </summary>
    public bool IgnoresSession { get; init; }

    /// <summary>The caller, for policy rules; if null, only rules without caller conditions apply.</summary>
    public ICaller? Caller { get; init; }
}

/// <summary>Routes the calls of one request that may write. Called concurrently.</summary>
internal interface IWriteRouting
{
    /// <summary>Makes a call.</summary>
    /// <param name="grain">The called grain.</param>
    /// <param name="request">The call.</param>
    /// <param name="isStrong">Whether the grain has strong state.</param>
    /// <param name="send">Sends it as the current <see cref="RouteScope"/> asks.</param>
    ValueTask<T?> InvokeAsync<T>(GrainId grain, IInvokable request, bool isStrong, Func<ValueTask<T?>> send);
}
