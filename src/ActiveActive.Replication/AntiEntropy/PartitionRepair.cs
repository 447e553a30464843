using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>
/// Runs one <see cref="PartitionComparison"/>: reads the local store, queries the other site over the site link, and merges through the
/// grains, like events from the log.
/// </summary>
internal sealed class PartitionRepair(
    ReplicationRuntime runtime, RepairPace pace, int partition, SiteId peer, ComparisonScope scope, IEnumerable<int>? inspected = null)
{
    /// <summary>Reading one state costs as much as this many comparisons.</summary>
    private const int ComparedPerRead = 4;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(20);

    private readonly PartitionComparison _comparison = new(
        scope, ComparisonLimits.Default, BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))), inspected);
    private readonly ConcurrentDictionary<string, bool> _damaged = new(StringComparer.Ordinal);

    /// <summary>The local store incarnation under which everything is compared and merged.</summary>
    private readonly string _incarnation = runtime.Store.Incarnation.Value;

    private long _grainsThere;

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
                _comparison.OnDigests(await runtime.Digests.ReadAsync(partition, cancellationToken));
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
                await ListAsync(step.Buckets, cancellationToken);
                break;
            case ComparisonStepKind.CompareGrains:
                var answer = await CallAsync(
                    GrainsHandler.Name, GrainsHandler.WriteRequest(partition, _comparison.Salt, [.. step.Asked]), cancellationToken);
                _comparison.OnGrains(GrainsHandler.ReadAnswer(answer, runtime.Keys, partition));
                break;
            case ComparisonStepKind.Push:
                await PushAsync(step.Grains, cancellationToken);
                break;
            case ComparisonStepKind.Pull:
                await PullAsync(step.Grains, cancellationToken);
                break;
            case ComparisonStepKind.Recount:
                foreach (var bucket in step.Buckets) await runtime.Store.Digests.CountDigestAsync(partition, bucket, cancellationToken);
                _comparison.OnRecounted();
                break;
            default:
                await WaitAsync(cancellationToken);
                break;
        }
    }

    private async Task ListAsync(IReadOnlyList<int> buckets, CancellationToken cancellationToken)
    {
        var listed = new List<IReadOnlyList<ListedGrain>>();
        var grains = 0;
        var readsStates = StateMark.ReadsStates(_comparison.Salt);
        foreach (var bucket in buckets)
        {
            if (grains >= GrainsHandler.MostGrains) break;
            listed.Add(await runtime.Store.Digests.ListBucketAsync(partition, bucket, readsStates, cancellationToken));
            grains += listed[^1].Count;
        }

        _comparison.OnListed(listed);
        await pace.SpendAsync(readsStates ? ComparedPerRead * grains : grains, 0, 0, cancellationToken);
    }

    /// <summary>Reads a grain. A damaged one is not sent; it is repaired when its turn to be fetched comes.</summary>
    private async Task<GrainRecord> ReadAsync(string grain, CancellationToken cancellationToken)
    {
        var (record, isSound) = await runtime.Store.Digests.ReadCheckedAsync(grain, cancellationToken);
        if (!isSound) _damaged[grain] = true;
        return isSound ? record : GrainRecord.None;
    }

    private async Task PushAsync(IReadOnlyList<string> grains, CancellationToken cancellationToken)
    {
        var records = await Task.WhenAll(grains.Select(grain => ReadAsync(grain, cancellationToken)));
        var taken = PullHandler.Fitting(records);
        (string Grain, GrainRecord Record)[] held = [.. grains.Zip(records).Take(taken).Where(g => g.Second.Version > 0)];
        var answers = held.Length == 0
            ? [] : PushHandler.ReadAnswer(
                await CallAsync(PushHandler.Name, PushHandler.WriteRequest(partition, _incarnation, held), cancellationToken));
        if (answers.Length != held.Length)
            throw new FormatException($"site {peer} answered {answers.Length} times about {held.Length} states.");
        var outcomes = new PushOutcome[taken];
        var at = 0;
        for (var i = 0; i < taken; i++)
        {
            if (records[i].Version == 0) outcomes[i] = PushOutcome.Nothing;
            else outcomes[i] = OutcomeOf(answers[at++], records[i].Digest);
        }

        _comparison.OnPushed(outcomes);
        runtime.Metrics.StatesSent(peer, held.Length);
        await pace.SpendAsync(0, held.Length, 0, cancellationToken);
    }

    private static PushOutcome OutcomeOf((MergeAnswer Answer, long Digest) answer, long digest) =>
        answer.Answer > MergeAnswer.AlreadyApplied ? PushOutcome.Refused : answer.Digest == digest ? PushOutcome.Same : PushOutcome.More;

    private async Task PullAsync(IReadOnlyList<string> grains, CancellationToken cancellationToken) =>
        _comparison.OnPulled(await FetchAsync(grains, cancellationToken));

    /// <summary>Fetches and merges the states of the first few grains, at least one.</summary>
    public async Task<PullOutcome[]> FetchAsync(IReadOnlyList<string> grains, CancellationToken cancellationToken)
    {
        var bytes = await CallAsync(PullHandler.Name, PullHandler.WriteRequest(partition, [.. grains]), cancellationToken);
        var states = PullHandler.ReadAnswer(bytes);
        if (states.Length == 0 || states.Length > grains.Count)
            throw new FormatException($"site {peer} sent {states.Length} states for {grains.Count} grains.");
        var outcomes = await Task.WhenAll(states.Select((state, i) => MergeAsync(grains[i], state)));
        runtime.Metrics.StateReceived(peer, states.Length, bytes.Length);
        await pace.SpendAsync(0, states.Length, 0, cancellationToken);
        return outcomes;
    }

    private async Task<PullOutcome> MergeAsync(string key, EncodedDelta state)
    {
        if (_damaged.TryRemove(key, out _))
            return await runtime.AntiEntropy.Damaged.MendAsync(key, state) ? PullOutcome.Merged : PullOutcome.Refused;
        if (state.Schema == 0) return PullOutcome.Merged;
        if (!runtime.Keys.TryParse(key, out var grain, out var name)) return PullOutcome.Refused;
        return (await runtime.Merging.MergeAsync(grain, name, [state], _incarnation, isWhole: true))[0] switch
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
            await Task.Delay(runtime.Options.AntiEntropy.SettleTime, runtime.Time, cancellationToken);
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
        await runtime.Link.GetPeer(peer).CallAsync(handler, request, answer, CallTimeout, cancellationToken);
        Bytes += request.Length + answer.WrittenCount;
        await pace.SpendAsync(0, 0, request.Length + answer.WrittenCount, cancellationToken);
        return answer.WrittenMemory;
    }
}

