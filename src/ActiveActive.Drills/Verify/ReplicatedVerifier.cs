using System.Collections.Concurrent;
using ActiveActive.Drills.Pacing;

namespace ActiveActive.Drills.Verify;

/// <summary>
/// Compares the sites' replicated state by digests, partition by partition. A site under writes briefly lags another, so each difference
/// is rechecked until it vanishes or time is up: a reported difference has persisted. An unresponsive site is retried just as long.
/// </summary>
/// <param name="digests">Reads a page of a site's digests of a partition, after a cursor.</param>
/// <param name="status">Reads how replication stands.</param>
/// <param name="sites">The sites to compare.</param>
/// <param name="time">The clock.</param>
/// <remarks>For one comparison. Holds the digests of a few partitions at once, about 200 bytes for each of their grains.</remarks>
internal sealed class ReplicatedVerifier(
    Func<string, int, string, CancellationToken, Task<DigestPage>> digests, Func<CancellationToken, Task<ReplicationDocument>> status,
    IReadOnlyList<string> sites, TimeProvider time)
{
    private const int AtOnce = 4;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<int, (long States, SuspectState[] Suspects)> _found = new();
    private readonly ConcurrentDictionary<int, ActiveActiveException> _unread = new();

    /// <summary>Compares.</summary>
    /// <param name="wait">How long a difference may persist before it is reported.</param>
    /// <param name="progress">Called after every partition, on any thread.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <exception cref="ActiveActiveException">A site did not answer in that time, or refused.</exception>
    public async Task<ReplicatedResult> RunAsync(TimeSpan wait, Action<ReplicatedProgress> progress, CancellationToken cancellationToken)
    {
        var (started, firstPassed) = (time.GetTimestamp(), 0L);
        var partitions = Enumerable.Range(0, DigestPage.Partitions).ToArray();
        for (var pass = 1; ; pass++)
        {
            var done = 0;
            await partitions.ForAllAsync(AtOnce, async (partition, stop) =>
            {
                await LookAsync(partition, stop).ConfigureAwait(false);
                progress(new(
                    pass, Interlocked.Increment(ref done), partitions.Length, _found.Sum(f => f.Value.States),
                    _found.Sum(f => f.Value.Suspects.Length)));
            }, cancellationToken).ConfigureAwait(false);
            if (pass == 1) firstPassed = time.GetTimestamp();
            partitions = [.. _found.Where(f => f.Value.Suspects.Length > 0).Select(f => f.Key).Union(_unread.Keys).Order()];
            if (partitions.Length == 0 || time.GetElapsedTime(firstPassed) >= wait)
            {
                if (!_unread.IsEmpty) throw _unread.MinBy(u => u.Key).Value;
                SuspectState[] all = [.. partitions.SelectMany(p => _found[p].Suspects)];
                var isExcused = all.Any(state => state.IsBusy)
                    && KeepsUp(await status(cancellationToken).ConfigureAwait(false), time.GetElapsedTime(firstPassed) / 2);
                SuspectState[] differing = [.. all.Where(state => !(isExcused && state.IsBusy))];
                return new(
                    sites, _found.Sum(f => f.Value.States), differing, all.Length - differing.Length, pass,
                    Math.Round(time.GetElapsedTime(started).TotalSeconds, 3));
            }

            await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>A state also changes everywhere when the sites are cut apart, and each takes writes.</summary>
    private bool KeepsUp(ReplicationDocument replication, TimeSpan lag) => sites.All(
        site => replication.Sites.FirstOrDefault(s => s.Site.Value == site)?.Report
            is { SilentSilos.Count: 0, Parked.Events: 0, LostIfDied.IsComplete: true } report
            && Math.Max(report.Outbox.OldestMilliseconds, report.LostIfDied.UnconfirmedMilliseconds) < lag.TotalMilliseconds);

    private async Task LookAsync(int partition, CancellationToken stop)
    {
        try
        {
            var held = await Task.WhenAll(sites.Select(site => ReadAsync(site, partition, stop))).ConfigureAwait(false);
            var keys = held.SelectMany(h => h.Keys).Distinct().ToArray();
            // What was equal once stays verified: under writes, a partition may never be equal as a whole.
            var suspects = _found.TryGetValue(partition, out var before) ? before.Suspects
                : keys.Where(key => held.Any(h => h.GetValueOrDefault(key) != held[0].GetValueOrDefault(key)))
                    .OrderBy(key => key.Grain, StringComparer.Ordinal).ThenBy(key => key.State, StringComparer.Ordinal)
                    .Select(key => new SuspectState(key.Grain, key.State, partition));
            _found[partition] =
                (keys.Length, [.. suspects.Where(s => !s.Agrees([.. held.Select(h => h.GetValueOrDefault((s.Grain, s.State)))]))]);
            _unread.TryRemove(partition, out _);
        }
        catch (ActiveActiveException silence)
            when (silence.Slug is ErrorSlugs.SiteUnavailable or ErrorSlugs.Overloaded or ErrorSlugs.OutcomeUnknown or ErrorSlugs.Internal)
        {
            _unread[partition] = silence;
        }
    }

    private async Task<Dictionary<(string Grain, string State), string>> ReadAsync(string site, int partition, CancellationToken stop)
    {
        var held = new Dictionary<(string, string), string>();
        for (string? after = ""; after is not null;)
        {
            var page = await digests(site, partition, after, stop).ConfigureAwait(false);
            foreach (var item in page.Items) held[(item.Grain, item.State)] = item.Hash;
            after = page.Next;
        }

        return held;
    }
}

/// <summary>What the comparison of replicated state has found.</summary>
/// <param name="Sites">The sites.</param>
/// <param name="States">States that any of them has.</param>
/// <param name="Differences">Those that differ.</param>
/// <param name="Busy">How many were written too often to be compared, while replication kept up.</param>
/// <param name="Passes">How many passes ran.</param>
/// <param name="ElapsedSeconds">How long it took.</param>
internal sealed record ReplicatedResult(
    IReadOnlyList<string> Sites, long States, IReadOnlyList<SuspectState> Differences, int Busy, int Passes, double ElapsedSeconds);

/// <summary>How far it is: partitions of this pass, and states of all.</summary>
internal readonly record struct ReplicatedProgress(int Pass, int Partitions, int Of, long States, long Differing);
