using System.Globalization;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Metadata;
using Orleans.Placement;
using Orleans.Runtime;
using Orleans.Runtime.Placement;

namespace ActiveActive.Arbitration;

/// <summary>Places a grain on the silo that holds its ownership group.</summary>
[Serializable, GenerateSerializer, Immutable, Alias("aa.StrongPlacement")]
internal sealed class StrongPlacement : PlacementStrategy;

/// <summary>
/// Marks grain classes with one activation across the sites in the cluster's manifest, and places them on their holder. Also validates them
/// at silo startup.
/// </summary>
internal sealed class StrongGrainProperties(IServiceProvider services, IOptions<StrongStateOptions> options, SharedGrains grains)
    : IGrainPropertiesProvider
{
    /// <inheritdoc/>
    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (grainClass.IsDefined(typeof(FarReadsAttribute), inherit: false))
        {
            if (FarReads.FindProblem(grainClass) is { } problem)
                throw new StrongStateSetupException($"{grainClass.FullName} has [FarReads], so {problem}.");
            if (services.GetService<ISiteIdentity>()?.Site == options.Value.FarSite) properties[FarReadsAttribute.GrainProperty] = "true";
        }

        if (grainType == StrongStateRuntime.GroupGrain && grains.Options.Default == SharingMode.Strong)
            properties[StrongGroups.CallTimeoutProperty] = $"{services.GetRequiredService<WaitingWork>().Patience:c}";

        if (grains.Of(grainClass).Activations != GrainActivations.Single) return;
        if (grains.AwaitsOwner(grainClass)) properties[StrongGroups.AwaitsOwnerProperty] = "true";
        new StrongPlacement().PopulateGrainProperties(services, grainClass, grainType, properties);
        new ImmovableAttribute().Populate(services, grainClass, grainType, properties);
        if (!StrongGrainClass.KeepsTurns(grainClass)) properties[WellKnownGrainTypeProperties.Reentrant] = "true";
        properties[StrongGroups.GrainProperty] = options.Value.Groups.ToString(CultureInfo.InvariantCulture);
    }
}

/// <summary>Places a grain class on its group's holder. Implicit for grain classes with strong state.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class StrongPlacementAttribute() : PlacementAttribute(new StrongPlacement());

/// <summary>
/// Chooses the group's holder if it is known and in this cluster. Otherwise chooses the local silo, whose activation then tells the caller
/// who the owner is, or that there is none.
/// </summary>
internal sealed class StrongPlacementDirector(StrongStateRuntime runtime, ISiloStatusOracle silos) : IPlacementDirector
{
    /// <inheritdoc/>
    public async Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        var location = await runtime.Engine.Locator.LocateAsync(runtime.GroupOf(target.GrainIdentity));
        var compatible = context.GetCompatibleSilos(target);
        if (location.Whereabouts is GroupWhereabouts.Here or GroupWhereabouts.Elsewhere && location.Holder is { } holder
            && holder.Site == runtime.Engine.Site)
            foreach (var silo in compatible)
                if (silos.TryGetSiloName(silo, out var name) && name == holder.Silo) return silo;
        return Array.IndexOf(compatible, context.LocalSilo) >= 0 ? context.LocalSilo : compatible[0];
    }
}

/// <summary>Reads the mark that <see cref="StrongGrainProperties"/> puts on a grain type.</summary>
internal static class StrongGrainTypes
{
    public static bool HasStrongState(this GrainProperties type) => type.Properties.ContainsKey(StrongGroups.GrainProperty);
}
