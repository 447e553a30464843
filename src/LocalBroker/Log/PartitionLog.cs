using ActiveActive.LocalBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActiveActive.LocalBroker.Log;

/// <summary>
/// The log of one partition: segments, producer sequences, and waiters for new data. Lifecycle: the constructor recovers from a crash;
/// appends and reads run concurrently; after a failed write or flush the log rejects appends until restart, because the disk's content is
/// then unknown; <see cref="Dispose"/> flushes.
/// </summary>
internal sealed partial class PartitionLog : IDisposable
{
    /// <summary>Held while a flush runs, and taken before <see cref="_gate"/>.</summary>
    private readonly Lock _disk = new();
    private readonly Lock _gate = new();
    private readonly string _folder;
    private readonly TopicSettings _settings;
    private readonly FsyncPolicy _fsync;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ProducerTable _producers;
    private readonly List<Segment> _segments = [];
    private TaskCompletionSource _news = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource<ErrorCode>? _nextFlush;
    private long _flushedOffset;
    private bool _failed;

    /// <exception cref="InvalidDataException">A sealed segment is damaged, or one is missing in the middle.</exception>
    public PartitionLog(string folder, TopicSettings settings, FsyncPolicy fsync, int maxProducers, TimeProvider time, ILogger logger)
    {
        (_folder, _settings, _fsync, _time, _logger) = (folder, settings, fsync, time, logger);
        _producers = new ProducerTable(maxProducers);
        var files = Directory.CreateDirectory(folder).GetFiles("*.log").OrderBy(file => file.Name, StringComparer.Ordinal).ToArray();
        foreach (var file in files)
        {
            var segment = new Segment(file.FullName, file.LastWriteTimeUtc);
            if (_segments.Count > 0 && Active.NextOffset != segment.BaseOffset)
                throw new InvalidDataException(
                    $"{folder}: the log stops at offset {Active.NextOffset} and resumes at {segment.BaseOffset}");
            _segments.Add(segment);
            if (segment.Recover(isLast: file == files[^1], batch => _producers.Appended(batch)) is > 0 and var torn)
                TornTailCut(_logger, file.FullName, torn, segment.NextOffset);
        }

        if (files.Length == 0)
            AddSegment(0);
        else if (fsync != FsyncPolicy.Never)
            Active.FlushToDisk();
        StartOffset = _segments[0].BaseOffset;
        HighWatermark = _flushedOffset = Active.NextOffset;
    }

    public long StartOffset { get; private set; }

    /// <summary>Consumers read below this offset: with <see cref="FsyncPolicy.Always"/> only what no crash can take back.</summary>
    public long HighWatermark { get; private set; }

    /// <summary>Completes when new data is readable. Get it before reading, or a wakeup is missed.</summary>
    public Task News
    {
        get
        {
            lock (_gate)
                return _news.Task;
        }
    }

    /// <summary>Whether it was disposed: its topic is gone, or the broker stops.</summary>
    public bool IsClosed { get; private set; }

    private Segment Active => _segments[^1];

    /// <summary>Appends one batch, or recognises it as a duplicate. Rewrites its base offset in place.</summary>
    /// <returns>The outcome, and a task that completes when the policy allows the acknowledgement, with an error if the flush
    /// failed.</returns>
    public (ErrorCode Error, long BaseOffset, Task<ErrorCode> Durable) Append(in RecordBatch batch, Span<byte> bytes)
    {
        lock (_gate)
        {
            var (error, duplicateOf) = _failed ? (ErrorCode.StorageError, null) : _producers.Check(batch);
            if (error != ErrorCode.None)
                return (error, -1, Task.FromResult(error));
            if (duplicateOf is { } original)
                return (ErrorCode.None, original, WhenFlushed());
            try
            {
                if (Active.Bytes > 0 && Active.Bytes + bytes.Length > (_settings.SegmentBytes ?? long.MaxValue))
                    Roll();
                var placed = batch with { BaseOffset = Active.NextOffset };
                RecordBatch.Place(bytes, placed.BaseOffset);
                Active.Append(placed, bytes, _time.GetUtcNow());
                _producers.Appended(placed);
                if (_fsync != FsyncPolicy.Always)
                    Show(placed.NextOffset);
                return (ErrorCode.None, placed.BaseOffset, WhenFlushed());
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                Fail(failure);
                return (ErrorCode.StorageError, -1, Task.FromResult(ErrorCode.StorageError));
            }
        }
    }

    /// <summary>Finds batches that contain or follow <paramref name="offset"/>.</summary>
    public Slice Read(long offset, int maxBytes)
    {
        lock (_gate)
        {
            if (offset < StartOffset || offset > HighWatermark)
                return new(ErrorCode.OffsetOutOfRange, HighWatermark, StartOffset);
            if (maxBytes <= 0)
                return new(ErrorCode.None, HighWatermark, StartOffset);
            var segment = _segments.FindLast(candidate => candidate.BaseOffset <= offset)!;
            var (position, bytes) = segment.Locate(offset, HighWatermark, maxBytes);
            return new(ErrorCode.None, HighWatermark, StartOffset, segment, position, bytes);
        }
    }

