using System.Buffers;

namespace ActiveActive.SiteLink;

/// <summary>
/// Answers the calls of other sites to one handler name. Register with <c>services.AddSiteLinkHandler&lt;T&gt;(name)</c>.
/// </summary>
/// <remarks>
/// A singleton, called concurrently. Code before the first real <c>await</c> runs in per-connection arrival order and holds up later calls,
/// so it must not block. After that, calls may run in any order.
/// </remarks>
public interface ISiteLinkHandler
{
    /// <summary>Handles one call.</summary>
    /// <param name="request">The caller and its payload, which is valid only until the returned task completes.</param>
    /// <param name="response">Receives the answer; more than <see cref="SiteLinkOptions.MaxPayloadBytes"/> fails the call.</param>
    /// <param name="cancellationToken">Cancelled on the caller's deadline or cancellation, or on disconnect.</param>
    /// <returns>Completes when the answer is complete.</returns>
    /// <remarks>An <see cref="ActiveActiveException"/> travels to the caller with its outcome, slug and message. Any other exception is
    /// logged here and reaches the caller as <see cref="SiteLinkError.HandlerFailed"/>, outcome unknown, without its text.</remarks>
    ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken);
}

/// <summary>One call as its handler sees it.</summary>
/// <param name="From">The caller's site, proven by its certificate.</param>
/// <param name="FromName">The caller's self-reported name within its site; not authenticated.</param>
/// <param name="Payload">What it sent. Valid until the handler's task completes.</param>
public readonly record struct SiteLinkRequest(SiteId From, string FromName, ReadOnlyMemory<byte> Payload)
{
    /// <summary>
    /// Cancelled only if the caller cancels the call: not at its deadline or on disconnect, as the handler's token is. For work that should
    /// finish even if nobody reads the answer. Never cancelled for a stream.
    /// </summary>
    public CancellationToken CancelledByCaller { get; init; }
}

/// <summary>Echoes the request; for measurements.</summary>
internal sealed class EchoHandler : ISiteLinkHandler
{
    public ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        response.Write(request.Payload.Span);
        return ValueTask.CompletedTask;
    }
}
