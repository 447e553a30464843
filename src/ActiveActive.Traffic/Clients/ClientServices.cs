using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Serialization;

namespace ActiveActive.Traffic;

/// <summary>
/// A front end's <see cref="IClusterClient.ServiceProvider"/>. In Orleans one container has the services of the application and of its
/// client. Here those are several, and this finds each service in the one where it works. Thread-safe.
/// </summary>
/// <param name="routed">The client whose calls go to any site.</param>
/// <param name="application">The application's container.</param>
/// <param name="carrier">The container of the routed references, which has no connection.</param>
/// <param name="streams">Knows the clusters' own clients.</param>
internal sealed class ClientServices(IClusterClient routed, IServiceProvider application, IServiceProvider carrier, ClientStreams streams)
    : IKeyedServiceProvider
{
    private const string OfOptions = "Microsoft.Extensions.Options";

    public object? GetService(Type serviceType)
    {
        if (serviceType == typeof(IServiceProvider)) return this;
        if (serviceType == typeof(IClusterClient) || serviceType == typeof(IGrainFactory)) return routed;
        var registration = RegistrationOf(serviceType);
        if (Has(application, registration) || !Has(carrier, registration)) return application.GetService(serviceType);
        // The carrier's serializer makes routed references. Any other service may need a connection, or the grain classes that it brings.
        var isOfCarrier = serviceType.Namespace == OfOptions || serviceType.Assembly == typeof(Serializer).Assembly;
        return (isOfCarrier ? carrier : streams.RequireConnected()).GetService(serviceType);
    }

    public object? GetKeyedService(Type serviceType, object? serviceKey)
    {
        if (serviceKey is null) return GetService(serviceType);
        if (IsStreamProvider(serviceType) && serviceKey is string name) return streams.FindProvider(serviceType, name);
        if ((application as IKeyedServiceProvider)?.GetKeyedService(serviceType, serviceKey) is { } own) return own;
        if (!carrier.GetRequiredService<IServiceProviderIsKeyedService>().IsKeyedService(serviceType, serviceKey)) return null;
        return OrleansRegistrations.IsOrleans(serviceType.Assembly)
            ? throw new NotSupportedException(
                $"{serviceType.Name} belongs to one cluster's client: use GetCluster(site) of IMultiClusterClient.")
            : streams.RequireConnected().GetKeyedService(serviceType, serviceKey);
    }

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        GetKeyedService(serviceType, serviceKey) ?? throw (IsStreamProvider(serviceType)
            ? new NotSupportedException(
                $"there is no stream provider '{serviceKey}': add it where the clusters' clients are configured. If the silos do not "
                + "share it, take it from GetCluster(site) of IMultiClusterClient.")
            : new InvalidOperationException($"no service of type '{serviceType}' is registered with the key '{serviceKey}'."));

    /// <summary>What must be registered for a service to have content: any container makes empty lists and default options.</summary>
    private static Type RegistrationOf(Type service) => service.GenericTypeArguments switch
    {
        [var item] when service.GetGenericTypeDefinition() == typeof(IEnumerable<>) => item,
        [var options] when service.Namespace == OfOptions => typeof(IConfigureOptions<>).MakeGenericType(options),
        _ => service,
    };

    private static bool Has(IServiceProvider container, Type service) =>
        container.GetService<IServiceProviderIsService>()?.IsService(service) ?? container.GetService(service) is not null;

    /// <summary>By name: an application without streams does not load their assembly.</summary>
    private static bool IsStreamProvider(Type serviceType) => serviceType.FullName == "Orleans.Streams.IStreamProvider";
}
