using ActiveActive.Client.Admin;
using ActiveActive.Drills.Verify;

namespace ActiveActive.Client.Verify;

/// <summary>
/// Compares the sites' replicated state through a gateway. A site under writes briefly lags another, so differences are rechecked until
/// they vanish or time is up: a reported difference has persisted. An unresponsive site is retried just as long.
/// </summary>
public sealed class StateVerifier(AdminClient admin, IReadOnlyList<string> sites, TimeProvider time)
{
    /// <summary>Differences listed individually; the rest are counted.</summary>
    public const int MostDifferences = 100;

    /// <summary>Compares.</summary>
    /// <param name="wait">How long a difference may persist before it is reported.</param>
    /// <param name="progress">Called after every partition, on any thread.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="AdminException">A site did not answer in that time, or refused.</exception>
    public async Task<VerifyResult> RunAsync(TimeSpan wait, Action<VerifyProgress>? progress, CancellationToken cancellationToken)
    {
        var found = await new ReplicatedVerifier(admin.GetDigestsAsync, admin.GetReplicationAsync, sites, time)
            .RunAsync(wait, p => progress?.Invoke(new(p.Pass, p.Partitions, p.Of, p.States, p.Differing)), cancellationToken)
            .ConfigureAwait(false);
        var first = found.Differences.Take(MostDifferences).Select(state => new StateDifference(
            state.Grain, state.State, state.Partition,
            sites.Zip(state.Hashes).ToDictionary(s => s.First, s => s.Second, StringComparer.Ordinal)));
        return new(sites, found.States, found.Differences.Count, [.. first], found.Passes, found.ElapsedSeconds) { Busy = found.Busy };
    }
}

/// <summary>What comparing the sites found.</summary>
/// <param name="Sites">The sites.</param>
/// <param name="States">States that any of them has.</param>
/// <param name="Differing">How many of them differ between sites.</param>
/// <param name="Differences">The first of these.</param>
/// <param name="Passes">How many comparison passes ran.</param>
/// <param name="ElapsedSeconds">How long it took.</param>
public sealed record VerifyResult(
    IReadOnlyList<string> Sites, long States, long Differing, IReadOnlyList<StateDifference> Differences, int Passes, double ElapsedSeconds)
{
    /// <summary>How many states were written too often to be compared, while replication kept up.</summary>
    public long Busy { get; init; }

    /// <summary>Whether all sites hold the same.</summary>
    public bool Identical => Differing == 0;
}

/// <summary>A comparison's progress.</summary>
/// <param name="Pass">The current pass, from 1.</param>
/// <param name="Partitions">Partitions compared in this pass.</param>
/// <param name="Of">Partitions of this pass.</param>
/// <param name="States">States seen.</param>
/// <param name="Differing">States known so far to differ between sites.</param>
public readonly record struct VerifyProgress(int Pass, int Partitions, int Of, long States, long Differing);

/// <summary>A state that is not the same at all sites.</summary>
/// <param name="Grain">Type and key of its grain.</param>
/// <param name="State">Its name.</param>
/// <param name="Partition">Its partition.</param>
/// <param name="Hashes">SHA-256 of what each site holds, by site; null at a site that lacks it.</param>
public sealed record StateDifference(string Grain, string State, int Partition, IReadOnlyDictionary<string, string?> Hashes)
{
    /// <summary>Sites that do not have the state at all.</summary>
    public IReadOnlyList<string> Lacking => [.. Hashes.Where(h => h.Value is null).Select(h => h.Key)];
}
