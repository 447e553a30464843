using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.CodeGeneration;
using Orleans.GrainReferences;
using Orleans.Metadata;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Traffic;

/// <summary>
/// Makes routed references. They come from an Orleans client container that is never started: it has no connection, and its reference
/// runtime is ours.
/// </summary>
internal sealed class MultiClusterClient : IMultiClusterClient, IClusterClient, IHostedService, IAsyncDisposable
{
    private readonly TrafficState _state;
    private readonly ClusterConnection[] _clusters;
    private readonly TrafficMetrics _metrics = new();
    private readonly IHost _carrier;
    private readonly ClientObservers _observers;
    private readonly ClientServices _services;
    private readonly CallRouter _router;
    private readonly GrainReferenceActivator _references;
    private readonly GrainInterfaceTypeResolver _interfaces;
    private readonly ConcurrentDictionary<(Type Interface, string Prefix), (GrainType Grain, GrainInterfaceType Interface)> _types = new();
    private int _disposed;

    public MultiClusterClient(
        IOptions<MultiClusterClientOptions> options, TrafficState state, ILoggerFactory loggers, TimeProvider time,
        IServiceProvider application)
    {
        var value = options.Value;
        HomeSite = value.HomeSite;
        _state = state;
        OrleansMembers.Verify(typeof(ClientInternals));
        OptionalHooks.Of(application).Check(
            typeof(ClientStopInternals), "calls that are under way can fail when a silo stops", loggers.CreateLogger<MultiClusterClient>());
        _carrier = BuildCarrier(value.Clusters.First(c => c.Site == value.HomeSite), loggers);
        _observers = new(_carrier.Services);
        _services = new(this, application, _carrier.Services, _observers.Streams);
        _clusters =
            [.. value.Clusters.OrderBy(c => c.Site).Select((c, i) => new ClusterConnection(c, i, value, state, loggers, time, _observers))];
        _router = new CallRouter(value, state, _clusters, _metrics, time);
        _carrier.Services.GetRequiredService<RoutingRuntime>().Router = new RecencyRouter(_router, state, _clusters, time);
        _references = _carrier.Services.GetRequiredService<GrainReferenceActivator>();
        _interfaces = _carrier.Services.GetRequiredService<GrainInterfaceTypeResolver>();
        _metrics.Observe(_clusters, state);
    }

    /// <summary>A gateway also counts there the requests that it forwards.</summary>
    public TrafficMetrics Metrics => _metrics;

    public event Action<TrafficSnapshot>? TrafficChanged
    {
        add => _state.Changed += value;
        remove => _state.Changed -= value;
    }

    public SiteId HomeSite { get; }

    public TrafficSnapshot Traffic => _state.Snapshot;

    IServiceProvider IClusterClient.ServiceProvider => _services;

