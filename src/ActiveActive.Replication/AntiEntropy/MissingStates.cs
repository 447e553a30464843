using System.Buffers;
using System.Collections.Concurrent;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Fetches single states from the other sites while this site's store is known to lack some, because it is new, was emptied, or went back
/// in time: a grain that is loaded before the comparison has come to it would seem empty, and a removal would take nothing. With a site
/// that is away nothing can be done, and what is here is served. Safe for concurrent use.
/// </summary>
internal sealed partial class MissingStates(ReplicationRuntime runtime, ILogger logger)
{
    private const string ComesWithRequest = "aa.state";
    private const int MostAttempts = 3;

    /// <summary>Callers wait for it, at each attempt.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How long they wait for a connection the first time: silos that have just started are still connecting, and a store that was lost
    /// comes back with them.
    /// </summary>
    private static readonly TimeSpan FirstPatience = TimeSpan.FromSeconds(3);

    /// <summary>How long a site that did not come back while a caller waited is not waited for again.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a site may be connected and not answer, its store being away for instance, until it counts as away itself.
    /// </summary>
    private static readonly TimeSpan LongestRefusal = TimeSpan.FromSeconds(10);

    /// <summary>Incarnation of the store under which a partition was received whole.</summary>
    private readonly ConcurrentDictionary<(int Partition, SiteId Peer), string> _received = new();

    private readonly ConcurrentDictionary<SiteId, long> _awaySince = new();
    private readonly ConcurrentDictionary<SiteId, (long First, long Last)> _failing = new();

    /// <summary>
    /// Sends what another site has of a state ahead of the next call to it, to be there before anybody reads the grain that the call may
    /// load.
    /// </summary>
    /// <param name="state">Its key in the store.</param>
    /// <param name="theirs">All of it that the other site has.</param>
    public static void SendWithCall(string state, EncodedDelta theirs) => RequestContext.Set(ComesWithRequest, (state, theirs));

    /// <summary>What came with the call that loads a state, so that nobody need be asked; null when nothing did.</summary>
    /// <param name="state">Its key in the store.</param>
    public static EncodedDelta? CameWithCall(string state) =>
        RequestContext.Get(ComesWithRequest) is ValueTuple<string, EncodedDelta> came && came.Item1 == state ? came.Item2 : null;

    /// <summary>What the other sites have of a state, if this site's store may lack it.</summary>
    /// <param name="partition">The grain's partition.</param>
    /// <param name="state">Its key in the store.</param>
    /// <param name="isThere">Whether the store has something of it. If not, the store itself is asked whether it is complete: it may have
    /// lost everything a moment ago, and nobody have noticed.</param>
    /// <param name="incarnation">The store's incarnation, as far as is known.</param>
    /// <exception cref="Store.StoreException">The store did not say whether it lacks something.</exception>
    /// <exception cref="SiteUnavailableException">It may, and another site that is connected did not answer: what is here would be a lie,
    /// and soon it will answer or be away.</exception>
    public async ValueTask<IReadOnlyList<EncodedDelta>> FetchAsync(int partition, string state, bool isThere, string incarnation)
    {
        // Without the site link the hubs alone bring what is missing.
        if (!runtime.Link.IsEnabled) return [];
        List<EncodedDelta>? found = null;
        foreach (var peer in runtime.Peers)
        {
            if (isThere && _received.TryGetValue((partition, peer), out var under) && under == incarnation) continue;
            if ((await runtime.Store.Inbox.ReadAsync(partition, peer)).IsWhole) _received[(partition, peer)] = incarnation;
            else if (await AskAsync(peer, partition, state) is { Schema: > 0 } theirs) (found ??= []).Add(theirs);
        }

        return found ?? [];
    }

