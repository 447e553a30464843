using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime.Placement;

namespace ActiveActive.Arbitration;

/// <summary>
/// Follows a class's own strategy, a hint or a migration as Orleans would. Otherwise a grain goes to its group's holder if that can run it,
/// which saves each write a hop, and a relay stays in its caller's silo.
/// </summary>
internal sealed class StrongPlacementDirector(
    IOwnership engine, ActiveGroups active, ISiloStatusOracle silos, DeployedClasses classes,
    PlacementDirectorResolver directors,
    IServiceProvider services) : IPlacementDirector
{
    private readonly ConcurrentDictionary<(GrainType, string), PlacementStrategy> _strategies = new();

    private PlacementStrategy Default => field ??= services.GetRequiredService<PlacementStrategy>();

    public async Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        try
        {
            return await ChooseAsync(target, context);
        }
        catch (OrleansException error) when (
            services.GetRequiredService<MissingClasses>().IsDelivery(new(target.GrainIdentity, target.InterfaceType)))
        {
            // Its sender would take Orleans' error for the grain's own, and skip the tick or event.
            throw new OwnerUnreachableException($"no silo of site {engine.Site} can run {target.GrainIdentity} now: {error.Message}");
        }
    }

    private async ValueTask<SiloAddress> ChooseAsync(PlacementTarget target, IPlacementContext context)
    {
        var grain = target.GrainIdentity;
        var location = await engine.Locator.LocateAsync(engine.GroupOf(grain));
        var type = classes.Find(grain.Type) is { } found && found.IsPlaced() ? found : null;
        var own = type is null ? null : StrategyOf(grain.Type, type);
        if (location.Holder?.Site != engine.Site) return await PlaceRelayAsync(own, target, context);

        var compatible = context.GetCompatibleSilos(target);
        var holder = Array.Find(compatible, silo => NameOf(silo) == location.Holder.Silo);

        // A migration names no interface. Orleans would drop the memory of a grain that is sent to where it is.
        var leavesHolder = own is null && target.InterfaceType.IsDefault && context.LocalSilo.Equals(holder);
        var hint = IPlacementDirector.GetPlacementHint(target.RequestContextData, compatible);
        // Any number of grains may have one affinity key, and so one holder. Orleans spreads those by load.
        if (own is null && hint is null && holder is not null && !leavesHolder
            && (compatible.Length == 1 || engine.Affinity.KeyOf(grain) is null)) return holder;
        if (type is null || Hosts(grain, compatible, context.LocalSilo, leavesHolder && hint is null) is not [_, ..] hosts)
            return holder ?? Nearest(compatible, context);
        return await PlaceAsync(own ?? Default, target, new Among(hosts, context));
    }

    private static SiloAddress Nearest(SiloAddress[] compatible, IPlacementContext context) =>
        Array.IndexOf(compatible, context.LocalSilo) >= 0 ? context.LocalSilo : compatible[0];

    /// <summary>When its group comes here, calls with its cached address activate the grain where it was.</summary>
    private async Task<SiloAddress> PlaceRelayAsync(PlacementStrategy? own, PlacementTarget target, IPlacementContext context)
    {
        try
        {
            return own is null ? Nearest(context.GetCompatibleSilos(target), context) : await PlaceAsync(own, target, context);
        }
        catch (OrleansException) when (
            context.LocalSiloStatus == SiloStatus.Active
                && classes.RunsHere(new(target.GrainIdentity, target.InterfaceType, target.InterfaceVersion)))
        {
            // Only the owning site need have a silo with the role or the metadata that the grain asks for.
            return context.LocalSilo;
        }
    }

    /// <summary>Orleans still takes a silo for active while its grains leave.</summary>
    private SiloAddress[] Hosts(GrainId grain, SiloAddress[] compatible, SiloAddress local, bool leavesLocal) => engine.Read(own =>
    {
        var admission = active.Placed[engine.GroupOf(grain)].Admission;
        if (!own.Machine.SiteHasSubleases(own.Now)) return [];
        if (admission.IsStopping && admission.Departure?.IsWanted(grain) == true && compatible.Contains(local)) return [local];
        string[] leaving = [.. own.Machine.OtherSilos(own.Now).Where(s => s.Site == engine.Site && s.Record.IsLeaving).Select(s => s.Silo)];
        var takesLocal = !leavesLocal && !admission.IsStopping;
        return Array.FindAll(compatible, silo => silo.Equals(local) ? takesLocal : !leaving.Contains(NameOf(silo)));
    });

    /// <summary>The class's strategy, or the default one if the application has replaced Orleans'; else null.</summary>
    private PlacementStrategy? StrategyOf(GrainType type, GrainProperties properties)
    {
        var name = properties.Properties[StrongGrainTypes.Placement];
        if (name.Length == 0) return Default is ResourceOptimizedPlacement ? null : Default;
        if (_strategies.TryGetValue((type, name), out var known)) return known;
        var strategy = services.GetRequiredKeyedService<PlacementStrategy>(name);
        strategy.Initialize(properties);
        return _strategies[(type, name)] = strategy;
    }

    private Task<SiloAddress> PlaceAsync(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context) =>
        directors.GetPlacementDirector(strategy).OnAddActivation(strategy, target, context);

    private string? NameOf(SiloAddress silo) => silos.TryGetSiloName(silo, out var name) ? name : null;

    private sealed class Among(SiloAddress[] hosts, IPlacementContext all) : IPlacementContext
    {
        public SiloAddress LocalSilo => all.LocalSilo;

        public SiloStatus LocalSiloStatus => all.LocalSiloStatus;

        public SiloAddress[] GetCompatibleSilos(PlacementTarget target) => hosts;

        public IReadOnlyDictionary<ushort, SiloAddress[]> GetCompatibleSilosWithVersions(PlacementTarget target) =>
            all.GetCompatibleSilosWithVersions(target);
    }
}
