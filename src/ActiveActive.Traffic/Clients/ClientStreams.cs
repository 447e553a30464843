using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Traffic;

/// <summary>
/// The application's stream providers that the silos share. Such a stream is the same in every site. So the provider of any cluster's
/// client will do, once its calls are routed and its consumer is known to all clusters' clients. Thread-safe.
/// </summary>
/// <param name="carrier">The container of the routed references.</param>
/// <param name="observers">Makes a consumer known.</param>
internal sealed class ClientStreams(IServiceProvider carrier, ClientObservers observers) : IKeyedServiceProvider
{
    /// <summary>The shared providers, each with the client that serves it for good: its handles belong to that one.</summary>
    private readonly ConcurrentDictionary<string, IServiceProvider> _shared = new();

    private readonly ConcurrentDictionary<SiteId, ClusterConnection> _clusters = new();

    /// <summary>Prepares the container of a cluster's client.</summary>
    public void AddTo(IServiceCollection services, ClusterConnection cluster)
    {
        _clusters[cluster.Site] = cluster;
        services.AddSingleton(this).AddSingleton<IOutgoingGrainCallFilter>(client => new Filter(this, cluster, client));
    }

    public object? GetService(Type serviceType) => throw OfOneCluster("streams that are not shared and other services belong");

    public object? GetKeyedService(Type serviceType, object? serviceKey) => GetRequiredKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey)
    {
        if (serviceType.FullName != "Orleans.Streams.IStreamProvider" || serviceKey is not string name)
            throw OfOneCluster($"{serviceType.Name} belongs");
        if (!carrier.GetRequiredService<IServiceProviderIsKeyedService>().IsKeyedService(serviceType, name))
            throw new NotSupportedException(
                $"there is no stream provider '{name}': add it where the clusters' clients are configured. If the silos do not share it, "
                + "take it from GetCluster(site) of IMultiClusterClient.");
        if (!_shared.ContainsKey(name)) Learn();
        if (_shared.TryGetValue(name, out var client)) return client.GetRequiredKeyedService(serviceType, name);
        throw _clusters.Values.Any(cluster => cluster.Client is not null)
            ? OfOneCluster($"the silos do not share the stream provider '{name}' (section Sharing), or are older than 0.2. So it belongs")
            : new SiteUnavailableException($"no cluster is connected yet, so it is not known whether '{name}' is shared. Retry.");
    }

    private static NotSupportedException OfOneCluster(string what) =>
        new($"{what} to one cluster's client: use GetCluster(site) of IMultiClusterClient.");

    private void Learn()
    {
        var connected = _clusters.Values.OrderBy(cluster => cluster.Site).Select(cluster => cluster.Client).OfType<IClusterClient>();
        foreach (var client in connected.Select(one => one.ServiceProvider))
            if (client.GetRequiredService<GrainPropertiesResolver>().TryGetGrainProperties(SharedStreamCalls.Stream, out var type))
                foreach (var (key, name) in type.Properties)
                    if (key.StartsWith(SharedStreamCalls.ProviderProperty, StringComparison.Ordinal)) _shared.TryAdd(name, client);
    }

    private bool IsShared(GrainId target)
    {
        if (target.Type != SharedStreamCalls.Rendezvous && target.Type != SharedStreamCalls.Queue) return false;
        if (IsKnown()) return true;
        Learn();
        return IsKnown();

        bool IsKnown() => _shared.Any(provider => SharedStreamCalls.BelongsTo(target, provider.Key));
    }

    private async Task RouteAsync(IOutgoingGrainCallContext context, IServiceProvider client)
    {
        var request = (IRequest)context.Request;
        if (context.MethodName == "RegisterConsumer" && request.GetArgument(2) is GrainId consumer
            && observers.TryShare(consumer, () => ClientInternals.StreamConsumerOf(client)))
            RequestContext.Set(SharedStreamCalls.Roams, true);
        context.Response = Response.FromResult(await carrier.GetRequiredService<RoutingRuntime>().Router
            .InvokeAsync<object>((GrainReference)context.Grain, request, request.Options).ConfigureAwait(false));
    }

    /// <summary>A client that is stopping unsubscribes directly: the others are stopping too.</summary>
    private sealed class Filter(ClientStreams streams, ClusterConnection cluster, IServiceProvider client) : IOutgoingGrainCallFilter
    {
        public Task Invoke(IOutgoingGrainCallContext context) =>
            streams.IsShared(context.TargetId) && !cluster.IsStopping ? streams.RouteAsync(context, client) : context.Invoke();
    }
}
