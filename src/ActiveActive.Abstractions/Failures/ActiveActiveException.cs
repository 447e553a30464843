namespace ActiveActive;

/// <summary>
/// Base class of the failures that callers of an active-active application should handle. <see cref="Outcome"/> tells the caller what it
/// may do next; <see cref="Slug"/> identifies the error in the HTTP contract.
/// </summary>
[GenerateSerializer, Alias("aa.ActiveActiveException")]
public class ActiveActiveException : Exception
{
    /// <summary>Creates a failure.</summary>
    /// <param name="slug">Stable, machine-readable kind: lower case words joined by hyphens.</param>
    /// <param name="outcome">What is known about the effect. Use <see cref="CallOutcome.NotApplied"/> only when certain.</param>
    /// <param name="message">What happened, and the remedy.</param>
    /// <param name="inner">The cause, if there is one.</param>
    public ActiveActiveException(string slug, CallOutcome outcome, string message, Exception? inner = null) : base(message, inner)
    {
        Slug = slug;
        Outcome = outcome;
    }

    /// <summary>Stable, machine-readable kind of the failure, e.g. <c>site-unavailable</c>.</summary>
    [Id(0)]
    public string Slug { get; }

    /// <summary>What is known about the effect of the failed call.</summary>
    [Id(1)]
    public CallOutcome Outcome { get; private set; }

    /// <summary>The grain whose call was refused before it began, and should wait for an owner; otherwise none.</summary>
    [Id(2)]
    internal GrainId Awaited { get; private set; }

    /// <summary>A copy with <see cref="Awaited"/>.</summary>
    internal ActiveActiveException Awaiting(GrainId grain)
    {
        var copy = (ActiveActiveException)MemberwiseClone();
        copy.Awaited = grain;
        return copy;
    }

    /// <summary>The same failure with another outcome. A copy, because several callers may have been given this one.</summary>
    internal ActiveActiveException WithOutcome(CallOutcome outcome)
    {
        var copy = (ActiveActiveException)MemberwiseClone();
        copy.Outcome = outcome;
        return copy;
    }
}

/// <summary>What a caller may conclude about the effect of a call that did not return a result.</summary>
public enum CallOutcome
{
    /// <summary>The call may or may not have taken effect, or may still do so. Retry only with the same operation id.</summary>
    Unknown = 0,

    /// <summary>The call has not taken effect and never will. Safe to retry anywhere.</summary>
    NotApplied = 1,

    /// <summary>The call took effect; only its answer was lost.</summary>
    Applied = 2,
}

/// <summary>
/// The request is well-formed but the state does not allow it (not enough stock, an id reused for something else). Nothing changed.
/// </summary>
[GenerateSerializer, Alias("aa.Conflict")]
public sealed class ConflictException(string message)
    : ActiveActiveException(ErrorSlugs.Conflict, CallOutcome.NotApplied, message);

/// <summary>A value is outside its legal range. Nothing changed.</summary>
/// <param name="field">Name of the offending field as the caller knows it.</param>
/// <param name="message">What is wrong with it and what is legal.</param>
[GenerateSerializer, Alias("aa.InvalidRequest")]
public sealed class InvalidRequestException(string field, string message)
    : ActiveActiveException(ErrorSlugs.InvalidRequest, CallOutcome.NotApplied, message)
{
    /// <summary>Name of the offending field as the caller knows it.</summary>
    [Id(0)]
    public string Field { get; } = field;
}

/// <summary>The target of the call does not exist. Nothing changed.</summary>
[GenerateSerializer, Alias("aa.NotFound")]
public sealed class NotFoundException(string message)
    : ActiveActiveException(ErrorSlugs.NotFound, CallOutcome.NotApplied, message);

/// <summary>The call was sent but not answered: it may have been applied, or may still be. Retry with the same operation id.</summary>
[GenerateSerializer, Alias("aa.OutcomeUnknown")]
public sealed class OutcomeUnknownException(string message, Exception? inner = null)
    : ActiveActiveException(ErrorSlugs.OutcomeUnknown, CallOutcome.Unknown, message, inner);

/// <summary>The call was shed before any work was done for it.</summary>
[GenerateSerializer, Alias("aa.Overloaded")]
public sealed class OverloadedException(string message, TimeSpan retryAfter)
    : ActiveActiveException(ErrorSlugs.Overloaded, CallOutcome.NotApplied, message)
{
    /// <summary>How long the caller should wait before it tries again.</summary>
    [Id(0)]
    public TimeSpan RetryAfter { get; } = retryAfter;
}

/// <summary>No site could take the call, and it is known not to have been applied anywhere. Safe to retry.</summary>
[GenerateSerializer, Alias("aa.SiteUnavailable")]
public sealed class SiteUnavailableException(string message, Exception? inner = null)
    : ActiveActiveException(ErrorSlugs.SiteUnavailable, CallOutcome.NotApplied, message, inner);

/// <summary>A traffic policy rule currently forbids such writes. Nothing changed; reads still work.</summary>
/// <param name="rule">Name of the rule.</param>
[GenerateSerializer, Alias("aa.WritesForbidden")]
public sealed class WritesForbiddenException(string rule)
    : ActiveActiveException(
        ErrorSlugs.WritesForbidden, CallOutcome.NotApplied, $"the rule '{rule}' of the traffic policy forbids this write.")
{
    /// <summary>Name of the rule.</summary>
    [Id(0)]
    public string Rule { get; } = rule;
}

/// <summary>The stable kinds of failure, as they appear in <c>type</c> of a problem document. Never renamed.</summary>
public static class ErrorSlugs
{
    /// <summary>400: malformed or out of range; the body names the field.</summary>
    public const string InvalidRequest = "invalid-request";

    /// <summary>401: no key, or a wrong one.</summary>
    public const string Unauthorized = "unauthorized";

    /// <summary>403: the caller is known, and lacks the scope or the role; not applied.</summary>
    public const string Forbidden = "forbidden";

    /// <summary>403: a rule of the traffic policy forbids such writes for now; not applied.</summary>
    public const string WritesForbidden = "writes-forbidden";

    /// <summary>404: no such resource.</summary>
    public const string NotFound = "not-found";

    /// <summary>405: the path exists and does not take this method; <c>Allow</c> lists those it takes.</summary>
    public const string MethodNotAllowed = "method-not-allowed";

    /// <summary>409: the state does not allow it.</summary>
    public const string Conflict = "conflict";

    /// <summary>429: shed; <c>Retry-After</c> says when to retry.</summary>
    public const string Overloaded = "overloaded";

    /// <summary>501: part of the contract, not built yet.</summary>
    public const string NotYetAvailable = "not-yet-available";

    /// <summary>503: the owner of strong state cannot be reached; not applied.</summary>
    public const string NotOwnerReachable = "not-owner-reachable";

    /// <summary>503: ownership cannot be proven without the arbiter; not applied.</summary>
    public const string ArbiterUnreachable = "arbiter-unreachable";

    /// <summary>503: no site can take the call; not applied.</summary>
    public const string SiteUnavailable = "site-unavailable";

    /// <summary>503: a transaction was aborted, and may commit on retry; not applied.</summary>
    public const string TransactionAborted = "transaction-aborted";

    /// <summary>504: may or may not have been applied.</summary>
    public const string OutcomeUnknown = "outcome-unknown";

    /// <summary>500: a bug; the outcome is unknown.</summary>
    public const string Internal = "internal-error";
}
