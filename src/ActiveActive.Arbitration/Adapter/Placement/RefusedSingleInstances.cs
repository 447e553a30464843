using Orleans.Metadata;

namespace ActiveActive.Arbitration;

/// <summary>In a silo without an arbiter: keeps a <c>[GlobalSingleInstance]</c> grain from running in each site.</summary>
internal sealed class RefusedSingleInstances(string reason, GrainClassMap classes) : IConfigureGrainTypeComponents, IGrainActivator
{
    /// <inheritdoc/>
    public void Configure(GrainType grainType, GrainProperties properties, GrainTypeSharedContext shared)
    {
        if (classes.TryGetGrainClass(grainType, out var found) && found.IsDefined(typeof(GlobalSingleInstanceAttribute), inherit: true))
            shared.SetComponent<IGrainActivator>(this);
    }

    /// <inheritdoc/>
    public object CreateInstance(IGrainContext context) => throw new ArbiterUnreachableException(reason);

    /// <inheritdoc/>
    public ValueTask DisposeInstance(IGrainContext context, object instance) => ValueTask.CompletedTask;
}
