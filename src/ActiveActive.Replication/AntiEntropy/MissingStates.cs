using System.Buffers;
using System.Collections.Concurrent;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Fetches individual states from the other sites while the local store is known to lack some (it is new, emptied or rolled back).
/// Otherwise a grain loaded before the comparison reaches it would seem empty, and a removal would remove nothing. If a site is down, the
/// local state is served. Thread-safe.
/// </summary>
internal sealed partial class MissingStates(
    StoreConnection connection, ReplicationPeers peers, OperationsVote vote, StopSignal stop, TimeProvider time,
    ILogger<MissingStates> logger)
{
    private const string ComesWithRequest = "aa.state";
    private const int MostAttempts = 3;

    /// <summary>A state may be large, and queued behind others. The link notices a dead site much sooner, by itself.</summary>
    private static readonly TimeSpan Transfer = TimeSpan.FromSeconds(20);

    /// <summary>How long to wait for a connection to a site that was away, and to keep asking one whose store fails.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    /// <summary>The first wait for a connection: newly started silos are still connecting, and a lost store comes back with them.</summary>
    private static readonly TimeSpan FirstPatience = TimeSpan.FromSeconds(3);

    /// <summary>How long to skip a site that did not come back while a caller waited.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>How long a connected site may fail to read (its store is down) before it counts as down.</summary>
    private static readonly TimeSpan LongestRefusal = TimeSpan.FromSeconds(10);

    /// <summary>Incarnation of the store under which a partition was received whole.</summary>
    private readonly ConcurrentDictionary<(int Partition, SiteId Peer), string> _received = new();

    private readonly ConcurrentDictionary<SiteId, long> _awaySince = new();
    private readonly ConcurrentDictionary<SiteId, (long First, long Last)> _failing = new();

    /// <summary>
    /// Attaches another site's copy of a state to the next call, so that it is there before anybody reads the grain that the call may load.
    /// </summary>
    /// <param name="state">Its key in the store.</param>
    /// <param name="theirs">The other site's full copy.</param>
    public static void SendWithCall(string state, EncodedDelta theirs) => RequestContext.Set(ComesWithRequest, (state, theirs));

    /// <summary>The copy attached to the call that loads a state, which saves asking for it; null if none.</summary>
    /// <param name="state">Its key in the store.</param>
    public static EncodedDelta? CameWithCall(string state) =>
        HiddenContext.Get(ComesWithRequest) is ValueTuple<string, EncodedDelta> came && came.Item1 == state ? came.Item2 : null;

    /// <summary>The other sites' copies of a state, if the local store may lack it.</summary>
    /// <param name="partition">The grain's partition.</param>
    /// <param name="state">Its key in the store.</param>
    /// <param name="isThere">Whether the store has any of it. If not, the store is asked whether it is complete: it may just have lost
    /// everything, unnoticed.</param>
    /// <param name="incarnation">The store's last known incarnation.</param>
    /// <exception cref="Store.StoreException">The store did not say whether it lacks something.</exception>
    /// <exception cref="SiteUnavailableException">It may, and a connected site did not send its copy. The local state would be
    /// misleading.</exception>
    public async ValueTask<IReadOnlyList<EncodedDelta>> FetchAsync(int partition, string state, bool isThere, string incarnation)
    {
        // Without the site link, missing data arrives only through the hubs.
        if (!peers.Link.IsEnabled) return [];
        List<EncodedDelta>? found = null;
        foreach (var peer in peers.MembersAndConnected)
        {
            if (isThere && _received.TryGetValue((partition, peer), out var under) && under == incarnation) continue;
            if ((await connection.Store.Inbox.ReadAsync(partition, peer)).IsWhole) _received[(partition, peer)] = incarnation;
            else if (await AskAsync(peer, partition, state) is { Schema: > 0 } theirs) (found ??= []).Add(theirs);
        }

        return found ?? [];
    }

    /// <summary>The other sites' copies of a state that is damaged here.</summary>
    /// <param name="partition">The grain's partition.</param>
    /// <param name="state">Its key in the store.</param>
    /// <returns>Their copies, and the sites that did not answer.</returns>
    public async Task<(IReadOnlyList<EncodedDelta> States, IReadOnlyList<SiteId> Silent)> FetchAllAsync(int partition, string state)
    {
        var (found, silent) = (new List<EncodedDelta>(), new List<SiteId>());
        foreach (var peer in peers.MembersAndConnected)
        {
            try
            {
                if (!peers.Link.IsEnabled || await AskAsync(peer, partition, state) is not { } theirs) silent.Add(peer);
                else if (theirs.Schema > 0) found.Add(theirs);
            }
            catch (SiteUnavailableException)
            {
                silent.Add(peer);
            }
        }

        return (found, silent);
    }

    /// <returns>Its copy, with schema 0 if it has none; null if the site is down.</returns>
    private async Task<EncodedDelta?> AskAsync(SiteId peer, int partition, string state)
    {
        try
        {
            return await AskUntilAnsweredAsync(peer, partition, state);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            // Not a bug: if mistaken for an error in the grain's own code, it would park the event being merged.
            throw new SiteUnavailableException(
                $"a silo of site {peers.OwnSite} is stopping and did not wait for site {peer}'s copy of this grain.");
        }
    }

    private async Task<EncodedDelta?> AskUntilAnsweredAsync(SiteId peer, int partition, string state)
    {
        var (link, began) = (peers.Link.GetPeer(peer), time.GetTimestamp());
        for (var attempt = 1; link.Status.IsConnected || await IsBackAsync(link); attempt++)
        {
            try
            {
                var answer = new ArrayBufferWriter<byte>();
                var request = PullHandler.WriteRequest(partition, [state], vote.IsPassed);
                await link.CallAsync(PullHandler.Name, request, answer, Transfer, stop.Token);
                _failing.TryRemove(peer, out _);
                return PullHandler.ReadAnswer(answer.WrittenMemory) is [var theirs] ? theirs : default;
            }
            catch (SiteLinkException error) when (IsSlowOrTooLarge(error) && link.Status.IsConnected)
            {
                throw NotSent(peer, error);
            }
            catch (ActiveActiveException error) when (attempt < MostAttempts && (time.GetElapsedTime(began) < Patience
                || error is not SiteLinkException { Error: SiteLinkError.HandlerFailed }))
            {
                // A connection that has just broken is reopened, most likely to another silo.
            }
            catch (ActiveActiveException error)
            {
                if (HasFailedForLong(peer)) break;
                throw NotSent(peer, error);
            }
        }

        LogNotFetched(logger, state, peer);
        return null;
    }

    /// <summary>None of these says that the site is down, however long it lasts.</summary>
    private static bool IsSlowOrTooLarge(SiteLinkException error) => error.Error
        is SiteLinkError.DeadlineExceeded or SiteLinkError.Overloaded or SiteLinkError.PeerOverloaded or SiteLinkError.ResponseTooLarge;

    private SiteUnavailableException NotSent(SiteId peer, ActiveActiveException error) => new(
        $"the store of site {peers.OwnSite} is still incomplete, and site {peer} did not send its copy of this grain: {error.Message}",
        error);

    private bool HasFailedForLong(SiteId peer)
    {
        var now = time.GetTimestamp();
        var (first, _) = _failing.AddOrUpdate(
            peer, _ => (now, now), (
                _, before) => time.GetElapsedTime(before.Last, now) > LongestRefusal ? (now, now) : (before.First, now));
        return time.GetElapsedTime(first, now) > LongestRefusal;
    }

    /// <summary>A silo that has just started, or whose connection has just broken, is about to be connected.</summary>
    private async Task<bool> IsBackAsync(ISiteLinkPeer link)
    {
        var wasAway = _awaySince.TryGetValue(link.Site, out var since);
        if (wasAway && time.GetElapsedTime(since) < Pause) return false;
        // Later, one caller checks for all; at first all wait, since the local state may be empty.
        if (wasAway) _awaySince[link.Site] = time.GetTimestamp();
        using var patience = new CancellationTokenSource(wasAway ? Patience : FirstPatience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, stop.Token);
        try
        {
            await link.WaitForConnectionAsync(either.Token);
            return true;
        }
        catch (OperationCanceledException) when (!stop.Token.IsCancellationRequested)
        {
            _awaySince[link.Site] = time.GetTimestamp();
            return false;
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "{State} was loaded without the copy of {Peer}, which is unreachable; this site's store is incomplete")]
    private static partial void LogNotFetched(ILogger logger, string state, SiteId peer);
}
