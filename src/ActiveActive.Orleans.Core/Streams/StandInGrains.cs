using ActiveActive.Arbitration;
using Orleans.Metadata;

namespace ActiveActive.Silo.Streams;

/// <summary>For shared providers, activates stand-ins for the two grains that Orleans' clients call to subscribe and to publish.</summary>
internal sealed class StandInGrains(IServiceProvider services) : IConfigureGrainTypeComponents, IGrainPropertiesProvider
{
    public static readonly GrainType Rendezvous = SharedStreamCalls.Rendezvous;

    public static readonly GrainType Queue = SharedStreamCalls.Queue;

    private IReadOnlySet<string> Providers => services.GetRequiredService<SharedStreams>().Names;

    private Action<IGrainContext> Interleave => field ??= StrongRelay.Interleaving(services);

    /// <inheritdoc/>
    public void Configure(GrainType grainType, GrainProperties properties, GrainTypeSharedContext shared)
    {
        if ((grainType == Rendezvous || grainType == Queue) && Providers.Count > 0)
            shared.SetComponent<IGrainActivator>(new Choice(shared.GetComponent<IGrainActivator>()!, this));
    }

    /// <summary>Tells front ends which providers are shared.</summary>
    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (grainType != SharedStreamCalls.Stream) return;
        foreach (var name in Providers) properties[SharedStreamCalls.ProviderProperty + name] = name;
    }

    private object? Create(IGrainContext context)
    {
        if (Providers.FirstOrDefault(name => SharedStreamCalls.BelongsTo(context.GrainId, name)) is not { } provider) return null;
        Interleave(context); // they keep nothing, and one call that waits must not hold up the others
        return context.GrainId.Type == Queue ? SharedMemoryQueue.Of(provider, services) : SharedRendezvous.Of(services);
    }

    private sealed class Choice(IGrainActivator orleans, StandInGrains standIns) : IGrainActivator
    {
        public object CreateInstance(IGrainContext context) => standIns.Create(context) ?? orleans.CreateInstance(context);

        public ValueTask DisposeInstance(IGrainContext context, object instance) => orleans.DisposeInstance(context, instance);
    }
}
