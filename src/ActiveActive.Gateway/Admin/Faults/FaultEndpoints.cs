using System.Globalization;
using System.Text.Json;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Gateway.Admin.Access;
using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Gateway.Requests;
using ActiveActive.Operations;
using ActiveActive.World;

namespace ActiveActive.Gateway.Admin.Faults;

/// <summary><c>/admin/faults</c> and <c>/admin/processes</c>: passed on to the local world, which carries them out; audited here.</summary>
internal static class FaultEndpoints
{
    public static void MapFaults(this IEndpointRouteBuilder admin, ControlClient? control)
    {
        admin.MapPost("/processes/{name}/start", (string name, HttpContext context, AuditTrail audit) =>
            StartProcessAsync(name, context, control, audit))
            .WithMetadata(new NeedsRole(OperatorRole.Operate));
        if (control is null)
        {
            admin.Map("/faults/{**rest}", () => ProblemMap.Of(ErrorSlugs.NotYetAvailable,
                "Only a local world injects faults, and this gateway has none: World:ControlUrl is not set.").ToResult());
            return;
        }

        admin.MapGet(
            "/faults", async (CancellationToken aborted) => Pass(await control.SendAsync(HttpMethod.Get, "faults", null, aborted)));
        admin.MapPost("/faults", (HttpContext context, AuditTrail audit) => StartAsync(context, control, audit));
        admin.MapDelete("/faults/{id}", (string id, HttpContext context, AuditTrail audit) => EndAsync(id, context, control, audit));
    }

    private static async Task<IResult> StartAsync(HttpContext context, ControlClient control, AuditTrail audit)
    {
        var fault = await JsonBody.ReadAsync(context.Request, Read);
        using var act = audit.Begin(AuditTrail.ActorOf(context), "fault.start", fault.Target, null, null, WorldJson.Default.FaultStatus);
        var answer = await CarryOutAsync(act, control, HttpMethod.Post, "faults", fault);
        if (answer.IsSuccess && ReadStatus(answer) is { } status)
            context.Response.Headers.Location = $"/admin/faults/{PathKeys.Escape(status.Id)}";
        return Pass(answer);
    }

    private static async Task<IResult> EndAsync(string id, HttpContext context, ControlClient control, AuditTrail audit)
    {
        var key = PathKeys.Read(nameof(id), id);
        using var act = audit.Begin(AuditTrail.ActorOf(context), "fault.end", key, null, null, WorldJson.Default.FaultStatus);
        return Pass(await CarryOutAsync(act, control, HttpMethod.Delete, $"faults/{PathKeys.Escape(key)}"));
    }

    private static async Task<IResult> StartProcessAsync(string name, HttpContext context, ControlClient? control, AuditTrail audit)
    {
        if (control is null)
            return ProblemMap.Of(
                ErrorSlugs.NotYetAvailable, "Only a local world can start a process this way: use your own supervisor.").ToResult();
        var key = PathKeys.Read(nameof(name), name);
        using var act = audit.Begin(AuditTrail.ActorOf(context), "process.start", key, null, null, WorldJson.Default.FaultStatus);
        return Pass(await CarryOutAsync(act, control, HttpMethod.Post, $"processes/{PathKeys.Escape(key)}/start"));
    }

    /// <summary>
    /// Sends a command whose intent is recorded, and records its outcome. Once sent, a command runs to completion even if its caller
    /// disconnects.
    /// </summary>
    private static async Task<ControlAnswer> CarryOutAsync(
        AuditAct act, ControlClient control, HttpMethod method, string path, FaultRequest? fault = null)
    {
        try
        {
            var answer = await control.SendAsync(method, path, fault, CancellationToken.None);
            if (answer.IsSuccess) act.Done(ReadStatus(answer), WorldJson.Default.FaultStatus);
            else act.Failed(
                (int)answer.Status is >= 400 and < 500 ? CallOutcome.NotApplied : CallOutcome.Unknown,
                string.Create(CultureInfo.InvariantCulture, $"the local world answered {(int)answer.Status}"));
            return answer;
        }
        catch (ActiveActiveException error)
        {
            act.Failed(error.Outcome, error.Message);
            throw;
        }
    }

    private static FaultRequest Read(JsonFields fields) => new()
    {
        Kind = fields.Key("kind"),
        Target = fields.Key("target"),
        DurationSeconds = fields.OptionalNumber("durationSeconds", 0.1, 600),
        DelayMilliseconds = fields.OptionalNumber("delayMilliseconds", 0, 10_000),
    };

    private static FaultStatus? ReadStatus(ControlAnswer answer)
    {
        try
        {
            return answer.Body.Length == 0 ? null : JsonSerializer.Deserialize(answer.Body, WorldJson.Default.FaultStatus);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>
    /// Successes and problem documents pass through unchanged; any other response is reported only as a failure of the control endpoint.
    /// </summary>
    private static IResult Pass(ControlAnswer answer)
    {
        if (answer.IsSuccess && answer.Body.Length == 0) return Results.StatusCode((int)answer.Status);
        if (answer.IsSuccess || answer.MediaType == Problem.MediaType) return new PassedAnswer(answer);
        return answer.Status == System.Net.HttpStatusCode.Unauthorized
            ? ProblemMap.Of(ErrorSlugs.SiteUnavailable, "the control endpoint rejects the key in World:ControlKeyFile.").ToResult()
            : ProblemMap.Of(ErrorSlugs.OutcomeUnknown,
                string.Create(CultureInfo.InvariantCulture, $"the control endpoint answered {(int)answer.Status}.")).ToResult();
    }

    private sealed class PassedAnswer(ControlAnswer answer) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext)
        {
            httpContext.Response.StatusCode = (int)answer.Status;
            httpContext.Response.ContentType = answer.MediaType;
            httpContext.Response.ContentLength = answer.Body.Length;
            return httpContext.Response.Body.WriteAsync(answer.Body, httpContext.RequestAborted).AsTask();
        }
    }
}
