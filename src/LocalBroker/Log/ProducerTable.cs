using ActiveActive.LocalBroker.Protocol;

namespace ActiveActive.LocalBroker.Log;

/// <summary>
/// Decides, for one partition, whether an idempotent producer's batch is new, a duplicate or a gap (KIP-98). Pure: the log feeds it every
/// appended batch, live or replayed at startup, and consults it before appending. Not thread-safe.
/// </summary>
/// <param name="capacity">Producers remembered; beyond that, the least recent writer is evicted.</param>
internal sealed class ProducerTable(int capacity)
{
    /// <summary>Batches remembered per producer: a client has at most five requests in flight, so it never retries an older one.</summary>
    private const int Remembered = 5;

    /// <summary>Each producer's newest batches, oldest first, all of one epoch; never empty.</summary>
    private readonly Dictionary<long, List<RecordBatch>> _recent = [];

    public int Count => _recent.Count;

    /// <summary>What to do with a batch: append it, answer with the offset of its first copy, or refuse it.</summary>
    public (ErrorCode Error, long? DuplicateOf) Check(in RecordBatch batch)
    {
        if (batch.ProducerId < 0)
            return (ErrorCode.None, null);
        if (!_recent.TryGetValue(batch.ProducerId, out var recent))
            return (batch.BaseSequence == 0 ? ErrorCode.None : ErrorCode.UnknownProducerId, null);
        var newest = recent[^1];
        if (batch.ProducerEpoch < newest.ProducerEpoch)
            return (ErrorCode.InvalidProducerEpoch, null);
        if (batch.ProducerEpoch > newest.ProducerEpoch)
            return (batch.BaseSequence == 0 ? ErrorCode.None : ErrorCode.OutOfOrderSequence, null);
        foreach (var earlier in recent)
            if (earlier.BaseSequence == batch.BaseSequence && earlier.LastSequence == batch.LastSequence)
                return (ErrorCode.None, earlier.BaseOffset);
        var next = newest.LastSequence == int.MaxValue ? 0 : newest.LastSequence + 1;
        if (batch.BaseSequence == next)
            return (ErrorCode.None, null);
        return (batch.BaseSequence < next ? ErrorCode.DuplicateSequence : ErrorCode.OutOfOrderSequence, null);
    }

    /// <summary>Records a batch that is now in the log.</summary>
    public void Appended(in RecordBatch batch)
    {
        if (batch.ProducerId < 0)
            return;
        if (!_recent.TryGetValue(batch.ProducerId, out var recent))
            _recent[batch.ProducerId] = recent = new(Remembered);
        if (recent.Count == Remembered || (recent.Count > 0 && recent[0].ProducerEpoch != batch.ProducerEpoch))
            recent.RemoveRange(0, recent[0].ProducerEpoch == batch.ProducerEpoch ? 1 : recent.Count);
        recent.Add(batch);
        if (_recent.Count > capacity)
            _recent.Remove(_recent.MinBy(producer => producer.Value[^1].BaseOffset).Key);
    }
}
