using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Creates the real grain where its group is held; elsewhere a <see cref="StrongRelay"/>, which leaves as soon as the group moves to this
/// cluster.
/// </summary>
internal sealed class StrongGrainActivator(IGrainActivator grains, Type grainClass, StrongStateRuntime runtime, IServiceProvider services)
    : IGrainActivator
{
    private readonly Lazy<object> _relay = new(() => StrongRelay.Of(grainClass));

    /// <summary>
    /// A grain's other states live here too: replicated state merges the other site's writes, wherever the strong state is owned.
    /// </summary>
    private readonly Lazy<GrainConstructorArgumentFactory?> _otherStates = new(
        () => StrongGrainClass.HasOtherStates(grainClass) ? new GrainConstructorArgumentFactory(services, grainClass) : null);

    /// <inheritdoc/>
    public object CreateInstance(IGrainContext context)
    {
        var group = runtime.GroupOf(context.GrainId);
        var arrival = runtime.Engine.Locator.ArrivalOf(group);
        var activation = new StrongActivation(group, isRelay: arrival is not null);
        context.SetComponent(activation);
        if (arrival is not { } here) return grains.CreateInstance(context);
        context.ObservableLifecycle.Subscribe(nameof(StrongRelay), GrainLifecycleStage.Last, new Leaving(context, here));
        _otherStates.Value?.CreateArguments(context);
        return _relay.Value;
    }

    /// <inheritdoc/>
    public ValueTask DisposeInstance(IGrainContext context, object instance) =>
        instance is StrongRelay ? default : grains.DisposeInstance(context, instance);

    /// <summary>Makes way for the grain when its group comes to this cluster.</summary>
    private sealed class Leaving(IGrainContext context, CancellationToken here) : ILifecycleObserver
    {
        private CancellationTokenRegistration _registration;

        public Task OnStart(CancellationToken cancellationToken = default)
        {
            _registration = here.UnsafeRegister(
                static state => ((IGrainContext)state!).Deactivate(
                    new DeactivationReason(DeactivationReasonCode.ApplicationRequested, "this cluster owns its strong state")), context);
            return Task.CompletedTask;
        }

        public Task OnStop(CancellationToken cancellationToken = default)
        {
            _registration.Unregister();
            return Task.CompletedTask;
        }
    }
}

/// <summary>Assigns a <see cref="StrongGrainActivator"/> to grain classes with strong state.</summary>
internal sealed class StrongGrainActivators(GrainClassMap classes, IServiceProvider services) : IConfigureGrainTypeComponents
{
    /// <inheritdoc/>
    public void Configure(GrainType grainType, GrainProperties properties, GrainTypeSharedContext shared)
    {
        if (!properties.HasStrongState() || !classes.TryGetGrainClass(grainType, out var grainClass)
            || shared.GetComponent<IGrainActivator>() is not { } grains) return;
        // Resolved here and not in the constructor: the runtime depends on this class.
        shared.SetComponent<IGrainActivator>(
            new StrongGrainActivator(grains, grainClass, services.GetRequiredService<StrongStateRuntime>(), services));
    }
}
