using System.Text.Json.Serialization;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Traffic;
using Orleans.Runtime;

namespace ActiveActive.Gateway.Dns;

/// <summary>
/// <c>GET /readyz/site</c>: whether callers should come to this site, for services that steer them by a health check (Route 53, Azure
/// Traffic Manager, k8gb). Follows drains, weights and shifts.
/// </summary>
internal static class SiteReadiness
{
    /// <summary>Callers sampled, each with its own key.</summary>
    private const int Samples = 100;

    private static readonly GrainType Caller = GrainType.Create("dns.resolver");

    public static void MapSiteReadiness(this IEndpointRouteBuilder endpoints, SiteId home) => endpoints.MapGet(
        "/readyz/site", (ITrafficControl traffic, Leaving leaving) =>
        {
            var share = leaving.HasBegun ? 0 : ShareOf(traffic.Snapshot, home);
            return Results.Json(
                new SiteShare(home.Value, share), SiteReadinessJson.Default.SiteShare,
                statusCode: share > 0 ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable);
        }).ExcludeFromDescription();

    /// <summary>Percentage of the callers arriving at a site that are served there.</summary>
    public static int ShareOf(TrafficSnapshot traffic, SiteId site) => Enumerable.Range(0, Samples)
        .Count(i => traffic.OrderFor(GrainId.Create(Caller, $"{i}"), isWrite: false) is [var first, ..] && first == site);
}

/// <summary>Body of the answer.</summary>
/// <param name="Site">The site.</param>
/// <param name="Share">Percent of the callers that come here and are served here; 503 when it is 0.</param>
internal sealed record SiteShare(string Site, int Share);

/// <summary>Serializer contract of the answer.</summary>
[JsonSourceGenerationOptions(System.Text.Json.JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(SiteShare))]
internal sealed partial class SiteReadinessJson : JsonSerializerContext;