    /// <summary>The first offset whose batch may hold a record stamped at or after the time; null when there is none.</summary>
    public (long Offset, long Timestamp)? Find(long timestamp)
    {
        lock (_gate)
            return _segments.Select(segment => segment.Find(timestamp)).FirstOrDefault(found => found is not null) is { } first
                && first.Offset < HighWatermark
                ? first
                : null;
    }

    /// <summary>Removes whole segments that are too old or too many; the newest is sealed first if it is itself too old.</summary>
    public void ApplyRetention()
    {
        lock (_gate)
        {
            if (_failed)
                return;
            var oldest = _settings.RetentionMilliseconds is { } limit and >= 0
                ? _time.GetUtcNow().AddMilliseconds(-limit) : DateTimeOffset.MinValue;
            var mostBytes = _settings.RetentionBytes is { } bytes and >= 0 ? bytes : long.MaxValue;
            if (Active.Bytes > 0 && Active.LastAppend < oldest)
                Roll();
            while (_segments.Count > 1
                && (_segments[0].LastAppend < oldest || _segments.Skip(1).Sum(segment => segment.Bytes) >= mostBytes))
            {
                _segments[0].Delete();
                _segments.RemoveAt(0);
                StartOffset = _segments[0].BaseOffset;
                RetentionMoved(_logger, _folder, StartOffset);
            }
        }
    }

    /// <summary>
    /// Forces everything appended so far to the disk. One flush at a time: whatever is appended meanwhile shares the next one.
    /// </summary>
    public void Flush()
    {
        lock (_disk)
        {
            Segment active;
            long upTo;
            TaskCompletionSource<ErrorCode>? waiting;
            lock (_gate)
            {
                (active, upTo, waiting, _nextFlush) = (Active, Active.NextOffset, _nextFlush, null);
                if (_failed || _flushedOffset == upTo)
                {
                    waiting?.SetResult(_failed ? ErrorCode.StorageError : ErrorCode.None);
                    return;
                }
            }

            try
            {
                active.FlushToDisk();
            }
            catch (IOException failure)
            {
                Fail(failure);
            }

            lock (_gate)
            {
                waiting?.SetResult(_failed ? ErrorCode.StorageError : ErrorCode.None);
                if (_failed)
                    return;
                _flushedOffset = upTo;
                if (_fsync == FsyncPolicy.Always)
                    Show(upTo);
            }
        }
    }

    public void Dispose()
    {
        lock (_disk)
        {
            Flush();
            lock (_gate)
            {
                _failed = IsClosed = true;
                _segments.ForEach(segment => segment.Dispose());
                _news.SetResult();
            }
        }
    }

    private void AddSegment(long baseOffset) =>
        _segments.Add(new Segment(Path.Combine(_folder, Segment.FileName(baseOffset)), _time.GetUtcNow()));

    private void Roll()
    {
        Active.Seal();
        if (_fsync != FsyncPolicy.Never)
            Active.FlushToDisk();
        AddSegment(Active.NextOffset);
    }

    private Task<ErrorCode> WhenFlushed()
    {
        if (_fsync != FsyncPolicy.Always || _flushedOffset == Active.NextOffset)
            return Task.FromResult(ErrorCode.None);
        if (_nextFlush is null)
        {
            _nextFlush = new(TaskCreationOptions.RunContinuationsAsynchronously);
            ThreadPool.UnsafeQueueUserWorkItem(static log => log.Flush(), this, preferLocal: false);
        }

        return _nextFlush.Task;
    }

    private void Show(long upTo)
    {
        HighWatermark = upTo;
        _news.SetResult();
        _news = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private void Fail(Exception failure)
    {
        _failed = true;
        StorageFailed(_logger, failure, _folder);
    }

    [LoggerMessage(LogLevel.Warning, "{Path}: truncated {Bytes} bytes after offset {NextOffset}, a torn write from a crash")]
    private static partial void TornTailCut(ILogger logger, string path, long bytes, long nextOffset);

    [LoggerMessage(LogLevel.Information, "{Folder}: retention moved the start of the log to offset {StartOffset}")]
    private static partial void RetentionMoved(ILogger logger, string folder, long startOffset);

    [LoggerMessage(LogLevel.Critical, "{Folder}: the log could not be written; it refuses appends until the broker is restarted")]
    private static partial void StorageFailed(ILogger logger, Exception failure, string folder);
}

/// <summary>When appended messages are forced to the disk. A killed process loses nothing under any policy; a power loss may.</summary>
internal enum FsyncPolicy
{
    /// <summary>Before they are acknowledged or shown to a consumer. Batches that arrive during one flush share the next.</summary>
    Always,

    /// <summary>Every second.</summary>
    Interval,

    /// <summary>When the operating system decides.</summary>
    Never,
}

/// <summary>
/// What a read found: the bounds of the log, and where whole batches lie in one of its segments. They are copied without the log's lock.
/// </summary>
internal readonly record struct Slice(
    ErrorCode Error, long HighWatermark, long StartOffset, Segment? Segment = null, long Position = 0, int Bytes = 0);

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
