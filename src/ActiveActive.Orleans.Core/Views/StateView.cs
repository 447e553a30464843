using System.Collections.Concurrent;
using System.Linq.Expressions;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;

namespace ActiveActive.Silo.Views;

/// <inheritdoc cref="IStateView{TState}"/>
internal sealed class StateView<TState>(
    StateViews views, IGrainFactory grains, GrainTypeResolver types, IOptions<SiloMessagingOptions> messaging,
    IHostApplicationLifetime silo, TimeProvider time, SiteLayout? layout = null, Arbitration.IGroupOwnership? ownership = null)
    : IStateView<TState> where TState : class
{
    private const int MaxLimit = 1_000;

    private readonly TimeSpan _pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Leaves a grain the time to tell its caller.</summary>
    private readonly TimeSpan _patience = messaging.Value.ResponseTimeout * 0.8;

    public async Task<GrainPage<TGrain>> FindAsync<TGrain>(
        Expression<Func<TState, bool>> condition, ViewQuery? query = null, CancellationToken cancellationToken = default)
        where TGrain : IGrain
    {
        ArgumentNullException.ThrowIfNull(condition);
        var (after, keepers) = (Check(query ??= new()), views.Of(typeof(TState)));
        var keeper = keepers[0];
        if (!typeof(TGrain).IsInterface || !keeper.View.GrainClass.IsAssignableTo(typeof(TGrain)))
            throw new InvalidRequestException(nameof(TGrain), $"{typeof(TGrain).Name} is no interface of {keeper.View.GrainClass.Name}.");
        var reader = new ConditionReader(views.Json) { Needs = { StateViews.WordOf(keeper.View, keeper.Source) } };
        var filter = reader.Read(condition);
        var (compiled, undecided) = (new Lazy<Func<TState, bool>>(condition.Compile), new ConcurrentDictionary<Guid, string>());
        try
        {
            var before = await RequireAtRestAsync(keeper);
            // A round from before a move says nothing of what has arrived since.
            var most = new[] { query.MaxStaleness, layout?.SinceMove, TimeSpan.MaxValue }.Min()!.Value;
            var shares = await Task.WhenAll(keepers.Where(each => before?.Used().Contains(each.Store) != false)
                .Select(each => FindInAsync(each, most)));
            if ((await RequireAtRestAsync(keeper))?.Moves != before?.Moves) throw Moving(keeper);
            var type = types.GetGrainType(keeper.View.GrainClass);
            var found = shares.SelectMany(share => share.Rows.Select(row => (row.Id, row.Name, share.Store)))
                .GroupBy(row => row.Id).OrderBy(same => same.Key).ToArray();
            // A store that came back with older data may have rows of grains that have left it.
            var ids = from row in found.Take(query.Limit).SelectMany(same => same)
                      let id = GrainId.Create(type, keeper.Source.KeyIn(row.Name)!)
                      where before is null || row.Store == StoreOf(id, keeper.Source, before)
                      select id;
            return new(
                ids.Select(grains.GetGrain<TGrain>).ToArray(), found.Length > query.Limit ? found[query.Limit - 1].Key.ToString("N") : null,
                shares.Max(share => share.Staleness))
            {
                Undecided = undecided.Where(state => found.Length <= query.Limit || state.Key <= found[query.Limit - 1].Key)
                    .Select(state => grains.GetGrain<TGrain>(GrainId.Create(type, keeper.Source.KeyIn(state.Value)!))).ToArray(),
            };
        }
        catch (StoreException error)
        {
            throw new SiteUnavailableException($"the view '{keeper.View.Name}' is out of reach, or lacks an index: {error.Message}");
        }

        async Task<(int Store, List<(Guid Id, string Name)> Rows, TimeSpan Staleness)> FindInAsync(ViewKeeper share, TimeSpan most)
        {
            var (asked, asOf, trouble) = await WaitAsync(share, reader.Needs, most, cancellationToken);
            // Before the rows: a state that leaves the notes has its row by then.
            var noted = ViewKeeper.HasStatesAside(trouble)
                ? await share.TryNotedAsync(state => compiled.Value((TState)state), after, cancellationToken) : [];
            var rows = await share.Table.FindAsync(filter, after, query.Limit + 1 + noted.Count, cancellationToken);
            rows.RemoveAll(row => noted.ContainsKey(row.Id));
            foreach (var (id, (name, matches)) in noted)
                if (matches is null) undecided[id] = name;
                else if (matches.Value) rows.Add((id, name));
            // A silo with another version of the class may have begun to rewrite the rows, or a standby may have answered.
            var standing = await share.Table.ReadStandingAsync(cancellationToken);
            if (!(standing.AsOf >= asOf && reader.Needs.IsSubsetOf(standing.Shape))) throw Unavailable(share, standing, "is being built");
            return (share.Store, rows, asked > asOf ? asked - asOf : TimeSpan.Zero);
        }
    }

    private int StoreOf(GrainId grain, ViewSource source, StoreLayout layout) => source.IsStrong
        ? layout.Groups[ownership!.GroupOf(grain).Value]
        : layout.Partitions[new ReplicatedKeys("") { Count = layout.Partitions.Length }.PartitionFor(grain.ToString())];

    private static SiteUnavailableException Moving(ViewKeeper keeper) =>
        new($"the view '{keeper.View.Name}' is incomplete while 'activeactive spread' moves data between this site's stores.");

    /// <returns>Null where there is one store.</returns>
    private async Task<StoreLayout?> RequireAtRestAsync(ViewKeeper keeper) =>
        layout is null ? null : await layout.RefreshAsync() is { Move: null } atRest ? atRest : throw Moving(keeper);

    /// <returns>The id after which the page begins.</returns>
    private static Guid Check(ViewQuery query) => query switch
    {
        { Limit: < 1 or > MaxLimit } => throw new InvalidRequestException("limit", $"a page has 1 to {MaxLimit} grains."),
        { MaxStaleness.Ticks: < 0 } => throw new InvalidRequestException("maxStaleness", "a staleness is not negative."),
        { After: null } => Guid.Empty,
        _ => Guid.TryParseExact(query.After, "N", out var after)
            ? after : throw new InvalidRequestException("after", "'after' must be the 'next' of the page before."),
    };

    private static SiteUnavailableException Unavailable(ViewKeeper keeper, ViewStanding standing, string what) =>
        new($"the view '{keeper.View.Name}' {what}: {keeper.Failure ?? standing.Trouble ?? "try again shortly"}");

    /// <returns>When the call was made, and up to when the view has every write, by the store's clock.</returns>
    private async Task<(DateTimeOffset Asked, DateTimeOffset AsOf, string? Trouble)> WaitAsync(
        ViewKeeper keeper, HashSet<string> needs, TimeSpan most, CancellationToken cancellationToken)
    {
        DateTimeOffset? asked = null;
        for (var began = time.GetTimestamp(); ; await Task.Delay(_pause, time, cancellationToken))
        {
            if (views.IsKeptOnDemand) await keeper.RunRoundAsync(silo.ApplicationStopping).WaitAsync(cancellationToken);
            var standing = await keeper.Table.ReadStandingAsync(cancellationToken);
            asked ??= standing.Now;
            var staleness = needs.IsSubsetOf(standing.Shape) ? asked - standing.AsOf : null;
            if (staleness <= most) return (asked.Value, standing.AsOf!.Value, standing.Trouble);
            if (time.GetElapsedTime(began) > _patience)
                throw Unavailable(keeper, standing, staleness is { } by ? $"is {by.TotalSeconds:0.#} s behind" : "is being built");
        }
    }
}
