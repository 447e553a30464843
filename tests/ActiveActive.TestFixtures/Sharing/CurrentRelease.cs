using Orleans.Metadata;

namespace ActiveActive.Tests.Sharing;

/// <summary>Gives one class after another the same grain type, as the releases of one class have.</summary>
internal sealed class CurrentRelease(GrainType shared, Type current) : IGrainTypeProvider
{
    public bool TryGetGrainType(Type type, out GrainType grainType)
    {
        grainType = shared;
        return type == current;
    }

    /// <summary>Ahead of Orleans' own providers.</summary>
    public void AddTo(ISiloBuilder silo) => silo.Services.Insert(0, ServiceDescriptor.Singleton<IGrainTypeProvider>(this));
}
