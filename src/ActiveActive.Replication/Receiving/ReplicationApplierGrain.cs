using System.ComponentModel;
using System.Globalization;
using ActiveActive.Crdts;
using ActiveActive.EventHubs;
using ActiveActive.Protocol.Replication;
using Microsoft.Extensions.Logging;
using Orleans.Placement;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace ActiveActive.Replication;

/// <summary>
/// Applies the events of one partition of another site's hub, which carries one or more of ours: groups them by grain, merges them in
/// parallel, and parks what cannot be applied. Only then does it acknowledge to the stream, so an event is redelivered until it is applied
/// or durably parked.
/// </summary>
/// <remarks>Two activations at once are harmless: merging is idempotent and the checkpoint only moves forward.</remarks>
[GrainType(TypeName)]
[RegexImplicitStreamSubscription(ReplicationStreams.Namespaces)]
internal sealed partial class ReplicationApplierGrain(
    IGrainContext context, StoreConnection connection, ReplicationPeers peers, PartitionAssignment assignment, GrainMerger merger,
    ReplicaDirectory directory, SignedEvents events, EnvelopeCodec codec, ReplicationMetrics metrics, ReplicationLags lags,
    TimeProvider time, ILogger<ReplicationApplierGrain> logger) : IGrainBase, IReplicationApplier, IStreamSubscriptionObserver
{
    private const string TypeName = "aa.replication-applier";

    /// <summary>Delay before hub progress is stored. Longer saves writes, but redelivers more after a silo dies.</summary>
    private static readonly TimeSpan RecordPeriod = TimeSpan.FromMilliseconds(256);

    /// <summary>
    /// How long a partition waits, once, for a key this silo lacks. Bounded, or anyone who can write to the hub could block it forever.
    /// </summary>
    private static readonly TimeSpan KeyPatience = TimeSpan.FromMinutes(10);

    /// <summary>Margin by which one kind of merge must outnumber the other.</summary>
    private const int Clearly = 32;

    private readonly Dictionary<SiteId, AppliedProgress> _progress = [];

    /// <summary>
    /// Ids parked since the last successful delivery, by origin: an event dropped meanwhile must not be parked again on redelivery.
    /// </summary>
    private readonly Dictionary<SiteId, HashSet<(string Id, string Incarnation)>> _parked = [];

    private Task _recording = Task.CompletedTask;
    private int _hubPartition;
    private long? _keyMissingSince;

    /// <summary>Recent merges into other silos' grains, minus those into this silo's.</summary>
    private int _elsewhere;

    public static GrainType Type { get; } = GrainType.Create(TypeName);

    public IGrainContext GrainContext => context;

    /// <summary>The hub partition that such a grain reads. The first of ours that it carries has the same number.</summary>
    public static int PartitionOf(GrainId applier) => int.Parse(applier.Key.AsSpan(), CultureInfo.InvariantCulture);

    public Task OnActivateAsync(CancellationToken token)
    {
        _hubPartition = PartitionOf(context.GrainId);
        return Task.CompletedTask;
    }

    public async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken token)
    {
        foreach (var progress in _progress.Values)
            await progress.RecordAsync().WaitAsync(token).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    public async Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory)
    {
        if (!ReplicationStreams.TryParse(handleFactory.StreamId.GetNamespace(), out var origin)) return;
        _progress.TryAdd(origin, new AppliedProgress(connection, origin));
        await handleFactory.Create<byte[]>().ResumeAsync(new Observer(this, origin));
    }

    /// <summary>Applies a delivery. If an event cannot be parked, applies the messages before it, so that only the rest waits.</summary>
    private async Task DeliverAsync(SiteId origin, IList<SequentialItem<byte[]>> items)
    {
        try
        {
            await ApplyAsync(origin, items);
        }
        catch (PartitionFullException full)
        {
            // Rebuild the seen numbers: those after the waiting event do not count yet.
            _progress[origin].Forget();
            SequentialItem<byte[]>[] front = [.. items.TakeWhile(i => OffsetOf(i) < full.Offset)];
            if (front.Length > 0) await ApplyAsync(origin, front);
            throw;
        }

        _parked.Remove(origin);
        // Another silo now has most of the grains, and can merge into them without a message each.
        if (_elsewhere == Clearly && assignment.Map.OwnerOf(_hubPartition) is { } owner && !owner.Equals(assignment.Silo))
            this.DeactivateOnIdle();
    }

    private static long OffsetOf(SequentialItem<byte[]> item) => ((EventHubSequenceToken)item.Token).Offset;

    private async Task ApplyAsync(SiteId origin, IList<SequentialItem<byte[]>> items)
    {
        var progress = _progress[origin];
        var batch = new ApplyBatch();
        await events.PrepareAsync(items.SelectMany(item => EnvelopePack.Unpack(item.Item)), peers.HubName(origin));
        foreach (var item in items)
            foreach (var content in EnvelopePack.Unpack(item.Item)) Read(origin, OffsetOf(item), content, batch);
        foreach (var (partition, section) in batch.Partitions)
        {
            if (!await progress.MeetAsync(partition, section)) continue;
            metrics.Gap(origin);
            lags.Gap(origin);
            LogGap(logger, origin, partition);
        }

        await Task.WhenAll(batch.Grains.Select(grain => MergeAsync(origin, grain.Key, grain.Value, batch)));
        foreach (var (partition, parked) in batch.Parked.OrderBy(p => p.Event.Offset)) await ParkAsync(origin, partition, parked);
        var last = (EventHubSequenceToken)items[^1].Token;
        progress.Advance(batch.Partitions, last.Partition, last.Offset);
        if (_recording.IsCompleted) _recording = RecordAsync();
    }

    private async Task RecordAsync()
    {
        while (_progress.Values.Any(p => p.IsBehind))
        {
            // Together with the other appliers, so that they share the store's flushes.
            await Task.Delay(ShippingPace.UntilNext(RecordPeriod, time.GetUtcNow()), time);
            try
            {
                foreach (var progress in _progress.Values.ToArray()) await progress.RecordAsync();
            }
            catch (Exception error) when (error is ActiveActiveException or TimeoutException)
            {
                LogNotRecorded(logger, _hubPartition, error.Message);
            }
        }
    }

    private void Read(SiteId origin, long offset, ReadOnlyMemory<byte> content, ApplyBatch batch)
    {
        var status = events.TryRead(content, peers.HubName(origin), out var delta);
        switch (status)
        {
            case EnvelopeStatus.Read when delta!.Origin == origin && delta.Partition % peers.HubPartitions(origin) == _hubPartition:
                batch.Add(delta, content, offset);
                break;
            case EnvelopeStatus.Read:
                Refuse(origin, offset, ReplicationMetrics.Misplaced);
                break;
            case EnvelopeStatus.Malformed:
                // Its partition is unknown; the hub partition's first has the same number.
                batch.Parked.Add((_hubPartition, new ParkedEvent
                {
                    Origin = origin.Value, Reason = nameof(EnvelopeStatus.Malformed), Offset = offset, At = time.GetUtcNow(),
                    Event = content.ToArray(),
                }));
                break;
            case EnvelopeStatus.UnknownKey:
                // Most likely a key that has not reached this silo yet: the partition waits, and reports it.
                metrics.Refused(origin, nameof(EnvelopeStatus.UnknownKey));
                _keyMissingSince ??= time.GetTimestamp();
                if (time.GetElapsedTime(_keyMissingSince.Value) < KeyPatience)
                    throw new EnvelopeKeyMissingException(origin, _hubPartition, offset);
                // Events that are missed this way show as a gap, which the comparison of the sites fills.
                LogRefused(logger, origin, _hubPartition, offset, nameof(EnvelopeStatus.UnknownKey));
                break;
            default:
                Refuse(origin, offset, nameof(EnvelopeStatus.Forged));
                break;
        }
    }

    private void Refuse(SiteId origin, long offset, string reason)
    {
        metrics.Refused(origin, reason);
        LogRefused(logger, origin, _hubPartition, offset, reason);
    }

    private async Task MergeAsync(SiteId origin, (string Grain, string State) target, List<ApplyBatch.Item> items, ApplyBatch batch)
    {
        _elsewhere = Math.Clamp(
            _elsewhere + (directory.Find(target.Grain, target.State) is null ? 1 : -1), -Clearly, Clearly);
        var answers = await merger.MergeAsync(target.Grain, target.State, [.. items.Select(i => EncodedDelta.Of(i.Delta))]);
        var now = time.GetUtcNow();
        for (var i = 0; i < answers.Length; i++)
        {
            if (answers[i] <= MergeAnswer.AlreadyApplied)
            {
                var lag = now.ToUnixTimeMilliseconds() - items[i].Delta.Since;
                metrics.Applied(origin, GrainTypes.Of(target.Grain), answers[i] == MergeAnswer.AlreadyApplied, lag);
                lags.Record(
                    origin, GrainTypes.Of(target.Grain), answers[i] == MergeAnswer.AlreadyApplied, lag, items[i].Event.Length);
                continue;
            }

            batch.Parked.Add((items[i].Delta.Partition, new ParkedEvent
            {
                Origin = origin.Value, Reason = answers[i].ToString(), Grain = target.Grain, State = target.State, Offset = items[i].Offset,
                // Without the installation's id: a restore has another.
                At = now, Event = codec.Write(items[i].Delta, peers.HubName(origin)),
            }));
        }
    }

    private async Task ParkAsync(SiteId origin, int partition, ParkedEvent parked)
    {
        if (!_parked.TryGetValue(origin, out var known)) _parked[origin] = known = [];
        var id = ParkedEvent.IdOf(parked.Event);
        // What was parked under another may be lost.
        var incarnation = connection.Store.IncarnationOf(partition);
        if (known.Contains((id, incarnation))) return;
        if (!await connection.Store.Parking.ParkAsync(partition, id, parked.Encode()))
            throw new PartitionFullException(partition, parked.Offset);
        known.Add((id, incarnation));
        metrics.Parked(origin, parked.Reason);
        LogParked(logger, origin, partition, parked.Offset, parked.Grain, parked.State, parked.Reason);
    }

    private sealed class Observer(ReplicationApplierGrain grain, SiteId origin) : IAsyncBatchObserver<byte[]>
    {
        public async Task OnNextAsync(IList<SequentialItem<byte[]>> items)
        {
            try
            {
                await grain.DeliverAsync(origin, items);
            }
            catch (Exception error)
            {
                // Events seen since the checkpoint count as unseen: gaps are judged by what is durable.
                grain._progress[origin].Forget();
                LogNotApplied(grain._logger, origin, grain._hubPartition, items.Count, error.Message);
                throw;
            }
        }

        public Task OnErrorAsync(Exception ex) => Task.CompletedTask;
    }

    private readonly ILogger _logger = logger;

    [LoggerMessage(1, LogLevel.Warning, "site {Origin}, partition {Partition}: events are missing; its state will be requested")]
    private static partial void LogGap(ILogger logger, SiteId origin, int partition);

    [LoggerMessage(2, LogLevel.Error, "site {Origin}, partition {Partition}, offset {Offset}: event refused: {Reason}")]
    private static partial void LogRefused(ILogger logger, SiteId origin, int partition, long offset, string reason);

    [LoggerMessage(3, LogLevel.Error, "site {Origin}, partition {Partition}, offset {Offset}: event for {Grain}/{State} parked: {Reason}")]
    private static partial void LogParked(
        ILogger logger, SiteId origin, int partition, long offset, string grain, string state, string reason);

    [LoggerMessage(5, LogLevel.Warning,
        "hub partition {HubPartition}: the checkpoint could not be stored; retrying: {Reason}")]
    private static partial void LogNotRecorded(ILogger logger, int hubPartition, string reason);

    [LoggerMessage(4, LogLevel.Warning,
        "site {Origin}, partition {Partition}: {Events} events could not be applied now and will be redelivered: {Reason}")]
    private static partial void LogNotApplied(ILogger logger, SiteId origin, int partition, int events, string reason);
}

