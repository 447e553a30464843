using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Replication;

/// <summary>
/// Retries parked events on the path that every event takes: signature, origin and partition are checked again, and the grain merges it.
/// An event is unparked only after it is durable. A crash in between merges it twice, which is harmless.
/// </summary>
internal sealed partial class ParkedReplay(
    StoreConnection connection, ReplicationPeers peers, GrainMerger merger, EnvelopeCodec codec, ReplicationMetrics metrics,
    ILogger<ParkedReplay> logger)
{
    /// <summary>Tries one.</summary>
    /// <exception cref="ActiveActiveException">The store or the grain did not answer; the event is still parked, and may have been
    /// applied.</exception>
    public async Task<ParkedResult> ReplayAsync(int partition, string id, CancellationToken cancellationToken = default)
    {
        if (await connection.Store.Parking.ReadAsync(partition, id, cancellationToken) is not { } content)
            return new ParkedResult(partition, id, ParkedFate.NotFound, "");
        var (answer, reason, target) = await TryAsync(partition, ParkedEvent.Decode(content.Span));
        if (answer is not (MergeAnswer.Applied or MergeAnswer.AlreadyApplied))
        {
            metrics.Replayed(reason);
            LogStays(logger, partition, id, target, reason);
            return new ParkedResult(partition, id, ParkedFate.Parked, target.Length == 0 ? reason : $"{target}: {reason}");
        }

        await connection.Store.Parking.UnparkAsync(partition, id, cancellationToken);
        metrics.Replayed(answer == MergeAnswer.Applied ? "applied" : "duplicate");
        LogReplayed(logger, partition, id, target, answer.Value);
        return new ParkedResult(partition, id, answer == MergeAnswer.Applied ? ParkedFate.Applied : ParkedFate.AlreadyApplied, target);
    }

    /// <summary>Forgets one.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task<ParkedResult> DropAsync(int partition, string id, CancellationToken cancellationToken = default)
    {
        if (await connection.Store.Parking.ReadAsync(partition, id, cancellationToken) is not { } content)
            return new ParkedResult(partition, id, ParkedFate.NotFound, "");
        var parked = ParkedEvent.Decode(content.Span);
        var target = parked is null ? "" : Target(parked.Grain, parked.State);
        await connection.Store.Parking.UnparkAsync(partition, id, cancellationToken);
        LogDropped(logger, partition, id, target, parked?.Reason ?? "unreadable");
        return new ParkedResult(partition, id, ParkedFate.Dropped, target);
    }

    private async Task<(MergeAnswer? Answer, string Reason, string Target)> TryAsync(int partition, ParkedEvent? parked)
    {
        if (parked is null || !SiteId.TryParse(parked.Origin, out var origin)) return (null, "the parked event cannot be read", "");
        if (!peers.All.Contains(origin))
            return (null, $"its origin '{origin}' is not a site of this installation", Target(parked.Grain, parked.State));
        var status = codec.TryRead(parked.Event, peers.HubName(origin), out var delta);
        if (status != EnvelopeStatus.Read) return (null, status.ToString(), Target(parked.Grain, parked.State));
        var target = Target(delta!.Grain, delta.State);
        if (delta.Origin != origin || delta.Partition != partition) return (null, "misplaced", target);
        var answer = (await merger.MergeAsync(delta.Grain, delta.State, [EncodedDelta.Of(delta)]))[0];
        if (answer is MergeAnswer.Applied or MergeAnswer.AlreadyApplied) await NoteLateAsync(partition, delta);
        return (answer, answer.ToString(), target);
    }

    /// <summary>
    /// The origin may since have lost this write and fetched this site's state without it; then it must request again. Recorded before the
    /// event is unparked.
    /// </summary>
    private async Task NoteLateAsync(int partition, ShippedDelta delta)
    {
        await connection.Store.Inbox.NoteLateAsync(partition, delta.Origin, delta.Incarnation);
        if (GrainLife.TryParse(delta.Interval.Life, out var life) && life.Incarnation != delta.Incarnation)
            await connection.Store.Inbox.NoteLateAsync(partition, delta.Origin, life.Incarnation);
    }

    private static string Target(string grain, string state) => grain.Length == 0 ? "" : $"{grain}/{state}";

    [LoggerMessage(1, LogLevel.Information, "partition {Partition}: parked event {Id} for {Target} replayed: {Answer}")]
    private static partial void LogReplayed(ILogger logger, int partition, string id, string target, MergeAnswer answer);

    [LoggerMessage(2, LogLevel.Warning,
        "partition {Partition}: parked event {Id} for {Target} was replayed and is still parked: {Reason}")]
    private static partial void LogStays(ILogger logger, int partition, string id, string target, string reason);

    [LoggerMessage(3, LogLevel.Warning, "partition {Partition}: parked event {Id} for {Target} dropped; it had been parked for {Reason}")]
    private static partial void LogDropped(ILogger logger, int partition, string id, string target, string reason);
}