    /// <summary>What the other sites have of a state that is damaged here.</summary>
    /// <param name="partition">The grain's partition.</param>
    /// <param name="state">Its key in the store.</param>
    /// <returns>What they have, and the sites that did not say.</returns>
    public async Task<(IReadOnlyList<EncodedDelta> States, IReadOnlyList<SiteId> Silent)> FetchAllAsync(int partition, string state)
    {
        var (found, silent) = (new List<EncodedDelta>(), new List<SiteId>());
        foreach (var peer in runtime.Peers)
        {
            try
            {
                if (!runtime.Link.IsEnabled || await AskAsync(peer, partition, state) is not { } theirs) silent.Add(peer);
                else if (theirs.Schema > 0) found.Add(theirs);
            }
            catch (SiteUnavailableException)
            {
                silent.Add(peer);
            }
        }

        return (found, silent);
    }

    /// <returns>What it has, of schema 0 when that is nothing; null when it is away.</returns>
    private async Task<EncodedDelta?> AskAsync(SiteId peer, int partition, string state)
    {
        try
        {
            return await AskUntilAnsweredAsync(peer, partition, state);
        }
        catch (OperationCanceledException) when (runtime.Stopping.IsCancellationRequested)
        {
            // Nobody's mistake: taken for one of the grain's own code, it would put the event aside that is being merged.
            throw new SiteUnavailableException($"a silo of site {runtime.Site} stops, and did not wait for what site {peer} has of this grain.");
        }
    }

    private async Task<EncodedDelta?> AskUntilAnsweredAsync(SiteId peer, int partition, string state)
    {
        var link = runtime.Link.GetPeer(peer);
        for (var attempt = 1; link.Status.IsConnected || await IsBackAsync(link); attempt++)
        {
            try
            {
                var answer = new ArrayBufferWriter<byte>();
                await link.CallAsync(PullHandler.Name, PullHandler.WriteRequest(partition, [state]), answer, Patience, runtime.Stopping);
                _failing.TryRemove(peer, out _);
                return PullHandler.ReadAnswer(answer.WrittenMemory) is [var theirs] ? theirs : default;
            }
            catch (ActiveActiveException) when (attempt < MostAttempts)
            {
                // A connection that has just broken is reopened, most likely to another silo.
            }
            catch (ActiveActiveException error)
            {
                if (HasFailedForLong(peer)) break;
                throw new SiteUnavailableException(
                    $"the store of site {runtime.Site} is still incomplete, and site {peer} did not say what it has of "
                    + $"this grain: {error.Message}", error);
            }
        }

        LogNotFetched(logger, state, peer);
        return null;
    }

    private bool HasFailedForLong(SiteId peer)
    {
        var now = runtime.Time.GetTimestamp();
        var (first, _) = _failing.AddOrUpdate(
            peer, _ => (now, now), (
                _, before) => runtime.Time.GetElapsedTime(before.Last, now) > LongestRefusal ? (now, now) : (before.First, now));
        return runtime.Time.GetElapsedTime(first, now) > LongestRefusal;
    }

    /// <summary>A silo that has just started, or whose connection has just broken, is about to be connected.</summary>
    private async Task<bool> IsBackAsync(ISiteLinkPeer link)
    {
        var wasAway = _awaySince.TryGetValue(link.Site, out var since);
        if (wasAway && runtime.Time.GetElapsedTime(since) < Pause) return false;
        // Later on one caller looks for all; at first everybody waits, for what is here may be nothing.
        if (wasAway) _awaySince[link.Site] = runtime.Time.GetTimestamp();
        using var patience = new CancellationTokenSource(wasAway ? Patience : FirstPatience, runtime.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, runtime.Stopping);
        try
        {
            await link.WaitForConnectionAsync(either.Token);
            return true;
        }
        catch (OperationCanceledException) when (!runtime.Stopping.IsCancellationRequested)
        {
            _awaySince[link.Site] = runtime.Time.GetTimestamp();
            return false;
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "{State} was loaded without what {Peer} may have of it, which is away; this site's store is incomplete")]
    private static partial void LogNotFetched(ILogger logger, string state, SiteId peer);
}
