using ActiveActive.Testing;

namespace ActiveActive.Simulation.Sites;

/// <summary>The result of one run.</summary>
/// <param name="Seed">Its seed.</param>
/// <param name="Calls">Calls that were answered.</param>
/// <param name="Failed">Calls that failed, or of which nobody knows.</param>
/// <param name="Violation">A promise that was broken; null when all held.</param>
public sealed record SitesResult(int Seed, int Calls, int Failed, string? Violation);

/// <summary>
/// Runs production silos in in-process sites under a seeded fault schedule, while clients use both kinds of state. Checks G1, G2 and
/// S1 to S5 at the end, and then a far site with <see cref="LostCity"/>. Runs of one seed differ slightly because of threads.
/// </summary>
public sealed class SitesSimulation : IDisposable
{
    internal const int Groups = 8;

    private const int Keys = 3;
    private const int CallersOfASite = 3;

    /// <summary>A call that takes longer counts as unanswered: the silo that had it may be gone.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly TestSites _sites;
    private readonly int _seed;
    private readonly CallHistory _tills = new();
    private readonly long[] _added = new long[Keys];
    private readonly long[] _perhapsAdded = new long[Keys];
    private readonly SemaphoreSlim _progress = new(0);

    /// <summary>For each site, a permit for every caller that may raise a tally there.</summary>
    private readonly Dictionary<TestSite, SemaphoreSlim> _raising;
    private int _calls;
    private int _failed;

    private SitesSimulation(TestSites sites, int seed)
    {
        (_sites, _seed) = (sites, seed);
        _raising = sites.All.ToDictionary(site => site, _ => new SemaphoreSlim(Callers));
    }

    private int Callers => _sites.All.Count * CallersOfASite;

