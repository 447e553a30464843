using System.Globalization;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <summary>
/// Group commit for a store's logs: appends of several groups that queue while a script is running share the next one. Every request other
/// than the next append of a log's own holder goes to <see cref="GroupLogStore"/>.
/// </summary>
/// <remarks>Safe for concurrent use. An append that could not be made this way has changed nothing.</remarks>
internal sealed class GroupAppends
{
    private const int HeadArguments = 7;
    private const int MostAppends = 64;
    private const int MostBytes = 1 << 20;
    private const int MostWaiting = 1_024;
    private const int ScriptsAtOnce = 2;

    private readonly ScriptedStore _store;
    private readonly GroupLogStore _logs;
    private readonly StrongKeys _keys;
    private readonly int _groups;
    private readonly StoreScript _script;
    private readonly Log?[] _known;
    private readonly StoreLane<Append, long> _lane;

    /// <param name="store">The store; must have been connected with <see cref="Script"/> and <see cref="GroupLogStore.Script"/>.</param>
    /// <param name="logs">Single-log access.</param>
    /// <param name="keys">Names.</param>
    /// <param name="groups">Number of groups.</param>
    /// <param name="script">A substitute script, to test the tests; null for <see cref="Script"/>.</param>
    public GroupAppends(ScriptedStore store, GroupLogStore logs, StrongKeys keys, int groups, StoreScript? script = null)
    {
        (_store, _logs, _keys, _groups, _script) = (store, logs, keys, groups, script ?? Script);
        _known = new Log?[groups];
        _lane = new(AppendAsync, new StoreLaneBounds(MostAppends, MostBytes, MostWaiting, groups), ScriptsAtOnce);
    }

    /// <summary>The script.</summary>
    public static StoreScript Script { get; } = StoreScript.FromResource(typeof(GroupAppends).Assembly, "logs-append");

    /// <summary>Carries out a request, as <see cref="GroupLogStore.ExecuteAsync"/> does.</summary>
    public async Task<LogReply> ExecuteAsync(
        GroupId group, StoreRequest request, string incarnation, CancellationToken cancellationToken)
    {
        if (request.Kind == StoreRequestKind.Trim && group.Value < _groups)
            return await _logs.TrimAsync(group, request, incarnation, LogOf(group).NextTrim, cancellationToken).ConfigureAwait(false);
        if (request.Kind == StoreRequestKind.Append && request.Entries.Count is > 0 and <= GroupLogStore.MaxEntries
            && group.Value < _groups)
        {
            LogOf(group).NextTrim.OnAppended(request.Entries);
            var committed = await _lane.RunAsync(new(group, request)).WaitAsync(cancellationToken).ConfigureAwait(false);
            if (committed >= 0)
                return new(
                    LogStatus.Accepted, request.StoreIncarnation, request.After + request.Entries.Count, request.Epoch, committed,
                    Log: null);
        }

        return await _logs.ExecuteAsync(group, request, incarnation, cancellationToken).ConfigureAwait(false);
    }

    private async Task<IReadOnlyList<long>> AppendAsync(IReadOnlyList<Append> appends)
    {
        var keys = new RedisKey[appends.Count];
        var (arguments, at) = (new RedisValue[appends.Sum(append => HeadArguments + append.Request.Entries.Count)], 0);
        for (var i = 0; i < keys.Length; i++)
        {
            var (group, request) = appends[i];
            keys[i] = LogOf(group).Key;
            ReadOnlySpan<RedisValue> head =
            [
                request.Entries.Count, request.StoreIncarnation, request.Epoch.Value, request.Nonce, request.After, request.Committed,
                request.Trim,
            ];
            foreach (var value in head) arguments[at++] = value;
            for (var entry = 0; entry < request.Entries.Count; entry++) arguments[at++] = GroupLogStore.Encode(request.Entries[entry]);
        }

        return (long[])(await _store.RunAsync(_script, keys, arguments).ConfigureAwait(false))!;
    }

    private Log LogOf(GroupId group) => _known[group.Value] ??= new(_keys.Log(group), new());

    private sealed record Log(RedisKey Key, TrimGuess NextTrim);

    private readonly record struct Append(GroupId Group, StoreRequest Request) : IStoreRequest
    {
        public int Partition => Group.Value;
        public string Incarnation => Request.StoreIncarnation;
        public int Grains => 1;
        public int Bytes { get; } = Request.Entries.Sum(e => e.Body.Length);

        /// <summary>The next append of a group follows this one, and a script takes them in any order.</summary>
        public string Name => Group.Value.ToString(CultureInfo.InvariantCulture);
    }
}
