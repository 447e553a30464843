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
internal sealed class ClientStreams(IServiceProvider carrier, ClientObservers observers)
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

    /// <summary>The container of a client that is connected.</summary>
    /// <exception cref="SiteUnavailableException">None is.</exception>
    public IServiceProvider RequireConnected() => Connected().FirstOrDefault()
        ?? throw new SiteUnavailableException("no cluster is connected yet, so its grain classes are not known. Retry.");

    /// <returns>Null if the application has no provider of that name.</returns>
    /// <exception cref="NotSupportedException">The silos do not share it.</exception>
    public object? FindProvider(Type serviceType, string name)
    {
        if (!carrier.GetRequiredService<IServiceProviderIsKeyedService>().IsKeyedService(serviceType, name)) return null;
        if (!_shared.ContainsKey(name)) Learn();
        if (_shared.TryGetValue(name, out var client)) return client.GetRequiredKeyedService(serviceType, name);
        throw Connected().Any()
            ? new NotSupportedException(
                $"the silos do not share the stream provider '{name}' (section Sharing), or are older than 0.2. So it belongs to one "
                + "cluster's client: use GetCluster(site) of IMultiClusterClient.")
            : new SiteUnavailableException($"no cluster is connected yet, so it is not known whether '{name}' is shared. Retry.");
    }

    /// <summary>Whether a call brings a shared stream's events. Another provider's may be readable only as their declared type.</summary>
    public bool IsSharedDelivery(IInvokable request) =>
        request.GetInterfaceName() == StreamInternals.Consumer && request.GetMethodName() == StreamInternals.DeliverName
        && _shared.ContainsKey(StreamInternals.ProviderOfStream(request.GetArgument(1)!));

    private IEnumerable<IServiceProvider> Connected() => _clusters.Values
        .OrderBy(cluster => cluster.Site).Select(cluster => cluster.Client?.ServiceProvider).OfType<IServiceProvider>();

    private void Learn()
    {
        foreach (var client in Connected())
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
