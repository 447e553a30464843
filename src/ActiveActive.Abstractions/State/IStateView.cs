using System.Linq.Expressions;

namespace ActiveActive;

/// <summary>Finds grains by their state, in this site's store. A service of every silo; thread-safe.</summary>
/// <typeparam name="TState">A class with <see cref="StateViewAttribute"/>.</typeparam>
public interface IStateView<TState> where TState : class
{
    /// <summary>A page of the grains whose stored state meets a condition. It activates none of them.</summary>
    /// <typeparam name="TGrain">An interface of the grain that has the state.</typeparam>
    /// <param name="condition">Compares stored members with values, as <c>docs/reference/views.md</c> lists.</param>
    /// <param name="query">Which page, and how recent; null for the first 100, however stale.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="InvalidRequestException">The condition or the query cannot be used.</exception>
    /// <exception cref="NotFoundException">This site has no such view, as on Redis.</exception>
    /// <exception cref="SiteUnavailableException">The view is not built yet or too stale, or the store does not answer.</exception>
    Task<GrainPage<TGrain>> FindAsync<TGrain>(
        Expression<Func<TState, bool>> condition, ViewQuery? query = null, CancellationToken cancellationToken = default)
        where TGrain : IGrain;
}

/// <summary>Keeps a read-only SQL view of this strong or replicated state in each site that runs on PostgreSQL.</summary>
/// <param name="name">1 to 40 of <c>a-z</c>, <c>0-9</c> and <c>_</c>, beginning with a letter.</param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class StateViewAttribute(string name) : Attribute
{
    /// <summary>In SQL the view has this name, followed by <c>_view</c>.</summary>
    public string Name { get; } = name;
}

/// <summary>Which page of a view is wanted.</summary>
public sealed class ViewQuery
{
    /// <summary>The most grains in it; 1 to 1,000.</summary>
    public int Limit { get; init; } = 100;

    /// <summary>The <see cref="GrainPage{TGrain}.Next"/> of the page before, from either site; null for the first.</summary>
    public string? After { get; init; }

    /// <summary>Waits until the view has every write that was acknowledged so long before the call. Zero reads your own writes.</summary>
    public TimeSpan? MaxStaleness { get; init; }
}

/// <summary>Some of the grains that meet a condition, in a stable order without meaning.</summary>
/// <param name="grains">The grains.</param>
/// <param name="next">Where the next page begins.</param>
/// <param name="staleness">How stale it may be.</param>
[GenerateSerializer, Immutable, Alias("aa.GrainPage`1")]
public sealed class GrainPage<TGrain>(IReadOnlyList<TGrain> grains, string? next, TimeSpan staleness)
{
    /// <summary>The grains. Each may have changed since.</summary>
    [Id(0)]
    public IReadOnlyList<TGrain> Grains { get; } = grains;

    /// <summary>The <see cref="ViewQuery.After"/> of the next page; null after the last.</summary>
    [Id(1)]
    public string? Next { get; } = next;

    /// <summary>It reflects every write that any site acknowledged at least so long before the call.</summary>
    [Id(2)]
    public TimeSpan Staleness { get; } = staleness;

    /// <summary>Grains that may belong on this page: their state cannot be read, or the condition throws on it. Usually none.</summary>
    [Id(3)]
    public IReadOnlyList<TGrain> Undecided { get => field ?? []; internal set; }
}
