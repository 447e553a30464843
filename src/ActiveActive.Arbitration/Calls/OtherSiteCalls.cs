using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.CodeGeneration;
using Orleans.Metadata;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Calls a target that exists only in the other site: an observer that subscribed there to a strong grain owned here. Its reference names
/// that site, so it can be stored, copied and passed to any silo of this cluster.
/// </summary>
internal sealed class OtherSiteCalls(SiteLinkCalls calls, IServiceProvider services) : IGrainReferenceRuntime
{
    /// <summary>Type of such references. No grain has it.</summary>
    public static readonly GrainType Type = GrainType.Create("aa.other-site");

    /// <summary>Translates a reference argument of a call from another site.</summary>
    public GrainReference Translate(GrainReference argument, SiteId from)
    {
        var meant = argument.GrainId;
        if (meant.Type == Type)
        {
            var (site, observer) = Read(meant);
            if (site == services.GetRequiredService<ISiteIdentity>().Site) meant = observer; // it has come home
        }
        else if (IsOfOneSite(argument))
        {
            meant = GrainId.Create(Type, $"{from}/{meant}");
        }

        return meant == argument.GrainId
            ? argument : (GrainReference)services.GetRequiredService<IGrainFactory>().GetGrain(meant, argument.InterfaceType);
    }

    /// <inheritdoc/>
    public async ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        (T?)(await SendAsync(reference, request)).Result;

    /// <inheritdoc/>
    public async ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        _ = (await SendAsync(reference, request)).Result; // which throws what the call ended with

    /// <inheritdoc/>
    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        SendAsync(reference, request).AsTask().Ignore();

    /// <inheritdoc/>
    public object Cast(IAddressable grain, Type interfaceType) =>
        services.GetRequiredService<IGrainReferenceRuntime>().Cast(grain, interfaceType);

    private async ValueTask<Response> SendAsync(GrainReference reference, IInvokable request)
    {
        var (site, observer) = Read(reference.GrainId);
        return await calls.SendAsync(site, observer, reference.InterfaceType, request);
    }

    private static (SiteId Site, GrainId Observer) Read(GrainId id)
    {
        var key = id.Key.ToString()!;
        var slash = key.IndexOf('/', StringComparison.Ordinal);
        return (SiteId.Parse(key[..slash]), GrainId.Parse(key[(slash + 1)..]));
    }

    /// <summary>
    /// Whether it is a client object or an observing grain. This site may have a different grain with the same id, except for strong
    /// grains, which are the same everywhere.
    /// </summary>
    private bool IsOfOneSite(GrainReference argument) =>
        argument.GrainId.IsClient()
        || (argument is IGrainObserver
            && !services.GetRequiredService<GrainPropertiesResolver>().GetGrainProperties(argument.GrainId.Type).HasStrongState());
}
