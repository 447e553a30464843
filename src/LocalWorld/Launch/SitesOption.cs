using System.CommandLine;
using ActiveActive.Planning;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>The option <c>--sites</c>.</summary>
internal static class SitesOption
{
    /// <summary>A file of this name in a site's folder says that it is far.</summary>
    private const string FarMark = "far";

    public static Option<string> Create()
    {
        var option = new Option<string>("--sites")
        {
            HelpName = "a,b,c",
            Description = "The sites, 2 to 8; c:far puts one in another city, 60 ms away. One that the data folder lacks is added and "
                + "filled. Default: those it has, else a,b.",
        };
        option.Validators.Add(result =>
        {
            if (Split(result.GetValueOrDefault<string>()) is not { } sites) return;
            var problem = sites.Count(IsFar) > 1 ? "only one site can be far."
                : sites.FirstOrDefault(site => NameIn(site).Contains(':', StringComparison.Ordinal)) is { } odd
                    ? $"'{odd}': only '{LocalSites.Far}' can follow a site's name."
                    : LocalSites.FindProblem([.. sites.Select(NameIn)]);
            if (problem is not null) result.AddError($"--sites: {problem}");
        });
        return option;
    }

    /// <returns>Null if it was not given.</returns>
    public static string[]? Split(string? text) => text?.Split(',', StringSplitOptions.TrimEntries);

    /// <summary>The sites of a world, by id.</summary>
    /// <param name="options">What the user chose.</param>
    /// <param name="kept">The sites that have data in the folder.</param>
    /// <exception cref="WorldException">The choice does not fit the folder.</exception>
    public static string[] Resolve(WorldOptions options, IReadOnlyList<string> kept)
    {
        // A first start may have ended after it made the folder of one site.
        string[] sites = [.. (options.Sites?.Select(NameIn) ?? (kept.Count > 1 ? kept : LocalSites.Usual)).Order(StringComparer.Ordinal)];
        // An app host has its arbiter's members before it asks for the plan.
        if (kept.Except(sites).Any() || (options.OnlyPlanned && kept.Count > 1 && sites.Length > kept.Count))
            throw new WorldException(
                $"the data in '{options.Data}' belongs to the sites {string.Join(", ", kept.Order(StringComparer.Ordinal))}: "
                + "name those, or choose another folder with --data.");
        StoreKinds.RequireSites(options.Store, sites);
        return sites;
    }

    /// <summary>The far site of a world, which its folder remembers; null if it has none.</summary>
    /// <param name="options">What the user chose.</param>
    /// <param name="folder">The data.</param>
    /// <param name="kept">The sites that had data before this start.</param>
    /// <exception cref="WorldException">The choice does not fit the folder.</exception>
    public static string? ResolveFar(WorldOptions options, WorldFolder folder, IReadOnlyList<string> kept)
    {
        var marked = kept.FirstOrDefault(site => File.Exists(Path.Combine(folder.OfSite(site), FarMark)));
        var far = options.Sites is null ? marked : options.Sites.Where(IsFar).Select(NameIn).FirstOrDefault();
        if (far != marked && (marked is not null || kept.Contains(far)))
            throw new WorldException(
                $"in the data in '{options.Data}', site {marked ?? far} is {(marked is null ? "near" : "far")}: keep it so, or choose "
                + "another folder with --data.");
        if (far is null) return null;
        if (options.OnlyPlanned || options.Stores > 1)
            throw new WorldException($"site {far} is far: that works neither with --stores nor in an app host.");
        File.WriteAllText(Path.Combine(folder.OfSite(far), FarMark), "");
        return far;
    }

    private static bool IsFar(string declared) => declared.EndsWith(LocalSites.Far, StringComparison.Ordinal);

    private static string NameIn(string declared) => IsFar(declared) ? declared[..^LocalSites.Far.Length] : declared;
}
