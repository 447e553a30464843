using ActiveActive.Drills.Runs;
using ActiveActive.Gateway.Admin.Ownership;
using ActiveActive.Gateway.Admin.Replication;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Admin.World;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>A drill's changes to the installation other than faults, and how to undo everything.</summary>
internal sealed class DrillHands(
    DrillFaults faults, PolicyKeeper policies, IMultiClusterClient clusters, OwnershipSites ownership, ReplicationSites replication,
    WorldReader world, KnownSites sites, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Listing = TimeSpan.FromSeconds(5);

    /// <summary>Longer than a hand-over may take.</summary>
    private static readonly TimeSpan HandOver = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan GroupsWithin = TimeSpan.FromMinutes(10);

    /// <summary>What the installation lacks; null when nothing.</summary>
    /// <param name="silos">How many silos each site must have; null for any number.</param>
    /// <param name="stop">Cancels it.</param>
    public async Task<string?> MissingAsync(IReadOnlyDictionary<string, int>? silos, CancellationToken stop)
    {
        try
        {
            var seen = await world.ReadAsync(stop);
            return MissingParts.First(seen, await replication.ReadAsync(stop), await ownership.ReadAsync(stop))
                ?? (silos is null ? null : MissingParts.FewerSilos(seen, silos));
        }
        catch (ActiveActiveException error)
        {
            return error.Message;
        }
    }

    /// <summary>How many silos each site has. A cluster that is slow to answer lists none, so it is asked again.</summary>
    public async Task<IReadOnlyDictionary<string, int>> SilosAsync(CancellationToken stop) =>
        await new Polling(time, Listing, Pause)
            .UntilAsync(async () => MissingParts.Silos(await world.ReadAsync(stop)), silos => !silos.ContainsValue(0), stop);

    /// <summary>False if the sites say that they have no replicated state.</summary>
    public async Task<bool> IsReplicatedAsync(CancellationToken stop) =>
        !(await new Polling(time, Listing, Pause).UntilAsync(
            () => replication.ReadAsync(stop), said => said.IsOff || said.Sites.Any(site => site.Report is not null), stop)).IsOff;

    /// <summary>The share that shifts give to each site.</summary>
    public IReadOnlyDictionary<string, int> Shares() =>
        sites.All.ToDictionary(s => s.Value, s => TrafficShift.ShareIn(policies.Policy, s, new RuleMatch()));

    /// <summary>The groups that each site owns.</summary>
    public async Task<IReadOnlyDictionary<string, int[]>> GroupsAsync(CancellationToken stop) =>
        (await ownership.RecordsAsync(stop)).Records.Where(r => !r.OwnerSite.IsNone).GroupBy(r => r.OwnerSite.Value)
        .ToDictionary(g => g.Key, g => g.Select(r => r.Group.Value).ToArray());

    /// <summary>Moves traffic and waits until it has moved.</summary>
    /// <param name="step">Where, and how.</param>
    /// <param name="drill">Id of the drill.</param>
    /// <param name="stop">Ends the wait.</param>
    /// <exception cref="ConflictException">It rolled back, or somebody stopped it.</exception>
    public async Task ShiftAsync(ShiftStep step, string drill, CancellationToken stop)
    {
        var shift = new TrafficShift
        {
            Id = $"{drill}-{Guid.NewGuid().ToString("N")[..4]}", To = step.To, Steps = [.. step.Shares], Every = step.Every,
            MovesGroups = step.WithGroups, Limits = step.Limits, Since = time.GetUtcNow(),
        };
        await ShiftEndpoints.BeginAsync($"drill:{drill}", new ShiftRequest(shift, IsForced: false), policies, clusters, stop);
        var last = await new Polling(time, Pause).UntilAsync(
            () => Task.FromResult(policies.Policy.Shift), now => now?.Id != shift.Id || now.Phase != ShiftPhase.Running, stop);
        if (last?.Id != shift.Id) throw new ConflictException("somebody else shifted traffic meanwhile.");
        if (last.Phase != ShiftPhase.Done) throw new ConflictException($"the shift to site {step.To} did not go through: {last.Why}.");
    }

    /// <summary>Hands groups over.</summary>
    /// <param name="groups">Their numbers; null for all.</param>
    /// <param name="to">The site.</param>
    /// <param name="stop">Starts no further move.</param>
    /// <exception cref="ConflictException">Some stayed.</exception>
    public async Task MoveAsync(IReadOnlyList<int>? groups, SiteId to, CancellationToken stop)
    {
        var moves = await ownership.MoveAsync(groups, to, stop);
        if (moves.Items.FirstOrDefault(m => !m.Moved) is { } stayed)
            throw new ConflictException(
                $"{moves.Items.Count(m => !m.Moved)} groups were not handed over to site {to}; "
                + $"group {stayed.Group}: {stayed.Detail?.TrimEnd('.')}.");
    }

    /// <summary>
    /// Undoes a drill's changes, retrying until all are undone. Anything unchanged is left alone, and a step that cannot be undone yet does
    /// not block the others.
    /// </summary>
    /// <param name="run">What it did.</param>
    /// <param name="ended">Called for each fault that has ended.</param>
    /// <param name="told">Called with what cannot be undone yet.</param>
    /// <param name="stop">Cancels it.</param>
    /// <returns>Why groups of strong state are not where they were: their site has not come back in time. Null when they are.</returns>
    public async Task<string?> RestoreAsync(DrillRun run, Action<DrillFault> ended, Action<string> told, CancellationToken stop)
    {
        var (began, last, active, clean) = (time.GetTimestamp(), "", run.Faults.Distinct().ToList(), (long?)null);
        while (true)
        {
            // In parallel: a program that is slow to end a fault must not delay traffic.
            var (ending, traffic, moving) = (
                Task.WhenAll(active.Select(async fault => (Fault: fault, Trouble: await TryAsync(() => faults.EndAsync(fault, stop))))),
                TryAsync(() => GiveTrafficBackAsync(run, stop)), TryAsync(() => GiveGroupsBackAsync(run, stop)));
            var trouble = await traffic;
            var groups = await moving;
            foreach (var (fault, failed) in await ending)
            {
                trouble ??= failed;
                if (failed is not null) continue;
                active.Remove(fault);
                ended(fault);
            }

            // A lost site takes its groups back only once its store has caught up, and may never return.
            if (trouble is null && groups is not null && time.GetElapsedTime(began) > GroupsWithin) return groups;
            clean = trouble is null && groups is null ? clean ?? time.GetTimestamp() : null;
            // A gateway that was handing groups over for a shift may still finish the moves it had begun.
            if (clean is { } since && (run.Shares is null || run.Groups is null || time.GetElapsedTime(since) > HandOver)) return null;
            if ((trouble ?? groups) is { } why && why != last) told(last = why);
            await Task.Delay(Pause, time, stop);
        }
    }

    /// <summary>Tries one action; null on success, else why not.</summary>
    private static async Task<string?> TryAsync(Func<Task> act)
    {
        try
        {
            await act();
            return null;
        }
        catch (ActiveActiveException error)
        {
            return error.Message;
        }
    }

    private async Task GiveGroupsBackAsync(DrillRun run, CancellationToken stop)
    {
        if (run.Groups is not { } before) return;
        var now = await GroupsAsync(stop);
        foreach (var (site, groups) in before)
            if (groups.Except(now.GetValueOrDefault(site, [])).ToArray() is { Length: > 0 } gone)
                await MoveAsync(gone, SiteId.Parse(site), stop);
    }

    private async Task GiveTrafficBackAsync(DrillRun run, CancellationToken stop)
    {
        if (run.Shares is not { } shares) return;
        // The arbiter's policy counts: this gateway may not know of the shift yet, and a running one would continue.
        await policies.ChangeAsync($"drill:{run.Id}", "traffic.shift.back", run.Drill, policy =>
        {
            // Smallest first: a 100 % share would remove the other sites' shares.
            foreach (var (site, share) in shares.OrderBy(s => s.Value))
                if (SiteId.TryParse(site, out var to) && sites.Contains(to)
                    && (TrafficShift.ShareIn(policy, to, new RuleMatch()) != share || IsUnderWay(policy.Shift, run, to)))
                    policy = new TrafficShift
                    {
                        Id = run.Id, To = to, Steps = [share], Step = 0, Every = TimeSpan.FromSeconds(1), Phase = ShiftPhase.Done,
                        Since = time.GetUtcNow(), Why = $"the drill {run.Drill} is over",
                    }.In(policy);
            return policy;
        }, stop);
    }

    private static bool IsUnderWay(TrafficShift? shift, DrillRun run, SiteId to) =>
        shift is { Phase: ShiftPhase.Running } && shift.To == to && shift.Id.StartsWith(run.Id, StringComparison.Ordinal);
}
