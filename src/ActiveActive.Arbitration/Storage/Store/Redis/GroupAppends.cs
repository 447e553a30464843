using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <summary>
/// Makes the appends of many groups in one script. Every request other than the next append of a log's own holder goes to
/// <see cref="GroupLogStore"/>.
/// </summary>
/// <remarks>Safe for concurrent use. An append that could not be made this way has changed nothing.</remarks>
internal sealed class GroupAppends : IBatchedAppends
{
    private const int HeadArguments = 7;
    private const int ScriptsAtOnce = 2;

    /// <summary>Stands for an append that the script has not made.</summary>
    private static readonly LogReply LeftAlone = new(LogStatus.Gap, "", 0, default, 0, Log: null);

    private readonly ScriptedStore _store;
    private readonly GroupLogStore _logs;
    private readonly StrongKeys _keys;
    private readonly int _groups;
    private readonly StoreScript _script;
    private readonly Log?[] _known;
    private readonly AppendLane _lane;

    /// <param name="store">The store; must have been connected with <see cref="Script"/> and <see cref="GroupLogStore.Script"/>.</param>
    /// <param name="logs">Single-log access.</param>
    /// <param name="keys">Names.</param>
    /// <param name="groups">Number of groups.</param>
    /// <param name="script">A substitute script, to test the tests; null for <see cref="Script"/>.</param>
    public GroupAppends(ScriptedStore store, GroupLogStore logs, StrongKeys keys, int groups, StoreScript? script = null)
    {
        (_store, _logs, _keys, _groups, _script) = (store, logs, keys, groups, script ?? Script);
        _known = new Log?[groups];
        _lane = new(RunAsync, ScriptsAtOnce);
    }

    /// <summary>The script.</summary>
    public static StoreScript Script { get; } = StoreScript.FromResource(typeof(GroupAppends).Assembly, "logs-append");

    /// <summary>Carries out a request, as <see cref="GroupLogStore.ExecuteAsync"/> does.</summary>
    public async Task<LogReply> ExecuteAsync(
        GroupId group, StoreRequest request, string incarnation, CancellationToken cancellationToken)
    {
        if (request.Kind == StoreRequestKind.Trim && group.Value < _groups)
            return await _logs.TrimAsync(group, request, incarnation, LogOf(group).NextTrim, cancellationToken).ConfigureAwait(false);
        return request.Kind == StoreRequestKind.Append
            ? (await AppendAsync([new(group, request)], cancellationToken).ConfigureAwait(false))[0]
            : await _logs.ExecuteAsync(group, request, incarnation, cancellationToken).ConfigureAwait(false);
    }

    /// <remarks>Unusual appends are made outside the lane, so that a damaged log fails no other batch.</remarks>
    public async Task<LogReply[]> AppendAsync(IReadOnlyList<GroupAppend> appends, CancellationToken cancellationToken)
    {
        var replies = appends.All(append => append.Group.Value < _groups && append.Request.Entries.Count <= GroupLogStore.MaxEntries)
            ? await _lane.AppendAsync(appends, cancellationToken).ConfigureAwait(false)
            : [.. appends.Select(_ => LeftAlone)];
        if (!Array.Exists(replies, static reply => ReferenceEquals(reply, LeftAlone))) return replies;
        return await Task.WhenAll(replies.Select((reply, i) =>
            ReferenceEquals(reply, LeftAlone) ? AppendAloneAsync(appends[i], cancellationToken) : Task.FromResult(reply)))
            .ConfigureAwait(false);
    }

    private async Task<LogReply[]> RunAsync(IReadOnlyList<GroupAppend> appends)
    {
        var keys = new RedisKey[appends.Count];
        var arguments = new RedisValue[appends.Sum(static append => HeadArguments + append.Request.Entries.Count)];
        for (int i = 0, at = 0; i < keys.Length; i++)
        {
            var (log, request) = (LogOf(appends[i].Group), appends[i].Request);
            keys[i] = log.Key;
            log.NextTrim.OnAppended(request.Entries);
            ReadOnlySpan<RedisValue> head =
            [
                request.Entries.Count, request.StoreIncarnation, request.Epoch.Value, request.Nonce, request.After, request.Committed,
                request.Trim,
            ];
            foreach (var value in head) arguments[at++] = value;
            for (var entry = 0; entry < request.Entries.Count; entry++) arguments[at++] = GroupLogStore.Encode(request.Entries[entry]);
        }

        var answer = (long[])(await _store.RunAsync(_script, keys, arguments).ConfigureAwait(false))!;
        var replies = new LogReply[appends.Count];
        for (int i = 0, nextEpoch = replies.Length; i < replies.Length; i++)
        {
            var request = appends[i].Request;
            var epoch = answer[i] < 0 || request.Entries.Count > 0 ? request.Epoch : new(answer[nextEpoch++]);
            replies[i] = answer[i] < 0
                ? LeftAlone : new(LogStatus.Accepted, request.StoreIncarnation, request.Last, epoch, answer[i], Log: null);
        }

        return replies;
    }

    /// <summary>Only a join needs the incarnation that was settled at admission.</summary>
    private Task<LogReply> AppendAloneAsync(GroupAppend append, CancellationToken cancellationToken) =>
        _logs.ExecuteAsync(append.Group, append.Request, incarnation: "unused", cancellationToken);

    private Log LogOf(GroupId group) => _known[group.Value] ??= new(_keys.Log(group), new());

    private sealed record Log(RedisKey Key, TrimGuess NextTrim);
}
