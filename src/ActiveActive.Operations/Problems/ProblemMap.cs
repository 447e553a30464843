using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Orleans.Serialization;

namespace ActiveActive.Operations;

/// <summary>The one place that maps failures to the contract's errors. Pure.</summary>
internal static class ProblemMap
{
    private const int StatusClientClosedRequest = 499;
    private const int DefaultRetryAfterSeconds = 1;

    private static readonly Dictionary<string, (int Status, string Title, CallOutcome Outcome)> Kinds = new(StringComparer.Ordinal)
    {
        [ErrorSlugs.InvalidRequest] = (400, "The request is not valid", CallOutcome.NotApplied),
        [ErrorSlugs.Unauthorized] = (401, "A key is needed", CallOutcome.NotApplied),
        [ErrorSlugs.Forbidden] = (403, "The caller may not do this", CallOutcome.NotApplied),
        [ErrorSlugs.WritesForbidden] = (403, "Such writes are forbidden for now", CallOutcome.NotApplied),
        [ErrorSlugs.NotFound] = (404, "There is no such resource", CallOutcome.NotApplied),
        [ErrorSlugs.MethodNotAllowed] = (405, "The resource does not take this method", CallOutcome.NotApplied),
        [ErrorSlugs.Conflict] = (409, "The current state does not allow it", CallOutcome.NotApplied),
        [ErrorSlugs.Overloaded] = (429, "Too many requests at once", CallOutcome.NotApplied),
        [ErrorSlugs.Internal] = (500, "The gateway or the application failed", CallOutcome.Unknown),
        [ErrorSlugs.NotYetAvailable] = (501, "Not available yet", CallOutcome.NotApplied),
        [ErrorSlugs.NotOwnerReachable] = (503, "The owner cannot be reached", CallOutcome.NotApplied),
        [ErrorSlugs.ArbiterUnreachable] = (503, "Ownership cannot be proven", CallOutcome.NotApplied),
        [ErrorSlugs.SiteUnavailable] = (503, "No site can take the call", CallOutcome.NotApplied),
        [ErrorSlugs.TransactionAborted] = (503, "The transaction was aborted", CallOutcome.NotApplied),
        [ErrorSlugs.OutcomeUnknown] = (504, "The outcome is not known", CallOutcome.Unknown),
    };

    /// <summary>All problem kinds with their status, ordered by status.</summary>
    public static IEnumerable<(string Slug, int Status, string Title)> All => Kinds.Select(k => (k.Key, k.Value.Status, k.Value.Title));

    /// <summary>A problem of a known kind.</summary>
    /// <param name="slug">One of <see cref="ErrorSlugs"/>.</param>
    /// <param name="detail">What happened this time.</param>
    /// <param name="field">For <see cref="ErrorSlugs.InvalidRequest"/>: the offending field.</param>
    public static Problem Of(string slug, string? detail, string? field = null)
    {
        var (status, title, outcome) = Kinds[slug];
        return new Problem
        {
            Type = slug,
            Title = title,
            Status = status,
            Detail = detail,
            Field = field,
            Outcome = Text(outcome),
            RetryAfterSeconds = status is 429 or 503 ? DefaultRetryAfterSeconds : null,
        };
    }

    /// <summary>The problem for a failure.</summary>
    /// <param name="error">The failure.</param>
    /// <param name="isRead">True if the request cannot change anything: an unknown outcome then leaves no doubt about the state.</param>
    public static Problem From(Exception error, bool isRead) => error switch
    {
        InvalidRequestException invalid => Of(ErrorSlugs.InvalidRequest, invalid.Message, invalid.Field),
        OverloadedException overloaded => Of(ErrorSlugs.Overloaded, overloaded.Message) with
        {
            RetryAfterSeconds = Math.Max(1, (int)Math.Ceiling(overloaded.RetryAfter.TotalSeconds)),
        },
        ActiveActiveException known when Kinds.ContainsKey(known.Slug) => FromKnown(known, isRead),
        ActiveActiveException { Outcome: CallOutcome.NotApplied } other => Of(ErrorSlugs.SiteUnavailable, other.Message),
        ActiveActiveException other => Unknown(other.Message, isRead),
        BadHttpRequestException bad => FromBadRequest(bad),
        TimeoutException => Unknown("the call was sent but timed out.", isRead),
        OperationCanceledException => Unknown("the call was cancelled before it was answered.", isRead),
        _ when StorageFailureIn(error) is { } cause => FromStorage(cause, isRead),
        Orleans.Runtime.OrleansException => Unknown("the cluster did not complete the call.", isRead),
        _ => Of(ErrorSlugs.Internal, Remedy(error)),
    };

