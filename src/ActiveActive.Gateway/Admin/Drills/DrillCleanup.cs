using System.Collections.Concurrent;
using ActiveActive.Drills.Grains;
using ActiveActive.Drills.Pacing;
using ActiveActive.Drills.Reports;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>Removes the state of a drill's own grains. It needs only the drill's record, so any gateway can do it.</summary>
internal sealed class DrillCleanup(IMultiClusterClient clusters, DrillHands hands, KnownSites sites, TimeProvider time)
{
    private const int AtOnce = 8;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>How long it goes on while no grain is removed.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>Another gateway's clock gave the beginning.</summary>
    private static readonly TimeSpan Skew = TimeSpan.FromMinutes(1);

    /// <summary>Longer than a drill and its restore take. A gateway may find its own record days later.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromHours(5);

    /// <summary>Removes it, once the drill's callers have ended.</summary>
    /// <returns>Why some is left; empty if none is.</returns>
    public async Task<string> RemoveAsync(DrillJournal journal, CancellationToken stop)
    {
        var left = journal.GivenUp.IsCancellationRequested ? "the cleanup was skipped"
            : journal.Run.Silos is null ? "a gateway of an earlier release ran it"
            : sites.All.Any(IsEarlierRelease) ? "some silos run an earlier release, which cannot remove it"
            : await RemoveAsync(journal.Run, stop);
        journal.Note(
            left is null ? DrillEventKind.Seen : DrillEventKind.Trouble,
            left is null ? "the drill's own state is removed" : $"the drill's own state was left: {left}");
        return left ?? "";
    }

    private async Task<string?> RemoveAsync(DrillRun run, CancellationToken stop)
    {
        var callers = new DrillCallers(run.Id, await hands.IsReplicatedAsync(stop), time);
        var elapsed = TimeSpan.FromTicks(Math.Clamp((time.GetUtcNow() - run.BeganAt).Ticks, 0, Longest.Ticks)) + Skew;
        // A removal takes only the replicated writes that its site has seen.
        var open = new ConcurrentDictionary<(GrainId Grain, SiteId Site), bool>(
            callers.Strong(elapsed).Select(grain => (grain, default(SiteId)))
                .Concat(callers.Replicated(elapsed).SelectMany(_ => sites.All, (grain, site) => (grain, site)))
                .Select(one => KeyValuePair.Create(one, true)));
        var trouble = "no answer came in time";
        using var stuck = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stuck.Token, stop);
        try
        {
            await new Polling(time, Pause).UntilAsync(async () =>
            {
                await open.Keys.ForAllAsync(AtOnce, async (one, cancel) =>
                {
                    if (await TryAsync(one.Grain, one.Site, cancel) is { } why) trouble = why;
                    else if (open.TryRemove(one, out _)) stuck.CancelAfter(Patience);
                }, either.Token);
                return open.IsEmpty;
            }, either.Token);
            return null;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return $"up to {open.Keys.DistinctBy(one => one.Grain).Count()} grains with {run.Id} in their keys: {trouble}";
        }
    }

    private async Task<string?> TryAsync(GrainId grain, SiteId site, CancellationToken stop)
    {
        try
        {
            await (site.IsNone ? clusters.GetGrain<IRemovableState>(grain) : clusters.GetCluster(site).GetGrain<IRemovableState>(grain))
                .RemoveState().WaitAsync(stop);
            return null;
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            return CallWords.Why(error);
        }
    }

    private bool IsEarlierRelease(SiteId site)
    {
        try
        {
            return clusters.GetCluster(site).ServiceProvider.GetRequiredService<IClusterManifestProvider>().Current.Silos.Values
                .Any(silo => silo.Grains.ContainsKey(GrainType.Create(TrialTypes.Register))
                    && !silo.Interfaces.ContainsKey(GrainInterfaceType.Create(TrialTypes.Removable)));
        }
        catch (SiteUnavailableException)
        {
            return false;
        }
    }
}
