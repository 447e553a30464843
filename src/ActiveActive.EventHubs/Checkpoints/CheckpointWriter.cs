using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace ActiveActive.EventHubs.Checkpoints;

/// <summary>
/// Writes each partition's latest applied offset to the store, at most once per interval: a lagging checkpoint causes duplicates after a
/// crash, never loss. A failed write is retried at the next interval.
/// </summary>
internal sealed partial class CheckpointWriter : IAsyncDisposable
{
    private readonly ICheckpointStore _store;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<HubPartition, Progress> _progress = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _loop;

    public CheckpointWriter(ICheckpointStore store, TimeSpan interval, TimeProvider time, ILogger logger)
    {
        _store = store;
        _logger = logger;
        _loop = new Periodic(interval, time).RunAsync(WriteAllAsync, _stopping.Token);
    }

    /// <summary>Notes that a partition is applied up to an offset. Thread-safe, returns at once.</summary>
    public void Advance(HubPartition partition, long appliedOffset) =>
        _progress.GetOrAdd(partition, static _ => new Progress()).Advance(appliedOffset);

    /// <summary>Writes a partition's latest offset now, before another silo takes it over.</summary>
    public async Task FlushAsync(int partition, CancellationToken cancellationToken)
    {
        foreach (var (key, progress) in _progress)
            if (key.Partition == partition)
                await WriteAsync(key, progress, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
            return;
        await _stopping.CancelAsync();

        // Nothing is left to write: each partition was flushed when its reader ended.
        await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WriteAllAsync(CancellationToken cancellationToken)
    {
        foreach (var (partition, progress) in _progress)
            await WriteAsync(partition, progress, cancellationToken);
    }

    private async Task WriteAsync(HubPartition partition, Progress progress, CancellationToken cancellationToken)
    {
        if (progress.Pending is not { } offset)
            return;
        try
        {
            await _store.AdvanceAsync(partition, offset, cancellationToken);
            progress.Written(offset);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            WriteFailed(_logger, failure, partition, offset);
        }
    }

    private sealed class Progress
    {
        private long _applied = -1;
        private long _written = -1;

        public long? Pending
        {
            get
            {
                var applied = Interlocked.Read(ref _applied);
                return applied > Interlocked.Read(ref _written) ? applied : null;
            }
        }

        public void Advance(long offset) => Max(ref _applied, offset);

        public void Written(long offset) => Max(ref _written, offset);

        private static void Max(ref long target, long value)
        {
            for (var seen = Interlocked.Read(ref target); value > seen;)
            {
                var now = Interlocked.CompareExchange(ref target, value, seen);
                if (now == seen)
                    return;
                seen = now;
            }
        }
    }

    [LoggerMessage(LogLevel.Warning,
        "{Partition}: the checkpoint {Offset} could not be stored; retrying. Until then a restart redelivers events")]
    private static partial void WriteFailed(ILogger logger, Exception failure, HubPartition partition, long offset);
}