    /// <summary>Our failure that Orleans has wrapped, as it does with those of a storage provider; null for any other error.</summary>
    public static ActiveActiveException? StorageFailureIn(Exception error) =>
        error.GetType() == typeof(Orleans.Runtime.OrleansException) ? error.InnerException as ActiveActiveException : null;

    /// <summary>
    /// The problem of a request whose other calls may have been applied. A 429 or 503 becomes a 504, because callers and proxies repeat
    /// those without reading the body.
    /// </summary>
    public static Problem AfterWrites(Problem problem)
    {
        if (problem.Outcome != Text(CallOutcome.NotApplied)) return problem;
        var detail = $"{problem.Detail} That concerns one step only: other calls of this request may have been applied.".TrimStart();
        return problem.Status is 429 or 503
            ? Of(ErrorSlugs.OutcomeUnknown, detail) : problem with { Detail = detail, Outcome = Text(CallOutcome.Unknown) };
    }

    /// <summary>
    /// Advice for a failure that the contract does not know. Its own message goes only to the log: it may contain anything.
    /// </summary>
    private static string Remedy(Exception error) => error switch
    {
        _ when IsUnreadable(error) =>
            "Stored data cannot be read: it is damaged, or was written by a newer version. See the silos' logs; 'activeactive verify' "
            + "shows whether the other site has an intact copy.",
        // A silo responds with the last one if it does not know the method or an argument's type.
        SerializerException or UnavailableExceptionFallbackException or TypeLoadException =>
            "The gateway and the silos run different versions that are incompatible. See the gateway's log for details, and update "
            + "them to the same version.",
        IOException or UnauthorizedAccessException =>
            "The gateway cannot read or write one of its files; its log says which. Free up disk space, or fix the file's permissions.",
        _ => "An unexpected error occurred. See the gateway's log at the time of this response.",
    };

    /// <summary>The type of a silo's exception may not be known here; its name is.</summary>
    private static bool IsUnreadable(Exception error) =>
        error is FormatException
        || (error is UnavailableExceptionFallbackException unknown
            && unknown.ExceptionType?.Contains(nameof(FormatException), StringComparison.Ordinal) == true);

    /// <summary>The problem behind a bare status that the framework set; false for a status that is no error.</summary>
    public static bool TryFromStatus(int status, [NotNullWhen(true)] out Problem? problem)
    {
        problem = status switch
        {
            401 => Of(ErrorSlugs.Unauthorized, "Present a valid token as 'Authorization: Bearer TOKEN'."),
            403 => Of(ErrorSlugs.Forbidden, null),
            404 => Of(ErrorSlugs.NotFound, "This address is not part of the contract; see /openapi/v1.json."),
            405 => Of(ErrorSlugs.MethodNotAllowed, "The Allow header lists the supported methods."),
            415 => Of(ErrorSlugs.InvalidRequest, "The body must be sent as application/json in UTF-8.", "Content-Type"),
            StatusClientClosedRequest => null,
            >= 400 and < 500 => Of(ErrorSlugs.InvalidRequest, $"The request was refused with status {status}.", "request"),
            >= 500 => Of(ErrorSlugs.Internal, null),
            _ => null,
        };
        return problem is not null;
    }

    /// <summary>Name of an outcome in problem documents.</summary>
    public static string Text(CallOutcome outcome) => outcome switch
    {
        CallOutcome.NotApplied => "not-applied",
        CallOutcome.Applied => "applied",
        _ => "unknown",
    };

