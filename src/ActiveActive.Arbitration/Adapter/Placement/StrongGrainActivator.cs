using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Creates the real grain where its silo may run it; elsewhere a <see cref="StrongRelay"/>, which leaves as soon as the group
/// moves to this cluster.
/// </summary>
internal sealed class StrongGrainActivator(
    IGrainActivator grains, Type grainClass, bool takesTurns, ActivationHost host, IServiceProvider services) : IGrainActivator
{
    private readonly bool _sharesStorage = services.GetRequiredService<SharedGrains>().Of(grainClass).SharesStorage;
    private readonly bool _isResident = StrongGrainClass.IsResident(grainClass);
    private readonly Lazy<object> _relay = new(() => StrongRelay.Of(grainClass, services.GetRequiredService<RegisteredExtensions>()));
    private readonly Lazy<Action<IGrainContext>> _interleave = new(() => StrongRelay.Interleaving(services));

    /// <summary>
    /// A grain's other states live here too: replicated state merges the other site's writes, wherever the strong state is owned.
    /// </summary>
    private readonly Lazy<GrainConstructorArgumentFactory?> _otherStates = new(
        () => StrongGrainClass.HasReplicatedState(grainClass) ? new GrainConstructorArgumentFactory(services, grainClass) : null);

    public FailedActivations? Failed { get; } = FailedActivations.For(grainClass, host.Engine.Clock);

    /// <inheritdoc/>
    public object CreateInstance(IGrainContext context)
    {
        var group = (_isResident ? host.Groups.Residents : host.Groups.Placed)[host.Engine.GroupOf(context.GrainId)];
        var activation = new StrongActivation(context, group) { Refusal = Failed?.Take(context.GrainId) };
        context.SetComponent(activation);
        var arrival = host.Engine.Locator.ArrivalUnless(group.Id, silo => activation.Refusal is null && group.TryAdd(activation, silo));
        if (arrival is not { } here) return CreateGrain(activation);
        activation.IsRelay = true;
        if (takesTurns) _interleave.Value(context);
        activation.Relay = new(activation, host, here);
        // Its shared states are blank, and a grain that it migrates into must not take them for read.
        if (_otherStates.Value?.CreateArguments(context) is not null && _sharesStorage)
            context.ObservableLifecycle.AddMigrationParticipant(new ActivationLease(host, activation, isResident: true));
        return _relay.Value;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeInstance(IGrainContext context, object instance)
    {
        if (instance is StrongRelay) return;
        var activation = context.GetComponent<StrongActivation>()!;
        try
        {
            await grains.DisposeInstance(context, instance);
        }
        finally
        {
            activation.Lease!.End();
            activation.Group.Remove(activation);
        }
    }

    private object CreateGrain(StrongActivation activation)
    {
        try
        {
            var context = activation.Context;
            var lease = activation.Lease = new(host, activation, _isResident);
            context.SetComponent<IGrainLease>(lease);
            context.ObservableLifecycle.Subscribe(nameof(ActivationLease), GrainLifecycleStage.First, lease);
            if (_sharesStorage || !_isResident) context.ObservableLifecycle.AddMigrationParticipant(lease);
            return grains.CreateInstance(context);
        }
        catch
        {
            activation.Group.Remove(activation);
            throw;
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
        services.GetRequiredService<StrongActivations>().Add(grainType);
        var isReentrant = properties.Properties.TryGetValue(WellKnownGrainTypeProperties.Reentrant, out var value) && bool.Parse(value);
        var host = services.GetRequiredService<ActivationHost>();
        var activator = new StrongGrainActivator(grains, grainClass, !isReentrant, host, services);
        shared.SetComponent<IGrainActivator>(activator);
        if (activator.Failed is { } failed) shared.SetComponent(failed);
    }
}
