using System.Diagnostics;
using Orleans.Runtime;
using Orleans.Runtime.Messaging;

namespace ActiveActive.Traffic;

/// <summary>Classifies a failed attempt by its exception and by what the client's connections did meanwhile. Pure.</summary>
/// <remarks>
/// <para><em>Not applied</em> requires evidence. Either there was no connection to the cluster during the attempt, so nothing was sent,
/// whatever the exception. Or a silo or the client rejected the message and no connection closed meanwhile: the client resends a closed
/// connection's in-flight calls, so the rejection could be of the second copy while the first is executing.</para>
/// <para>A grain can also throw the runtime's exceptions, if its own calls fail halfway through its work. These have a remote stack trace;
/// a runtime rejection has none, because it is created but not thrown.</para>
/// <para>A lost silo and a timeout are always unknown. Based on the sources of Orleans 10.4: <c>CallbackData</c>,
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
        var mayBeCopy = !before.NoneTornUntil(after);
        switch (exception)
        {
            // The application reports the outcome only of the copy it rejected: if a write was torn meanwhile, the client may have sent
            // another copy before that one. A connection that merely closed is no reason for doubt: every stopping silo closes one (S12).
            case SiteUnavailableException or OwnerUnreachableException or ArbiterUnreachableException or NotOwnerException:
                if (mayBeCopy) return CallFailure.UnknownToGrain;
                return exception is NotOwnerException ? CallFailure.Redirected : CallFailure.NotApplied;
            // "Not now" is an answer, but only about this attempt: an earlier one may still be in flight.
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
        // Must come first: a lost silo's exception is a subtype of rejection, but means more than a rejection to us.
        TimeoutException or SiloUnavailableException => CallFailure.Unknown,
        GatewayTooBusyException or LimitExceededException => CallFailure.Overloaded,
        OrleansMessageRejectionException or ConnectionFailedException => CallFailure.NotApplied,
        _ => CallFailure.Application,
    };

    /// <summary>
    /// True if the exception was thrown in another process and arrived in a response: its trace then starts with text that is not from this
    /// process's frames. The runtime's own exceptions are first thrown here. True when in doubt, as that claims less.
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
    /// <summary>The grain threw an exception: a response like any other.</summary>
    Application = 0,

    /// <summary>The call never reached a grain.</summary>
    NotApplied = 1,

    /// <summary>The call never reached a grain, because the site is overloaded.</summary>
    Overloaded = 2,

    /// <summary>It may or may not have taken effect.</summary>
    Unknown = 3,

    /// <summary>The grain itself reported an unknown outcome, so this is no sign of a broken path to it.</summary>
    UnknownToGrain = 4,

    /// <summary>The call never reached the state: another site owns it, and the answer says which.</summary>
    Redirected = 5,
}

/// <summary>Why a call got no further attempt.</summary>
internal enum GivenUp
{
    /// <summary>It may have been applied, and a retry might apply it twice.</summary>
    NotRepeatable = 0,

    /// <summary>Every site is at its limit.</summary>
    Shed = 1,

    /// <summary>It has used all its attempts.</summary>
    Attempts = 2,

    /// <summary>Too little time is left for a full attempt.</summary>
    Deadline = 3,

    /// <summary>The retry budget shared by all calls is spent.</summary>
    Budget = 4,

    /// <summary>Its caller cancelled it.</summary>
    Cancelled = 5,
}

/// <summary>Why a call to a cluster failed, for operators. Orleans' own messages contain message addresses and program types.</summary>
internal static class CallWords
{
    /// <summary>Text to follow a colon.</summary>
    public static string Why(Exception error) => error switch
    {
        ActiveActiveException => error.Message,
        TimeoutException or OperationCanceledException => "no answer came in time",
        Orleans.Serialization.SerializerException or Orleans.Serialization.UnavailableExceptionFallbackException =>
            "a silo failed; see its log",
        Orleans.Runtime.OrleansException => "no silo could take the call, or the connection to it was lost",
        _ => "the call failed; the logs of the silos may say why",
    };
}
