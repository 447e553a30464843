namespace ActiveActive.Silo.Streams;

/// <summary>What Orleans' consumer answers when it expects another event than the one that it is offered.</summary>
/// <param name="Kind">What it wants.</param>
/// <param name="Position">The sequence number of its token, if it has one.</param>
/// <param name="Token">Orleans' own object, which the next delivery has to bring.</param>
internal sealed record Handshake(HandshakeKind Kind, long Position, object Token)
{
    /// <summary>Which event of that entry its token names.</summary>
    public int Event { get; init; }

    /// <summary>Where its subscription goes on.</summary>
    /// <param name="current">Where it is.</param>
    /// <param name="start">The start of the log.</param>
    /// <param name="end">The end of the log.</param>
    /// <param name="isImplicit">Orleans resumes an implicit subscription after its token, and an explicit one at it.</param>
    public long Move(long current, long start, long end, bool isImplicit) => Kind switch
    {
        HandshakeKind.Earliest => start,
        // Not a token of this log. It must not make the subscriber skip anything.
        _ when Position >= end => current,
        HandshakeKind.Delivered => Math.Max(current, Position + 1),

        // The token may be from the middle of a batch that it has not acknowledged.
        HandshakeKind.Start => Math.Max(start, isImplicit && Position < current ? Position + 1 : Position),
        _ => current,
    };
}

internal enum HandshakeKind
{
    /// <summary>Whatever comes next.</summary>
    Latest,

    /// <summary>All that is still kept.</summary>
    Earliest,

    /// <summary>The application has given it a token.</summary>
    Start,

    /// <summary>This activation has had the event of the token.</summary>
    Delivered,
}
