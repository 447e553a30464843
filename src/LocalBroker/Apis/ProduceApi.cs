using System.Runtime.InteropServices;
using ActiveActive.LocalBroker.Log;
using ActiveActive.LocalBroker.Protocol;

namespace ActiveActive.LocalBroker.Apis;

/// <summary>Produce: appends one batch per partition and answers when the fsync policy allows.</summary>
internal static class ProduceApi
{
    private static readonly TimeSpan LongestDelay = TimeSpan.FromMinutes(1);

    private sealed record Outcome(int Partition, Task<ErrorCode> Error, string? Message, long BaseOffset, long StartOffset);

    public static async ValueTask Answer(RequestContext context)
    {
        var (request, response) = (context.Request, context.Response);
        var transactional = request.NullableString() is not null;
        var acks = request.Int16();
        request.Int32();
        var topics = context.ReadTopics(8, (partition, log) => Append(context, partition, log, request.Bytes(), transactional));

        var errors = await Task.WhenAll(topics.SelectMany(topic => topic.Partitions).Select(outcome => outcome.Error));
        // Kafka's protocol has no refusal for a quota: the batch is stored, and the answer comes late and says why.
        var delay = context.Options.Throughput?.Take(0, 0) ?? TimeSpan.Zero;
        if (delay > LongestDelay) delay = LongestDelay;
        if (delay > TimeSpan.Zero) await Task.Delay(delay, context.Time, context.Aborted);
        response.Suppressed = acks == 0;
        response.CloseAfter = acks == 0 && errors.Any(error => error != ErrorCode.None);
        context.WriteTopics(topics, outcome =>
            response.Int32(outcome.Partition).Error(outcome.Error.Result).Int64(outcome.BaseOffset).Int64(-1)
            .Int64(outcome.StartOffset, since: 5)
                .Array(0, since: 8).String(outcome.Message, since: 8));
        response.Int32((int)Math.Ceiling(delay.TotalMilliseconds));
    }

    private static Outcome Append(RequestContext context, int partition, PartitionLog? log, ReadOnlyMemory<byte> bytes, bool transactional)
    {
        if (transactional)
            return Refused(ErrorCode.TransactionalIdAuthorizationFailed, "this broker has no transactions: leave transactional.id empty");
        if (log is null)
            return Refused(ErrorCode.UnknownTopicOrPartition, null);
        if (bytes.Length > context.Options.MaxBatchBytes)
            return Refused(ErrorCode.MessageTooLarge,
                $"a batch of {bytes.Length} bytes is above the limit of {context.Options.MaxBatchBytes}");
        if (RecordBatch.TryRead(bytes.Span) is not { } batch || batch.TotalBytes != bytes.Length || !batch.ChecksumHolds(bytes.Span))
            return Refused(ErrorCode.CorruptMessage, "exactly one whole record batch of format 2 (Kafka 0.11) per partition is expected");
        if (batch.IsTransactionalOrControl || (batch.ProducerId >= 0 && (batch.BaseSequence < 0 || batch.ProducerEpoch < 0)))
            return Refused(ErrorCode.InvalidRecord, "transactional, control and unnumbered idempotent batches are not accepted");
        context.Options.Throughput?.Take(batch.LastOffsetDelta + 1, bytes.Length);
        // The frame belongs to this request alone, so the two header fields outside the checksum are rewritten in place.
        var (_, baseOffset, durable) = log.Append(batch, MemoryMarshal.AsMemory(bytes).Span);
        return new(partition, durable, null, baseOffset, log.StartOffset);

        Outcome Refused(ErrorCode error, string? message) => new(partition, Task.FromResult(error), message, -1, -1);
    }
}
