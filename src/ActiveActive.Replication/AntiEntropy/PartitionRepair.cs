using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Runs one <see cref="PartitionComparison"/>: reads the local store, queries the other site over the site link, and merges through the
/// grains, like events from the log.
/// </summary>
internal sealed class PartitionRepair(
    RepairPace pace, int partition, SiteId peer, ComparisonScope scope, IEnumerable<int>? inspected, StoreConnection connection,
    ReplicationPeers peers, DigestKeeper digestKeeper, BackgroundReads background, DamagedStates damaged, GrainMerger merger,
    OperationsVote vote, OlderOperations older, ReplicationMetrics metrics, IOptions<ReplicationOptions> options, TimeProvider time)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(20);

    private readonly PartitionComparison _comparison = new(
        scope, ComparisonLimits.Default, BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))), inspected)
    {
        IsScrub = scope == ComparisonScope.Lasting && inspected is not null,
    };

    private readonly ConcurrentDictionary<string, bool> _damaged = new(StringComparer.Ordinal);

    /// <summary>The local store incarnation under which everything is compared and merged.</summary>
    private readonly string _incarnation = connection.Store.IncarnationOf(partition);

    private long _grainsThere;

    /// <summary>False once the other site turns out to run an earlier release.</summary>
    private bool _isPaged = true;

    /// <summary>Why the link refused a state for its size; null if it refused none.</summary>
    public string? TooLarge { get; private set; }

    public PartitionComparison Comparison => _comparison;

    public string Incarnation => _incarnation;

    /// <summary>Bytes transferred, in both directions.</summary>
    public long Bytes { get; private set; }

    /// <summary>States sent and received.</summary>
    public long Exchanged => _comparison.Pushed + _comparison.Pulled;

    /// <summary>Estimated grains still to check or exchange; null until the other site has reported its count.</summary>
    public long? Left => _grainsThere == 0 ? null : (long)(_comparison.Left.Unseen * _grainsThere) + _comparison.Left.Waiting;

    /// <summary>Compares, and repairs what differs.</summary>
    /// <exception cref="SiteLinkException">The other site did not answer. Completed repairs are kept; start over.</exception>
    /// <exception cref="ActiveActiveException">A store or grain did not answer, or the other site refused.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await pace.EnterAsync(cancellationToken);
        try
        {
            for (var step = _comparison.Next(); step.Kind != ComparisonStepKind.Done; step = _comparison.Next())
                await PerformAsync(step, cancellationToken);
        }
        finally
        {
            pace.Leave();
        }
    }

    private async Task PerformAsync(ComparisonStep step, CancellationToken cancellationToken)
    {
        switch (step.Kind)
        {
            case ComparisonStepKind.ReadDigests:
                _comparison.OnDigests(await digestKeeper.ReadAsync(partition, cancellationToken));
                break;
            case ComparisonStepKind.CompareBuckets:
                var asker = scope == ComparisonScope.Everything ? _incarnation : "";
                var compared = await CallAsync(
                    CompareHandler.Name, CompareHandler.WriteRequest(partition, asker, _comparison.Salt, [.. step.Marks]),
                    cancellationToken);
                (var differing, _grainsThere) = CompareHandler.ReadAnswer(compared, step.Marks.Count);
                _comparison.OnBuckets(differing);
                break;
            case ComparisonStepKind.List:
                await ListAsync(step, cancellationToken);
                break;
            case ComparisonStepKind.CompareGrains:
                await CompareGrainsAsync(step.Asked, cancellationToken);
                break;
            case ComparisonStepKind.Push:
                await PushAsync(step.Grains, cancellationToken);
                break;
            case ComparisonStepKind.Pull:
                await PullAsync(step.Grains, cancellationToken);
                break;
            case ComparisonStepKind.Recount:
                foreach (var bucket in step.Buckets)
                    await pace.SpendAsync(
                        await connection.Store.Digests.CountDigestAsync(partition, bucket, cancellationToken), 0, 0, cancellationToken);
                _comparison.OnRecounted();
                break;
            default:
                await WaitAsync(cancellationToken);
                break;
        }
    }

    private static bool IsTooLarge(SiteLinkException error) =>
        error.Error is SiteLinkError.PayloadTooLarge or SiteLinkError.ResponseTooLarge;

    private async Task ListAsync(ComparisonStep step, CancellationToken cancellationToken)
    {
        var listed = new List<IReadOnlyList<ListedGrain>>();
        var read = default(ListingSize);
        var most = GrainsHandler.PageOf(peers.PageBytes);
        if (_comparison.IsScrub) most = most with { Grains = Math.Min(most.Grains, BackgroundReads.ScrubbedAtOnce) };
        var readsStates = StateMark.ReadsStates(_comparison.Salt);
        string? until = null;
        foreach (var bucket in step.Buckets)
        {
            var range = new AskedBucket(bucket, []) { After = listed.Count == 0 ? step.After : null };
            (var grains, until, var size) = await connection.Store.Digests.ListAsync(
                partition, range, readsStates, _isPaged ? most.Minus(read) : ListingSize.Unlimited, cancellationToken);
            listed.Add(grains);
            read = read.Plus(size);
            if (most.Minus(read).IsSpent) break;
        }

        _comparison.OnListed(listed, until);
        await (_comparison.IsScrub ? background.ScrubbedAsync(read.Grains, read.Bytes, cancellationToken)
            : readsStates ? pace.SpendReadsAsync(read.Grains, cancellationToken)
            : pace.SpendAsync(read.Grains, 0, 0, cancellationToken));
    }

    private async Task CompareGrainsAsync(IReadOnlyList<AskedBucket> asked, CancellationToken cancellationToken)
    {
        if (!_isPaged)
        {
            var request = GrainsHandler.WriteRequest(partition, _comparison.Salt, asked);
            _comparison.OnGrains(
                GrainsHandler.ReadAnswer(await CallAsync(GrainsHandler.Name, request, cancellationToken), connection.Keys, partition));
            return;
        }

        try
        {
            var request = GrainPagesHandler.WriteRequest(partition, _comparison.Salt, asked);
            var answer = await CallAsync(GrainPagesHandler.Name, request, cancellationToken);
            _comparison.OnGrains(GrainPagesHandler.ReadAnswer(answer, connection.Keys, partition));
        }
        catch (SiteLinkException error) when (error.Error == SiteLinkError.UnknownHandler)
        {
            _isPaged = false;
            _comparison.OnRangesRefused();
        }
    }

    /// <summary>Reads a grain. A damaged one is not sent; it is repaired when its turn to be fetched comes.</summary>
    private async Task<GrainRecord> ReadAsync(string grain, CancellationToken cancellationToken)
    {
        var (record, isSound) = await connection.Store.Digests.ReadToSendAsync(grain, vote.IsPassed, cancellationToken);
        if (!isSound) _damaged[grain] = true;
        return isSound ? record : GrainRecord.None;
    }

    /// <summary>A state that the link refuses, as that of an earlier release does above 1 MiB, must not hold up the others.</summary>
    private async Task PushAsync(IReadOnlyList<string> grains, CancellationToken cancellationToken)
    {
        try
        {
            await PushPageAsync(await connection.Store.Digests.FittingAsync(grains, peers.PageBytes, cancellationToken), cancellationToken);
        }
        catch (SiteLinkException error) when (IsTooLarge(error) && grains.Count > 1)
        {
            await PushAsync([grains[0]], cancellationToken);
        }
        catch (SiteLinkException error) when (IsTooLarge(error))
        {
            TooLarge = error.Message;
            _comparison.OnPushed([PushOutcome.Refused]);
        }
    }

    private async Task PushPageAsync(string[] grains, CancellationToken cancellationToken)
    {
        var records = await Task.WhenAll(grains.Select(grain => ReadAsync(grain, cancellationToken)));
        var taken = RepairMessage.Fitting(
            grains.Zip(records), state => RepairMessage.BytesOf(state.First) + RepairMessage.BytesOf(state.Second), peers.PageBytes);
        (string Grain, GrainRecord Record)[] held = [.. grains.Zip(records).Take(taken).Where(g => g.Second.Version > 0)];
        var request = PushHandler.WriteRequest(partition, _incarnation, [.. held.Select(g => (g.Grain, EncodedDelta.Of(g.Record)))]);
        var answers = held.Length == 0 ? [] : PushHandler.ReadAnswer(await CallAsync(PushHandler.Name, request, cancellationToken));
        if (answers.Length != held.Length)
            throw new FormatException($"site {peer} answered {answers.Length} times about {held.Length} states.");
        var outcomes = new PushOutcome[taken];
        var at = 0;
        for (var i = 0; i < taken; i++)
        {
            if (records[i].Version == 0) outcomes[i] = PushOutcome.Nothing;
            else outcomes[i] = OutcomeOf(answers[at++], records[i].Digest);
            if (outcomes[i] is PushOutcome.Same or PushOutcome.More) older.SendArchived(grains[i], records[i], peer);
        }

        _comparison.OnPushed(outcomes);
        metrics.StatesSent(peer, held.Length);
        await pace.SpendAsync(0, held.Length, 0, cancellationToken);
    }

    private static PushOutcome OutcomeOf((MergeAnswer Answer, long Digest) answer, long digest) =>
        answer.Answer > MergeAnswer.AlreadyApplied ? PushOutcome.Refused : answer.Digest == digest ? PushOutcome.Same : PushOutcome.More;

    private async Task PullAsync(IReadOnlyList<string> grains, CancellationToken cancellationToken) =>
        _comparison.OnPulled(await FetchAsync(grains, cancellationToken));

    /// <summary>Fetches and merges the states of the first few grains, at least one.</summary>
    public async Task<PullOutcome[]> FetchAsync(IReadOnlyList<string> grains, CancellationToken cancellationToken)
    {
        try
        {
            var taken = RepairMessage.Fitting(grains, grain => RepairMessage.BytesOf(grain), peers.PageBytes);
            return await FetchPageAsync([.. grains.Take(taken)], cancellationToken);
        }
        catch (SiteLinkException error) when (IsTooLarge(error) && grains.Count > 1)
        {
            return await FetchAsync([grains[0]], cancellationToken);
        }
        catch (SiteLinkException error) when (IsTooLarge(error))
        {
            TooLarge = error.Message;
            return [PullOutcome.NotYet];
        }
    }

    private async Task<PullOutcome[]> FetchPageAsync(IReadOnlyList<string> grains, CancellationToken cancellationToken)
    {
        var bytes = await CallAsync(PullHandler.Name, PullHandler.WriteRequest(partition, grains, vote.IsPassed), cancellationToken);
        var states = PullHandler.ReadAnswer(bytes);
        if (states.Length == 0 || states.Length > grains.Count)
            throw new FormatException($"site {peer} sent {states.Length} states for {grains.Count} grains.");
        var outcomes = await Task.WhenAll(states.Select((state, i) => MergeAsync(grains[i], state)));
        metrics.StateReceived(peer, states.Length, bytes.Length);
        await pace.SpendAsync(0, states.Length, 0, cancellationToken);
        return outcomes;
    }

    private async Task<PullOutcome> MergeAsync(string key, EncodedDelta state)
    {
        if (_damaged.TryRemove(key, out _))
            return await damaged.MendAsync(key, state) ? PullOutcome.Merged : PullOutcome.Refused;
        if (state.Schema == 0) return PullOutcome.Merged;
        if (!connection.Keys.TryParse(key, out var grain, out var name)) return PullOutcome.Refused;
        return (await merger.MergeAsync(grain, name, [state], _incarnation, isWhole: true))[0] switch
        {
            MergeAnswer.Applied or MergeAnswer.AlreadyApplied => PullOutcome.Merged,
            MergeAnswer.SchemaTooNew or MergeAnswer.FarFuture => PullOutcome.NotYet,
            _ => PullOutcome.Refused,
        };
    }

    /// <summary>Lets other comparisons run meanwhile.</summary>
    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        pace.Leave();
        try
        {
            await Task.Delay(options.Value.AntiEntropy.SettleTime, time, cancellationToken);
        }
        finally
        {
            // RunAsync always releases the slot, even when cancelled, so it must be reacquired.
            await pace.EnterAsync(CancellationToken.None);
        }

        _comparison.OnWaited();
    }

    /// <summary>Calls the other site, and charges the bytes to the budget.</summary>
    public async Task<ReadOnlyMemory<byte>> CallAsync(string handler, byte[] request, CancellationToken cancellationToken)
    {
        var answer = new ArrayBufferWriter<byte>();
        await peers.Link.GetPeer(peer).CallAsync(handler, request, answer, CallTimeout, cancellationToken);
        Bytes += request.Length + answer.WrittenCount;
        await pace.SpendAsync(0, 0, request.Length + answer.WrittenCount, cancellationToken);
        return answer.WrittenMemory;
    }
}

/// <summary>Creates each <see cref="PartitionRepair"/> with the budget that pays for it.</summary>
internal sealed class PartitionRepairFactory(
    RepairPace repairPace, StoreConnection connection, ReplicationPeers peers, DigestKeeper digestKeeper, BackgroundReads background,
    DamagedStates damaged, GrainMerger merger, OperationsVote vote, OlderOperations older, ReplicationMetrics metrics,
    IOptions<ReplicationOptions> options, TimeProvider time)
{
    public PartitionRepair Create(int partition, SiteId peer, ComparisonScope scope, IEnumerable<int>? inspected = null) =>
        Create(repairPace, partition, peer, scope, inspected);

    /// <summary>A comparison that reads the states of one bucket, on the budget of <see cref="BackgroundReads"/>.</summary>
    public PartitionRepair CreateScrub(int partition, SiteId peer, int bucket) =>
        Create(background.Pace, partition, peer, ComparisonScope.Lasting, [bucket]);

    private PartitionRepair Create(RepairPace pace, int partition, SiteId peer, ComparisonScope scope, IEnumerable<int>? inspected) => new(
        pace, partition, peer, scope, inspected, connection, peers, digestKeeper, background, damaged, merger, vote, older, metrics,
        options, time);
}
