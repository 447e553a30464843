using System.Globalization;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Metadata;
using Orleans.Placement;
using Orleans.Runtime;
using Orleans.Runtime.Placement;

namespace ActiveActive.Arbitration;

/// <summary>Places a grain with one activation across the sites: see <see cref="StrongPlacementDirector"/>.</summary>
[Serializable, GenerateSerializer, Immutable, Alias("aa.StrongPlacement")]
internal sealed class StrongPlacement : PlacementStrategy;

/// <summary>
/// Marks grain classes with one activation across the sites in the cluster's manifest. Also validates them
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

        if (grainType == GroupLocator.GroupGrain && grains.Options.Default == SharingMode.Strong)
            properties[StrongGroups.CallTimeoutProperty] = $"{services.GetRequiredService<WaitingWork>().Patience:c}";

        if (!GrainSharing.IsOfRuntime(grainClass)) properties[StrongGrainTypes.Activations] = $"{grains.Of(grainClass).Activations}";
        if (grains.Of(grainClass).Activations != GrainActivations.Single) return;
        if (grains.AwaitsOwner(grainClass)) properties[StrongGroups.AwaitsOwnerProperty] = "true";
        var own = properties.GetValueOrDefault(WellKnownGrainTypeProperties.PlacementStrategy, "");
        if (StrongGrainClass.IsResident(grainClass))
        {
            new ImmovableAttribute().Populate(services, grainClass, grainType, properties);
            properties.Remove(WellKnownGrainTypeProperties.PlacementFilter);
        }
        else
        {
            properties[StrongGrainTypes.Placement] = own == ReplicatedPartitions.Placement ? "" : own;
        }

        new StrongPlacement().PopulateGrainProperties(services, grainClass, grainType, properties);
        if (!StrongGrainClass.KeepsTurns(grainClass)) properties[WellKnownGrainTypeProperties.Reentrant] = "true";
        properties[StrongGroups.GrainProperty] = options.Value.Groups.ToString(CultureInfo.InvariantCulture);
        if (options.Value.Affinity is { Length: > 0 } rule) properties[AffinityRule.GrainProperty] = rule;
    }
}

/// <summary>Places a grain class on its group's holder. Implicit for grain classes with strong state.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class StrongPlacementAttribute() : PlacementAttribute(new StrongPlacement());

/// <summary>Reads the marks that <see cref="StrongGrainProperties"/> puts on a grain type.</summary>
internal static class StrongGrainTypes
{
    public const string Activations = "aa.activations";

    /// <summary>The strategy that the class asks for, which may be none. Residents lack it, as do all classes of older silos.</summary>
    public const string Placement = "aa.placement";

    /// <summary>Null unless the class is the application's.</summary>
    public static GrainActivations? ActivationsOf(this GrainProperties type) =>
        Enum.TryParse<GrainActivations>(type.Properties.GetValueOrDefault(Activations), out var found) ? found : null;

    /// <summary>Whether Orleans places its grains within their site.</summary>
    public static bool IsPlaced(this GrainProperties type) => type.Properties.ContainsKey(Placement);

    public static bool HasStrongState(this GrainProperties type) => type.Properties.ContainsKey(StrongGroups.GrainProperty);
}
