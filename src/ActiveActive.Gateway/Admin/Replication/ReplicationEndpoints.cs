using System.Globalization;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Replication;

/// <summary><c>/admin/replication</c>: replication status, digests for comparing the sites, parked events.</summary>
internal static class ReplicationEndpoints
{
    /// <summary>Events per request to replay or drop all.</summary>
    private const int Portion = 50;

    public static void MapReplication(this IEndpointRouteBuilder admin)
    {
        admin.MapGet("/replication", async (ReplicationSites sites, HttpContext context) =>
            Results.Json(await sites.ReadAsync(context.RequestAborted), ReplicationJson.Default.ReplicationDocument));
        admin.MapGet("/replication/digest", DigestAsync);
        admin.MapPost("/replication/repair", RepairEndpoint.RepairAsync);
        admin.MapGet("/replication/parked", ListAsync);
        admin.MapPost("/replication/parked/replay", (HttpContext context, KnownSites known, ReplicationSites sites, AuditTrail audit) =>
            ActAsync(context, known, sites, audit, "replication.replay", (at, partition, id) => at.ReplayAsync(partition, id)));
        admin.MapPost("/replication/parked/drop", (HttpContext context, KnownSites known, ReplicationSites sites, AuditTrail audit) =>
            ActAsync(context, known, sites, audit, "replication.drop", (at, partition, id) => at.DropAsync(partition, id)));
    }

    private static async Task<IResult> DigestAsync(
        string? site, string? partition, string? after, KnownSites known, ReplicationSites sites, CancellationToken aborted)
    {
        var number = QueryValues.Integer("partition", partition, 0, DigestPage.Partitions - 1);
        return Results.Json(
            await sites.At(known.Read("site", site)).GetDigestsAsync(number, after ?? "").WaitAsync(aborted),
            ReplicationJson.Default.DigestPage);
    }

    private static async Task<IResult> ListAsync(
        string? site, string? after, KnownSites known, ReplicationSites sites, CancellationToken aborted) =>
        Results.Json(await sites.At(known.Read("site", site)).ListParkedAsync(after ?? "", ParkedPage.MaxEvents).WaitAsync(aborted),
            ReplicationJson.Default.ParkedPage);

    private static async Task<IResult> ActAsync(
        HttpContext context, KnownSites known, ReplicationSites sites, AuditTrail audit, string action,
        Func<IReplicationGrain, int, string, Task<ParkedResult>> act)
    {
        var asked = await JsonBody.ReadAsync(context.Request, ParkedAct.Read);
        var site = sites.At(known.Read("site", asked.Site));
        var target = asked.Partition is { } one
            ? string.Create(CultureInfo.InvariantCulture, $"{asked.Site}/{one}/{asked.Id}") : asked.Site;
        using var record = audit.Begin(AuditTrail.ActorOf(context), action, target, null, null, ReplicationJson.Default.ParkedResults);
        var done = new List<ParkedResult>();
        string? next = null;
        try
        {
            if (asked.Partition is { } partition)
            {
                done.Add(await act(site, partition, asked.Id!));
            }
            else
            {
                var page = await site.ListParkedAsync(asked.After, Portion);
                next = page.Next;
                foreach (var entry in page.Items) done.Add(await act(site, entry.Partition, entry.Id));
            }
        }
        catch (Exception error)
        {
            // Also record what was done before the failure.
            record.Failed(CallOutcome.Unknown, error.Message, new ParkedResults(done, next), ReplicationJson.Default.ParkedResults);
            throw;
        }

        if (done.Exists(d => d.Fate != ParkedFate.NotFound))
            record.Done(new ParkedResults(done, next), ReplicationJson.Default.ParkedResults);
        else record.Failed(CallOutcome.NotApplied, "there is no such parked event");
        return Results.Json(new ParkedResults(done, next), ReplicationJson.Default.ParkedResults);
    }
}

