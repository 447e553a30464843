using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Requests;

namespace ActiveActive.Gateway.Admin.Conflicts;

/// <summary><c>/admin/conflicts</c>: what merges discarded or combined, and replay of discarded values.</summary>
internal static class ConflictEndpoints
{
    public static void MapConflicts(this IEndpointRouteBuilder admin)
    {
        admin.MapGet("/conflicts", ListAsync);
        admin.MapPost("/conflicts/replay", ReplayAsync);
    }

    private static async Task<IResult> ListAsync(
        string? grain, string? type, string? since, string? until, string? after, string? most, ConflictSites sites,
        CancellationToken aborted)
    {
        var query = new ConflictQuery(grain ?? "", type ?? "", Moment("since", since), Moment("until", until), after ?? "", Number(most));
        return Results.Json(await sites.ListAsync(query, aborted), ConflictJson.Default.ConflictListing);
    }

    private static async Task<IResult> ReplayAsync(HttpContext context, ConflictSites sites, AuditTrail audit)
    {
        var (grain, state, id) = await JsonBody.ReadAsync(
            context.Request, fields => (fields.String("grain"), fields.String("state"), fields.String("id")));
        using var record = audit.Begin(
            AuditTrail.ActorOf(context), "conflict.replay", $"{grain}/{state}/{id}", null, null, ConflictJson.Default.ConflictReplayed);
        ConflictReplayed replayed;
        try
        {
            replayed = await sites.ReplayAsync(grain, state, id, context.RequestAborted);
        }
        catch (ActiveActiveException error)
        {
            record.Failed(error.Outcome, error.Message);
            throw;
        }

        if (replayed.Fate is ConflictReplayFate.Replayed or ConflictReplayFate.AlreadyShown)
            record.Done(replayed, ConflictJson.Default.ConflictReplayed);
        else record.Failed(
            CallOutcome.NotApplied,
            replayed.Fate == ConflictReplayFate.NotFound ? "no such conflict is recorded" : "there is nothing to replay");
        return Results.Json(replayed, ConflictJson.Default.ConflictReplayed);
    }

    private static DateTimeOffset? Moment(string name, string? text) => string.IsNullOrEmpty(text) ? null : QueryValues.Time(name, text);

    private static int Number(string? text) =>
        string.IsNullOrEmpty(text) ? ConflictPage.MaxConflicts : QueryValues.Integer("most", text, 1, ConflictPage.MaxConflicts);
}
