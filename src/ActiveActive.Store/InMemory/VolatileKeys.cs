using System.Globalization;
using System.IO.Enumeration;

namespace ActiveActive.Store.InMemory;

/// <summary>In-memory keys and the commands the product uses on them: strings, hashes and sorted sets. Not thread-safe.</summary>
internal sealed class VolatileKeys
{
    private readonly Dictionary<string, object> _values = new(StringComparer.Ordinal);

    /// <summary>Executes a command.</summary>
    /// <exception cref="RedisFailureException">The command failed; nothing changed.</exception>
    public object? Run(string command, ReadOnlySpan<string> arguments)
    {
        if (arguments.Length == 0) throw Unknown(command);
        var key = arguments[0];
        var rest = arguments[1..];
        return command.ToUpperInvariant() switch
        {
            "GET" => Find<string>(key),
            "SET" => SetText(key, rest[0]),
            "EXISTS" => Number(_values.ContainsKey(key)),
            "DEL" or "UNLINK" => Delete(arguments),
            "KEYS" when key == "*" => _values.Keys.ToArray<object?>(),
            "TYPE" => new RedisStatus(TypeOf(key)),
            "HGET" => Hash(key)?.GetValueOrDefault(rest[0]),
            "HMGET" => Fields(key, rest),
            "HGETALL" => All(key),
            "HKEYS" => Hash(key)?.Keys.ToArray<object?>() ?? [],
            "HLEN" => (long)(Hash(key)?.Count ?? 0),
            "HSTRLEN" => (long)(Hash(key)?.GetValueOrDefault(rest[0])?.Length ?? 0),
            "HEXISTS" => Number(Hash(key)?.ContainsKey(rest[0]) == true),
            "HSET" => SetFields(key, rest),
            "HMSET" => SetFields(key, rest) >= 0 ? RedisStatus.Ok : null,
            "HSETNX" => Hash(key)?.ContainsKey(rest[0]) == true ? 0L : SetFields(key, rest),
            "HDEL" => DeleteFields(key, rest),
            "HINCRBY" => Increment(key, rest[0], long.Parse(rest[1], CultureInfo.InvariantCulture)),
            "HSCAN" => new object?[] { "0", All(key) },
            "ZADD" => Add(key, rest),
            "ZREM" => Remove(key, rest),
            "ZCARD" => (long)(Set(key)?.Count ?? 0),
            "ZSCORE" => Set(key)?.Score(rest[0]) is { } score ? Text(score) : null,
            "ZRANGE" => Ranks(key, rest),
            "ZREMRANGEBYRANK" => RemoveRanks(key, rest),
            "ZLEXCOUNT" => (long)(Set(key)?.Named(rest[0], rest[1]).Count ?? 0),
            "ZCOUNT" => (long)(Set(key) is { } counted ? Scored(counted, rest[0], rest[1]).Count : 0),
            "ZRANGEBYLEX" => Set(key) is { } set ? Page(set, set.Named(rest[0], rest[1]), rest[2..]) : [],
            "ZRANGEBYSCORE" => Set(key) is { } set ? Page(set, Scored(set, rest[0], rest[1]), rest[2..]) : [],
            "ZREVRANGEBYSCORE" => Set(key) is { } set ? Page(set, Scored(set, rest[1], rest[0]), rest[2..], isReversed: true) : [],
            _ => throw Unknown(command),
        };
    }

    /// <summary>All the keys that match, in one page.</summary>
    public object?[] Scan(ReadOnlySpan<string> arguments)
    {
        var pattern = arguments is [_, "MATCH", var given, ..] ? given : "*";
        return ["0", _values.Keys.Where(key => FileSystemName.MatchesSimpleExpression(pattern, key, ignoreCase: false)).ToArray<object?>()];
    }

    private static RedisFailureException Unknown(string command) => new($"ERR unknown command '{command}'.");

    private static long Number(bool holds) => holds ? 1 : 0;

    private static string Text(double score) => score.ToString("R", CultureInfo.InvariantCulture);

    private T? Find<T>(string key)
        where T : class => _values.TryGetValue(key, out var value)
        ? value as T ?? throw new RedisFailureException("WRONGTYPE Operation against a key holding the wrong kind of value")
        : null;

    private Dictionary<string, string>? Hash(string key) => Find<Dictionary<string, string>>(key);

    private SortedMembers? Set(string key) => Find<SortedMembers>(key);

    private string TypeOf(string key) => _values.GetValueOrDefault(key) switch
    {
        null => "none",
        string => "string",
        SortedMembers => "zset",
        _ => "hash",
    };

    private RedisStatus SetText(string key, string value)
    {
        _values[key] = value;
        return RedisStatus.Ok;
    }

    private long Delete(ReadOnlySpan<string> keys)
    {
        var deleted = 0L;
        foreach (var key in keys)
            if (_values.Remove(key)) deleted++;
        return deleted;
    }

    private object?[] Fields(string key, ReadOnlySpan<string> names)
    {
        var (hash, found) = (Hash(key), new object?[names.Length]);
        for (var i = 0; i < found.Length; i++) found[i] = hash?.GetValueOrDefault(names[i]);
        return found;
    }

