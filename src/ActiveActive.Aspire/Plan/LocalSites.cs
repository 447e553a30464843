using System.Text.RegularExpressions;

namespace ActiveActive.Planning;

/// <summary>The sites of a world on one machine. Compiled into both the launcher and the app host's package, which must agree.</summary>
internal static partial class LocalSites
{
    /// <summary>The arbiter's member that belongs to no site.</summary>
    public const string Witness = "w";

    /// <summary>Behind a site's name, declares it far.</summary>
    public const string Far = ":far";

    private const int Most = 8;
    private const int Members = 3;

    /// <summary>The sites unless others are named.</summary>
    public static IReadOnlyList<string> Usual { get; } = ["a", "b"];

    /// <summary>Where the arbiter's members are: a majority must survive any one site, so only two sites need a witness.</summary>
    public static IEnumerable<string> Arbiters(IReadOnlyList<string> sites) =>
        sites.Order(StringComparer.Ordinal).Append(Witness).Take(Members);

    /// <summary>What is wrong with a list of sites; null if nothing is.</summary>
    public static string? FindProblem(IReadOnlyList<string> sites)
    {
        if (sites.FirstOrDefault(site => site.EndsWith(Far, StringComparison.Ordinal)) is { } far)
            return $"'{far}': an app host has no far site. Use the launcher's --sites for one.";
        // A hyphen would make link:a-b and the silo a-1 ambiguous.
        if (sites.FirstOrDefault(site => !Name().IsMatch(site) || site == Witness) is { } wrong)
            return $"'{wrong}' cannot name a site here: use 1 to 12 of a-z and 0-9, beginning with a letter. "
                + $"The name '{Witness}' is the witness's.";
        if (sites.GroupBy(site => site).FirstOrDefault(same => same.Count() > 1) is { } twice)
            return $"two sites are called '{twice.Key}': give each a name of its own.";
        return sites.Count is < 2 or > Most ? $"name 2 to {Most} sites, such as a, b and c." : null;
    }

    [GeneratedRegex(@"^[a-z][a-z0-9]{0,11}\z")]
    private static partial Regex Name();
}
