using System.Runtime.ExceptionServices;
using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Calls an observer that may be in the other site: a client's object if this cluster does not know the client, and a grain if its id names
/// that site (<see cref="ObserverIds"/>). So a reference can be nested, passed on and stored.
/// </summary>
internal sealed class OtherSiteCalls(
    [FromKeyedServices(NotedCalls.Unfiltered)] IGrainReferenceRuntime orleans, IServiceProvider services) : IGrainReferenceRuntime
{
    // Resolved late: they depend on the services that make references.
    private ClientLocations Clients => field ??= services.GetRequiredService<ClientLocations>();

    private SiteLinkCalls Link => field ??= services.GetRequiredService<SiteLinkCalls>();

    private IGrainContextAccessor Contexts => field ??= services.GetRequiredService<IGrainContextAccessor>();

    /// <inheritdoc/>
    public ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        IsKnownHere(reference) ? orleans.InvokeMethodAsync<T>(reference, request, options) : new(CallAsync<T>(reference, request, options));

    /// <inheritdoc/>
    public ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options) => IsKnownHere(reference)
        ? orleans.InvokeMethodAsync(reference, request, options) : new(CallAsync<object>(reference, request, options));

    /// <inheritdoc/>
    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        if (IsKnownHere(reference)) orleans.InvokeMethod(reference, request, options);
        else CallAsync<object>(reference, request, options).Ignore();
    }

    /// <inheritdoc/>
    public object Cast(IAddressable grain, Type interfaceType) => orleans.Cast(grain, interfaceType);

    private bool IsKnownHere(GrainReference observer) => observer.GrainId.IsClient() && Clients.IsKnownHere(observer.GrainId);

    private async Task<T?> CallAsync<T>(GrainReference observer, IInvokable request, InvokeMethodOptions options)
    {
        var answer = SendAsync(CallSource.Of(observer.GrainId, Contexts), observer, request, options);
        answer.Ignore();
        if ((options & InvokeMethodOptions.OneWay) != 0) return default;
        var response = await answer;
        if (response.Exception is { } error) ExceptionDispatchInfo.Throw(error);
        return (T?)response.Result;
    }

    private Task<Response> SendAsync(GrainId? source, GrainReference observer, IInvokable request, InvokeMethodOptions options)
    {
        if (observer.GrainId.IsClient())
            return Clients.CallAsync(observer.GrainId, isHere => isHere
                ? SendHereAsync(source, observer, request, options)
                : SeekAsync(source, observer, request, options));
        var (site, id) = ObserverIds.Untag(observer.GrainId);
        if (site != services.GetRequiredService<ISiteIdentity>().Site)
            return Link.SendAsync(site, source, new(id, observer.InterfaceType), request, CallTarget.Observer).AsTask();
        // The state that holds it has been handed over to its site.
        var plain = services.GetRequiredService<IGrainFactory>().GetGrain(id, observer.InterfaceType);
        return SendHereAsync(source, (GrainReference)plain, request, options);
    }

    /// <summary>Tries the next place only if the call has certainly not arrived.</summary>
    private async Task<Response> SeekAsync(GrainId? source, GrainReference observer, IInvokable request, InvokeMethodOptions options)
    {
        Response? unread = null;
        foreach (var peer in services.GetService<ISiteLink>()?.Peers ?? [])
        {
            try
            {
                var answer = await Link.SendAsync(
                    peer.Site, source, new(observer.GrainId, observer.InterfaceType), request, CallTarget.Observer);
                if (answer.Exception is not { } error) return answer;
                // A site that lacks a type of the call cannot tell whether it has the client.
                if (error is InvalidRequestException { Field: "payload", Outcome: CallOutcome.NotApplied }) unread = answer;
                else if (error is not ClientNotAvailableException && (options & InvokeMethodOptions.OneWay) == 0) return answer;
            }
            catch (SiteUnavailableException)
            {
                // Not applied.
            }
        }

        // The client may have connected here by now. If not, Orleans fails the call as for any client that has gone.
        Clients.Forget(observer.GrainId);
        return unread ?? await SendHereAsync(source, observer, request, options);
    }

    private async Task<Response> SendHereAsync(GrainId? source, GrainReference observer, IInvokable request, InvokeMethodOptions options)
    {
        CallSource.Restore(observer.GrainId, source, Contexts);
        return Response.FromResult(await orleans.InvokeMethodAsync<object>(observer, request, options));
    }
}