    private object?[] All(string key) => [.. (Hash(key) ?? []).SelectMany(field => new object?[] { field.Key, field.Value })];

    private long SetFields(string key, ReadOnlySpan<string> fields)
    {
        if (fields.Length == 0 || fields.Length % 2 != 0)
            throw new RedisFailureException("ERR wrong number of arguments for 'hset' command");
        if (Hash(key) is not { } hash) _values[key] = hash = new Dictionary<string, string>(StringComparer.Ordinal);
        var added = hash.Count;
        for (var i = 0; i < fields.Length; i += 2) hash[fields[i]] = fields[i + 1];
        return hash.Count - added;
    }

    private long DeleteFields(string key, ReadOnlySpan<string> names)
    {
        if (Hash(key) is not { } hash) return 0;
        var before = hash.Count;
        foreach (var name in names) hash.Remove(name);
        if (hash.Count == 0) _values.Remove(key);
        return before - hash.Count;
    }

    private long Increment(string key, string field, long by)
    {
        if (!long.TryParse(Hash(key)?.GetValueOrDefault(field) ?? "0", CultureInfo.InvariantCulture, out var before))
            throw new RedisFailureException("ERR hash value is not an integer");
        SetFields(key, [field, (before + by).ToString(CultureInfo.InvariantCulture)]);
        return before + by;
    }

    private long Add(string key, ReadOnlySpan<string> arguments)
    {
        var (onlyNew, onlyKnown) = (arguments[0] == "NX", arguments[0] == "XX");
        if (onlyNew || onlyKnown) arguments = arguments[1..];
        if (Set(key) is not { } set)
        {
            if (onlyKnown) return 0;
            _values[key] = set = new SortedMembers();
        }

        var added = 0L;
        for (var i = 0; i < arguments.Length; i += 2)
        {
            var isKnown = set.Score(arguments[i + 1]) is not null;
            if (isKnown ? onlyNew : onlyKnown) continue;
            if (set.Set(arguments[i + 1], Bound(arguments[i]))) added++;
        }

        return added;
    }

    private long Remove(string key, ReadOnlySpan<string> members)
    {
        if (Set(key) is not { } set) return 0;
        var removed = 0L;
        foreach (var member in members)
            if (set.Remove(member)) removed++;
        if (set.Count == 0) _values.Remove(key);
        return removed;
    }

    /// <summary>Start and exclusive end of a rank range, whose bounds may count from the end.</summary>
    private static (int From, int To) Range(int count, string first, string last)
    {
        var (from, to) = (int.Parse(first, CultureInfo.InvariantCulture), int.Parse(last, CultureInfo.InvariantCulture));
        return (Math.Max(0, from < 0 ? count + from : from), Math.Min(count, (to < 0 ? count + to : to) + 1));
    }

    private object?[] Ranks(string key, ReadOnlySpan<string> arguments)
    {
        if (Set(key) is not { } set) return [];
        var (from, to) = Range(set.Count, arguments[0], arguments[1]);
        return Page(set, (from, Math.Max(0, to - from)), arguments[2..]);
    }

    private long RemoveRanks(string key, ReadOnlySpan<string> arguments)
    {
        if (Set(key) is not { } set) return 0;
        var (from, to) = Range(set.Count, arguments[0], arguments[1]);
        return Remove(key, Enumerable.Range(from, Math.Max(0, to - from)).Select(rank => set[rank].Member).ToArray());
    }

    private static (int From, int Count) Scored(SortedMembers set, string least, string most) =>
        set.Scored(Bound(least), least[0] != '(', Bound(most), most[0] != '(');

    private static object?[] Page(SortedMembers set, (int From, int Count) ranks, ReadOnlySpan<string> arguments, bool isReversed = false)
    {
        var (skip, most) = Limit(arguments);
        return Listed(
            Enumerable.Range(skip, Math.Clamp(ranks.Count - skip, 0, most))
                .Select(nth => set[ranks.From + (isReversed ? ranks.Count - 1 - nth : nth)]),
            arguments.Contains("WITHSCORES"));
    }

    private static object?[] Listed(IEnumerable<(double Score, string Member)> entries, bool withScores) =>
        [.. withScores ? entries.SelectMany(e => new object?[] { e.Member, Text(e.Score) }) : entries.Select(e => e.Member)];

    private static (int Skip, int Most) Limit(ReadOnlySpan<string> arguments)
    {
        var at = arguments.IndexOf("LIMIT");
        if (at < 0) return (0, int.MaxValue);
        var most = int.Parse(arguments[at + 2], CultureInfo.InvariantCulture);
        return (int.Parse(arguments[at + 1], CultureInfo.InvariantCulture), most < 0 ? int.MaxValue : most);
    }

    private static double Bound(string text) => text.TrimStart('(') switch
    {
        "-inf" => double.NegativeInfinity,
        "+inf" or "inf" => double.PositiveInfinity,
        var number => double.Parse(number, CultureInfo.InvariantCulture),
    };
}
