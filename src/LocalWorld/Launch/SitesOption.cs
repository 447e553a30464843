using System.CommandLine;
using ActiveActive.Planning;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>The option <c>--sites</c>.</summary>
internal static class SitesOption
{
    public static Option<string> Create()
    {
        var option = new Option<string>("--sites")
        {
            HelpName = "a,b,c",
            Description = "The sites, 2 to 8. One that the data folder lacks is added and filled. Default: those it has, else a,b.",
        };
        option.Validators.Add(result =>
        {
            if (Split(result.GetValueOrDefault<string>()) is { } sites && LocalSites.FindProblem(sites) is { } problem)
                result.AddError($"--sites: {problem}");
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
        string[] sites = [.. (options.Sites ?? (kept.Count > 1 ? kept : LocalSites.Usual)).Order(StringComparer.Ordinal)];
        // An app host has its arbiter's members before it asks for the plan.
        if (kept.Except(sites).Any() || (options.OnlyPlanned && kept.Count > 1 && sites.Length > kept.Count))
            throw new WorldException(
                $"the data in '{options.Data}' belongs to the sites {string.Join(", ", kept.Order(StringComparer.Ordinal))}: "
                + "name those, or choose another folder with --data.");
        StoreKinds.RequireSites(options.Store, sites);
        return sites;
    }
}
