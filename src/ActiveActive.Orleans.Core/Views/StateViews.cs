using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.SiteLink;
using ActiveActive.Store;

namespace ActiveActive.Silo.Views;

/// <summary>The views of this silo's state classes, and why it has none of some. Thread-safe.</summary>
internal sealed class StateViews
{
    private readonly Dictionary<Type, ViewKeeper[]> _keepers = [];
    private readonly Dictionary<Type, string> _refusals = [];

    public StateViews(SharedGrains grains, StateCodec states, ViewedStatesFactory sources, SiloSettings settings, IServiceProvider services)
    {
        var stores = ShardHosting.StoresOf(settings.Store).ToDictionary(
            store => store.Number, store => services.GetKeyedService<IViewStore>(store.Number == 0 ? null : store.Number));
        (Json, IsKeptOnDemand) = (new(states), stores[0]?.IsKeptOnDemand == true);
        var declared = DeclaredView.In(grains.Classes);
        foreach (var view in declared)
        {
            if (stores.ContainsValue(null))
                Refuse(view, $"views need PostgreSQL, and site {settings.Site} has a store of another kind. If the other site is on "
                    + "PostgreSQL, ask there, or again once it can answer (docs/reference/views.md).");
            else if (view.ProblemAmong(declared, states) is { } problem) Refuse(view, problem);
            else if (sources.For(view, 0) is null) Refuse(view, "the state is neither strong nor replicated: share it.");
            else _keepers[view.State] = [.. stores.Select(store => Keeper(view, store.Key, store.Value!, sources.For(view, store.Key)!))];
        }
    }

    public ViewJson Json { get; }

    /// <inheritdoc cref="IViewStore.IsKeptOnDemand"/>
    public bool IsKeptOnDemand { get; }

    public IReadOnlyCollection<ViewKeeper> Keepers => [.. _keepers.Values.SelectMany(keepers => keepers)];

    public IReadOnlyDictionary<Type, string> Refusals => _refusals;

    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton<StateViews>().AddSingleton<ViewedStatesFactory>().AddSingleton(typeof(IStateView<>), typeof(StateView<>));
        services.AddSingleton<ViewUpkeep>().AddSingleton<IConcernSource>(silo => silo.GetRequiredService<ViewUpkeep>())
            .AddHostedService(silo => silo.GetRequiredService<ViewUpkeep>());
        services.AddSiteLinkHandler<UnsettledAgeHandler>(UnsettledAgeHandler.Name);
    }

    /// <summary>The word of a view's shape that every query needs. A new schema may give old members a new meaning.</summary>
    public static string WordOf(DeclaredView view, ViewSource source) =>
        $"all of {source.Prefix}*{source.Suffix} in schema {view.State.GetCustomAttribute<StateSchemaAttribute>()?.Version ?? 1}";

    /// <exception cref="NotFoundException">There is no such view here.</exception>
    public ViewKeeper[] Of(Type state) => _keepers.GetValueOrDefault(state) ?? throw new NotFoundException(
        _refusals.GetValueOrDefault(state)
        ?? $"{state.Name} has no view: it needs [StateView(\"name\")], and a grain of this silo that takes it in its constructor.");

    private ViewKeeper Keeper(DeclaredView view, int number, IViewStore store, IViewedStates states) =>
        new(view, number, states, store.Open(new(view.Name, states.Source, ShapeOf(view, states.Source))), Json);

    private void Refuse(DeclaredView view, string why) => _refusals[view.State] = $"there is no view '{view.Name}': {why}";

    private string[] ShapeOf(DeclaredView view, ViewSource source) =>
        [WordOf(view, source), .. Json.ShapeOf(view.State).Distinct().Order(StringComparer.Ordinal)];
}
