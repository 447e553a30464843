using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using ActiveActive.Silo.InMemory;
using Orleans.Metadata;
using Orleans.Runtime.Diagnostics;

namespace ActiveActive.Testing;

/// <summary>
/// Lets a grain in site b and its relay in site a end together. A test cluster's <c>DeactivateAsync</c> and
/// <c>WaitForDeactivationAsync</c> look only into its own silos, and take the relay there for the grain.
/// </summary>
internal sealed class RelayEnds : IConfigureGrainContextProvider, IConfigureGrainContext, IObserver<GrainLifecycleEvents.LifecycleEvent>,
    IDisposable
{
    /// <summary>How the reason begins that a test cluster gives.</summary>
    private const string ByTest = "DeactivateAsync";

    private const string Workers = "StatelessWorkerPlacement";

    private readonly ConditionalWeakTable<IGrainContext, object?> _endedByTest = [];
    private readonly ClusterSites _sites;
    private readonly IDisposable? _ofSiteA;

    public RelayEnds(ClusterSites sites, bool isInSiteA)
    {
        _sites = sites;
        _ofSiteA = isInSiteA ? GrainLifecycleEvents.AllEvents.Subscribe(this) : null;
    }

    public bool TryGetConfigurator(
        GrainType grainType, GrainProperties properties, [NotNullWhen(true)] out IConfigureGrainContext? configurator)
    {
        // A stateless worker has no relay, and its context has no lifecycle.
        var isWorker = properties.Properties.GetValueOrDefault(WellKnownGrainTypeProperties.PlacementStrategy) == Workers;
        configurator = isWorker ? null : this;
        return !isWorker;
    }

    public void Configure(IGrainContext context)
    {
        if (_ofSiteA is null) EndRelayAsync(context).Ignore();
        else context.ObservableLifecycle.Subscribe<RelayEnds>(GrainLifecycleStage.First, _ => Task.CompletedTask, _ => EndGrain(context));
    }

    public void OnNext(GrainLifecycleEvents.LifecycleEvent value)
    {
        if (value is GrainLifecycleEvents.Deactivating { Reason.Description: { } why } && why.StartsWith(ByTest, StringComparison.Ordinal))
            _endedByTest.AddOrUpdate(value.GrainContext, null);
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    public void Dispose() => _ofSiteA?.Dispose();

    private Task EndGrain(IGrainContext relay)
    {
        if (!_endedByTest.Remove(relay) || !TestHostAccess.IsRelay(relay)) return Task.CompletedTask;
        var grain = _sites.SiteB.Select(silo => SiloInternals.ActivationsOf(silo)(relay.GrainId)).OfType<IGrainContext>().FirstOrDefault();
        if (grain is null) return Task.CompletedTask;
        grain.Deactivate(new(DeactivationReasonCode.ApplicationRequested, $"{ByTest} was called."));
        return grain.Deactivated;
    }

    private async Task EndRelayAsync(IGrainContext grain)
    {
        await grain.Deactivated.ConfigureAwait(false);
        foreach (var silo in _sites.SiteA)
            if (SiloInternals.ActivationsOf(silo)(grain.GrainId) is { } here && TestHostAccess.IsRelay(here))
                here.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "its grain has ended in the other site"));
    }
}
