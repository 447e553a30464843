using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Metadata;

namespace ActiveActive.Simulation.Programs;

/// <summary>
/// The week's application in one silo. Release 2 adds a class and a version. Its filters demand a tenant of all calls but Orleans' own,
/// and hide every failure in an exception of theirs.
/// </summary>
internal sealed class Release(int number) : IGrainInterfacePropertiesProvider
{
    private const string Tenant = "tenant";

    public int Number => number;

    public ISiloBuilder AddTo(ISiloBuilder silo)
    {
        silo.Services.AddSingleton(this).AddSingleton<IGrainInterfacePropertiesProvider>(this);
        if (number == 1) silo.Services.PostConfigure<GrainTypeOptions>(types => types.Classes.Remove(typeof(NewChoreGrain)));
        return Listener.AddProviders(silo).AddIncomingGrainCallFilter(Demand).AddOutgoingGrainCallFilter(SendAsync);
    }

    public void Populate(Type interfaceType, GrainInterfaceType grainInterfaceType, Dictionary<string, string> properties)
    {
        if (interfaceType == typeof(IChoreGrain)) properties[WellKnownGrainInterfaceProperties.Version] = $"{number}";
    }

    private static bool IsOrleans(IGrainCallContext call) =>
        call.Request.GetInterfaceType().Assembly.FullName!.StartsWith("Orleans.", StringComparison.Ordinal);

    private static Task Demand(IIncomingGrainCallContext call) => IsOrleans(call) || RequestContext.Keys.SequenceEqual([Tenant])
        ? call.Invoke()
        : throw new UnauthorizedAccessException(
            $"{call.InterfaceName} has the request context [{string.Join(", ", RequestContext.Keys)}].");

    private static async Task SendAsync(IOutgoingGrainCallContext call)
    {
        if (call.Grain is IChoreGrain or IChoreWorker) RequestContext.Set(Tenant, "the only one");
        try
        {
            await call.Invoke();
        }
        catch (Exception error) when (!IsOrleans(call))
        {
            throw new InvalidOperationException($"{call.MethodName} has failed.", error);
        }
    }
}
