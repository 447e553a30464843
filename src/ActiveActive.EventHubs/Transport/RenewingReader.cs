using ActiveActive.EventHubs.Reading;

namespace ActiveActive.EventHubs.Transport;

/// <summary>
/// Switches to the next reader on a hub query, which <see cref="LogEndWatch"/> makes every few seconds. The partitions' buffers then end,
/// and their receivers resume after the last event they took.
/// </summary>
internal sealed class RenewingReader(Renewal<IHubReader> renewal) : IHubReader
{
    private readonly Lock _gate = new();
    private readonly Dictionary<int, PartitionBuffer> _buffers = [];
    private readonly List<Task> _questions = [];
    private IHubReader _reader = renewal.First;
    private bool _disposed;

    public Task<HubIdentity> IdentityAsync(CancellationToken cancellationToken) =>
        Ask(reader => reader.IdentityAsync(CancellationToken.None)).WaitAsync(cancellationToken);

    public Task<LogBounds> LogBoundsAsync(int partition, CancellationToken cancellationToken) =>
        Ask(reader => reader.LogBoundsAsync(partition, cancellationToken));

    public PartitionBuffer Start(HubPartition partition, long offset)
    {
        lock (_gate) return _buffers[partition.Partition] = _reader.Start(partition, offset);
    }

    public void Stop(int partition)
    {
        lock (_gate)
            if (_buffers.Remove(partition)) _reader.Stop(partition);
    }

    public void Resume(int partition)
    {
        lock (_gate) _reader.Resume(partition);
    }

    public void Dispose()
    {
        lock (_gate) _disposed = true;
        _reader.Dispose();
    }

    /// <summary>librdkafka must not be disposed during a call.</summary>
    private static async Task EndAsync(IHubReader reader, Task questions)
    {
        await questions.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await BlockingCall.RunAsync(reader.Dispose).ConfigureAwait(false);
    }

    private Task<T> Ask<T>(Func<IHubReader, Task<T>> question)
    {
        lock (_gate)
        {
            _questions.RemoveAll(asked => asked.IsCompleted);
            if (!_disposed && renewal.IsDue() && renewal.Make() is { } next) GoOverTo(next);
            var asking = question(_reader);
            _questions.Add(asking);
            return asking;
        }
    }

    private void GoOverTo(IHubReader next)
    {
        (var last, _reader) = (_reader, next);
        foreach (var (partition, buffer) in _buffers)
        {
            buffer.Fail("the password or the certificates have changed");
            last.Stop(partition);
        }

        _buffers.Clear();
        _ = EndAsync(last, Task.WhenAll(_questions));
    }
}
