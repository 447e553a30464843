using System.Collections.Concurrent;
using ActiveActive.Client.Admin;
using ActiveActive.Drills.Pacing;

namespace ActiveActive.Client.Verify;

/// <summary>
/// Compares the sites' replicated state by digests, partition by partition. A site under writes briefly lags another, so differences are
/// rechecked until they vanish or time is up: a reported difference has persisted. An unresponsive site is retried just as long.
/// </summary>
/// <remarks>Holds the digests of a few partitions at once, about 200 bytes for each of their grains.</remarks>
public sealed class StateVerifier(AdminClient admin, IReadOnlyList<string> sites, TimeProvider time)
{
    /// <summary>Differences listed individually; the rest are counted.</summary>
    public const int MostDifferences = 100;

    private const int AtOnce = 4;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Compares.</summary>
    /// <param name="wait">How long a difference may persist before it is reported.</param>
    /// <param name="progress">Called after every partition, on any thread.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="AdminException">A site did not answer in that time, or refused.</exception>
    public async Task<VerifyResult> RunAsync(TimeSpan wait, Action<VerifyProgress>? progress, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        var found = new ConcurrentDictionary<int, (long States, IReadOnlyList<StateDifference> Differences)>();
        var partitions = Enumerable.Range(0, DigestPage.Partitions).ToArray();
        long firstPassed = 0;
        var unread = new ConcurrentDictionary<int, AdminException>();
        for (var pass = 1; ; pass++)
        {
            var done = 0;
            await partitions.ForAllAsync(AtOnce, async (partition, stop) =>
            {
                try
                {
                    found[partition] = await CompareAsync(partition, stop).ConfigureAwait(false);
                    unread.TryRemove(partition, out _);
                }
                catch (AdminException silence)
                    when (silence.Slug is ErrorSlugs.SiteUnavailable or ErrorSlugs.Overloaded or ErrorSlugs.OutcomeUnknown
                        or ErrorSlugs.Internal)
                {
                    unread[partition] = silence;
                }

                progress?.Invoke(
                    new VerifyProgress(
                        pass, Interlocked.Increment(ref done), partitions.Length, found.Sum(f => f.Value.States),
                        found.Sum(f => f.Value.Differences.Count)));
            }, cancellationToken).ConfigureAwait(false);
            if (pass == 1) firstPassed = time.GetTimestamp();
            partitions = [.. found.Where(f => f.Value.Differences.Count > 0).Select(f => f.Key).Union(unread.Keys).Order()];
            if (partitions.Length == 0 || time.GetElapsedTime(firstPassed) >= wait)
            {
                if (!unread.IsEmpty) throw unread.MinBy(u => u.Key).Value;
                var all = partitions.SelectMany(p => found[p].Differences).ToArray();
                return new VerifyResult(
                    sites, found.Sum(f => f.Value.States), all.Length, [.. all.Take(MostDifferences)], pass,
                    Math.Round(time.GetElapsedTime(started).TotalSeconds, 3));
            }

            await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<(long States, IReadOnlyList<StateDifference> Differences)> CompareAsync(
        int partition, CancellationToken cancellationToken)
    {
        var held = await Task.WhenAll(sites.Select(site => ReadAsync(site, partition, cancellationToken))).ConfigureAwait(false);
        var keys = held.SelectMany(h => h.Keys).Distinct().ToArray();
        var differing = keys.Where(key => held.Any(h => !h.TryGetValue(key, out var hash) || hash != held[0].GetValueOrDefault(key)))
            .OrderBy(key => key.Grain, StringComparer.Ordinal).ThenBy(key => key.State, StringComparer.Ordinal)
            .Select(key => new StateDifference(
                key.Grain, key.State, partition,
                sites.Zip(held).ToDictionary(s => s.First, s => s.Second.GetValueOrDefault(key), StringComparer.Ordinal)));
        return (keys.Length, [.. differing]);
    }

    private async Task<Dictionary<(string Grain, string State), string>> ReadAsync(
        string site, int partition, CancellationToken cancellationToken)
    {
        var digests = new Dictionary<(string, string), string>();
        for (string? after = ""; after is not null;)
        {
            var page = await admin.GetDigestsAsync(site, partition, after, cancellationToken).ConfigureAwait(false);
            foreach (var item in page.Items) digests[(item.Grain, item.State)] = item.Hash;
            after = page.Next;
        }

        return digests;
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
