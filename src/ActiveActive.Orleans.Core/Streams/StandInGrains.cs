using System.IO.Hashing;
using System.Text;
using ActiveActive.Arbitration;
using Orleans.Metadata;

namespace ActiveActive.Silo.Streams;

/// <summary>For shared providers, activates stand-ins for the two grains that Orleans' clients call to subscribe and to publish.</summary>
internal sealed class StandInGrains(IServiceProvider services) : IConfigureGrainTypeComponents
{
    public static readonly GrainType Rendezvous = GrainType.Create("pubsubrendezvous");

    public static readonly GrainType Queue = GrainType.Create("memorystreamqueue");

    private IReadOnlySet<string> Providers => services.GetRequiredService<SharedStreams>().Names;

    private Action<IGrainContext> Interleave => field ??= StrongRelay.Interleaving(services);

    /// <inheritdoc/>
    public void Configure(GrainType grainType, GrainProperties properties, GrainTypeSharedContext shared)
    {
        if ((grainType == Rendezvous || grainType == Queue) && Providers.Count > 0)
            shared.SetComponent<IGrainActivator>(new Choice(shared.GetComponent<IGrainActivator>()!, this));
    }

    /// <summary>The key of either begins with its provider: with the name, or with a hash of it.</summary>
    private static bool BelongsTo(GrainId grain, string provider) => grain.Type == Queue
        ? grain.GetGuidKey().ToByteArray().AsSpan().StartsWith(XxHash64.Hash(Encoding.Unicode.GetBytes(provider)))
        : $"{grain.Key}".StartsWith($"{provider}/", StringComparison.Ordinal);

    private object? Create(IGrainContext context)
    {
        if (Providers.FirstOrDefault(name => BelongsTo(context.GrainId, name)) is not { } provider) return null;
        Interleave(context); // they keep nothing, and one call that waits must not hold up the others
        return context.GrainId.Type == Queue ? SharedMemoryQueue.Of(provider, services) : SharedRendezvous.Of(services);
    }

    private sealed class Choice(IGrainActivator orleans, StandInGrains standIns) : IGrainActivator
    {
        public object CreateInstance(IGrainContext context) => standIns.Create(context) ?? orleans.CreateInstance(context);

        public ValueTask DisposeInstance(IGrainContext context, object instance) => orleans.DisposeInstance(context, instance);
    }
}
