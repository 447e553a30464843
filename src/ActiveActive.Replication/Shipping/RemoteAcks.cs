using System.Buffers;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>Pushes a state to the other sites at once, for a write that waits for them.</summary>
internal sealed class RemoteAcks(ReplicationPeers peers, IOptions<ReplicationOptions> options, TimeProvider time)
{
    /// <summary>Waits until all other sites have it, or with <see cref="Ack.AnyRemote"/> one.</summary>
    /// <param name="replica">Whose state it is. This runs on its grain's scheduler.</param>
    /// <param name="state">The whole state.</param>
    /// <param name="operations">The operations that it has; null if none.</param>
    /// <param name="ack">Whom to wait for.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="RemoteAcknowledgementException">They did not confirm in time.</exception>
    public async Task ConfirmAsync(
        IReplica replica, EncodedDelta state, OperationMemory? operations, Ack ack, CancellationToken cancellationToken)
    {
        var count = operations?.Count ?? 0;
        var unconfirmed = SentOperations.Encode(operations?.Unconfirmed(time.GetUtcNow()) ?? []);
        var request = ApplyRequest.Write(replica.Grain, replica.Name, state with { Operations = unconfirmed });
        Task[] asked = [.. peers.Members.Select(peer => ConfirmAsync(peer, request, cancellationToken))];
        var all = Task.WhenAll(asked);
        if (ack == Ack.AnyRemote && asked.Length > 1)
        {
            all.Ignore();
            await foreach (var answered in Task.WhenEach(asked))
                if (answered.IsCompletedSuccessfully) return;
        }

        await all;
        operations?.Confirmed = Math.Max(operations.Confirmed, count);
    }

    private async Task ConfirmAsync(SiteId peer, byte[] request, CancellationToken cancellationToken)
    {
        try
        {
            var (response, timeout) = (new ArrayBufferWriter<byte>(8), options.Value.RemoteAckTimeout);
            var link = peers.Link.GetPeer(peer);
            using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            // A connection being reopened is worth waiting for; the call itself reports any other problem.
            await link.WaitForConnectionAsync(waiting.Token).WaitAsync(timeout, time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            // Or every write would leave a waiter behind for as long as the site is down.
            await waiting.CancelAsync();
            cancellationToken.ThrowIfCancellationRequested();
            await link.CallAsync(ApplyHandler.Name, request, response, timeout, cancellationToken);
            if (response.WrittenCount != 1
                || (MergeAnswer)response.WrittenSpan[0] is not (MergeAnswer.Applied or MergeAnswer.AlreadyApplied))
                throw new RemoteAcknowledgementException(
                    $"site {peer} refused the write: {(response.WrittenCount == 1 ? (MergeAnswer)response.WrittenSpan[0] : "no answer")}.");
        }
        catch (SiteLinkException error)
        {
            throw new RemoteAcknowledgementException(
                $"the write is durable in site {peers.OwnSite}; site {peer} did not confirm it: {error.Message}", error);
        }
    }
}
