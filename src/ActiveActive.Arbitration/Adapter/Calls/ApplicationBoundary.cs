using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// The last of our incoming filters. The application's, which follow, see only its own calls to its real grains, and none of our entries in
/// the request context (S31). They see the caller as the source, whichever silo has sent the call on (S36).
/// </summary>
internal sealed class ApplicationBoundary(IServiceProvider services) : IIncomingGrainCallFilter
{
    // Resolved late: it is one of them.
    private IIncomingGrainCallFilter[] Later =>
        field ??= [.. services.GetServices<IIncomingGrainCallFilter>().SkipWhile(filter => filter != this).Skip(1)];

    private IIncomingGrainCallFilter[] LaterOurs => field ??= Array.FindAll(Later, OwnCalls.AreSeenBy);

    /// <summary>No filter of its own: each costs a short call several per cent.</summary>
    private CallWatch Watch => field ??= new(Enter, services.GetService<IRefusalLog>());

    private DeepCopier<Response> Responses => field ??= services.GetRequiredService<DeepCopier<Response>>();

    /// <summary>Puts our filters before it and the application's after it, each in their order. Safe to call again.</summary>
    public static void Arrange(IServiceCollection services)
    {
        var places = Enumerable.Range(0, services.Count).Where(i => services[i].ServiceType == typeof(IIncomingGrainCallFilter)).ToArray();
        var filters = places.Select(i => services[i]).OrderBy(filter => (filter.Registrar() ?? filter.LikelyClass()) switch
        {
            var type when type == typeof(ApplicationBoundary) => 1,
            var type => OwnCalls.IsOurs(type) ? 0 : 2,
        }).ToArray();
        foreach (var (place, filter) in places.Zip(filters)) services[place] = filter;
    }

    public Task Invoke(IIncomingGrainCallContext context) => Watch.RunAsync(context);

    private Task Enter(IIncomingGrainCallContext context)
    {
        var source = CallSource.Take(context);
        HiddenContext.Hide();
        if (context.Grain is IManagementGrain && services.GetService<SharedManagement>() is { } management)
            return RunAsync(context, source, management.IsOwnCall ? [] : [.. Later, management]);
        var hasTheirs = Later.Length > LaterOurs.Length || context.Grain is IIncomingGrainCallFilter;
        if (!hasTheirs) return context.Invoke();
        if (context.Grain is StrongRelay || OwnCalls.Includes(context.Request))
            return RunAsync(context, source, Array.FindAll(IncomingCall.FiltersOf(context.Grain, LaterOurs), OwnCalls.AreSeenBy));
        return source == context.SourceId ? context.Invoke() : RunAsync(context, source, IncomingCall.FiltersOf(context.Grain, Later));
    }

    private Task RunAsync(IIncomingGrainCallContext context, GrainId? source, IIncomingGrainCallFilter[] filters) =>
        new IncomingCall(context, source, context.Grain, filters, Responses).Invoke();
}

/// <summary>The same for <c>OnActivateAsync</c>, which has the request context of the first call before any filter has run.</summary>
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
