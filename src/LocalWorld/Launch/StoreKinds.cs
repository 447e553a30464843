using System.CommandLine;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>The option <c>--store</c>: one kind for all sites, or <c>a=redis,b=postgres</c>.</summary>
internal static class StoreKinds
{
    /// <summary>Where a site has its store, if that is PostgreSQL.</summary>
    public const string PostgresFolder = "store-postgres";

    private const string All = "*";
    private const string Redis = "redis";
    private const string Postgres = "postgres";

    public static Option<string> Option(string name = "--store")
    {
        var option = new Option<string>(name)
        {
            HelpName = $"{Redis}|{Postgres}|a={Redis},b={Postgres}",
            Description = "Where the sites keep grain state. postgres has to be installed. Default: what the data folder has, else redis.",
        };
        option.Validators.Add(result =>
        {
            if (Read(result.GetValueOrDefault<string>()) is null)
                result.AddError($"{name} takes {Redis}, {Postgres}, or a kind for each site, as in a={Redis},b={Postgres}.");
        });
        return option;
    }

    /// <summary>The option <c>--stores</c>.</summary>
    public static Option<int> CountOption()
    {
        var option = new Option<int>("--stores")
        {
            DefaultValueFactory = _ => 1,
            Description = "Stores per site, unless the data folder has more. Added ones shift the ports; 'activeactive spread' fills them.",
        };
        return option.AcceptOnlyFromAmong([.. Enumerable.Range(1, WorldOptions.MaxStores).Select(count => $"{count}")]);
    }

    /// <exception cref="WorldException">The site has its data in the other kind, and would start empty.</exception>
    public static bool IsPostgres(WorldPlan plan, SitePlan site)
    {
        var kept = ((string[])[PostgresFolder, Redis, "store"]).FirstOrDefault(name => Directory.Exists(Path.Combine(site.Folder, name)));
        var kinds = Read(plan.Options.Store) ?? [];
        if ((kinds.GetValueOrDefault(site.Site) ?? kinds.GetValueOrDefault(All)) is not { } wanted) return kept == PostgresFolder;
        return kept is null || (kept == PostgresFolder) == (wanted == Postgres) ? wanted == Postgres : throw new WorldException(
            $"site {site.Site} has its state in '{Path.Combine(site.Folder, kept)}', which is not {wanted}: choose another folder with "
            + "--data. A backup of this world can be restored into the new one.");
    }

    /// <exception cref="WorldException">The option names a site that is not one of these.</exception>
    public static void RequireSites(string option, IReadOnlyList<string> sites)
    {
        if (Read(option)?.Keys.Except([.. sites, All]).FirstOrDefault() is { } unknown)
            throw new WorldException($"--store names the site '{unknown}', and the sites are {string.Join(", ", sites)}: see --sites.");
    }

    private static Dictionary<string, string>? Read(string? text)
    {
        if (text is Redis or Postgres) return new() { [All] = text };
        var kinds = new Dictionary<string, string>();
        return (text ?? "").Split(',').All(part =>
            part.Split('=') is [var site, (Redis or Postgres) and var kind] && SiteId.TryParse(site, out _) && kinds.TryAdd(site, kind))
            ? kinds : null;
    }
}
