using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;

namespace ActiveActive.Store;

/// <summary>Health of the stores this silo writes to: each over several connections. Thread-safe.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StoreStandings(TimeProvider time)
{
    private readonly ConcurrentDictionary<StoreWatch, bool> _watches = new();
    private readonly ConcurrentDictionary<int, StoreStandings> _further = new();

    /// <summary>The worst of them; null before the first connection.</summary>
    internal StoreStanding? Worst => WorstOf(_watches.Keys.Select(watch => watch.Standing).Concat(
        from number in Layout?.Known?.Used() ?? []
        where number > 0
        let standing = Of(number).Worst ?? new(StoreTrouble.Absence.What, StoreTrouble.Absence.Remedy, TimeSpan.Zero, IsReturning: false)
        where standing.Trouble is not null
        select standing with { Trouble = $"{number} {standing.Trouble}" }));

    /// <summary>The same for store 0 alone.</summary>
    internal StoreStanding? OfFirst => WorstOf(_watches.Keys.Select(watch => watch.Standing));

    /// <summary>Says which further stores matter; null where there is one store.</summary>
    internal SiteLayout? Layout { get; set; }

    /// <summary>Where one of the site's stores reports.</summary>
    internal StoreStandings Of(int number) => number == 0 ? this : _further.GetOrAdd(number, _ => new(time));

    /// <summary>Begins to watch one.</summary>
    /// <param name="tryWrite">Makes a throwaway write.</param>
    /// <param name="logger">One line for each change.</param>
    public StoreWatch Watch(Func<Task> tryWrite, ILogger logger)
    {
        var watch = new StoreWatch(tryWrite, time, logger);
        _watches[watch] = true;
        return watch;
    }

    /// <summary>Stops watching one. Idempotent, because a container also disposes what is already disposed.</summary>
    public ValueTask EndAsync(StoreWatch watch) => _watches.TryRemove(watch, out _) ? watch.DisposeAsync() : ValueTask.CompletedTask;

    private static StoreStanding? WorstOf(IEnumerable<StoreStanding> standings) => standings.OrderBy(standing => standing.Trouble is null)
        .ThenBy(standing => standing.IsReturning).ThenByDescending(standing => standing.Lasting).FirstOrDefault();
}

/// <inheritdoc cref="IStoreStandingGrain"/>
/// <remarks>Each silo answers for itself: others may be able to write where one cannot.</remarks>
[GrainType("aa.store-standing"), StatelessWorker(1)]
internal sealed class StoreStandingGrain(IServiceProvider services) : Grain, IStoreStandingGrain
{
    private static readonly StoreStanding Unknown = new(null, null, TimeSpan.Zero, false);

    /// <summary>Not a constructor parameter: every silo with this library knows the class, even if it does not use it.</summary>
    private readonly StoreStandings? _standings = services.GetService<StoreStandings>();

    public Task<StoreStanding> GetAsync() => Task.FromResult(_standings?.Worst ?? Unknown);
}