    /// <summary>Runs one schedule.</summary>
    /// <param name="seed">Decides what breaks.</param>
    /// <param name="ids">The sites.</param>
    /// <param name="trace">Is told of each step; null for nobody.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task<SitesResult> RunAsync(
        int seed, string[] ids, Action<string>? trace = null, CancellationToken cancellationToken = default)
    {
        using var log = trace is null ? null : new SiloLog();
        await using var sites = await TestSites.StartAsync(
            ids, silo => silo.OnlyWarn(), new TwoSitesOptions { Seed = seed, Settings = { ["Strong:Groups"] = $"{Groups}" }, Log = log },
            cancellationToken);
        using var simulation = new SitesSimulation(sites, seed);
        return await simulation.RunAsync(trace, cancellationToken);
    }

    public void Dispose()
    {
        _progress.Dispose();
        foreach (var permits in _raising.Values) permits.Dispose();
    }

    private async Task<SitesResult> RunAsync(Action<string>? trace, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] callers = [.. Enumerable.Range(0, Callers)
            .Select(caller => Task.Run(() => CallAsync(caller, ending.Token), cancellationToken))];
        foreach (var step in SitesSchedule.Of(_seed, _sites.All.Count))
        {
            trace?.Invoke($"{step}");
            await ApplyAsync(step, cancellationToken);
            for (var i = 0; i < step.Calls; i++) await _progress.WaitAsync(cancellationToken);
        }

        await ending.CancelAsync();
        await Task.WhenAll(callers);
        await _sites.CalmAsync(cancellationToken);
        var violation = await FindViolationAsync();
        if (violation is null && _sites.Far() is { } far) violation = await FindViolationAfterPromotionAsync(far, trace, cancellationToken);
        return new SitesResult(_seed, _calls, _failed, violation);
    }

    /// <summary>A lost store takes the replicated writes that it has not yet sent with it, so it is given none just before.</summary>
    private async Task ApplyAsync(SitesStep step, CancellationToken cancellationToken)
    {
        var (permits, held) = (_raising[_sites.All[step.Site]], step.Fault == SitesFault.LoseStore ? Callers : 0);
        for (var i = 0; i < held; i++) await permits.WaitAsync(cancellationToken);
        await _sites.ApplyAsync(step, cancellationToken);
        if (held > 0) permits.Release(held);
    }

    /// <summary>The tills were last written before a cut, so the promoted site must have all of their history.</summary>
    private async Task<string?> FindViolationAfterPromotionAsync(TestSite far, Action<string>? trace, CancellationToken cancellationToken)
    {
        if (await new LostCity(_sites, far, trace).FindViolationAsync(_seed, cancellationToken) is { } violation) return violation;
        for (var key = 0; key < Keys; key++)
            if (await ReadTillAsync(far, key) is { } reason) return $"till {key} is not served by the promoted site: {reason}";
        return _tills.FindAnomaly();
    }

    private async Task CallAsync(int caller, CancellationToken ending)
    {
        var random = new Random((_seed * 1_000) + caller);
        for (var number = 0; !ending.IsCancellationRequested; number++)
        {
            var (key, id) = (random.Next(Keys), OperationId.Parse($"{_seed}-{caller}-{number}"));
            if (_sites.All.Running(from: caller / CallersOfASite) is not { Grains: { } grains } site) continue;
            var isDone = random.Next(3) switch
            {
                0 => await RaiseAsync(grains, _raising[site], key, id),
                1 => await _tills.AddAsync($"{key}", 1, () => grains.GetGrain<ITill>(key).AddAsync(id).WaitAsync(Patience)),
                _ => await _tills.ReadAsync($"{key}", async () => await grains.GetGrain<ITill>(key).ReadAsync().WaitAsync(Patience)),
            };
            Interlocked.Increment(ref isDone ? ref _calls : ref _failed);
            _progress.Release();
        }
    }

    private async Task<bool> RaiseAsync(IGrainFactory grains, SemaphoreSlim permits, int key, OperationId id)
    {
        await permits.WaitAsync();
        try
        {
            await grains.GetGrain<ITally>(key).AddAsync(id).WaitAsync(Patience);
            Interlocked.Increment(ref _added[key]);
            return true;
        }
        catch (ActiveActiveException error) when (error.Outcome == CallOutcome.NotApplied)
        {
            return false;
        }
        catch (Exception error) when (error is ActiveActiveException or OrleansException or TimeoutException or OperationCanceledException)
        {
            Interlocked.Increment(ref _perhapsAdded[key]);
            return false;
        }
        finally
        {
            permits.Release();
        }
    }

    /// <summary>A grain that failed to load during a store outage tells its next caller, and is loaded again.</summary>
    private static async Task<long> ReadTallyAsync(TestSite site, int key)
    {
        try
        {
            return await site.Grains.GetGrain<ITally>(key).ReadAsync();
        }
        catch (SiteUnavailableException)
        {
            return await site.Grains.GetGrain<ITally>(key).ReadAsync();
        }
    }

    /// <summary>Reads a till within five minutes: if its owner died, another takes over when the lease expires.</summary>
    /// <returns>Why it cannot be read; null when it was.</returns>
    private async Task<string?> ReadTillAsync(TestSite site, int key)
    {
        string? reason = null;
        for (var attempt = 0; attempt < 300; attempt++)
        {
            var isRead = await _tills.ReadAsync($"{key}", async () =>
            {
                try
                {
                    return await site.Grains.GetGrain<ITill>(key).ReadAsync();
                }
                catch (Exception error)
                {
                    reason = error.Message;
                    throw;
                }
            });
            if (isRead) return null;
            await _sites.PassAsync(TimeSpan.FromSeconds(1));
        }

        return reason;
    }

    private async Task<string?> FindViolationAsync()
    {
        for (var key = 0; key < Keys; key++)
        {
            var tallies = await Task.WhenAll(_sites.All.Select(site => ReadTallyAsync(site, key)));
            if (tallies.Distinct().ToArray() is not [var sum])
                return $"G2: the sites have {string.Join(", ", tallies)} for tally {key}, and nothing is under way.";
            if (sum < _added[key] || sum > _added[key] + _perhapsAdded[key])
                return $"G1: tally {key} is {sum}, and {_added[key]} were acknowledged, of {_perhapsAdded[key]} more nobody knows.";
            foreach (var site in _sites.All)
                if (await ReadTillAsync(site, key) is { } reason)
                    return $"till {key} is not served in site {site.Id}, and nothing is broken: {reason}";
        }

        return _tills.FindAnomaly();
    }
}
