using System.Collections.Concurrent;
using System.Threading.Channels;
using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Reading;
using ActiveActive.EventHubs.Transport;
using StackExchange.Redis;

namespace ActiveActive.Silo;

/// <summary>
/// Reads all its partitions with one blocking <c>XREAD</c>, on a connection that carries nothing else. Where a stream does not continue
/// what was read, it only fails the buffer: the receiver then asks where to resume, and reports the loss.
/// </summary>
internal sealed class RedisHubReader : IHubReader
{
    /// <summary>Entries behind the head's last are not a silo's.</summary>
    private const string InspectScript = """
        -- KEYS: the head, the stream. ARGV: partition, and the wanted number if any.
        -- Answers the ids of the last entry ever added, of the first one, of the first from that number on, and of its predecessor.
        local last = redis.call('HGET', KEYS[1], 'last' .. ARGV[1])
        local function from(id) return last and id and redis.call('XRANGE', KEYS[2], id, last, 'COUNT', 1)[1] or false end
        local first, found = from('-'), from(ARGV[2])
        return {last, first and first[1], found and found[1], found and found[2][2]}
        """;

    private const int MostEntries = 512;

    /// <summary>A blocked read cannot be changed without an administrator's rights, so a partition that is added waits this long.</summary>
    private const int BlockMilliseconds = 250;

    /// <summary>The same while a partition waits for room, and will be added again soon.</summary>
    private const int ShortBlockMilliseconds = 25;

    /// <summary>A stream that was deleted or went back wakes nobody, so the head is looked at this often.</summary>
    private static readonly TimeSpan HeadPeriod = TimeSpan.FromSeconds(1);

    private readonly RedisHub _hub;
    private readonly TimeProvider _time;
    private readonly RedisHubConnection _queries;
    private readonly RedisHubConnection _blocking;
    private readonly RedisHubLabel _label;
    private readonly ConcurrentDictionary<int, Reading> _readings = new();
    private readonly Channel<bool> _changes =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <summary>Entries asked of each stream. Redis cannot limit an answer's bytes, so this follows the size of the last one.</summary>
    private int _count = 1;

    private long _headSeen;

    public RedisHubReader(RedisHub hub, TimeProvider time)
    {
        _hub = hub;
        _time = time;
        _queries = hub.Connect(hub.Options.RequestTimeout);
        _label = new(hub, _queries, writes: false, time);
        // Megabytes may have to cross a slow network.
        _blocking = hub.Connect(hub.Options.ProduceTimeout + HeadPeriod);
        _ = Task.Run(RunAsync);
    }

