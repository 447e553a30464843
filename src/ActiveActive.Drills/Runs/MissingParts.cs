using ActiveActive.World;

namespace ActiveActive.Drills.Runs;

/// <summary>Reports what a serving but degraded installation lacks: another failure now would cost more than it should.</summary>
internal static class MissingParts
{
    /// <summary>
    /// Null if all known processes are up, all sites have all replicated state, and every group of strong state has an owner and each
    /// site's store; otherwise what is missing.
    /// </summary>
    public static string? First(WorldDocument world, ReplicationDocument replication, OwnershipDocument ownership)
    {
        if (Down(world) is { } down) return $"{down.Name} is {down.Status}";
        foreach (var site in replication.Sites.Where(site => !site.IsOff))
        {
            // Until it is complete, the inbound backlog has not been counted.
            if (site.Report is not { SilentSilos.Count: 0, LostIfDied.IsComplete: true } report)
                return $"site {site.Site} does not know yet its replication status{(site.Unknown is { } why ? $": {why}" : "")}";
            if (report.Received.Sum(r => r.StatePending) is > 0 and var partitions)
                return $"site {site.Site} has {partitions} partitions to receive";
        }

        var sites = Math.Max(world.Sites.Count - (ownership.Far is { IsPromoted: false } ? 1 : 0), 1);
        if (ownership.Groups.Count == 0) return "no groups of strong state are known";
        if (ownership.Groups.FirstOrDefault(g => !g.IsLive || g.InSync.Count < sites) is { } group)
            return $"group {group.Group} of strong state "
                + $"{(group.IsLive ? $"is in the store of {string.Join(", ", group.InSync)} only" : "has no live owner")}";
        return ownership.Far is { IsPromoted: false } far && far is not { Trouble: null, BehindMs: not null }
            ? $"the far site {far.Site} does not follow yet: {far.Trouble}" : null;
    }

    /// <summary>How many silos are up in each site.</summary>
    public static Dictionary<string, int> Silos(WorldDocument world) =>
        world.Sites.ToDictionary(site => site.Site, site => world.Silos.Count(s => s.Site == site.Site && s.Status == WorldStatus.Up));

    /// <summary>A site with fewer silos than it had; null if there is none. Without a supervisor, only this shows a lost silo.</summary>
    public static string? FewerSilos(WorldDocument world, IReadOnlyDictionary<string, int> before) =>
        Silos(world).Where(now => now.Value < before.GetValueOrDefault(now.Key))
        .Select(now => $"site {now.Key} has {now.Value} of its {before[now.Key]} silos").FirstOrDefault();

    /// <summary>Whether a known process is missing; one that was never reported does not count.</summary>
    /// <remarks>Without a supervisor, silos are known from cluster membership, which keeps removed ones for a while.</remarks>
    public static bool IsMissing(WorldProcess process, WorldDocument world) =>
        process.Status is not (WorldStatus.Up or WorldStatus.Unknown)
        && !(process.Kind == "silo" && process.Status == WorldStatus.Down && world.Stores.Count == 0);

    private static WorldProcess? Down(WorldDocument world) =>
        world.Silos.Concat(world.Gateways).Concat(world.Stores).Concat(world.Hubs).Concat(world.Arbiters)
        .FirstOrDefault(p => IsMissing(p, world));
}
