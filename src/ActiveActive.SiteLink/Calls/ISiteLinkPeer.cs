using System.Buffers;

namespace ActiveActive.SiteLink;

/// <summary>The channel to one other site. Safe for concurrent use; lives as long as the process.</summary>
/// <remarks>
/// All calls share one connection to one of the site's endpoints. If it is lost, the next endpoint is tried, with bounded backoff once all
/// have failed. Without a connection, calls fail fast; callers that can wait use <see cref="WaitForConnectionAsync"/>.
/// Only while a starting silo tries each endpoint for the first time do they wait, up to <see cref="SiteLinkOptions.ConnectTimeout"/>.
/// </remarks>
public interface ISiteLinkPeer
{
    /// <summary>The other site.</summary>
    SiteId Site { get; }

    /// <summary>The current status: an immutable snapshot.</summary>
    SiteLinkPeerStatus Status { get; }

    /// <summary>
    /// Sends a request to the named handler at the other site and waits for the answer. Requests queued while a write is in flight are
    /// batched; on one connection, handlers start in call order.
    /// </summary>
    /// <param name="handler">Name of the handler.</param>
    /// <param name="request">Payload, at most <see cref="SiteLinkOptions.MaxPayloadBytes"/>. Must not change until the call ends.</param>
    /// <param name="response">Receives the answer; untouched unless the call succeeds.</param>
    /// <param name="deadline">How long the answer may take, from now; positive, at most an hour. The handler is cancelled when it
    /// passes.</param>
    /// <param name="cancellationToken">Stops waiting and cancels the handler; its work so far is not undone.</param>
    /// <exception cref="SiteLinkException">The call failed; <see cref="ActiveActiveException.Outcome"/> says whether the handler may have
    /// run.</exception>
    /// <exception cref="OperationCanceledException">Cancelled by the caller: the handler may have run.</exception>
    ValueTask CallAsync(
        string handler, ReadOnlyMemory<byte> request, IBufferWriter<byte> response, TimeSpan deadline,
        CancellationToken cancellationToken = default);

    /// <summary>Opens a duplex stream to the named stream handler at the other site; completes when the handler has accepted it.</summary>
    /// <param name="handler">Name of the stream handler.</param>
    /// <param name="opening">First payload, given to the handler with the stream.</param>
    /// <param name="deadline">How long the other site may take to accept; positive, at most an hour. The stream itself has no
    /// deadline.</param>
    /// <param name="cancellationToken">Cancels opening.</param>
    /// <exception cref="SiteLinkException">The stream could not be opened.</exception>
    [Obsolete("Streams of the site link still work, but are deprecated: use CallAsync.")]
    ValueTask<ISiteLinkDuplex> OpenStreamAsync(
        string handler, ReadOnlyMemory<byte> opening, TimeSpan deadline, CancellationToken cancellationToken = default);

    /// <summary>Measures one round trip to the other site's echo handler, through the same queue as any call.</summary>
    /// <param name="deadline">How long it may take.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="SiteLinkException">There was no answer.</exception>
    ValueTask<TimeSpan> MeasureRoundTripAsync(TimeSpan deadline, CancellationToken cancellationToken = default);

    /// <summary>Completes once connected; immediately if already connected.</summary>
    Task WaitForConnectionAsync(CancellationToken cancellationToken = default);
}
