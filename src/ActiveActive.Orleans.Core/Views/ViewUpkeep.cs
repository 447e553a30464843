using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActiveActive.Operations;
using ActiveActive.Store;

namespace ActiveActive.Silo.Views;

/// <summary>Runs the rounds of every view while the silo runs, and tells of those that fall behind.</summary>
internal sealed partial class ViewUpkeep(
    IServiceProvider services, IMeterFactory meters, TimeProvider time, ILogger<ViewUpkeep> logger, IViewStore? store = null)
    : BackgroundLoop, IConcernSource
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Longer than a takeover or the restart of a silo holds a view back.</summary>
    private static readonly TimeSpan Worrying = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, Lag> _lags = new();
    private volatile Concern[] _refused = [];

    public IEnumerable<Concern> Read() => _refused.Concat(
        from view in _lags
        let staleness = StalenessOf(view.Value)
        where staleness > Worrying
        select new Concern(
            "ViewStale", view.Key, $"finds the view '{view.Key}' behind: {view.Value.Trouble ?? "it has many states to go through"}",
            "it catches up by itself once the cause is gone; see docs/reference/views.md", IsCurrent: true, staleness)).Concat(
        from view in _lags
        where ViewKeeper.HasStatesAside(view.Value.Trouble)
        select new Concern(
            "ViewLacksRows", view.Key, $"finds that in the view '{view.Key}' {view.Value.Trouble}",
            "change the state or the index: until then queries are slower, and SQL shows an old row or none", IsCurrent: true,
            TimeSpan.Zero));

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        meters.Create("ActiveActive.Views").CreateObservableGauge(
            "activeactive.views.staleness",
            () => _lags.Select(view => new Measurement<double>(StalenessOf(view.Value).TotalSeconds, [new("view", view.Key)])), "s",
            "A view has every write that is older than this.");
        return base.StartAsync(cancellationToken);
    }

    protected override Task RunAsync(CancellationToken stoppingToken)
    {
        if (store is not { IsKeptOnDemand: false }) return Task.CompletedTask;
        var views = services.GetRequiredService<StateViews>();
        foreach (var refusal in views.Refusals.Values) LogRefused(refusal);
        _refused = [.. views.Refusals.Select(view => new Concern(
            "ViewRefused", view.Key.Name, $"has a [StateView], but {view.Value}", "change the class", IsCurrent: true, TimeSpan.Zero))];
        return Task.WhenAll(views.Keepers.Select(keeper => KeepAsync(keeper, stoppingToken)));
    }

    private TimeSpan StalenessOf(Lag lag) => lag.Staleness + time.GetElapsedTime(lag.SeenAt);

    private async Task KeepAsync(ViewKeeper keeper, CancellationToken stopping)
    {
        var name = keeper.Store == 0 ? keeper.View.Name : $"{keeper.View.Name}/{keeper.Store}";
        var lag = _lags[name] = new(TimeSpan.Zero, time.GetTimestamp(), Trouble: null);
        for (var wasWorrying = false; ; await Task.Delay(Pause, time, stopping))
        {
            await keeper.RunRoundAsync(stopping);
            lag = _lags[name] = await ReadLagAsync(keeper, lag, stopping);
            if (wasWorrying == StalenessOf(lag) > Worrying) continue;
            wasWorrying = !wasWorrying;
            if (wasWorrying) LogBehind(name, StalenessOf(lag), lag.Trouble);
            else LogCurrent(name);
        }
    }

    private async Task<Lag> ReadLagAsync(ViewKeeper keeper, Lag before, CancellationToken stopping)
    {
        try
        {
            var (at, standing) = (time.GetTimestamp(), await keeper.Table.ReadStandingAsync(stopping));
            var trouble = keeper.Failure ?? standing.Trouble;
            return standing.AsOf is { } asOf ? new(standing.Now - asOf, at, trouble) : before with { Trouble = trouble };
        }
        catch (StoreException error)
        {
            return before with { Trouble = error.Message };
        }
    }

    private sealed record Lag(TimeSpan Staleness, long SeenAt, string? Trouble);

    [LoggerMessage(1, LogLevel.Error, "{Refusal}")]
    private partial void LogRefused(string refusal);

    [LoggerMessage(2, LogLevel.Warning, "the view '{View}' is {Staleness} behind: {Trouble}")]
    private partial void LogBehind(string view, TimeSpan staleness, string? trouble);

    [LoggerMessage(3, LogLevel.Information, "the view '{View}' has caught up")]
    private partial void LogCurrent(string view);
}
