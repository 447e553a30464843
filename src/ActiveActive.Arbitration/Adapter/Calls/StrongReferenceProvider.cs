using System.Diagnostics.CodeAnalysis;
using System.Linq.Expressions;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.GrainReferences;
using Orleans.Metadata;
using Orleans.Runtime;
using Orleans.Serialization.Cloning;
using Orleans.Serialization.Serializers;

namespace ActiveActive.Arbitration;

/// <summary>
/// Creates references to grains placed on holders, whose calls go through <see cref="RedirectedCalls"/>, and to observers
/// (<see cref="OtherSiteCalls"/>). All other references stay Orleans' own, so their calls pay nothing for strong state; with an outgoing
/// call filter they would.
/// </summary>
/// <remarks>Asked once per type and interface, and before Orleans' own providers.</remarks>
internal sealed class StrongReferenceProvider(IServiceProvider services) : IGrainReferenceActivatorProvider
{
    /// <inheritdoc/>
    public bool TryGet(GrainType grainType, GrainInterfaceType interfaceType, [NotNullWhen(true)] out IGrainReferenceActivator? activator)
    {
        activator = null;
        if (interfaceType.IsDefault || grainType.IsSystemTarget()) return false;
        // Resolved here and not in the constructor: these services depend on the providers of references.
        var isOnHolder = IsPlacedOnHolder(grainType, services.GetRequiredService<GrainPropertiesResolver>(), out var options);
        foreach (var provider in services.GetServices<IGrainReferenceActivatorProvider>())
        {
            if (provider == this || !provider.TryGet(grainType, interfaceType, out var ordinary)) continue;
            var model = ordinary.CreateReference(GrainId.Create(grainType, "0"));
            activator = grainType == ObserverIds.Tagged || (grainType.IsClient() && model is IGrainObserver)
                ? Through(services.GetRequiredService<OtherSiteCalls>(), model, options)
                : isOnHolder ? Through(ToHolder(grainType, interfaceType), model, options) : ordinary;
            if (model is IGrainObserver) activator = new Adopting(activator, services.GetRequiredService<ObserverIds>());
            return activator != ordinary;
        }

        return false;
    }

    /// <summary>
    /// A type not yet in the cluster's manifest may be one of them, and the answer is cached; following redirects harms no other type.
    /// </summary>
    private static bool IsPlacedOnHolder(GrainType type, GrainPropertiesResolver resolver, out InvokeMethodOptions options)
    {
        options = InvokeMethodOptions.None;
        if (type == GroupLocator.GroupGrain) return true;
        if (!resolver.TryGetGrainProperties(type, out var found)) return !type.IsClient();
        if (found.Properties.TryGetValue(WellKnownGrainTypeProperties.Unordered, out var unordered)
            && bool.TryParse(unordered, out var isUnordered) && isUnordered) options = InvokeMethodOptions.Unordered;
        return found.HasStrongState();
    }

    private IGrainReferenceRuntime ToHolder(GrainType grainType, GrainInterfaceType interfaceType)
    {
        var calls = services.GetServices<ICallsToHolder>().FirstOrDefault(own => own.Interface == interfaceType)
            ?? (IGrainReferenceRuntime)services.GetRequiredService<RedirectedCalls>();
        return services.GetRequiredService<DeployedClasses>().HasHere(grainType) ? calls : new AbsentClassCalls(calls, services);
    }

    private Activator Through(IGrainReferenceRuntime calls, GrainReference model, InvokeMethodOptions options) =>
        new(model.GetType(), new GrainReferenceShared(
            model.GrainId.Type,
            model.InterfaceType,
            model.InterfaceVersion,
            NotedCalls.Around(calls, services),
            options,
            services.GetRequiredService<CodecProvider>(),
            services.GetRequiredService<CopyContextPool>(),
            services));

    private sealed class Adopting(IGrainReferenceActivator references, ObserverIds ids) : IGrainReferenceActivator
    {
        public GrainReference CreateReference(GrainId grainId) => ids.Adopt(references.CreateReference(grainId));
    }

    private sealed class Activator(Type proxy, GrainReferenceShared shared) : IGrainReferenceActivator
    {
        private readonly Func<GrainReferenceShared, IdSpan, GrainReference> _make = SiloInternals.FactoryOf(proxy);

        public GrainReference CreateReference(GrainId grainId) => _make(shared, grainId.Key);
    }
}

/// <summary>Makes the calls of one interface to grains on holders, around <see cref="RedirectedCalls"/>.</summary>
internal interface ICallsToHolder : IGrainReferenceRuntime
{
    GrainInterfaceType Interface { get; }
}
