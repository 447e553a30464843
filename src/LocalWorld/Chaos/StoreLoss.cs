using ActiveActive.Client.Admin;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>
/// Erases a store only when the world itself reports that nothing would be lost: the other site has every write to replicated state, and
/// both stores have every group of strong state. Anything missing at the end was then lost despite that report (O2).
/// </summary>
/// <param name="admin">Asks the sites.</param>
/// <param name="turns">Per site, the turns its replicated-state clients take for each write. All are held while a store is erased, since
/// clients write at any moment and to either site.</param>
/// <param name="clients">Clients of replicated state in each site.</param>
/// <param name="time">The clock.</param>
internal sealed class StoreLoss(AdminClient admin, IReadOnlyDictionary<string, SemaphoreSlim> turns, int clients, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Injects the loss.</summary>
    /// <param name="site">The site whose store it is.</param>
    /// <param name="inject">Erases the data; returns why it could not.</param>
    /// <param name="cancellationToken">Ends the run.</param>
    /// <returns>Why it was withheld; null if injected.</returns>
    public async Task<string?> MakeAsync(string site, Func<Task<string?>> inject, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var taken = new List<SemaphoreSlim>();
        try
        {
            foreach (var (home, turn) in turns)
                for (var client = 0; client < clients; client++, taken.Add(turn))
                    if (!await turn.WaitAsync(Left(began), cancellationToken)) return $"clients of site {home} wait for answers";
            var still = time.GetUtcNow();
            var polling = new Polling(time, Left(began), Pause);
            return await polling.WhileAsync(() => MissingAsync(cancellationToken, site, still), cancellationToken) ?? await inject();
        }
        finally
        {
            foreach (var turn in taken) turn.Release();
        }
    }

    /// <summary>What one site's store has and the other's lacks.</summary>
    /// <param name="cancellationToken">Ends the run.</param>
    /// <param name="dying">The site whose own writes must also be in the other site; null to count only what is known to be
    /// missing.</param>
    /// <param name="since">How old its report may be.</param>
    /// <returns>The first item found; null if there is none.</returns>
    public async Task<string?> MissingAsync(CancellationToken cancellationToken, string? dying = null, DateTimeOffset since = default)
    {
        try
        {
            var replication = await admin.GetReplicationAsync(cancellationToken);
            foreach (var (site, report) in replication.Sites.Select(s => (s.Site, s.Report)))
            {
                if (report is null || report.SilentSilos.Count > 0) return $"site {site} does not say its replication status";
                if (report.Received.Sum(r => r.StatePending) is > 0 and var partitions)
                    return $"{partitions} partitions are not complete in site {site}";
                if (site.Value == dying && (report.At < since || report.LostIfDied is not { Total: 0, IsComplete: true }))
                    return $"{report.LostIfDied.Total} changes of site {site} would be lost";
            }

            var ownership = await admin.GetOwnershipAsync(cancellationToken);
            if (ownership.At < since) return "the ownership report is not fresh yet";
            if (ownership.Groups.Count == 0) return "no site reports ownership";
            var apart = ownership.Groups.Count(g => g.InSync.Count < turns.Count - (ownership.Far is null ? 0 : 1));
            return apart > 0 ? $"{apart} groups are in one store only" : null;
        }
        catch (AdminException error)
        {
            return error.Message;
        }
    }

    private TimeSpan Left(long began) => Patience - time.GetElapsedTime(began) is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero;
}