    public RouteExplanation Explain(GrainId grain, bool isWrite, RouteWish wish = default) => _router.Explain(grain, isWrite, wish);

    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var cluster in _clusters) cluster.Start();
        return Task.CompletedTask;
    }

    public async Task StopAsync(CancellationToken cancellationToken) => await DisposeAsync().ConfigureAwait(false);

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0) return;
        await Task.WhenAll(_clusters.Select(c => c.DisposeAsync().AsTask())).ConfigureAwait(false);
        _carrier.Dispose();
        _metrics.Dispose();
    }

    public IClusterClient GetCluster(SiteId site)
    {
        var cluster = Array.Find(_clusters, c => c.Site == site)
            ?? throw new InvalidRequestException(
                "site", $"there is no site '{site}'; the sites are {string.Join(", ", _clusters.Select(c => c.Site))}.");
        return cluster.Client ?? throw new SiteUnavailableException($"the cluster of site '{site}' is not connected yet.");
    }

    public TGrainInterface GetGrain<TGrainInterface>(
        Guid primaryKey, string? grainClassNamePrefix = null) where TGrainInterface : IGrainWithGuidKey =>
        (TGrainInterface)(object)Make(typeof(TGrainInterface), GrainIdKeyExtensions.CreateGuidKey(primaryKey), grainClassNamePrefix);

    public TGrainInterface GetGrain<TGrainInterface>(
        long primaryKey, string? grainClassNamePrefix = null) where TGrainInterface : IGrainWithIntegerKey =>
        (TGrainInterface)(object)Make(typeof(TGrainInterface), GrainIdKeyExtensions.CreateIntegerKey(primaryKey), grainClassNamePrefix);

    public TGrainInterface GetGrain<TGrainInterface>(
        string primaryKey, string? grainClassNamePrefix = null) where TGrainInterface : IGrainWithStringKey =>
        (TGrainInterface)(object)Make(typeof(TGrainInterface), StringKey(primaryKey), grainClassNamePrefix);

    public TGrainInterface GetGrain<TGrainInterface>(
        Guid primaryKey, string keyExtension, string? grainClassNamePrefix = null) where TGrainInterface : IGrainWithGuidCompoundKey =>
        (TGrainInterface)(object)Make(
            typeof(TGrainInterface), GrainIdKeyExtensions.CreateGuidKey(primaryKey, Extension(keyExtension)), grainClassNamePrefix);

    public TGrainInterface GetGrain<TGrainInterface>(
        long primaryKey, string keyExtension, string? grainClassNamePrefix = null) where TGrainInterface : IGrainWithIntegerCompoundKey =>
        (TGrainInterface)(object)Make(
            typeof(TGrainInterface), GrainIdKeyExtensions.CreateIntegerKey(primaryKey, Extension(keyExtension)), grainClassNamePrefix);

    public IGrain GetGrain(Type grainInterfaceType, Guid grainPrimaryKey) =>
        (IGrain)(object)Make(grainInterfaceType, GrainIdKeyExtensions.CreateGuidKey(grainPrimaryKey));

    public IGrain GetGrain(Type grainInterfaceType, long grainPrimaryKey) =>
        (IGrain)(object)Make(grainInterfaceType, GrainIdKeyExtensions.CreateIntegerKey(grainPrimaryKey));

    public IGrain GetGrain(Type grainInterfaceType, string grainPrimaryKey) =>
        (IGrain)(object)Make(grainInterfaceType, StringKey(grainPrimaryKey));

    public IGrain GetGrain(Type grainInterfaceType, Guid grainPrimaryKey, string keyExtension) =>
        (IGrain)(object)Make(grainInterfaceType, GrainIdKeyExtensions.CreateGuidKey(grainPrimaryKey, Extension(keyExtension)));

    public IGrain GetGrain(Type grainInterfaceType, long grainPrimaryKey, string keyExtension) =>
        (IGrain)(object)Make(grainInterfaceType, GrainIdKeyExtensions.CreateIntegerKey(grainPrimaryKey, Extension(keyExtension)));

    public TGrainInterface GetGrain<TGrainInterface>(GrainId grainId) where TGrainInterface : IAddressable =>
        (TGrainInterface)(object)_references.CreateReference(grainId, _interfaces.GetGrainInterfaceType(typeof(TGrainInterface)));

    public IAddressable GetGrain(GrainId grainId) => _references.CreateReference(grainId, default);

    public IAddressable GetGrain(GrainId grainId, GrainInterfaceType interfaceType) => _references.CreateReference(grainId, interfaceType);

    public IAddressable GetGrain(Type interfaceType, IdSpan grainKey, string grainClassNamePrefix) =>
        Make(interfaceType, grainKey, grainClassNamePrefix);

    public IAddressable GetGrain(Type interfaceType, IdSpan grainKey) => Make(interfaceType, grainKey);

    public TGrainObserverInterface CreateObjectReference<TGrainObserverInterface>(
        IGrainObserver obj) where TGrainObserverInterface : IGrainObserver =>
        (TGrainObserverInterface)_observers.Create(this, typeof(TGrainObserverInterface), obj);

    public void DeleteObjectReference<TGrainObserverInterface>(IGrainObserver obj) where TGrainObserverInterface : IGrainObserver =>
        _observers.Delete(obj);

    private static IdSpan StringKey(string key)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(key);
        return IdSpan.Create(key);
    }

    private static string Extension(string extension)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(extension);
        return extension;
    }

    private GrainReference Make(Type interfaceType, IdSpan key, string? prefix = null)
    {
        ArgumentNullException.ThrowIfNull(interfaceType);
        if (!_types.TryGetValue((interfaceType, prefix ?? string.Empty), out var types)) types = Resolve(interfaceType, key, prefix);
        return _references.CreateReference(GrainId.Create(types.Grain, key), types.Interface);
    }

    /// <summary>Only clusters know which grain class implements an interface: ask one that has connected, once per interface.</summary>
    private (GrainType, GrainInterfaceType) Resolve(Type interfaceType, IdSpan key, string? prefix)
    {
        ArgumentException? unknown = null;
        foreach (var cluster in _clusters)
        {
            if (cluster.Client is not { } client) continue;
            try
            {
                var sample = string.IsNullOrWhiteSpace(prefix)
                    ? client.GetGrain(interfaceType, key) : client.GetGrain(interfaceType, key, prefix);
                var types = (sample.GetGrainId().Type, _interfaces.GetGrainInterfaceType(interfaceType));
                _types[(interfaceType, prefix ?? string.Empty)] = types;
                return types;
            }
            catch (ArgumentException error)
            {
                unknown = error;
            }
        }

        throw unknown is not null
            ? unknown : new SiteUnavailableException(
                "no cluster is connected yet, so the grain class of an interface cannot be resolved. Retry.");
    }

    private static IHost BuildCarrier(ClusterRegistration home, ILoggerFactory loggers)
    {
        var builder = ClientHosts.CreateBuilder(loggers);
        // The home cluster's configuration brings the application's serializers and filters; its clustering is never used.
        builder.UseOrleansClient(client => home.Configure(client));
        builder.Services.Replace(
            ServiceDescriptor.Singleton(ClientInternals.Details, client => ClientInternals.DetailsWith(ClientIds.New(), client)));
        builder.Services.AddSingleton<RoutingRuntime>();
        builder.Services.AddSingleton<IGrainReferenceRuntime>(services =>
            FilteredCalls.InClient(services.GetRequiredService<RoutingRuntime>(), services));
        return builder.Build();
    }
}

