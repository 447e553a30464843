using System.Globalization;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Routing;

namespace ActiveActive.Gateway.Admin.Ownership;

/// <summary><c>/admin/ownership/compare</c> and <c>repair</c>: the copies of one group of strong state, a step at a time.</summary>
internal static class CopiesEndpoints
{
    public static void MapCopies(this IEndpointRouteBuilder admin)
    {
        admin.MapGet("/ownership/compare", async (HttpContext context, OwnershipSites sites) =>
            Results.Json(await (await PrepareAsync(context, sites, repairs: false, keep: default))(), CopiesJson.Default.ComparedStep));
        admin.MapPost("/ownership/repair", RepairAsync);
    }

    private static async Task<IResult> RepairAsync(HttpContext context, KnownSites known, OwnershipSites sites, AuditTrail audit)
    {
        var keep = (string?)context.Request.Query["keep"] is { } site ? known.Read("keep", site) : default;
        var repair = await PrepareAsync(context, sites, repairs: true, keep);
        var target =
            string.Create(CultureInfo.InvariantCulture, $"group {NumberIn(context, "group")}{(keep.IsNone ? "" : $", keeping {keep}")}");
        using var record =
            audit.Begin(AuditTrail.ActorOf(context), "ownership.repair", target, null, null, CopiesJson.Default.ComparedStep);
        try
        {
            var step = await repair();
            record.Done(new ComparedStep { UpTo = step.UpTo, Repaired = step.Repaired, Differing = step.Differing },
                CopiesJson.Default.ComparedStep);
            return Results.Json(step, CopiesJson.Default.ComparedStep);
        }
        catch (Exception error)
        {
            record.Failed(CallOutcome.Unknown, error.Message);
            throw;
        }
    }

    private static Task<Func<Task<ComparedStep>>> PrepareAsync(HttpContext context, OwnershipSites sites, bool repairs, SiteId keep) =>
        PrepareAsync(sites, NumberIn(context, "group"), NumberIn(context, "after"), repairs, keep, context.RequestAborted);

    /// <summary>Finds a group's holder, and returns the call that takes a step there.</summary>
    public static async Task<Func<Task<ComparedStep>>> PrepareAsync(
        OwnershipSites sites, long group, long after, bool repairs, SiteId keep, CancellationToken stop)
    {
        var (records, _) = await sites.RecordsAsync(stop);
        if (records.Count == 0)
            return (await sites.SnapshotsAsync(stop)).Any(told => told.Groups.Count == 0 && told.Age < TimeSpan.MaxValue)
                ? () => Task.FromResult(new ComparedStep { Skipped = "the arbiter has no groups: 'activeactive create' makes them" })
                : throw new OwnerUnreachableException("no silo that answers has heard from the arbiter.");
        var record = records.FirstOrDefault(one => one.Group.Value == group)
            ?? throw new InvalidRequestException("group", $"no silo that answers knows group {group}.");
        return !record.IsOwnerLive ? throw new OwnerUnreachableException($"nobody owns group {group} now.")
            : () => sites.AtHolderAsync<IGroupCopiesGrain, ComparedStep>(record, holder => holder.CompareAsync(after, repairs, keep));
    }

    private static long NumberIn(HttpContext context, string name) =>
        long.TryParse((string?)context.Request.Query[name] ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number : throw new InvalidRequestException(name, $"{name} must be a whole number from 0.");
}
