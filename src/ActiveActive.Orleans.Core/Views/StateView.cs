using System.Linq.Expressions;
using ActiveActive.Store;
using Orleans.Metadata;

namespace ActiveActive.Silo.Views;

/// <inheritdoc cref="IStateView{TState}"/>
internal sealed class StateView<TState>(
    StateViews views, IGrainFactory grains, GrainTypeResolver types, SiloSettings settings, IHostApplicationLifetime silo,
    TimeProvider time)
    : IStateView<TState> where TState : class
{
    private const int MaxLimit = 1_000;

    private readonly TimeSpan _pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Leaves a grain the time to tell its caller.</summary>
    private readonly TimeSpan _patience = settings.Silo.ResponseTimeout * 0.8;

    public async Task<GrainPage<TGrain>> FindAsync<TGrain>(
        Expression<Func<TState, bool>> condition, ViewQuery? query = null, CancellationToken cancellationToken = default)
        where TGrain : IGrain
    {
        ArgumentNullException.ThrowIfNull(condition);
        var (after, keeper) = (Check(query ??= new()), views.Of(typeof(TState)));
        if (!typeof(TGrain).IsInterface || !keeper.View.GrainClass.IsAssignableTo(typeof(TGrain)))
            throw new InvalidRequestException(nameof(TGrain), $"{typeof(TGrain).Name} is no interface of {keeper.View.GrainClass.Name}.");
        var reader = new ConditionReader(views.Json) { Needs = { StateViews.WordOf(keeper.View, keeper.Source) } };
        var filter = reader.Read(condition);
        try
        {
            var (asked, asOf) = await WaitAsync(keeper, reader.Needs, query.MaxStaleness ?? TimeSpan.MaxValue, cancellationToken);
            var found = await keeper.Table.FindAsync(filter, after, query.Limit + 1, cancellationToken);
            // A silo with another version of the class may have begun to rewrite the rows, or a standby may have answered.
            var standing = await keeper.Table.ReadStandingAsync(cancellationToken);
            if (!(standing.AsOf >= asOf && reader.Needs.IsSubsetOf(standing.Shape))) throw Unavailable(keeper, standing, "is being built");
            var type = types.GetGrainType(keeper.View.GrainClass);
            var ids = found.Take(query.Limit).Select(row => GrainId.Create(type, keeper.Source.KeyIn(row.Name)!));
            return new(
                ids.Select(grains.GetGrain<TGrain>).ToArray(), found.Count > query.Limit ? found[^2].Id.ToString("N") : null,
                asked > asOf ? asked - asOf : TimeSpan.Zero);
        }
        catch (StoreException error)
        {
            throw new SiteUnavailableException($"the view '{keeper.View.Name}' is out of reach, or lacks an index: {error.Message}");
        }
    }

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
    private async Task<(DateTimeOffset Asked, DateTimeOffset AsOf)> WaitAsync(
        ViewKeeper keeper, HashSet<string> needs, TimeSpan most, CancellationToken cancellationToken)
    {
        DateTimeOffset? asked = null;
        for (var began = time.GetTimestamp(); ; await Task.Delay(_pause, time, cancellationToken))
        {
            if (views.IsKeptOnDemand) await keeper.RunRoundAsync(silo.ApplicationStopping).WaitAsync(cancellationToken);
            var standing = await keeper.Table.ReadStandingAsync(cancellationToken);
            asked ??= standing.Now;
            var staleness = needs.IsSubsetOf(standing.Shape) ? asked - standing.AsOf : null;
            if (staleness <= most) return (asked.Value, standing.AsOf!.Value);
            if (time.GetElapsedTime(began) > _patience)
                throw Unavailable(keeper, standing, staleness is { } by ? $"is {by.TotalSeconds:0.#} s behind" : "is being built");
        }
    }
}
