using System.Buffers;
using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Finds from the data that a site's store has lost writes without saying so (G3, G5). A running silo knows what the store acknowledged
/// to it. A starting silo knows nothing, so it asks the other sites what they have received from this store.
/// </summary>
internal sealed partial class StoreAuditor(
    StoreShard shard, StoreConnection connection, ReplicationPeers peers, SiteRegistry registry, ClassFormats formats,
    NoteKeeper noteKeeper, StopSignal stop, IOptions<ReplicationOptions> options, TimeProvider time, ILogger<StoreAuditor> logger)
{
    /// <summary>The store's settings can change while it runs, and are read again after so many audits.</summary>
    private const int AuditsPerSettings = 5;

    /// <summary>The audit writes, and so takes the place of an idle silo's trial write.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>Several times as long as a running silo takes to record what it has shipped.</summary>
    private static readonly TimeSpan Recording = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private readonly int[] _partitions = [.. Enumerable.Range(0, connection.Keys.Count)];
    private string _notedUnder = shard.Incarnation.Value;
    private long _audits;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (shard.IsConnected) await shard.Vouched.Value;
        var audits = new Periodic(Period, time) { OnError = error => LogNotAudited(logger, error.Message) };
        await audits.RunAsync(AuditAsync, cancellationToken);
    }

    /// <summary>
    /// Ends the incarnation if another site has received more than the store has shipped. Before this silo writes or ships: a write could
    /// reuse a dot, and a shipment would cover the trace. Never throws.
    /// </summary>
    public async Task AskOtherSitesAsync()
    {
        var incarnation = shard.Incarnation;
        if (incarnation.Reason is StoreIncarnationReason.Lost or StoreIncarnationReason.Empty) return;
        try
        {
            if (!peers.Link.IsEnabled) return;
            await Task.WhenAll(peers.SiteList.PastAndPresent(peers.All).Select(async peer =>
            {
                if (await ReceivedAsync(peer, incarnation.Value) is { } received) await CompareAsync(peer, incarnation.Value, received);
            }));
        }
        catch (Exception error)
        {
            LogNotAudited(logger, error.Message);
        }
    }

    private async Task AuditAsync(CancellationToken cancellationToken)
    {
        _audits++;
        await shard.AuditAsync(cancellationToken);
        if (shard.Number == 0) await KeepNotesAsync(cancellationToken);
        if (_audits % AuditsPerSettings == 0) await shard.Data.Session.RereadSettingsAsync(cancellationToken);
    }

    /// <summary>Gives a new incarnation what silos note as they start. No comparison with another site brings that back.</summary>
    private async Task KeepNotesAsync(CancellationToken cancellationToken)
    {
        var incarnation = shard.Incarnation.Value;
        if (incarnation == _notedUnder) return;
        if (connection.Keys.Count != ReplicatedKeys.Partitions) await LayoutNotes.NotePartitionsAsync(shard.Data, connection.Keys.Count);
        await formats.NoteAgainAsync(cancellationToken);
        await noteKeeper.TryExchangeAsync(cancellationToken);
        // Last: a store with sites and without the other notes is one of an earlier release.
        await registry.RegisterConfiguredAsync(cancellationToken);
        _notedUnder = incarnation;
    }

    /// <summary>
    /// A grain leaves the outbox in the same script that records its ship number. So a number that stays unrecorded with an empty outbox
    /// means loss. With grains waiting, its silo may have died first; that is believed only of a store that claims to lose nothing.
    /// </summary>
    private async Task CompareAsync(SiteId peer, string incarnation, long[] received)
    {
        var behind = await new Polling(time, Recording, PollInterval).UntilAsync(ReadBehindAsync, found => found is [], stop.Token);
        if (behind is not [var first, ..]) return;
        var evidence = $"site {peer} has event {received[first.Partition]} of partition {first.Partition}, and the store knows "
            + $"of none after {first.Confirmed}";
        await shard.CondemnAsync(incarnation, evidence, stop.Token);

        async Task<PartitionCounts[]> ReadBehindAsync()
        {
            var own = _partitions.Where(partition => connection.Store.Stores.ShardOf(partition) == shard);
            return [.. (await connection.Store.Counts.ReadAsync(own, stop.Token))
                .Where(count => count.Incarnation == incarnation && count.Confirmed < received[count.Partition])
                .Where(count => count.Dirty == 0 || !shard.ClaimsToLoseNothing)];
        }
    }

    /// <summary>The highest ship number of each partition that a site has applied; null if it does not say.</summary>
    private async Task<long[]?> ReceivedAsync(SiteId peer, string incarnation)
    {
        var limit = options.Value.RemoteAckTimeout;
        using var patience = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, stop.Token);
        var answer = new ArrayBufferWriter<byte>();
        try
        {
            var link = peers.Link.GetPeer(peer);
            await link.WaitForConnectionAsync(either.Token);
            await link.CallAsync(ProgressHandler.Name, ProgressHandler.WriteRequest(incarnation, _partitions), answer, limit, either.Token);
            return Array.ConvertAll(_partitions, p => BinaryPrimitives.ReadInt64LittleEndian(answer.WrittenSpan[(sizeof(long) * p)..]));
        }
        catch (Exception error) when (error is ActiveActiveException or OperationCanceledException)
        {
            LogNotAsked(logger, peer, error.Message);
            return null;
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "the store could not be checked for lost writes: {Reason}")]
    private static partial void LogNotAudited(ILogger logger, string reason);

    [LoggerMessage(2, LogLevel.Information,
        "site {Peer} did not say what it has received from this site's store, which is used without that check: {Reason}")]
    private static partial void LogNotAsked(ILogger logger, SiteId peer, string reason);
}
