namespace ActiveActive.SiteLink;

/// <summary>
/// A call or stream over the site link failed. <see cref="ActiveActiveException.Outcome"/> says what the caller may do next.
/// </summary>
[GenerateSerializer, Alias("aa.SiteLink")]
public sealed class SiteLinkException : ActiveActiveException
{
    /// <summary>Creates a failure of the link itself.</summary>
    /// <param name="error">What failed.</param>
    /// <param name="outcome">What is known about the effect.</param>
    /// <param name="peer">The other site.</param>
    /// <param name="message">What happened, and the remedy.</param>
    /// <param name="inner">The cause, if there is one.</param>
    public SiteLinkException(SiteLinkError error, CallOutcome outcome, SiteId peer, string message, Exception? inner = null)
        : this(error, SlugOf(error, outcome), outcome, peer, message, inner)
    {
    }

    /// <summary>Creates a failure with the slug of the handler's exception.</summary>
    internal SiteLinkException(SiteLinkError error, string slug, CallOutcome outcome, SiteId peer, string message, Exception? inner = null)
        : base(slug, outcome, message, inner)
    {
        Error = error;
        Peer = peer;
    }

    /// <summary>What failed.</summary>
    [Id(0)]
    public SiteLinkError Error { get; }

    /// <summary>The other site.</summary>
    [Id(1)]
    public SiteId Peer { get; }

    private static string SlugOf(SiteLinkError error, CallOutcome outcome) => error switch
    {
        SiteLinkError.Overloaded or SiteLinkError.PeerOverloaded => ErrorSlugs.Overloaded,
        SiteLinkError.PayloadTooLarge => ErrorSlugs.InvalidRequest,
        _ when outcome == CallOutcome.NotApplied => ErrorSlugs.SiteUnavailable,
        _ => ErrorSlugs.OutcomeUnknown,
    };
}

/// <summary>Kinds of site link failure. Sent as numbers; never renumber them.</summary>
public enum SiteLinkError
{
    /// <summary>No peer of that site is configured, or the link is off. Not applied.</summary>
    UnknownPeer = 1,

    /// <summary>There is no connection to the site now. Not applied.</summary>
    PeerUnreachable = 2,

    /// <summary>The local queue or the calls in flight are at their limit. Not applied.</summary>
    Overloaded = 3,

    /// <summary>The remote silo has reached its limit for our calls or streams. Not applied.</summary>
    PeerOverloaded = 4,

    /// <summary>The request is larger than this end or the other allows. Not applied.</summary>
    PayloadTooLarge = 5,

    /// <summary>The other site has no handler of that name. Not applied.</summary>
    UnknownHandler = 6,

    /// <summary>The deadline passed. Not applied when the request had not left the queue; unknown otherwise.</summary>
    DeadlineExceeded = 7,

    /// <summary>The connection was lost. Not applied when the request had not left the queue; unknown otherwise.</summary>
    ConnectionLost = 8,

    /// <summary>The handler failed. Unknown, unless the handler's own exception said more.</summary>
    HandlerFailed = 9,

    /// <summary>The handler ran, but its answer is larger than allowed. Applied.</summary>
    ResponseTooLarge = 10,

    /// <summary>The other end ended the stream with an error, or it contained a malformed message.</summary>
    StreamFailed = 11,
}