/// <summary>Events that are applied together, by grain, in the order of the log.</summary>
internal sealed class ApplyBatch
{
    private readonly Dictionary<(string Grain, string State), List<Item>> _grains = [];
    private readonly Dictionary<int, Section> _partitions = [];

    public IReadOnlyDictionary<(string Grain, string State), List<Item>> Grains => _grains;

    /// <summary>The events by partition.</summary>
    public IReadOnlyDictionary<int, Section> Partitions => _partitions;

    public List<(int Partition, ParkedEvent Event)> Parked { get; } = [];

    public void Add(ShippedDelta delta, ReadOnlyMemory<byte> content, long offset)
    {
        if (!_partitions.TryGetValue(delta.Partition, out var section)) _partitions[delta.Partition] = section = new Section();
        section.Numbers.Add((delta.Incarnation, delta.Number));
        section.Incarnations.Add(delta.Incarnation);
        if (GrainLife.TryParse(delta.Interval.Life, out var life)) section.Incarnations.Add(life.Incarnation);
        if (!_grains.TryGetValue((delta.Grain, delta.State), out var items)) _grains[(delta.Grain, delta.State)] = items = [];
        items.Add(new Item(delta, content, offset));
    }

    public readonly record struct Item(ShippedDelta Delta, ReadOnlyMemory<byte> Event, long Offset);

