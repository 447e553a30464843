using System.Collections.Concurrent;
using System.Security.Cryptography;
using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Transport;
using StackExchange.Redis;

namespace ActiveActive.Silo;

/// <summary>Adds each call's events in one script, which also trims. A partition's calls take turns, so retries keep their order.</summary>
internal sealed partial class RedisHubSender(RedisHub hub, TimeProvider time, ILogger logger) : IHubSender
{
    /// <summary>
    /// It trims first: a full server refuses only a script's first write, and never <c>XTRIM</c>, so a lower retention frees it. Each entry
    /// has the count of bytes before it, which stays true whoever else deletes entries. 64 bytes stand for what Redis adds to one. A call
    /// trims about a thousand entries more than it adds, since the server does nothing else meanwhile.
    /// </summary>
    private const string AppendScript = """
        -- KEYS: the head, the stream. ARGV: partition, partition count, bytes to keep, tag; then namespace, key, encoding, payload of each.
        local p = ARGV[1]
        local head = redis.call('HMGET', KEYS[1], 'partitions', 'last' .. p, 'added' .. p, 'trimmed' .. p)
        if head[1] ~= ARGV[2] then return 0 end
        local last, added, trimmed, limit = head[2] or '0-0', tonumber(head[3] or 0), tonumber(head[4] or 0), tonumber(ARGV[3])
        local function whole(number) return string.format('%.0f', number) end
        local function size(i) return #ARGV[i] + #ARGV[i + 1] + #ARGV[i + 3] + 64 end
        local total = added
        for i = 5, #ARGV, 4 do total = total + size(i) end
        if total - trimmed > limit then
          local goal, from, first, left = total - limit + limit / 64, '-', nil, 1024 + #ARGV / 4
          trimmed = added
          repeat
            local entries = redis.call('XRANGE', KEYS[2], from, '+', 'COUNT', 4)
            for _, entry in ipairs(entries) do
              local before = tonumber(entry[2][4])
              if before and (before >= goal or left <= 0) then first, trimmed = entry[1], before break end
              from, left = '(' .. entry[1], left - 1
            end
          until first or #entries == 0
          if first then redis.call('XTRIM', KEYS[2], 'MINID', first) else redis.call('XTRIM', KEYS[2], 'MAXLEN', 0) end
        end
        local number = tonumber(string.match(last, '^%d+'))
        for i = 5, #ARGV, 4 do
          number = number + 1
          local id = whole(number) .. '-' .. ARGV[4]
          local answer = redis.pcall('XADD', KEYS[2], id,
            'previous', last, 'before', whole(added), 'ns', ARGV[i], 'key', ARGV[i + 1], 'enc', ARGV[i + 2], 'value', ARGV[i + 3])
          if type(answer) == 'table' and answer.err then
            if not string.find(answer.err, 'equal or smaller') then return answer end
            return redis.error_reply('ERR ' .. KEYS[2] .. ' has entries that no silo wrote: delete ' .. KEYS[1] .. ' to start the hub anew')
          end
          last, added = id, added + size(i)
        end
        redis.call('HSET', KEYS[1], 'last' .. p, last, 'added' .. p, whole(added), 'trimmed' .. p, whole(trimmed))
        return 1
        """;

    private static readonly TimeSpan LogPeriod = TimeSpan.FromMinutes(1);

    private readonly RedisHubConnection _connection = hub.Connect(hub.Options.ProduceTimeout);
    private readonly ConcurrentDictionary<int, SemaphoreSlim> _turns = new();

    /// <summary>From a random start: a sender that replaces this one must not repeat its tags.</summary>
    private uint _calls = (uint)RandomNumberGenerator.GetInt32(StreamOffsets.Tags);

    private long _queued;
    private long _saidFull;
    private volatile bool _isDisposed;

    private RedisHubLabel Label => field ??= new(hub, _connection, writes: true, time);

