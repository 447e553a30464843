using System.CommandLine;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>The option <c>--hub</c>: one kind for all sites.</summary>
internal static class HubKinds
{
    /// <summary>The local broker, which stands in for Azure Event Hubs.</summary>
    public const string EventHubs = "eventhubs";

    public const string Redis = "redis";

    public static Option<string> Option() => new Option<string>("--hub")
    {
        Description = "What the sites replicate through: a local stand-in for Event Hubs, or redis-server, which has to be installed. "
            + $"Default: what the data folder has, else {EventHubs}.",
    }.AcceptOnlyFromAmong(EventHubs, Redis);

    /// <summary>Where a site has a hub of that kind.</summary>
    public static string FolderOf(SitePlan site, string kind) => Path.Combine(site.Folder, kind == Redis ? "hub-redis" : "hub");

    /// <summary>The kind that was named, else that of the data.</summary>
    /// <exception cref="WorldException">A site has a hub of the other kind, whose events nobody would read.</exception>
    public static string Of(WorldPlan plan)
    {
        var kept = (from site in plan.Sites
                    from kind in (string[])[EventHubs, Redis]
                    where Directory.Exists(FolderOf(site, kind))
                    select (Kind: kind, Folder: FolderOf(site, kind))).ToArray();
        var wanted = plan.Options.Hub is "" ? kept.FirstOrDefault().Kind ?? EventHubs : plan.Options.Hub;
        string[] others = [.. kept.Where(hub => hub.Kind != wanted).Select(hub => $"'{hub.Folder}'")];
        return others.Length == 0 ? wanted : throw new WorldException(
            $"this world's hubs are not {wanted}: choose another folder with --data, or delete {string.Join(" and ", others)}. "
            + "The sites then repair replicated state; application events that wait there are lost.");
    }
}
