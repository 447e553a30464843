using ActiveActive.Operations;

namespace ActiveActive.Silo;

/// <summary>
/// The partition count of a site's hub for application events. Orleans reads only as many as are configured, and would silently miss the
/// events in any others.
/// </summary>
/// <param name="site">The hub's site.</param>
/// <param name="section">The configuration.</param>
/// <param name="ask">Asks the hub; throws when it does not answer.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Logs when a hub that was down at start turns out to have another count.</param>
internal sealed partial class HubPartitions(
    string site, StreamsSection section, Func<CancellationToken, Task<int>> ask, TimeProvider time, ILogger logger)
{
    /// <summary>Longest wait for a hub at silo start.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <summary>Interval between retries of an unreachable hub, and between log entries about a mismatch.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    /// <summary>The configured count, verified against the hub if it is reachable.</summary>
    /// <param name="stopping">Stops the retries of an unreachable hub.</param>
    /// <exception cref="OrleansConfigurationException">The hub's count differs.</exception>
    public async Task<int> CountAsync(CancellationToken stopping)
    {
        if (await TryAskAsync(stopping) is not { } found) _ = LookLaterAsync(stopping);
        else if (found != section.Partitions) throw new OrleansConfigurationException(Problem(found).ToString());
        return section.Partitions;
    }

    private async Task LookLaterAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            await Task.Delay(Period, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (await TryAskAsync(stopping) is not { } found) continue;
            if (found == section.Partitions) return;
            // Stopping now would take down what still works; the next start will fail.
            LogOtherNumber(logger, Problem(found).ToString());
        }
    }

    private async Task<int?> TryAskAsync(CancellationToken stopping)
    {
        using var deadline = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stopping);
        try
        {
            return await ask(either.Token).WaitAsync(either.Token);
        }
        catch (Exception)
        {
            return null; // who reads it says why
        }
    }

    private ConfigurationProblem Problem(int found) => new(
        "Streams:Partitions", $"{section.Partitions}",
        $"the hub '{section.Hub}' of site {site} has {found} partitions, but only the configured number are read. Set {found}; the hubs "
        + "of all sites need the same number.");

    [LoggerMessage(1, LogLevel.Error, "The next start of this silo will be refused: {Problem}")]
    private static partial void LogOtherNumber(ILogger logger, string problem);
}
