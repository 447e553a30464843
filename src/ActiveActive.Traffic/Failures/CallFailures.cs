using System.Diagnostics;
using Orleans.Runtime;
using Orleans.Runtime.Messaging;

namespace ActiveActive.Traffic;

/// <summary>Classifies a failed attempt by its exception and by what the client's connections did meanwhile. Pure.</summary>
/// <remarks>
/// <para><em>Not applied</em> is said only on evidence. There was no connection to the cluster during the attempt: then nothing was sent,
/// whatever the exception. Or a silo, or the client, refused to deliver the message, and no connection closed meanwhile: a client sends
/// again what was under way on a connection that closes, so that the refusal may be of the second copy while the first is being
/// executed.</para>
/// <para>A grain may throw the runtime's exceptions too, its own calls having failed after half of its work. Those have a stack trace from
/// the other side, which a refusal by the runtime, being made and not thrown, has not.</para>
/// <para>A silo that was lost and a time-out are never more than unknown. After the sources of Orleans 10.4: <c>CallbackData</c>,
/// <c>ClientMessageCenter</c>, <c>ClientOutboundConnection</c>, <c>MessageCenter</c>, <c>GatewayInboundConnection</c>.</para>
/// </remarks>
internal static class CallFailures
{
    /// <summary>Classifies a failed attempt.</summary>
    /// <param name="exception">How the attempt ended.</param>
    /// <param name="before">The client's connections when the attempt began.</param>
    /// <param name="after">The client's connections when it had ended.</param>
    /// <param name="isBound">Whether an earlier attempt of the call may have been applied.</param>
    public static CallFailure Classify(
        Exception exception, GatewayConnections.Mark before, GatewayConnections.Mark after, bool isBound = false)
    {
        var mayBeCopy = !before.NoneUntil(after) && !before.NoneClosedUntil(after);
        switch (exception)
        {
            // The application says what it knows of its own outcome, and knows it of the copy it refused: a connection that closed
            // meanwhile may have made the client send another one before it.
            case SiteUnavailableException or OwnerUnreachableException or ArbiterUnreachableException or NotOwnerException:
                if (mayBeCopy) return CallFailure.UnknownToGrain;
                return exception is NotOwnerException ? CallFailure.Redirected : CallFailure.NotApplied;
            // "Not now" is an answer, but only about this attempt: an earlier one may still be under way.
            case ActiveActiveException { Slug: ErrorSlugs.Overloaded or ErrorSlugs.TransactionAborted } when isBound || mayBeCopy:
                return CallFailure.UnknownToGrain;
            case ActiveActiveException:
                return CallFailure.Application;
            case OperationCanceledException:
                return CallFailure.Application;
        }

        if (before.NoneUntil(after)) return CallFailure.NotApplied;
        var kind = Kind(exception);
        if (kind == CallFailure.Application) return kind;
        if (WasThrownElsewhere(exception)) return CallFailure.UnknownToGrain;
        return before.NoneClosedUntil(after) ? kind : CallFailure.Unknown;
    }

    private static CallFailure Kind(Exception exception) => exception switch
    {
        // First: a lost silo is a kind of rejection to the type system, and more than a rejection to us.
        TimeoutException or SiloUnavailableException => CallFailure.Unknown,
        GatewayTooBusyException or LimitExceededException => CallFailure.Overloaded,
        OrleansMessageRejectionException or ConnectionFailedException => CallFailure.NotApplied,
        _ => CallFailure.Application,
    };

    /// <summary>
    /// True when the exception was thrown in another process and came with an answer. Its trace then begins with text that is not of this
    /// process's frames. An exception of the runtime's own making was thrown here first. In doubt true: that claims less.
    /// </summary>
    private static bool WasThrownElsewhere(Exception exception)
    {
        if (exception.StackTrace is not { } trace) return false;
        var here = new StackTrace(exception, fNeedFileInfo: true).ToString();
        return !trace.AsSpan().TrimEnd().SequenceEqual(here.AsSpan().TrimEnd());
    }
}

/// <summary>What kind of failure ended an attempt.</summary>
internal enum CallFailure
{
    /// <summary>The grain answered with an exception: an answer like any other.</summary>
    Application = 0,

    /// <summary>The call never reached a grain.</summary>
    NotApplied = 1,

    /// <summary>The call never reached a grain, because the site has too much to do.</summary>
    Overloaded = 2,

    /// <summary>It may or may not have taken effect.</summary>
    Unknown = 3,

    /// <summary>It may or may not have taken effect, and the grain itself said so: no sign that the way to it is broken.</summary>
    UnknownToGrain = 4,

    /// <summary>The call never reached the state: another site owns it, and the answer says which.</summary>
    Redirected = 5,
}

/// <summary>Why a call got no further attempt.</summary>
internal enum GivenUp
{
    /// <summary>It may have been applied, and a repeat might apply it again.</summary>
    NotRepeatable = 0,

    /// <summary>Every site is at its limit.</summary>
    Shed = 1,

    /// <summary>It has been tried often enough.</summary>
    Attempts = 2,

    /// <summary>No whole attempt fits into the time that is left.</summary>
    Deadline = 3,

    /// <summary>Retries of all calls together have used their share up.</summary>
    Budget = 4,

    /// <summary>Its caller gave it up.</summary>
    Cancelled = 5,
}

/// <summary>
/// Why a call to a cluster failed, for operators. Orleans' own messages name addresses of messages and types of programs.
/// </summary>
internal static class CallWords
{
    /// <summary>What follows a colon.</summary>
    public static string Why(Exception error) => error switch
    {
        ActiveActiveException => error.Message,
        TimeoutException or OperationCanceledException => "no answer came in time",
        Orleans.Serialization.SerializerException or Orleans.Serialization.UnavailableExceptionFallbackException =>
            "a silo failed in a way that only its own log tells",
        Orleans.Runtime.OrleansException => "no silo could take the call, or the connection to it was lost",
        _ => "the call failed; the logs of the silos may say why",
    };
}
