using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Supervision;

namespace ActiveActive.LocalWorld.Warden;

/// <summary>
/// Ends the processes of a run whose launcher is gone. They are known by pid and start time, or by the marker of the run in their
/// environment; never by name.
/// </summary>
internal static class OrphanReaper
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    /// <summary>Kills processes, including stopped ones, until none is left or time is up.</summary>
    /// <param name="known">The processes that were recorded.</param>
    /// <param name="runId">Marker of the run; empty to go by the record alone.</param>
    /// <param name="within">How long to try.</param>
    /// <param name="time">The clock.</param>
    /// <returns>How many were killed, and how many survived (stuck in the kernel, or not ours to kill).</returns>
    public static async Task<(int Killed, int Left)> ReapAsync(
        IReadOnlyCollection<ProcessIdentity> known, string runId, TimeSpan within, TimeProvider time)
    {
        var killed = new HashSet<ProcessIdentity>();
        var began = time.GetTimestamp();
        while (true)
        {
            var marked = runId.Length > 0 ? RunMarker.Find(runId) : [];
            var alive = known.Concat(marked).Where(p => p.IsAlive).DistinctBy(p => p.Pid).ToHashSet();
            if (alive.Count == 0 || time.GetElapsedTime(began) > within)
            {
                foreach (var process in killed.Except(alive)) process.RemoveRuntimeFiles();
                return (killed.Count, alive.Count);
            }

            foreach (var process in alive)
                if (process.Kill(entireProcessTree: true)) killed.Add(process);
            await Task.Delay(Poll, time, CancellationToken.None);
        }
    }
}

/// <summary>Starts children and registers them with the warden and the ledger.</summary>
internal sealed class WardedChildren(string runId, WardenClient warden, ProcessLedger ledger) : IChildRegistry
{
    /// <inheritdoc/>
    public ChildProcess Start(ProcessSpec spec, RotatingLog log)
    {
        var child = ChildProcess.Start(spec, runId, log);
        warden.Add(child.Identity);
        ledger.Add(child.Identity);
        return child;
    }

    /// <inheritdoc/>
    public void Ended(ChildProcess child)
    {
        warden.Remove(child.Identity);
        ledger.Remove(child.Identity);
    }
}
