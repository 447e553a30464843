using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Replication;

/// <summary><c>/admin/replication/sites</c>: which sites take part in replicated state, and so have to confirm tombstones.</summary>
internal static class SiteEndpoints
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public static void MapReplicationSites(this IEndpointRouteBuilder admin)
    {
        admin.MapGet("/replication/sites", async (KnownSites known, ReplicationSites sites, HttpContext context) =>
            Results.Json(await AskAsync(known.All, sites, grain => grain.ListSitesAsync(), context.RequestAborted),
                ReplicationJson.Default.SitesDocument));
        admin.MapPost("/replication/sites/register", (HttpContext context, KnownSites known, ReplicationSites sites, AuditTrail audit) =>
            ActAsync(context, known, sites, audit, "replication.site.register", (
                at, site, by, reason) => at.RegisterSiteAsync(site, by, reason)));
        admin.MapPost("/replication/sites/remove", (HttpContext context, KnownSites known, ReplicationSites sites, AuditTrail audit) =>
            ActAsync(context, known, sites, audit, "replication.site.remove", (
                at, site, by, reason) => at.RemoveSiteAsync(site, by, reason)));
    }

    private static async Task<IResult> ActAsync(
        HttpContext context, KnownSites known, ReplicationSites sites, AuditTrail audit, string action,
        Func<IReplicationGrain, SiteId, string, string, Task<IReadOnlyList<RegisteredSite>>> act)
    {
        var asked = await JsonBody.ReadAsync(context.Request, SiteAct.Read);
        if (!SiteId.TryParse(asked.Site, out var site)) throw new InvalidRequestException("site", "site must be a site id.");
        // A site that is removed does not have to answer, and does not remove itself.
        var isRemoval = action.EndsWith("remove", StringComparison.Ordinal);
        SiteId[] at = [.. known.All.Where(s => !isRemoval || s != site)];
        var actor = AuditTrail.ActorOf(context);
        using var record = audit.Begin(actor, action, $"{site}: {asked.Reason}", null, null, ReplicationJson.Default.SitesDocument);
        var done = await AskAsync(at, sites, grain => act(grain, site, actor, asked.Reason), context.RequestAborted);
        if (done.Sites.All(s => s.Known is not null)) record.Done(done, ReplicationJson.Default.SitesDocument);
        else record.Failed(CallOutcome.Unknown, "not every site has done it", done, ReplicationJson.Default.SitesDocument);
        return Results.Json(done, ReplicationJson.Default.SitesDocument);
    }

    private static async Task<SitesDocument> AskAsync(
        IReadOnlyCollection<SiteId> at, ReplicationSites sites, Func<IReplicationGrain, Task<IReadOnlyList<RegisteredSite>>> ask,
        CancellationToken cancellationToken) =>
        new([.. await Task.WhenAll(at.Select(async site =>
        {
            try
            {
                return new SiteRegister(site, await ask(sites.At(site)).WaitAsync(Patience, cancellationToken), null);
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested)
            {
                return new SiteRegister(site, null, CallWords.Why(error));
            }
        }))]);
}

/// <summary>Body of registering or removing a site.</summary>
/// <param name="Site">The site.</param>
/// <param name="Reason">Why; recorded.</param>
internal sealed record SiteAct(string Site, string Reason)
{
    private const int LongestReason = 500;

    public static SiteAct Read(JsonFields fields)
    {
        var act = new SiteAct(fields.String("site"), fields.String("reason").Trim());
        return act.Reason.Length is > 0 and <= LongestReason
            ? act : throw new InvalidRequestException("reason", $"give a reason of 1 to {LongestReason} characters.");
    }
}
