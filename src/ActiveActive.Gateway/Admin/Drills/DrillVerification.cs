using ActiveActive.Drills.Reports;
using ActiveActive.Drills.Verify;
using ActiveActive.Gateway.Admin.Ownership;
using ActiveActive.Gateway.Admin.Replication;
using ActiveActive.Gateway.Admin.World;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;
using ActiveActive.World;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>The end of a drill: verifies all data as <c>client verify</c> does, and names what nobody has checked.</summary>
internal sealed class DrillVerification(
    ReplicationSites replication, OwnershipSites ownership, WorldReader world, KnownSites sites, TimeProvider time)
{
    /// <summary>How long a difference may last, a site be silent, or a group have no owner.</summary>
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(30);

    /// <summary>The sites, in order.</summary>
    public IReadOnlyList<string> Sites { get; } = [.. sites.All.Select(site => site.Value)];

    /// <summary>Verifies. What cannot be verified is a verdict too, and no exception.</summary>
    /// <param name="isReplicated">Whether there is replicated state.</param>
    /// <param name="notChecked">Gets what is left out.</param>
    /// <param name="stop">Cancels it.</param>
    public async Task<DrillVerdict[]> RunAsync(bool isReplicated, List<string> notChecked, CancellationToken stop)
    {
        var (seen, owners) = (await world.ReadAsync(stop), await ownership.ReadAsync(stop));
        notChecked.Add("site-local state: it has one copy");
        if (owners.Far is { IsPromoted: false } far) notChecked.Add($"the copy of strong state at the far site {far.Site}");
        if (seen.Arbiters.Count == 0)
            notChecked.Add($"whether every member of the arbiter{(isReplicated ? " and every hub" : "")} runs: ask the doctor");
        notChecked.AddRange(seen.Gateways.Where(gateway => gateway.Status == WorldStatus.Unknown)
            .Select(gateway => $"calls through {gateway.Name}: it has never answered this gateway"));
        var strong = await new StrongVerifier(StepAsync, time) { Sites = Sites }.RunAsync(owners, Wait, _ => { }, stop);
        return isReplicated ? [DataVerdicts.Of(strong), await ReplicatedAsync(notChecked, stop)] : [DataVerdicts.Of(strong)];
    }

    private async Task<DrillVerdict> ReplicatedAsync(List<string> notChecked, CancellationToken stop)
    {
        try
        {
            var found = await new ReplicatedVerifier(DigestsAsync, replication.ReadAsync, Sites, time).RunAsync(Wait, _ => { }, stop);
            if (found.Busy > 0) notChecked.Add($"{found.Busy} replicated grains: they are written all the time, and replication keeps up");
            return DataVerdicts.Of(found);
        }
        catch (ActiveActiveException error)
        {
            return DataVerdicts.NotVerified(DataVerdicts.Replicated, error.Message);
        }
    }

    private Task<DigestPage> DigestsAsync(string site, int partition, string after, CancellationToken stop) =>
        AskAsync(() => replication.At(SiteId.Parse(site)).GetDigestsAsync(partition, after), stop);

    private Task<ComparedStep> StepAsync(int group, long after, CancellationToken stop) => AskAsync(
        async () => await (await CopiesEndpoints.PrepareAsync(ownership, group, after, repairs: false, keep: default, stop))(), stop);

    /// <summary>The verifiers ask again after a site's silence, in whatever way Orleans reports it.</summary>
    private static async Task<T> AskAsync<T>(Func<Task<T>> ask, CancellationToken stop)
    {
        try
        {
            return await ask().WaitAsync(stop);
        }
        catch (Exception error) when (error is not ActiveActiveException && !stop.IsCancellationRequested)
        {
            throw new SiteUnavailableException(CallWords.Why(error), error);
        }
    }
}
