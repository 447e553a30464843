using System.Collections.Concurrent;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Sends the operations that did not fit the message with their writes, from the store and over the site link (S5). Each page goes with
/// the grain's state, so that no site remembers an operation whose write it lacks. One per silo. Thread-safe.
/// </summary>
internal sealed partial class OlderOperations(
    StoreConnection connection, ReplicationPeers peers, OperationsVote vote, TimeProvider time, ILogger<OlderOperations> logger)
{
    /// <summary>Only grains with more than a ring of operations a day come here.</summary>
    private const int MostWaiting = 100_000;

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(5);

    /// <summary>From when on a site lacks a grain's operations, in ms of Unix time.</summary>
    private readonly ConcurrentDictionary<(string Grain, SiteId Site), long> _waiting = new();

    /// <summary>A site has got a state with its ring. What the archive has from a time on follows.</summary>
    public void SendArchived(string grain, GrainRecord sent, SiteId site, long since = 1)
    {
        if (sent.OperationCount > 0 && sent.Archived.Newest >= since) Send(grain, site, since);
    }

    public void Send(string grain, SiteId site, long since)
    {
        if (!vote.IsPassed || !peers.Link.IsEnabled) return;
        if (_waiting.Count >= MostWaiting && !_waiting.ContainsKey((grain, site))) LogNotSent(logger, grain, site, "too many grains wait");
        else _waiting.AddOrUpdate((grain, site), since, (_, earlier) => Math.Min(earlier, since));
    }

    public Task RunAsync(CancellationToken stopping) => new Periodic(Period, time).RunAsync(
        async round =>
        {
            foreach (var ((grain, site), _) in _waiting)
                if (vote.IsPassed && peers.IsConnected(site) && _waiting.TryRemove((grain, site), out var since))
                    await TrySendAsync(grain, site, since, round);
        },
        stopping);

    private async Task TrySendAsync(string grain, SiteId site, long since, CancellationToken stopping)
    {
        try
        {
            await SendAsync(grain, site, since, stopping);
        }
        catch (Exception error) when (!stopping.IsCancellationRequested)
        {
            LogNotSent(logger, grain, site, error.Message);
            Send(grain, site, since);
            await Task.Delay(AfterFailure, time, stopping);
        }
    }

    private async Task SendAsync(string grain, SiteId site, long since, CancellationToken stopping)
    {
        var partition = connection.Keys.PartitionOfKey(grain);
        var incarnation = connection.Store.IncarnationOf(partition);
        // A damaged state is sent again when it has been repaired.
        if (await connection.Store.Digests.ReadToSendAsync(grain, withOperations: true, stopping) is not (var record, true)) return;
        var state = EncodedDelta.Of(record);
        var operations = connection.Store.Operations.ListAsync(partition, grain, record.Archived, since, stopping)
            .Concat(record.Operations.ToAsyncEnumerable());
        await foreach (var page in operations.Chunk(OperationMemory.Capacity))
        {
            var sent = state with { Operations = SentOperations.Encode(SentOperations.Among(page, record, since)) };
            var request = PushHandler.WriteRequest(partition, incarnation, [(grain, sent)]);
            if (!sent.Operations.IsEmpty) await peers.Link.GetPeer(site).CallAsync(PushHandler.Name, request, Patience, stopping);
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "site {Site} lacks older operation ids of '{Key}', so a retry of those would be applied there again: {Reason}")]
    private static partial void LogNotSent(ILogger logger, string key, SiteId site, string reason);
}
