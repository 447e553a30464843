using System.Globalization;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;

namespace ActiveActive.Gateway.Admin.Replication;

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
        if (!SiteId.TryParse(site, out var id) || !known.Contains(id))
            throw new InvalidRequestException("site", $"site is one of {known}.");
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