    public async Task<HubIdentity> IdentityAsync(CancellationToken cancellationToken)
    {
        await _label.RequireAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        return await _hub.RequireAsync(_queries).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public async Task<LogBounds> LogBoundsAsync(int partition, CancellationToken cancellationToken) =>
        BoundsOf(await InspectAsync(partition, [partition]).WaitAsync(cancellationToken).ConfigureAwait(false));

    public async Task<long?> ResumptionAsync(int partition, long offset, CancellationToken cancellationToken)
    {
        var answer = await InspectAsync(partition, [partition, StreamOffsets.NumberAt(offset)]).WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        var (start, end) = BoundsOf(answer);
        return StreamOffsets.Resumption(offset, start, end, answer[2].IsNull ? null : LinkOf(answer[2], answer[3]));
    }

    public long CountBefore(long offset) => StreamOffsets.NumberAt(offset) - 1;

    public PartitionBuffer Start(HubPartition partition, long offset)
    {
        var reading = new Reading(partition, _hub.StreamOf(partition.Partition), new(offset, 2 * _hub.Options.MaxBatchBytes));
        if (!_readings.TryAdd(partition.Partition, reading)) throw new InvalidOperationException($"{partition} is read already");
        _changes.Writer.TryWrite(true);
        return reading.Buffer;
    }

    public void Stop(int partition) => _readings.TryRemove(partition, out _);

    public void Resume(int partition) => _changes.Writer.TryWrite(true);

    public void Dispose()
    {
        _readings.Clear();
        _changes.Writer.TryComplete();
        _queries.Dispose();
        _blocking.Dispose();
    }

    private static LogBounds BoundsOf(RedisResult inspected)
    {
        var end = StreamOffsets.Of((string?)inspected[0]) + 1;
        return new(inspected[1].IsNull ? end : StreamOffsets.Of((string?)inspected[1]), end);
    }

    private static EntryLink LinkOf(RedisResult id, RedisResult previous) =>
        new(StreamOffsets.Of((string?)id), StreamOffsets.Of((string?)previous));

    /// <returns>The entries that were taken, and their bytes.</returns>
    private static (int Entries, long Bytes) Deliver(Reading reading, RedisResult entries)
    {
        var (buffer, taken, bytes) = (reading.Buffer, 0, 0L);
        for (var i = 0; i < entries.Length; i++)
        {
            var (id, fields) = (entries[i][0], entries[i][1]);
            if (fields.Length < 12 || (string?)fields[0] != "previous")
            {
                buffer.Fail($"{reading.Key} has the entry {id}, which no silo wrote: delete it");
                break;
            }

            var link = LinkOf(id, fields[1]);
            if (!StreamOffsets.Continues(buffer.Next, link))
            {
                buffer.Fail($"entry {id} does not follow the last one read: the stream was trimmed, or the server has lost data");
                break;
            }

            var payload = (byte[]?)fields[11] ?? [];
            var encoding = (EventEncoding)(int)fields[9] is var known and <= EventEncoding.Orleans ? known : EventEncoding.Unknown;
            (taken, bytes) = (taken + 1, bytes + payload.Length);
            if (buffer.Add(StreamId.Create((byte[]?)fields[5], (byte[]?)fields[7]), new(link.Offset, encoding, payload))) break;
        }

        buffer.Publish();
        return (taken, bytes);
    }

    private Task<RedisResult> InspectAsync(int partition, RedisValue[] arguments) => _queries.AskAsync(
        link => link.Database.ScriptEvaluateAsync(InspectScript, [_hub.Head, _hub.StreamOf(partition)], arguments, link.Flags));

    private async Task RunAsync()
    {
        while (await _changes.Reader.WaitToReadAsync().ConfigureAwait(false))
        {
            _changes.Reader.TryRead(out _);
            while (_readings.Values.Where(reading => reading.Buffer is { IsFull: false, Fault: null }).ToArray() is [_, ..] readings)
            {
                try
                {
                    await ReadAsync(readings).ConfigureAwait(false);
                }
                catch (Exception failure)
                {
                    _count = 1;
                    foreach (var reading in readings) reading.Buffer.Fail(failure.Message);
                }
            }
        }
    }

    private async Task ReadAsync(Reading[] readings)
    {
        var (head, streams) = await FetchAsync(readings).ConfigureAwait(false);
        var (bytes, hasMore, kept) = (0L, false, int.MaxValue);
        foreach (var (index, reading) in readings.Index())
        {
            var buffer = reading.Buffer;
            if (head is not null && head[0] != reading.Partition.Hub.Value)
            {
                buffer.Fail("the hub was deleted, or its server has lost its data");
            }
            else if (streams.TryGetValue(reading.Key, out var entries))
            {
                var delivered = Deliver(reading, entries);
                bytes += delivered.Bytes;
                if (delivered.Entries < entries.Length && delivered.Bytes >= _hub.Options.MaxBatchBytes)
                    kept = Math.Min(kept, delivered.Entries);
                hasMore |= entries.Length == _count;
            }
            else if (head is not null && StreamOffsets.Of(head[index + 1]) + 1 != buffer.Next)
            {
                buffer.Fail("the stream does not end with the last entry read: it was deleted, or the server has lost data");
            }
            else
            {
                buffer.Reach(buffer.Next);
            }
        }

        // What did not fit is fetched again, so the count falls at once to what did.
        if (bytes >= 2 * _hub.Options.MaxBatchBytes || kept < _count) _count = Math.Max(1, Math.Min(kept, _count / 2));
        else if (hasMore && bytes < _hub.Options.MaxBatchBytes) _count = Math.Min(MostEntries, 2 * _count);
    }

    /// <returns>The identity and each partition's last id, if they were due; the entries of the streams that have some.</returns>
    private async Task<(RedisValue[]? Head, Dictionary<RedisKey, RedisResult> Streams)> FetchAsync(Reading[] readings)
    {
        var isDue = _time.GetElapsedTime(_headSeen) >= HeadPeriod;
        if (isDue) _headSeen = _time.GetTimestamp();
        if (isDue) await _label.RequireAsync().ConfigureAwait(false);
        object[] arguments =
        [
            "COUNT", _count, "BLOCK", readings.Length < _readings.Count ? ShortBlockMilliseconds : BlockMilliseconds, "STREAMS",
            .. readings.Select(reading => (object)reading.Key), .. readings.Select(reading => StreamOffsets.IdBefore(reading.Buffer.Next)),
        ];
        var (head, answer) = await _blocking.AskAsync(async link =>
        {
            // The head first: what it names is then in the streams, unless it is lost.
            var heads = isDue
                ? link.Database.HashGetAsync(_hub.Head, ["id", .. readings.Select(r => $"last{r.Partition.Partition}")], link.Flags) : null;
            var entries = link.Database.ExecuteAsync("XREAD", arguments, link.Flags);
            await Task.WhenAll(heads ?? Task.CompletedTask, entries).ConfigureAwait(false);
            return (heads is null ? null : await heads.ConfigureAwait(false), await entries.ConfigureAwait(false));
        }).ConfigureAwait(false);
        return (head, ((RedisResult[]?)answer ?? []).ToDictionary(stream => (RedisKey)stream[0], stream => stream[1]));
    }

    private sealed record Reading(HubPartition Partition, RedisKey Key, PartitionBuffer Buffer);
}
