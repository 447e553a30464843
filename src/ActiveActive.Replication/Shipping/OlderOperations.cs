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

    /// <summary>After so many in a round, the trouble is the site's or the store's, and not one grain's.</summary>
    private const int MostFailures = 8;

    /// <summary>A busy grain leaves ids out of one message after another, and one reading of its archive serves them all.</summary>
    private static readonly Backoff BetweenRounds = Backoff.FromMilliseconds(250, 5_000);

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
            var fruitless = 0;
            for (var round = 0L; ; round++)
            {
                if (_waiting.IsEmpty) await _wake.WaitAsync(stopping);
                fruitless = await SendRoundAsync(round, stopping) ? 0 : fruitless + 1;
                await Task.Delay(BetweenRounds.After(fruitless + 1), time, stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            foreach (var (site, grains) in _waiting.Keys.CountBy(waiting => waiting.Site)) LogLeft(logger, site, grains);
        }
    }

    public void Dispose() => _wake.Dispose();

    /// <summary>Tries the waiting grains, each round in another order, so that a few that always fail hold up no others.</summary>
    /// <returns>Whether any was sent.</returns>
    private async Task<bool> SendRoundAsync(long round, CancellationToken stopping)
    {
        var hasSent = false;
        Dictionary<SiteId, int> failures = [];
        foreach (var (grain, site) in _waiting.Keys.OrderBy(waiting => HashCode.Combine(waiting, round)))
        {
            if (!vote.IsPassed || !peers.IsConnected(site) || failures.GetValueOrDefault(site) >= MostFailures) continue;
            if (!_waiting.TryRemove((grain, site), out var since)) continue;
            try
            {
                await SendAsync(grain, site, since, stopping);
                hasSent = true;
            }
            catch (Exception error)
            {
                Send(grain, site, since);
                stopping.ThrowIfCancellationRequested();
                if (failures.TryAdd(site, 1)) LogNotSent(logger, grain, site, error.Message);
                else failures[site]++;
            }
        }

        return hasSent;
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

    [LoggerMessage(2, LogLevel.Warning,
        "this silo stops while site {Site} lacks older operation ids of {Grains} grains, so a retry of those would be applied there again")]
    private static partial void LogLeft(ILogger logger, SiteId site, int grains);
}
