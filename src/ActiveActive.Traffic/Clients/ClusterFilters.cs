using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Traffic;

/// <summary>
/// The application's outgoing filters in one cluster's client. A routed call has passed them before its first attempt, and our own calls
/// never do (S31). That leaves them the calls that the application makes through this very client.
/// </summary>
internal sealed class ClusterFilters(IOutgoingGrainCallFilter filter) : IOutgoingGrainCallFilter
{
    private readonly bool _seesAll = OwnCalls.AreSeenBy(filter);

    /// <summary>Wraps those that are registered by now.</summary>
    public static void Restrict(IServiceCollection services)
    {
        for (var i = 0; i < services.Count; i++)
            if (services[i] is { IsKeyedService: false } added && added.ServiceType == typeof(IOutgoingGrainCallFilter))
                services[i] = ServiceDescriptor.Singleton<IOutgoingGrainCallFilter>(client => new ClusterFilters(
                    (IOutgoingGrainCallFilter)(added.ImplementationInstance ?? added.ImplementationFactory?.Invoke(client)
                        ?? ActivatorUtilities.CreateInstance(client, added.RegisteredClass()!))));
    }

    public Task Invoke(IOutgoingGrainCallContext context) =>
        _seesAll || !OwnCalls.Includes(context.Request) ? filter.Invoke(context) : context.Invoke();
}
