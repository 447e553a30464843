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
    : IDisposable
{
    /// <summary>Only grains with more than a ring of operations a day come here.</summary>
    private const int MostWaiting = 100_000;

    /// <summary>A busy grain leaves ids out of one message after another, and one reading of its archive serves them all.</summary>
    private static readonly TimeSpan BetweenRounds = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(5);

    /// <summary>From when on a site lacks a grain's operations, in ms of Unix time.</summary>
    private readonly ConcurrentDictionary<(string Grain, SiteId Site), long> _waiting = new();

    private readonly WakeSignal _wake = new();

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
        _wake.Wake();
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                if (_waiting.IsEmpty) await _wake.WaitAsync(stopping);
                var hasFailed = false;
                foreach (var ((grain, site), _) in _waiting)
                    if (vote.IsPassed && peers.IsConnected(site) && _waiting.TryRemove((grain, site), out var since))
                        hasFailed |= !await TrySendAsync(grain, site, since, stopping);
                await Task.Delay(hasFailed ? AfterFailure : BetweenRounds, time, stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            foreach (var (grain, site) in _waiting.Keys) LogNotSent(logger, grain, site, "this silo stops");
        }
    }

    public void Dispose() => _wake.Dispose();

    private async Task<bool> TrySendAsync(string grain, SiteId site, long since, CancellationToken stopping)
    {
        try
        {
            await SendAsync(grain, site, since, stopping);
            return true;
        }
        catch (Exception error)
        {
            Send(grain, site, since);
            stopping.ThrowIfCancellationRequested();
            LogNotSent(logger, grain, site, error.Message);
            return false;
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
            if (sent.Operations.IsEmpty) continue;
            var answer = await PushHandler.PushAsync(peers.Link.GetPeer(site), partition, incarnation, grain, sent, stopping);
            if (answer > MergeAnswer.AlreadyApplied) throw new InvalidOperationException($"it answered {answer}.");
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "site {Site} lacks older operation ids of '{Key}', so a retry of those would be applied there again: {Reason}")]
    private static partial void LogNotSent(ILogger logger, string key, SiteId site, string reason);
}
