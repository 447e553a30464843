using ActiveActive;

namespace Ported;

/// <summary>What a call of a grain failed with, as its caller in this silo saw it.</summary>
/// <param name="Type">Type of the exception, without its namespace.</param>
/// <param name="Outcome">What is known of the effect, in the words of the gateways; null when the exception does not say.</param>
/// <param name="Message">Its message.</param>
internal sealed record Failure(string Type, string? Outcome, string Message)
{
    public static Failure Of(Exception error) => new(
        error.GetType().Name, (error as ActiveActiveException)?.Outcome switch
        {
            CallOutcome.NotApplied => "not-applied",
            CallOutcome.Applied => "applied",
            CallOutcome.Unknown => "unknown",
            _ => null,
        },
        error.Message);
}

internal static class FailureRoutes
{
    /// <summary>
    /// Returns a call's exception as a <see cref="Failure"/>, so that a test sees what the application would: status 409 if the state
    /// refused it, otherwise 500. Every response names the site.
    /// </summary>
    public static RouteGroupBuilder TellFailures(this RouteGroupBuilder routes) => routes.AddEndpointFilter(async (call, next) =>
    {
        var site = call.HttpContext.RequestServices.GetRequiredService<ISiteIdentity>().Site;
        call.HttpContext.Response.Headers["Site"] = site.Value;
        try
        {
            return await next(call);
        }
        catch (Exception error) when (!call.HttpContext.RequestAborted.IsCancellationRequested)
        {
            return Results.Json(
                Failure.Of(error),
                statusCode: error is ConflictException or NotExpectedException
                    ? StatusCodes.Status409Conflict : StatusCodes.Status500InternalServerError);
        }
    });
}
