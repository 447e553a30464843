using System.Globalization;
using System.Text;
using System.Text.Unicode;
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
    private const int HeadArguments = 11;
    private const int ScriptsAtOnce = 2;

    /// <summary>For an append that the script has not made. It refuses none.</summary>
    private static readonly LogReply LeftAlone = new(LogStatus.Gap, "", 0, default, 0, Log: null);

    private readonly ScriptedStore _store;
    private readonly GroupLogStore _logs;
    private readonly StrongKeys _keys;
    private readonly int _groups;
    private readonly StoreScript _script;
    private readonly byte[]?[] _logKeys;
    private readonly AppendLane _lane;

    /// <param name="store">The store; must have been connected with <see cref="Script"/> and <see cref="GroupLogStore.Script"/>.</param>
    /// <param name="logs">Single-log access.</param>
    /// <param name="keys">Names.</param>
    /// <param name="groups">Number of groups.</param>
    /// <param name="script">A substitute script, to test the tests; null for <see cref="Script"/>.</param>
    public GroupAppends(ScriptedStore store, GroupLogStore logs, StrongKeys keys, int groups, StoreScript? script = null)
    {
        (_store, _logs, _keys, _groups, _script) = (store, logs, keys, groups, script ?? Script);
        _logKeys = new byte[]?[groups];
        _lane = new(RunAsync, ScriptsAtOnce);
    }

    /// <summary>The script.</summary>
    public static StoreScript Script { get; } = StoreScript.FromResource(typeof(GroupAppends).Assembly, "logs-append");

    /// <summary>Carries out a request, as <see cref="GroupLogStore.ExecuteAsync"/> does.</summary>
    public async Task<LogReply> ExecuteAsync(
        GroupId group, StoreRequest request, string incarnation, CancellationToken cancellationToken) =>
        request.Kind == StoreRequestKind.Append
            ? (await AppendAsync([new(group, request)], cancellationToken).ConfigureAwait(false))[0]
            : await _logs.ExecuteAsync(group, request, incarnation, cancellationToken).ConfigureAwait(false);

    /// <remarks>Unusual appends are made outside the lane, so that a damaged log fails no other batch.</remarks>
    public async Task<LogReply[]> AppendAsync(IReadOnlyList<GroupAppend> appends, CancellationToken cancellationToken)
    {
        var replies = appends.All(append => append.Group.Value < _groups && append.Request.Entries.Count <= GroupLogStore.MaxEntries)
            ? await _lane.AppendAsync(appends, cancellationToken).ConfigureAwait(false)
            : [.. appends.Select(_ => LeftAlone)];
        if (Array.TrueForAll(replies, static reply => reply.Status == LogStatus.Accepted)) return replies;
        return await Task.WhenAll(replies.Select((reply, i) => reply.Status == LogStatus.Accepted
            ? Task.FromResult(reply) : _logs.RunAsync(appends[i].Group, appends[i].Request, cancellationToken))).ConfigureAwait(false);
    }

    private static long CommittedBy(StoreRequest append) => Math.Min(append.Committed, append.Last);

    private async Task<LogReply[]> RunAsync(IReadOnlyList<GroupAppend> appends)
    {
        var keys = new RedisKey[appends.Count];
        var arguments = new RedisValue[appends.Sum(static append => HeadArguments + (2 * append.Request.Entries.Count))];
        var fields = new EntryFields(appends);
        for (int i = 0, at = 0; i < keys.Length; i++)
        {
            var (group, request) = (appends[i].Group, appends[i].Request);
            keys[i] = _logKeys[group.Value] ??= _keys.Log(group);
            ReadOnlySpan<RedisValue> head =
            [
                HeadArguments - 1 + (2 * request.Entries.Count), request.StoreIncarnation, request.Epoch.Value, request.Nonce,
                request.After, "t", Math.Min(request.Trim, CommittedBy(request)), "c", CommittedBy(request), "l", request.Last,
            ];
            foreach (var value in head) arguments[at++] = value;
            for (var entry = 0; entry < request.Entries.Count; entry++)
            {
                arguments[at++] = fields.Name(request.After + 1 + entry);
                arguments[at++] = fields.Value(request.Epoch, request.Entries[entry]);
            }
        }

        var epochs = (long[])(await _store.RunAsync(_script, keys, arguments).ConfigureAwait(false))!;
        var replies = new LogReply[appends.Count];
        for (var i = 0; i < replies.Length; i++)
        {
            var request = appends[i].Request;
            replies[i] = epochs[i] < 0
                ? LeftAlone
                : new(LogStatus.Accepted, request.StoreIncarnation, request.Last, new(epochs[i]), CommittedBy(request), Log: null);
        }

        return replies;
    }

    /// <summary>The fields of a batch's entries as a log's hash has them, in one buffer.</summary>
    private sealed class EntryFields(IReadOnlyList<GroupAppend> appends)
    {
        /// <summary>For two numbers, their marks and the length of an operation's id.</summary>
        private const int Overhead = 44;

        private Memory<byte> _free = GC.AllocateUninitializedArray<byte>(appends.Sum(static append =>
            append.Bytes + append.Request.Entries.Sum(static entry => Overhead + Encoding.UTF8.GetByteCount(entry.Operation.Value))));

        public RedisValue Name(long place)
        {
            Utf8.TryWrite(_free.Span, CultureInfo.InvariantCulture, $"x{place}", out var length);
            return Take(length);
        }

        public RedisValue Value(Epoch epoch, LogEntry entry)
        {
            Utf8.TryWrite(_free.Span, CultureInfo.InvariantCulture, $"{epoch.Value}:", out var length);
            return Take(length + GroupLogStore.Write(entry, _free.Span[length..]));
        }

        private ReadOnlyMemory<byte> Take(int length)
        {
            var taken = _free[..length];
            _free = _free[length..];
            return taken;
        }
    }
}
