using System.Text.Json;
using ActiveActive.Drills.Reports;
using ActiveActive.Gateway.Admin.Access;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Operations;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary><c>/admin/drills</c>.</summary>
internal static class DrillEndpoints
{
    private const int LongestFailure = 1000;

    /// <summary>A report page may only render itself.</summary>
    private const string PagePolicy = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'";

    public static void MapDrills(this IEndpointRouteBuilder admin)
    {
        admin.MapGet("/drills", async (DrillDesk desk, CancellationToken aborted) =>
            Results.Json(await desk.ListAsync(aborted), DrillJson.Default.DrillListing));
        admin.MapPost("/drills", BeginAsync);
        admin.MapPost("/drills/check", CheckAsync).WithMetadata(new NeedsRole(OperatorRole.Look));
        // Whoever may abort a drill may end its faults.
        admin.MapPost("/drills/faults", AnswerAsync).WithMetadata(new NeedsRole(OperatorRole.Operate));
        admin.MapDelete("/drills", async (bool? putBack, HttpContext context, DrillDesk desk) => Results.Json(
            await desk.AbortAsync(AuditTrail.ActorOf(context), mayGiveUp: putBack != true, context.RequestAborted),
            DrillJson.Default.DrillRun));
        admin.MapGet("/drills/{id}", ReportAsync);
    }

    private static async Task<IResult> BeginAsync(HttpContext context, DrillDesk desk, DrillLibrary library, KnownSites sites)
    {
        var asked = await JsonBody.ReadAsync(context.Request, fields => Read(fields, library, sites));
        return Results.Json(
            await desk.BeginAsync(asked, AuditTrail.ActorOf(context), context.RequestAborted), DrillJson.Default.DrillRun,
            statusCode: StatusCodes.Status202Accepted);
    }

    private static async Task<IResult> CheckAsync(HttpContext context, DrillDesk desk, DrillLibrary library, KnownSites sites)
    {
        var asked = await JsonBody.ReadAsync(context.Request, fields => Read(fields, library, sites));
        return Results.Json(await desk.PreviewAsync(asked, context.RequestAborted), DrillJson.Default.DrillPreview);
    }

    private static async Task<IResult> AnswerAsync(HttpContext context, DrillDesk desk)
    {
        var answer = await JsonBody.ReadAsync(context.Request, fields => new FaultAnswer(
            fields.Key("ask"), fields.Key("client"), Flag(fields, "done"),
            fields.Has("failure") ? string.Concat(fields.String("failure").Take(LongestFailure)) : null));
        return Results.Json(
            await desk.AnswerAsync(answer, AuditTrail.ActorOf(context), context.RequestAborted), DrillJson.Default.FaultAsk);
    }

    private static DrillRequest Read(JsonFields fields, DrillLibrary library, KnownSites sites)
    {
        var drill = fields.Any("drill") switch
        {
            { ValueKind: JsonValueKind.String } name => library.Find(name.GetString()!),
            { ValueKind: JsonValueKind.Object } own => library.Admit(own),
            _ => throw new InvalidRequestException("drill", "drill must be a drill's name or its definition."),
        };
        SiteId? site = fields.Has("site") ? sites.Read("site", fields.String("site")) : null;
        return new DrillRequest(drill, site, Flag(fields, "practice"), Flag(fields, "force"))
        {
            HasClientFaults = Flag(fields, "clientFaults"),
        };
    }

    private static bool Flag(JsonFields fields, string name) => fields.Any(name) is { } value && value.ValueKind switch
    {
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        _ => throw new InvalidRequestException(name, $"{name} must be true or false."),
    };

    private static async Task<IResult> ReportAsync(string id, string? @as, HttpContext context, DrillDesk desk)
    {
        var report = await desk.ReportAsync(PathKeys.Read(nameof(id), id), context.RequestAborted);
        switch (@as)
        {
            case null or "json":
                return Results.Json(report, DrillJson.Default.DrillReport);
            case "junit":
                return Results.Text(JUnitReport.Write(report), "application/xml", System.Text.Encoding.UTF8);
            case "html":
                context.Response.Headers.ContentSecurityPolicy = PagePolicy;
                return Results.Text(HtmlReport.Write(report), "text/html", System.Text.Encoding.UTF8);
            default:
                throw new InvalidRequestException("as", "as is json, html or junit.");
        }
    }
}
