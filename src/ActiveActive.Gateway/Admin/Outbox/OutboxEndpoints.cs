using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Requests;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Outbox;

/// <summary><c>/admin/outbox</c>: the events that wait for their subscribers. Either site answers for all groups.</summary>
internal static class OutboxEndpoints
{
    public static void MapOutbox(this IEndpointRouteBuilder admin)
    {
        admin.MapGet("/outbox", async (string? subscriber, IMultiClusterClient grains, CancellationToken aborted) =>
            Results.Json(await grains.GetGrain<IOutboxGrain>(0).ListAsync(subscriber).WaitAsync(aborted), OutboxJson.Default.OutboxReport));
        admin.MapPost("/outbox/replay", async (HttpContext context, IMultiClusterClient grains, AuditTrail audit) =>
        {
            var subscriber = await JsonBody.ReadAsync(context.Request, fields => Optional(fields, "subscriber"));
            return await ActAsync(
                context, audit, "outbox.replay", subscriber, () => grains.GetGrain<IOutboxGrain>(0).ReplayAsync(subscriber));
        });
        admin.MapPost("/outbox/drop", async (HttpContext context, IMultiClusterClient grains, AuditTrail audit) =>
        {
            var (subscriber, id) =
                await JsonBody.ReadAsync(context.Request, fields => (Optional(fields, "subscriber"), Optional(fields, "id")));
            return await ActAsync(
                context, audit, "outbox.drop", id ?? subscriber, () => grains.GetGrain<IOutboxGrain>(0).DropAsync(subscriber, id));
        });
    }

    private static string? Optional(JsonFields fields, string name) => fields.Has(name) ? fields.String(name) : null;

    private static async Task<IResult> ActAsync(
        HttpContext context, AuditTrail audit, string action, string? target, Func<Task<OutboxReport>> act)
    {
        var json = OutboxJson.Default.OutboxReport;
        using var record = audit.Begin(AuditTrail.ActorOf(context), action, target ?? "all", null, null, json);
        try
        {
            var report = await act();
            if (report.Unreached is [var first, ..]) record.Failed(CallOutcome.Unknown, first, report, json);
            else record.Done(report, json);
            return Results.Json(report, json);
        }
        catch (Exception error)
        {
            record.Failed((error as ActiveActiveException)?.Outcome ?? CallOutcome.Unknown, error.Message);
            throw;
        }
    }
}