    /// <summary>The events of one partition.</summary>
    public sealed class Section
    {
        /// <summary>Their ship numbers, in order.</summary>
        public List<(string Incarnation, ShipNumber Number)> Numbers { get; } = [];

        /// <summary>
        /// The origin's store incarnations under which they were shipped or written: an activation may ship writes that its store has since
        /// lost.
        /// </summary>
        public HashSet<string> Incarnations { get; } = new(StringComparer.Ordinal);
    }
}

/// <summary>
/// Applies what other sites shipped to one partition of their hubs. Key: the partition's number. Activated by the streams it is subscribed
/// to; nobody calls it.
/// </summary>
[Alias("aa.IReplicationApplier")]
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IReplicationApplier : IGrainWithStringKey;

/// <summary>
/// An event can be neither applied nor parked: the partition is at its parking limit. It and all later events wait until some are replayed
/// or dropped.
/// </summary>
internal sealed class PartitionFullException(int partition, long offset)
    : Exception(
        $"partition {partition} has reached its limit of parked events (Replication:MaxParked): replay or drop some "
        + $"(offset {offset} is waiting).")
{
    /// <summary>Offset of the event that waits.</summary>
    public long Offset { get; } = offset;
}

/// <summary>An event was signed with a key this silo lacks. The partition waits until the key arrives.</summary>
[GenerateSerializer, Alias("aa.EnvelopeKeyMissing")]
public sealed class EnvelopeKeyMissingException(SiteId origin, int partition, long offset) : ActiveActiveException(
    ErrorSlugs.SiteUnavailable, CallOutcome.NotApplied,
    $"site {origin}, partition {partition}, offset {offset}: signed with a key this silo does not know. Give it the other "
    + $"site's key as its second key.");