/// <summary>What one silo's comparisons share: concurrency slots, and the budget of grains and bytes. Thread-safe.</summary>
internal sealed class RepairPace(AntiEntropyOptions options, TimeProvider time) : IDisposable
{
    private const int ComparedPerExchanged = 16;

    /// <summary>Shorter waits are carried over to the next one.</summary>
    private static readonly TimeSpan ShortestWait = TimeSpan.FromMilliseconds(10);

    private readonly SemaphoreSlim _places = new(options.PartitionsAtOnce, options.PartitionsAtOnce);
    private readonly RepairBudget _budget = new(options.GrainsPerSecond, options.BytesPerSecond);
    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();

    public Task EnterAsync(CancellationToken cancellationToken) => _places.WaitAsync(cancellationToken);

    public void Leave() => _places.Release();

    /// <summary>Waits long enough to pay for the work done.</summary>
    public Task SpendAsync(int compared, int exchanged, long bytes, CancellationToken cancellationToken)
    {
        TimeSpan wait;
        lock (_gate) wait = _budget.Spend(exchanged + compared / ComparedPerExchanged, bytes, time.GetElapsedTime(_start));
        return wait >= ShortestWait ? Task.Delay(wait, time, cancellationToken) : Task.CompletedTask;
    }

    public void Dispose() => _places.Dispose();
}

/// <summary>How the sites are compared and differences are repaired.</summary>
public sealed class AntiEntropyOptions
{
    /// <summary>How often each partition is routinely compared with each other site. Default 1 min; 1 s to 1 day.</summary>
    /// <remarks>Costs 16 bytes per partition while nothing is written. Data known to be missing never waits for this period.</remarks>
    public TimeSpan Period { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// A difference that persists this long is not a write in flight. Default 5 s; 100 ms to 10 min. Should exceed the lag under load.
    /// </summary>
    public TimeSpan SettleTime { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Partitions one silo compares at once. Default 4; 1 to 64.</summary>
    public int PartitionsAtOnce { get; set; } = 4;

    /// <summary>Maximum grains one silo exchanges per second. Default 5,000; 1 to 1,000,000.</summary>
    /// <remarks>A higher rate fills an empty site sooner but leaves less for callers. A grain that is only compared counts as
    /// 1/16.</remarks>
    public int GrainsPerSecond { get; set; } = 5_000;

    /// <summary>Maximum bytes one silo exchanges per second. Default 16 MiB; 64 KiB to 1 GiB.</summary>
    public long BytesPerSecond { get; set; } = 16 << 20;
}
