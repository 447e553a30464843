using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.GrainDirectory;

namespace ActiveActive.Arbitration;

/// <summary>A stopping silo's view of a grain directory, without the entries of activations that it no longer has (S12).</summary>
/// <remarks>
/// Such an entry stays behind if a grain deactivates while its part of the directory moves, as during a rolling update. A running silo
/// mends it by activating the grain. A stopping one cannot, and Orleans would have it forward the call to itself until that is rejected.
/// </remarks>
internal sealed partial class StoppingLocator(
    IGrainLocator directory, ISiloStatusOracle silo, Func<GrainId, IGrainContext?> activations, ILogger logger) : IGrainLocator
{
    /// <summary>Call it as the silo begins to stop, so that no call pays for it before.</summary>
    public static void Install(IServiceProvider services)
    {
        if (!OptionalHooks.Of(services).Has(typeof(StopInternals))) return;
        var (orleans, activations) = (SiloInternals.LocatorsOf(services), SiloInternals.ActivationsOf(services));
        var (silo, logger) = (services.GetRequiredService<ISiloStatusOracle>(), services.GetRequiredService<ILogger<StoppingLocator>>());
        StopInternals.ReplaceLocators(
            services, type => type.IsClient() ? orleans(type) : new StoppingLocator(orleans(type), silo, activations, logger));
    }

    public async ValueTask<GrainAddress?> Lookup(GrainId grainId)
    {
        var address = await directory.Lookup(grainId);
        if (address is null || !IsStale(address)) return address;

        // Otherwise the next activation would take itself for a duplicate, and send the call back.
        await directory.Unregister(address, UnregistrationCause.Force);
        LogRemoved(logger, grainId);
        return null;
    }

    public bool TryLookupInCache(GrainId grainId, [NotNullWhen(true)] out GrainAddress? address) =>
        directory.TryLookupInCache(grainId, out address) && !IsStale(address);

    public Task<GrainAddress?> Register(GrainAddress address, GrainAddress? previousRegistration) =>
        directory.Register(address, previousRegistration);

    public Task Unregister(GrainAddress address, UnregistrationCause cause) => directory.Unregister(address, cause);

    public void UpdateCache(GrainId grainId, SiloAddress siloAddress) => directory.UpdateCache(grainId, siloAddress);

    public void InvalidateCache(GrainId grainId) => directory.InvalidateCache(grainId);

    public void InvalidateCache(GrainAddress address) => directory.InvalidateCache(address);

    private bool IsStale(GrainAddress address) =>
        silo.SiloAddress.Equals(address.SiloAddress) && silo.CurrentStatus.IsTerminating() && activations(address.GrainId) is null;

    [LoggerMessage(1, LogLevel.Information, "the directory still had {Grain} in this stopping silo: its calls go to another")]
    private static partial void LogRemoved(ILogger logger, GrainId grain);
}
