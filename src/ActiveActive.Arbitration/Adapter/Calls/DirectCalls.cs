using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.ExceptionServices;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Transactions;
using Orleans;
using Orleans.CodeGeneration;
using Orleans.Metadata;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Sends a transaction's calls directly over the site link when the other site owns the grain. A relay would cost an activation and an
/// extra message, and most of a transaction's calls may cross sites. So may the outbox's deliveries. A silo that has left sends all its
/// calls this way: it may be its site's last, which has nowhere to place a relay.
/// </summary>
internal sealed class DirectCalls(
    IOwnership engine, GracefulStop stop, SiteLinkCalls link, IGrainContextAccessor caller,
    GrainPropertiesResolver types, OneWayCalls oneWay, CallCrossings crossings)
{
    private readonly ConcurrentDictionary<GrainType, bool> _areStrong = new();

    /// <summary>Whether a request may go this way. Orleans cancels a <see cref="GrainCancellationToken"/> only where it sent it.</summary>
    public static bool MayTake(IInvokable request)
    {
        if (request is not TransactionRequestBase)
            return TransactionCalls.IsOfProtocol(request) || request.GetInterfaceType() == typeof(IEventInbox);
        for (var i = 0; i < request.GetArgumentCount(); i++)
            if (request.GetArgument(i) is GrainCancellationToken) return false;
        return true;
    }

    /// <summary>Makes a call, and rethrows its exception.</summary>
    /// <returns>Null if it was not applied and should take the usual path.</returns>
    public async ValueTask<Response?> TryCallAsync(GrainReference grain, IInvokable request, InvokeMethodOptions options)
    {
        return ((options & InvokeMethodOptions.OneWay) == 0 || stop.HasLeft) && IsStrong(grain.GrainId.Type)
            ? await TryCallOwnerAsync(grain, request, options).ConfigureAwait(false)
            : null;
    }

    /// <summary>The same for any call to a grain that is known to be shared.</summary>
    public async ValueTask<Response?> TryCallOwnerAsync(GrainReference grain, IInvokable request, InvokeMethodOptions options)
    {
        var (isOneWay, hasLeft) = ((options & InvokeMethodOptions.OneWay) != 0, stop.HasLeft);
        var group = engine.GroupOf(grain.GrainId);
        if (StrongGroups.IsNotForwarded(grain.GrainId)
            || engine.Locator.Locate(group) is not { Whereabouts: GroupWhereabouts.Elsewhere, Holder: { } owner } location
            || (owner.Site == engine.Site ? SiteInsteadOfOwn() : owner.Site) is not { } site) return null;

        crossings.Count(caller.GrainContext?.GrainId, grain.GrainId, hasCrossed: true);
        var source = CallSource.Of(grain.GrainId, caller);
        // The request's own filter joins the call to its transaction.
        var call = new OutgoingCall(grain, request, caller.GrainContext, request is IOutgoingGrainCallFilter own ? [own] : [], SendAsync);
        try
        {
            await call.Invoke().ConfigureAwait(false);
            return call.Response;
        }
        catch (NotOwnerException redirect) when (redirect.Group == group && !hasLeft)
        {
            engine.Locator.Learn(redirect);
            return null;
        }

        async Task<Response> SendAsync()
        {
            if (isOneWay)
            {
                oneWay.Keep(source, Addressee.Of(grain), request, resent: 0);
                return Response.Completed;
            }

            try
            {
                return await link.SendAsync(site, source, Addressee.Of(grain), request).ConfigureAwait(false);
            }
            catch (SiteUnavailableException)
            {
                // The same answer as a relay gives.
                return StrongRefusals.ResponseTo(request, new NotOwnerException(group, owner.Site, owner.Silo, location.Epoch.Value));
            }
        }
    }

    /// <summary>Once this site has left, any other knows where its groups have gone.</summary>
    /// <returns>Null while a silo of this site may hold it.</returns>
    private SiteId? SiteInsteadOfOwn()
    {
        if (!stop.HasSiteLeft) return null;
        foreach (var site in engine.Options.Sites)
            if (site != engine.Site && engine.Sites.IsNeeded(site) && engine.Stores.IsConnected(site)) return site;
        return null;
    }

    /// <summary>
    /// References whose type was unknown at creation also get here. A call to an ordinary grain must stay in this site: the other site's
    /// grain with that id is a different one.
    /// </summary>
    private bool IsStrong(GrainType type) => _areStrong.TryGetValue(type, out var isStrong) ? isStrong
        : types.TryGetGrainProperties(type, out var found)
            && _areStrong.GetOrAdd(type, found.HasStrongState());
}