    private static Problem FromKnown(ActiveActiveException known, bool isRead) => known.Slug switch
    {
        ErrorSlugs.OutcomeUnknown => Unknown(known.Message, isRead),
        // A bug's message may contain anything; it belongs in the log.
        ErrorSlugs.Internal => Of(ErrorSlugs.Internal, null) with { Outcome = Text(known.Outcome) },
        _ => Of(known.Slug, known.Message) with { Outcome = Text(known.Outcome) },
    };

    /// <summary>Even after a refused write the grain has the change in memory, and its next write may store it.</summary>
    private static Problem FromStorage(ActiveActiveException cause, bool isRead)
    {
        var reason = cause.Slug == ErrorSlugs.Internal ? "its state cannot be read or stored; see the silos' logs." : cause.Message;
        var detail = $"a grain's storage failed: {reason}";
        return isRead ? Unknown(detail, isRead)
            : Of(ErrorSlugs.OutcomeUnknown, $"{detail} That concerns one step only: the call may have been applied.");
    }

    private static Problem Unknown(string detail, bool isRead) => isRead
        ? Of(ErrorSlugs.SiteUnavailable, $"{detail} It was a read and changed nothing.")
        : Of(ErrorSlugs.OutcomeUnknown, $"{detail} It may have been applied.");

    private static Problem FromBadRequest(BadHttpRequestException bad) => bad.StatusCode switch
    {
        StatusCodes.Status413PayloadTooLarge => Of(ErrorSlugs.InvalidRequest, "The body exceeds the gateway's size limit.", "body"),
        StatusCodes.Status408RequestTimeout => Of(ErrorSlugs.InvalidRequest, "The body arrived too slowly.", "body"),
        _ => Of(ErrorSlugs.InvalidRequest, bad.Message, "request"),
    };
}

/// <summary>Body of every error answer: a problem document (RFC 9457).</summary>
/// <remarks><see cref="Type"/> is a relative reference equal to the slug. RFC 9457 allows one, and a caller can compare it with the plain
/// slug; an absolute address would name a host that has nothing to say about the error.</remarks>
internal sealed record Problem
{
    /// <summary>Media type of a problem document.</summary>
    public const string MediaType = "application/problem+json";

    /// <summary>One of <see cref="ErrorSlugs"/>: stable, for programs.</summary>
    public required string Type { get; init; }

    /// <summary>The kind of problem in words; the same for every problem of a type.</summary>
    public required string Title { get; init; }

    /// <summary>HTTP status of the answer.</summary>
    public required int Status { get; init; }

    /// <summary>What happened this time, for people.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detail { get; init; }

    /// <summary>For <c>invalid-request</c>: the offending member of the body, path parameter, query parameter or header.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Field { get; init; }

    /// <summary>The call's outcome: <c>not-applied</c>, <c>unknown</c> or <c>applied</c>.</summary>
    public required string Outcome { get; init; }

    /// <summary>Seconds to wait before trying again; sent as <c>Retry-After</c>.</summary>
    [JsonIgnore]
    public int? RetryAfterSeconds { get; init; }

    /// <summary>Whether the gateway turned the request away at a limit of its own.</summary>
    [JsonIgnore]
    public bool IsOfGatewayLimit { get; init; }
}

/// <summary>Sends problem documents.</summary>
internal static class ProblemResponses
{
    /// <summary>Writes the problem as the response, keeping existing headers. It stays among the request's features.</summary>
    public static Task WriteAsync(this Problem problem, HttpContext context)
    {
        var response = context.Response;
        context.Features.Set(problem);
        response.StatusCode = problem.Status;
        response.Headers.CacheControl = "no-store";
        if (problem.RetryAfterSeconds is { } seconds) response.Headers.RetryAfter = seconds.ToString(CultureInfo.InvariantCulture);
        return response.WriteAsJsonAsync(problem, ProblemJson.Default.Problem, Problem.MediaType, context.RequestAborted);
    }

    /// <summary>The problem as the result of an endpoint.</summary>
    public static IResult ToResult(this Problem problem) => new ProblemResult(problem);

    private sealed class ProblemResult(Problem problem) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext) => problem.WriteAsync(httpContext);
    }
}

/// <summary>Serializer contract of <see cref="Problem"/>.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Problem))]
internal sealed partial class ProblemJson : JsonSerializerContext;
