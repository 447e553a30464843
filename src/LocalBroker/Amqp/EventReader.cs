using System.Globalization;
using System.Runtime.CompilerServices;
using ActiveActive.LocalBroker.Log;
using Amqp;
using Amqp.Framing;
using Amqp.Listener;
using Amqp.Types;

namespace ActiveActive.LocalBroker.Amqp;

/// <summary>Sends a partition's events over a link, as many as its client has asked for.</summary>
internal sealed class EventReader(ListenerLink link, PartitionLog partition, long start) : LinkEndpoint
{
    /// <summary>Bytes per read from the log; below the runtime's large object threshold.</summary>
    private const int ChunkBytes = 64 << 10;

    private static readonly Symbol Selector = new("apache.org:selector-filter:string");

    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private long _open;

    /// <summary>
    /// A client's start position: <c>amqp.annotation.x-opt-offset &gt; 12</c>, <c>… x-opt-sequence-number &gt;= 12</c>, <c>…
    /// x-opt-enqueued-time &gt; 1700000000000</c> or <c>… x-opt-offset &gt; @latest</c>. Some quote the value. Null for a sequence number
    /// the log has not reached. An offset it has not reached is from an earlier incarnation of the log and maps to the start: Orleans'
    /// provider would otherwise ask for it forever.
    /// </summary>
    public static long? StartOf(Attach attach, PartitionLog partition)
    {
        if ((attach.Source as Source)?.FilterSet?[Selector] is not DescribedValue { Value: string text }) return partition.StartOffset;
        var value = text[(text.LastIndexOfAny(['>', '=']) + 1)..].Trim(' ', '\'');
        var end = partition.HighWatermark;
        if (!long.TryParse(value, CultureInfo.InvariantCulture, out var number)) return end;
        if (text.Contains("enqueued-time", StringComparison.Ordinal)) return partition.Find(number + 1)?.Offset ?? end;
        var isInclusive = text.Contains(">=", StringComparison.Ordinal);
        var first = isInclusive ? number : number + 1;
        return first <= (isInclusive ? end - 1 : end) ? Math.Max(partition.StartOffset, first)
            : text.Contains("sequence-number", StringComparison.Ordinal) ? null
            : partition.StartOffset;
    }

    /// <summary>Whether its link is closed.</summary>
    public bool IsOver => _closed.Task.IsCompleted;

    /// <summary>Ends the link: another reader owns the partition.</summary>
    public void End(string reason) => Close(new Error(ErrorCode.Stolen) { Description = reason });

    public async Task RunAsync()
    {
        var next = start;
        try
        {
            while (!IsOver)
            {
                // Subscribe before reading, or an event that arrives in between would wake nobody.
                var news = partition.News;
                ObjectDisposedException.ThrowIf(partition.IsClosed, partition);
                var found = partition.Read(next, ChunkBytes);
                if (next < found.StartOffset) next = found.StartOffset; // what was asked for first is gone
                else if (found.Segment is null || found.Bytes == 0) await Task.WhenAny(news, _closed.Task);
                else
                {
                    var batches = GC.AllocateUninitializedArray<byte>((int)found.Bytes);
                    found.Segment.Read(found.Position, batches);
                    foreach (var record in LogRecord.Decode(batches, next))
                    {
                        await SendAsync(AmqpMessages.ToMessage(record));
                        next = record.Offset + 1;
                    }
                }
            }
        }
        catch (Exception failure)
        {
            // The client retries and gets the hub's current state: the topic may be gone.
            if (!IsOver) Close(new Error(ErrorCode.InternalError) { Description = failure.Message });
        }
    }

    public override void OnFlow(FlowContext flowContext)
    {
        lock (_gate)
        {
            _open += flowContext.Messages;
            // The library forgets the outstanding credit when a client asks for no more.
            OpenOf(link) = (uint)_open;
            if (_open > 0) _asked.TrySetResult();
        }
    }

    public override void OnDisposition(DispositionContext dispositionContext)
    {
    }

    public override void OnLinkClosed(ListenerLink closed, Error error) => _closed.TrySetResult();

    private void Close(Error reason) => Task.Run(() => link.Close(TimeSpan.Zero, reason));

    /// <summary>Sends an event as soon as the client wants another one.</summary>
    private async Task SendAsync(Message message)
    {
        while (!IsOver)
        {
            Task asked;
            lock (_gate)
            {
                if (_open > 0)
                {
                    link.SendMessage(message);
                    _open--;
                    return;
                }

                if (_asked.Task.IsCompleted) _asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                asked = _asked.Task;
            }

            await Task.WhenAny(asked, _closed.Task);
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "credit")]
    private static extern ref uint OpenOf(ListenerLink link);
}

/// <summary>
/// Tracks exclusive readers of partitions. A higher owner level disconnects the others of its consumer group; a lower one, or none, is
/// refused while it reads. Thread-safe.
/// </summary>
internal sealed class PartitionOwners
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(PartitionLog, string), List<(EventReader Reader, long? Level)>> _readers = [];

    /// <summary>Admits a reader, or says why not.</summary>
    public Error? Claim(PartitionLog partition, string group, EventReader reader, long? level)
    {
        lock (_gate)
        {
            var readers = _readers.TryGetValue((partition, group), out var known) ? known : _readers[(partition, group)] = [];
            readers.RemoveAll(r => r.Reader.IsOver);
            if (readers.Max(r => r.Level) is { } highest && (level ?? long.MinValue) < highest)
                return new Error(
                    ErrorCode.Stolen)
                { Description = $"a reader of level {highest} owns the partition; this one has {level}." };
            if (level is not null)
            {
                foreach (var (other, _) in readers) other.End($"a reader of level {level} owns the partition now.");
                readers.Clear();
            }

            readers.Add((reader, level));
            return null;
        }
    }
}