/// <summary>Queries the sites' replication status. All viewers share the combined report.</summary>
internal sealed class ReplicationSites(IMultiClusterClient clusters, KnownSites sites, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly SharedAnswer<ReplicationDocument> _report = new(time);

    /// <summary>
    /// Replication status of all sites. A site that does not answer in time is reported as unknown, not as an error: that is what operators
    /// look for here.
    /// </summary>
    public Task<ReplicationDocument> ReadAsync(CancellationToken cancellationToken) => _report.GetAsync(AskAllAsync, cancellationToken);

    /// <summary>The operations of one site's replication.</summary>
    /// <exception cref="SiteUnavailableException">Its cluster has not been connected to.</exception>
    public IReplicationGrain At(SiteId site) => clusters.GetCluster(site).GetGrain<IReplicationGrain>(0);

    private async Task<ReplicationDocument> AskAllAsync()
    {
        var answers = await Task.WhenAll(sites.All.Select(AskAsync));
        return new ReplicationDocument(time.GetUtcNow(), answers);
    }

    private async Task<SiteReplication> AskAsync(SiteId site)
    {
        try
        {
            return new SiteReplication(site, await At(site).GetReportAsync().WaitAsync(Patience, time), null);
        }
        catch (ActiveActiveException error)
        {
            return new SiteReplication(site, null, error.Message);
        }
        catch (TimeoutException)
        {
            return new SiteReplication(site, null, $"no answer within {Patience.TotalSeconds:0} s");
        }
        catch (Exception error)
        {
            return new SiteReplication(site, null, CallWords.Why(error));
        }
    }
}

/// <summary>Body for replaying or dropping parked events: one by partition and id, or a batch of all, after a cursor.</summary>
/// <param name="Site">The site.</param>
/// <param name="Partition">Partition of the one event; null for all.</param>
/// <param name="Id">Id of the one event; null for all.</param>
/// <param name="After">For all: the cursor from an earlier response.</param>
internal sealed record ParkedAct(string Site, int? Partition, string? Id, string After)
{
    public static ParkedAct Read(JsonFields fields)
    {
        var site = fields.String("site");
        var one = fields.Any("partition");
        if (one is null)
        {
            var after = fields.Any("after") is { } place
                ? place.ValueKind == System.Text.Json.JsonValueKind.String ? place.GetString()! : throw NoText("after") : "";
            return new ParkedAct(site, null, null, after);
        }

        if (one.Value.ValueKind != System.Text.Json.JsonValueKind.Number || !one.Value.TryGetInt32(out var partition))
            throw new InvalidRequestException("partition", $"partition must be an integer from 0 to {DigestPage.Partitions - 1}.");
        return new ParkedAct(site, partition, fields.Key("id"), "");
    }

    private static InvalidRequestException NoText(string name) => new(name, $"{name} is a string.");
}

/// <summary>
/// <c>POST /admin/replication/repair</c>: compares a site with the others now, and repairs differences. Without a partition, it goes
/// through them in turn for a few seconds and returns where to resume.
/// </summary>
internal static class RepairEndpoint
{
    private const int AtOnce = 4;

    /// <summary>No further partition is started after this, so a request ends however much there is to repair.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    public static async Task<IResult> RepairAsync(
        HttpContext context, KnownSites known, ReplicationSites sites, AuditTrail audit, TimeProvider time)
    {
        var (site, partition, from) = await JsonBody.ReadAsync(context.Request, Read);
        var id = known.Read("site", site);
        var (grain, peers) = (sites.At(id), known.All.Where(peer => peer != id).ToArray());
        var target = partition is { } only
            ? string.Create(CultureInfo.InvariantCulture, $"{site}/{only}")
            : string.Create(CultureInfo.InvariantCulture, $"{site} from {from}");
        using var record = audit.Begin(
            AuditTrail.ActorOf(context), "replication.repair", target, null, null, ReplicationJson.Default.RepairResults);
        var (started, next, end) = (time.GetTimestamp(), partition ?? from, partition + 1 ?? DigestPage.Partitions);
        var done = new List<RepairResult>();
        try
        {
            while (next < end && time.GetElapsedTime(started) < Patience)
            {
                var portion = Enumerable.Range(next, Math.Min(AtOnce, end - next)).ToArray();
                done.AddRange(await Task.WhenAll(portion.SelectMany(p => peers.Select(peer => grain.RepairAsync(p, peer)))));
                // Resume with what took too long.
                next = done.Find(d => !d.IsComplete)?.Partition ?? next + portion.Length;
                if (done.Exists(d => !d.IsComplete)) break;
            }
        }
        catch (Exception error)
        {
            // Also record what was repaired before the failure.
            record.Failed(CallOutcome.Unknown, error.Message, new RepairResults(done, next), ReplicationJson.Default.RepairResults);
            throw;
        }

        var results = new RepairResults(done, next < end ? next : null);
        record.Done(results, ReplicationJson.Default.RepairResults);
        return Results.Json(results, ReplicationJson.Default.RepairResults);
    }

    private static (string Site, int? Partition, int From) Read(JsonFields fields)
    {
        const int Last = DigestPage.Partitions - 1;
        return (fields.String("site"), fields.Has("partition") ? (int?)fields.IntegerOrNull("partition", 0, Last) : null,
            fields.Has("from") ? (int?)fields.IntegerOrNull("from", 0, Last) ?? 0 : 0);
    }
}
