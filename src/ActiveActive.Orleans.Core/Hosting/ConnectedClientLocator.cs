using System.Diagnostics.CodeAnalysis;
using Orleans.GrainDirectory;

namespace ActiveActive.Silo;

/// <summary>Lets a stopping silo find the clients that are connected to it, which Orleans' directory has dropped with the silo.</summary>
internal sealed class ConnectedClientLocator(IGrainLocator directory, IServiceProvider services) : IGrainLocator
{
    public static void Install(IServiceProvider services)
    {
        var before = SiloInternals.LocatorsOf(services);
        StopInternals.ReplaceLocators(
            services, type => type.IsClient() ? new ConnectedClientLocator(before(type), services) : before(type));
    }

    public bool TryLookupInCache(GrainId grainId, [NotNullWhen(true)] out GrainAddress? address)
    {
        if (directory.TryLookupInCache(grainId, out address)) return true;
        if (!GatewayInternals.ConnectedClients(services).Contains(ClientIds.Of(grainId))) return false;
        address = new() { GrainId = grainId, SiloAddress = services.GetRequiredService<ILocalSiloDetails>().SiloAddress };
        return true;
    }

    public ValueTask<GrainAddress?> Lookup(GrainId grainId) => directory.Lookup(grainId);

    public Task<GrainAddress?> Register(GrainAddress address, GrainAddress? previousRegistration) =>
        directory.Register(address, previousRegistration);

    public Task Unregister(GrainAddress address, UnregistrationCause cause) => directory.Unregister(address, cause);

    public void UpdateCache(GrainId grainId, SiloAddress siloAddress) => directory.UpdateCache(grainId, siloAddress);

    public void InvalidateCache(GrainId grainId) => directory.InvalidateCache(grainId);

    public void InvalidateCache(GrainAddress address) => directory.InvalidateCache(address);
}