    public async Task SendAsync(int partition, IReadOnlyList<HubMessage> messages)
    {
        var (options, began, bytes) = (hub.Options, time.GetTimestamp(), messages.Sum(SizeOf));
        if (messages.Any(message => SizeOf(message) > options.MaxEventBytes))
            throw new InvalidRequestException(
                "event", $"{hub}: an event is larger than {nameof(options.MaxEventBytes)}, {options.MaxEventBytes} bytes.");
        try
        {
            if (Interlocked.Add(ref _queued, bytes) is var queued && queued > options.ProducerQueueBytes && queued > bytes)
                throw new OverloadedException(
                    $"{hub}: {options.ProducerQueueBytes} bytes are queued; the hub is slower than its producers, or unreachable.",
                    RedisHubConnection.RetryAfter);
            var turn = _turns.GetOrAdd(partition, static _ => new SemaphoreSlim(1));
            if (!await turn.WaitAsync(options.ProduceTimeout).ConfigureAwait(false))
                throw new HubUnavailableException($"{hub}: earlier events of partition {partition} were not stored in time.");
            try
            {
                await AppendAsync(partition, ArgumentsOf(partition, messages), began).ConfigureAwait(false);
            }
            finally
            {
                turn.Release();
            }
        }
        finally
        {
            Interlocked.Add(ref _queued, -bytes);
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        _connection.Dispose();
    }

    private static long SizeOf(HubMessage message) => message.Stream.FullKey.Length + message.Payload.Length;

    private RedisValue[] ArgumentsOf(int partition, IReadOnlyList<HubMessage> messages)
    {
        List<RedisValue> arguments =
        [
            partition, hub.Partitions, hub.Options.RetentionBytes / hub.Partitions, StreamOffsets.TagOf(Interlocked.Increment(ref _calls)),
        ];
        foreach (var (stream, encoding, payload) in messages) arguments.AddRange([stream.Namespace, stream.Key, (int)encoding, payload]);
        return [.. arguments];
    }

    /// <summary>Repeats what is known not to be stored.</summary>
    private async Task AppendAsync(int partition, RedisValue[] arguments, long began)
    {
        RedisKey[] keys = [hub.Head, hub.StreamOf(partition)];
        while (true)
        {
            try
            {
                if (await TryAsync().ConfigureAwait(false)) return;
                await hub.RequireAsync(_connection).ConfigureAwait(false);
                Label.Forget();
                if (await TryAsync().ConfigureAwait(false)) return;
                throw new HubUnavailableException($"{hub} was deleted again.");
            }
            catch (HubUnavailableException failure)
            {
                var full = failure.Message.Contains(": OOM ", StringComparison.Ordinal) ? SayFull() : null;
                if (_isDisposed || time.GetElapsedTime(began) >= hub.Options.ProduceTimeout)
                    throw new HubUnavailableException(full ?? failure.Message);
                await Task.Delay(RedisHubConnection.RetryAfter, time).ConfigureAwait(false);
            }
        }

        async Task<bool> TryAsync()
        {
            await Label.RequireAsync().ConfigureAwait(false);
            return (bool)await _connection.RunAsync(link => link.Database.ScriptEvaluateAsync(AppendScript, keys, arguments, link.Flags))
                .ConfigureAwait(false);
        }
    }

    private string SayFull()
    {
        var said = Interlocked.Read(ref _saidFull);
        var full = $"{hub}: the server is full, and events wait. Raise its maxmemory to twice the hub's "
            + $"{nameof(hub.Options.RetentionBytes)} ({hub.Options.RetentionBytes}), or lower that.";
        if ((said == 0 || time.GetElapsedTime(said) >= LogPeriod)
            && Interlocked.CompareExchange(ref _saidFull, time.GetTimestamp(), said) == said)
            LogFull(logger, full);
        return full;
    }

    [LoggerMessage(LogLevel.Warning, "{Problem}")]
    private static partial void LogFull(ILogger logger, string problem);
}
