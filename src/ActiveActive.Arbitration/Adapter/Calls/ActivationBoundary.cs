using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;

namespace ActiveActive.Arbitration;

/// <summary>
/// Hides our entries in the request context from <c>OnActivateAsync</c> (S31), which has the context of the first call before
/// <see cref="ApplicationBoundary"/> has run.
/// </summary>
internal sealed class ActivationBoundary(IServiceProvider services) : IConfigureGrainTypeComponents, ILifecycleObserver
{
    private StrongActivations Activations => field ??= services.GetRequiredService<StrongActivations>();

    public void Configure(GrainType grainType, GrainProperties properties, GrainTypeSharedContext shared)
    {
        if (services.GetRequiredService<GrainClassMap>().TryGetGrainClass(grainType, out var found) && !GrainSharing.IsOfRuntime(found)
            && shared.GetComponent<IGrainActivator>() is { } grains)
            shared.SetComponent<IGrainActivator>(new Activator(grains, this));
    }

    public Task OnStart(CancellationToken cancellationToken = default)
    {
        SiloInternals.RemoveInPlace(CallSource.Key);
        if (HiddenContext.FindShown() is not { } entries) return Task.CompletedTask;
        foreach (var entry in entries) SiloInternals.RemoveInPlace(entry.Key);
        Activations.Running?.StartingContext = entries;
        return Task.CompletedTask;
    }

    public Task OnStop(CancellationToken cancellationToken = default) => Task.CompletedTask;

    private sealed class Activator(IGrainActivator grains, ActivationBoundary boundary) : IGrainActivator
    {
        public object CreateInstance(IGrainContext context)
        {
            // Our states are loaded by then, and have read what is meant for them.
            context.ObservableLifecycle.Subscribe(nameof(ActivationBoundary), GrainLifecycleStage.SetupState + 1, boundary);
            return grains.CreateInstance(context);
        }

        public ValueTask DisposeInstance(IGrainContext context, object instance) => grains.DisposeInstance(context, instance);
    }
}
