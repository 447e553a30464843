using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Gateway.Admin.Doctor;

namespace ActiveActive.Gateway.Admin.Ownership;

/// <summary>The calls between grains that the running silos have counted since they started.</summary>
/// <param name="Calls">All of them.</param>
/// <param name="Crossed">Those that went to another site.</param>
/// <param name="Pairs">The pairs of grain types with the most crossings, in that order.</param>
/// <param name="Uncounted">The sites and silos that did not say.</param>
internal sealed record CrossingsReport(long Calls, long Crossed, CallsBetween[] Pairs, string[] Uncounted)
{
    private const int MostPairs = 10;

    public static CrossingsReport Of(IReadOnlyList<SiteCheckup> sites)
    {
        var pairs = sites.SelectMany(site => site.Silos).SelectMany(silo => silo.Calls ?? []).GroupBy(pair => (pair.From, pair.To))
            .Select(same => same.First() with { Calls = same.Sum(pair => pair.Calls), Crossed = same.Sum(pair => pair.Crossed) }).ToArray();
        return new(
            pairs.Sum(pair => pair.Calls), pairs.Sum(pair => pair.Crossed),
            [.. pairs.Where(pair => pair.Crossed > 0).OrderByDescending(pair => pair.Crossed).Take(MostPairs)],
            [.. sites.SelectMany(UncountedIn)]);
    }

    private static IEnumerable<string> UncountedIn(SiteCheckup site) => site.Silos.All(silo => silo.Calls is null)
        ? [$"site {site.Site}"]
        : site.Silos.Select(silo => silo.Name).Except(["", .. site.Silos.Where(silo => silo.Calls is not null).Select(silo => silo.Name)])
            .Select(name => $"silo {name}");
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(CrossingsReport))]
internal sealed partial class CrossingsJson : JsonSerializerContext;
