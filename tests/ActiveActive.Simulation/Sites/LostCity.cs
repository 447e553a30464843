using ActiveActive.Arbitration;
using ActiveActive.Testing;

namespace ActiveActive.Simulation.Sites;

/// <summary>
/// Kills the city amid faults, promotes the far site, and checks its cut (S22). One caller adds to a ring of tills in turn, each time
/// after the last addition was acknowledged. So a consistent cut has the first so many additions, and no others.
/// </summary>
internal sealed class LostCity(TestSites sites, TestSite far, Action<string>? trace)
{
    private const int FirstTill = 100;
    private const int Tills = 8;
    private const int Steps = 4;
    private const int Looks = 600;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan GreatestSkew = TimeSpan.FromSeconds(1);

    private int _acknowledged;

    /// <summary>All sites must be running and whole.</summary>
    public async Task<string?> FindViolationAsync(int seed, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var writing = Task.Run(() => WriteAsync(ending.Token), cancellationToken);
        await WhenAsync("a round of additions", () => Task.FromResult(_acknowledged >= Tills));
        var (followed, began) = (Volatile.Read(ref _acknowledged), far.Clock.GetUtcNow() + GreatestSkew);
        await WhenAsync("a cut that is later than they are", async () =>
            (await new FarRecords(sites.World.FarArbiter).ReadAsync(cancellationToken)).Cut is { Groups.Count: > 0 } cut && cut.At > began);
        // A far site whose store is lost may have no cut, and says so.
        foreach (var step in SitesSchedule.Of(~seed, sites.All.Count).Where(step => step.Fault != SitesFault.LoseStore).Take(Steps))
        {
            trace?.Invoke($"{step}");
            await sites.ApplyAsync(step, cancellationToken);
            await sites.PassAsync(TimeSpan.FromSeconds(step.Calls / 10.0));
        }

        trace?.Invoke("the city is lost");
        await sites.LoseCityAsync();
        await ending.CancelAsync();
        await writing;
        await sites.PromoteAsync(trace, cancellationToken);
        await far.StartAsync(cancellationToken);
        var sums = await Task.WhenAll(Enumerable.Range(FirstTill, Tills).Select(ReadAsync));
        var (kept, found) = (sums.Sum(), string.Join(", ", sums));
        trace?.Invoke($"{kept} of {_acknowledged} additions are kept");
        if (sums.Where((sum, till) => sum != (kept + Tills - 1 - till) / Tills).Any()) return $"S22: {found} is no consistent cut.";
        return kept >= followed && kept <= _acknowledged + 1
            ? null : $"S22: the promoted site has {kept} additions; {followed} were in a cut, and {_acknowledged} acknowledged.";
    }

    /// <summary>Only through the city: a call that waited in the far site would be applied after the promotion.</summary>
    private async Task WriteAsync(CancellationToken ending)
    {
        while (!ending.IsCancellationRequested)
            try
            {
                var site = sites.Near().Running(from: _acknowledged) ?? throw new SiteUnavailableException("no site of the city runs.");
                await site.Grains.GetGrain<ITill>(FirstTill + (_acknowledged % Tills)).AddAsync(OperationId.Parse($"ring-{_acknowledged}"))
                    .WaitAsync(Patience, ending);
                Interlocked.Increment(ref _acknowledged);
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                await Task.Delay(RetryDelay, CancellationToken.None);
            }
    }

    private async Task<long> ReadAsync(int till)
    {
        var sum = 0L;
        await WhenAsync($"till {till} to be served", async () => (sum = await far.Grains.GetGrain<ITill>(till).ReadAsync()) >= 0);
        return sum;
    }

    private async Task WhenAsync(string what, Func<Task<bool>> holds)
    {
        ActiveActiveException? refusal = null;
        for (var look = 0; look < Looks; look++, await sites.PassAsync(TimeSpan.FromSeconds(0.5)))
            try
            {
                if (await holds()) return;
            }
            catch (ActiveActiveException error)
            {
                refusal = error;
            }

        throw new TimeoutException($"expected {what}.", refusal);
    }
}
