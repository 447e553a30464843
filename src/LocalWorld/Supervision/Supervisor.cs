using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Supervision;

/// <summary>
/// All processes of the world, in stages: stores serve before silos start, one silo answers for its site before the next one starts;
/// stopping goes backwards.
/// </summary>
/// <remarks>
/// Silos that start together compete for the CPU: none answers before the last one does, and those that have joined are late with their
/// heartbeats.
/// </remarks>
internal sealed class Supervisor(IReadOnlyList<SupervisedProcess> processes)
{
    /// <summary>What every silo needs.</summary>
    private static readonly ProcessRole[] Backing = [ProcessRole.Store, ProcessRole.Sql, ProcessRole.Arbiter, ProcessRole.Hub];

    private static readonly ProcessRole[][] StopOrder =
        [[ProcessRole.Gateway, ProcessRole.Names, ProcessRole.Alerts], [ProcessRole.Silo], [ProcessRole.Hub, ProcessRole.Arbiter],
            [ProcessRole.Store, ProcessRole.Sql]];

    private readonly Lock _holding = new();

    /// <summary>Each site's release in progress; the site's next hold or release cancels it.</summary>
    private readonly Dictionary<string, CancellationTokenSource> _releasing = [];

    /// <summary>The processes, in the order of their plan.</summary>
    public IReadOnlyList<SupervisedProcess> Processes => processes;

    /// <summary>The process of that name; null when there is none.</summary>
    public SupervisedProcess? Find(string name) => processes.FirstOrDefault(p => p.Spec.Name == name);

    /// <summary>Restarts a process that was given up.</summary>
    /// <exception cref="NotFoundException">There is none of that name.</exception>
    /// <exception cref="ConflictException">It is not given up.</exception>
    public SupervisedProcess StartAgain(string name)
    {
        var process = Find(name)
            ?? throw new NotFoundException(
                $"there is no process '{name}'; there are {string.Join(", ", processes.Select(p => p.Spec.Name))}.");
        return process.StartAgain() ? process : throw new ConflictException(process.State.IsHeld
            ? $"{name} is kept down by a fault: end it with 'activeactive heal'."
            : $"{name} was not given up: it is {process.State.Status}, and restarts automatically if it exits.");
    }

    /// <summary>The processes of a site.</summary>
    public IReadOnlyList<SupervisedProcess> OfSite(string site) => [.. processes.Where(p => p.Spec.Site == site)];

    /// <summary>
    /// Starts what has to run before both sites can answer: the backing services, then the gateways and one silo of each site.
    /// </summary>
    /// <param name="prepare">What has to be done once the backing services serve, before anybody uses them.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="WorldException">A process cannot be started or gives up.</exception>
    public async Task StartAsync(Func<CancellationToken, Task> prepare, CancellationToken cancellationToken)
    {
        var stages = StagesOf(processes);
        await StartAsync(stages[0], cancellationToken);
        await prepare(cancellationToken);
        await StartAsync(stages[1], cancellationToken);
    }

    /// <summary>
    /// Starts the other silos one at a time, alternating between sites, and then the monitoring: a starting silo keeps a processor busy,
    /// and callers are already there. A silo that is held down or gives up does not block the next.
    /// </summary>
    public async Task StartOthersAsync(JoiningPace pace, CancellationToken cancellationToken)
    {
        var others = processes.Where(p => p.Spec.Role == ProcessRole.Silo).GroupBy(p => p.Spec.Site)
            .SelectMany(silos => silos.Skip(1).Select((silo, turn) => (Silo: silo, Turn: turn))).OrderBy(s => s.Turn);
        foreach (var (silo, _) in others)
        {
            await pace.RestAsync(cancellationToken);
            pace.Begin();
            silo.Start();
            await silo.WaitAsync(s => s.Status == WorldStatus.Up || s.Final || s.IsHeld, cancellationToken);
        }

        foreach (var watcher in processes.Where(p => p.Spec.Role == ProcessRole.Alerts)) watcher.Start();
    }

    /// <summary>Kills all processes of a site and keeps them down. Cancels any release of the site in progress.</summary>
    public void HoldSite(string site)
    {
        lock (_holding)
        {
            if (_releasing.Remove(site, out var release)) release.Cancel();
            foreach (var process in OfSite(site)) process.Hold();
        }
    }

    /// <summary>Restarts a site's processes, stage by stage. Between a hold and a release of one site, the later wins completely.</summary>
    /// <returns>True when everything is up or given up; false when the site was held or released again meanwhile.</returns>
    public async Task<bool> ReleaseSiteAsync(string site, CancellationToken cancellationToken)
    {
        using var release = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        lock (_holding)
        {
            if (_releasing.Remove(site, out var before)) before.Cancel();
            _releasing[site] = release;
        }

        try
        {
            foreach (var members in StagesOf(OfSite(site)))
            {
                // A concurrent hold takes effect before this stage or after all of it.
                lock (_holding)
                {
                    if (!IsUnderWay()) return false;
                    foreach (var process in members) process.Release();
                }

                await Task.WhenAll(members.Select(p => p.WaitAsync(s => s.Status == WorldStatus.Up || s.Final, release.Token)));
            }

            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
        finally
        {
            lock (_holding)
                if (IsUnderWay()) _releasing.Remove(site);
        }

        bool IsUnderWay() => _releasing.TryGetValue(site, out var current) && current == release;
    }

    /// <summary>Stops everything gracefully, callers first and stores last.</summary>
    /// <param name="hurry">Cancelled when the grace period is over.</param>
    public async Task StopAsync(CancellationToken hurry)
    {
        foreach (var stage in StopOrder)
            await Task.WhenAll(processes.Where(p => stage.Contains(p.Spec.Role)).Select(p => p.StopAsync(hurry)));
    }

    /// <summary>
    /// What starts together: the backing services; the gateways with the first silo of each site, since a gateway waits for its clusters by
    /// itself; the second silos; and so on.
    /// </summary>
    private static IReadOnlyList<IReadOnlyList<SupervisedProcess>> StagesOf(IReadOnlyList<SupervisedProcess> members)
    {
        var silos = members.Where(p => p.Spec.Role == ProcessRole.Silo).GroupBy(p => p.Spec.Site).SelectMany(site => site.Index())
            .ToLookup(p => p.Index, p => p.Item);
        return
        [
            [.. members.Where(p => Backing.Contains(p.Spec.Role))],
            [.. silos[0], .. members.Where(p => p.Spec.Role is ProcessRole.Gateway or ProcessRole.Names)],
            .. silos.Where(stage => stage.Key > 0).OrderBy(stage => stage.Key).Select(stage => stage.ToArray()),
        ];
    }

    private static async Task StartAsync(IReadOnlyList<SupervisedProcess> members, CancellationToken cancellationToken)
    {
        foreach (var process in members) process.Start();
        // Not WhenAll: it reports a process that cannot start only after all others have started.
        await foreach (var up in Task.WhenEach(members.Select(p => UpAsync(p, cancellationToken)))) await up;
    }

    private static async Task UpAsync(SupervisedProcess process, CancellationToken cancellationToken)
    {
        var state = await process.WaitAsync(s => s.Status == WorldStatus.Up || s.Final, cancellationToken);
        if (state.Status == WorldStatus.Up) return;
        var said = process.LastLines is { Count: > 0 } lines ? $" Its last words: {string.Join(" / ", lines.TakeLast(3))}" : "";
        throw new WorldException($"{process.Spec.Name} does not start: {state.Detail}.{said} (log: {process.LogPath})");
    }
}