/// <summary>Containers for Orleans clients inside another host's process.</summary>
internal static class ClientHosts
{
    /// <summary>An empty container that logs where its owner logs and leaves signals to its owner.</summary>
    public static HostApplicationBuilder CreateBuilder(ILoggerFactory loggers)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.Replace(ServiceDescriptor.Singleton(loggers));
        builder.Services.AddSingleton<IHostLifetime, OwnedLifetime>();
        return builder;
    }

    private sealed class OwnedLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}

/// <summary>
/// Replaces Orleans' reference runtime for routed references. A generated reference passes in its typed request, and the router forwards it
/// to the reference runtime of the chosen cluster's client.
/// </summary>
internal sealed class RoutingRuntime(IServiceProvider services) : IGrainReferenceRuntime
{
    private GrainReferenceActivator? _activator;
    private GrainInterfaceTypeResolver? _interfaces;
    private Serializer? _serializer;

    /// <summary>
    /// Set once, before the first reference is made: the router needs the clusters, which need the container this is part of.
    /// </summary>
    public RecencyRouter Router { get; set; } = null!;

    public ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        ReceivedReferences.MayBeIn<T>()
            ? InvokeForReferenceAsync<T>(reference, request, options)
            : Router.InvokeAsync<T>(reference, request, options);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        await Router.InvokeAsync<object>(reference, request, options).ConfigureAwait(false);

    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        Router.InvokeAsync<object>(reference, request, options).AsTask().Ignore();

    /// <summary>A reference returned by a grain belongs to the answering client: give callers a routed one.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<T?> InvokeForReferenceAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        var answer = await Router.InvokeAsync<T>(reference, request, options).ConfigureAwait(false);
        if (answer is not GrainReference returned)
            return ReceivedReferences.Route(answer, _serializer ??= services.GetRequiredService<Serializer>());
        _activator ??= services.GetRequiredService<GrainReferenceActivator>();
        return (T)(object)_activator.CreateReference(returned.GrainId, returned.InterfaceType);
    }

    public object Cast(IAddressable grain, Type interfaceType)
    {
        if (grain is GrainReference && interfaceType.IsInstanceOfType(grain)) return grain;
        _activator ??= services.GetRequiredService<GrainReferenceActivator>();
        _interfaces ??= services.GetRequiredService<GrainInterfaceTypeResolver>();
        return _activator.CreateReference(grain.GetGrainId(), _interfaces.GetGrainInterfaceType(interfaceType));
    }
}
