using System.Collections.Concurrent;
using System.ComponentModel;
using System.Globalization;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <summary>
/// The logs of ownership groups in a site's store: carries out a <see cref="StoreRequest"/> in one script and one round trip, by the rules
/// of <see cref="GroupLog"/> (S3).
/// </summary>
/// <remarks>Safe for concurrent use; requests to one group take effect one after another, in the order in which the store takes
/// them.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GroupLogStore
{
    /// <summary>Maximum entries per request. Trimming keeps the log itself shorter.</summary>
    public const int MaxEntries = 2_000;

    /// <summary>One attempt may only learn the generation, and one the entries. Somebody else may trim meanwhile.</summary>
    private const int MaxTrimAttempts = 5;

    private readonly ScriptedStore _store;
    private readonly StrongKeys _keys;
    private readonly StoreScript _script;
    private readonly ConcurrentDictionary<GroupId, string> _generations = new();

    /// <summary>Creates the access.</summary>
    /// <param name="store">The store; must have been connected with <see cref="Script"/>.</param>
    /// <param name="keys">Names.</param>
    public GroupLogStore(ScriptedStore store, StrongKeys keys) : this(store, keys, Script)
    {
    }

    /// <summary>With a substitute script, to test the tests.</summary>
    internal GroupLogStore(ScriptedStore store, StrongKeys keys, StoreScript script) => (_store, _keys, _script) = (store, keys, script);

    /// <summary>The script.</summary>
    public static StoreScript Script { get; } = GroupScripts.Of("cells-fold", "group-log");

    /// <summary>Carries out a request.</summary>
    /// <param name="group">The group.</param>
    /// <param name="request">The request.</param>
    /// <param name="incarnation">The store incarnation settled at admission: the one a join targets.</param>
    /// <param name="cancellationToken">Gives up waiting; the request may still take effect, and may be sent again.</param>
    /// <exception cref="ArgumentException">More than <see cref="MaxEntries"/> entries.</exception>
    /// <exception cref="StoreException">The store did not carry it out, or the outcome is unknown; sending it again is always
    /// safe.</exception>
    public async Task<LogReply> ExecuteAsync(
        GroupId group, StoreRequest request, string incarnation, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentException.ThrowIfNullOrEmpty(incarnation);
        return await RunAsync(group, request, cancellationToken, incarnation).ConfigureAwait(false);
    }

    /// <summary>The store incarnation that the field <c>i</c> of a group's hash names, in any format.</summary>
    public static string IncarnationIn(string field)
    {
        ArgumentNullException.ThrowIfNull(field);
        return field.StartsWith(GroupScripts.Mark, StringComparison.Ordinal) ? field[GroupScripts.Mark.Length..] : field;
    }

    /// <summary>The two requests that make a new group's log, empty.</summary>
    internal static IEnumerable<StoreRequest> Creation(string incarnation) =>
    [
        new StoreRequest(1, StoreRequestKind.BeginJoin, default, string.Empty) { Attempt = 1 },
        new StoreRequest(2, StoreRequestKind.Install, default, string.Empty) { StoreIncarnation = incarnation, Attempt = 1 },
    ];

    /// <summary>The same. Only a join needs the incarnation.</summary>
    internal async Task<LogReply> RunAsync(
        GroupId group, StoreRequest request, CancellationToken cancellationToken, string incarnation = "")
    {
        if (request.Entries.Count > MaxEntries || request.Copy.Entries.Count > MaxEntries)
            throw new ArgumentException(
                $"at most {MaxEntries} entries fit into one request; trim the log or send less at a time.", nameof(request));
        if (request.Kind == StoreRequestKind.Trim) return await TrimAsync(group, request, cancellationToken).ConfigureAwait(false);
        var answer = await _store.RunAsync(_script, [_keys.Log(group)], Arguments(request, incarnation), cancellationToken)
            .ConfigureAwait(false);
        return Reply((RedisResult[])answer!, request);
    }

    /// <summary>Plans a trim of the entries that the script has answered with.</summary>
    private static TrimPlan Plan(GroupId group, RedisResult[] answer)
    {
        try
        {
            var entries = answer.Skip(7).Select((entry, i) => Decode((byte[])entry!, (long)answer[2] + 1 + i));
            return TrimPlan.Of([.. entries.Select(entry => (entry, CommitBody.Decode(entry.Body)))]);
        }
        catch (FormatException error)
        {
            throw new StoreException(CallOutcome.NotApplied, $"the log of group {group} cannot be trimmed: {error.Message}", error);
        }
    }

    /// <summary>The script follows the holder's plan. If none fits the log, it answers with the entries to make one of.</summary>
    private async Task<LogReply> TrimAsync(GroupId group, StoreRequest request, CancellationToken cancellationToken)
    {
        // A plan that is made here holds only until the log is replaced, which takes another attempt to join.
        var (plan, join) = (request.Plan, "");
        for (var attempt = 0; attempt < MaxTrimAttempts; attempt++)
        {
            var generation = _generations.GetValueOrDefault(group, "");
            List<RedisValue> arguments = [.. Arguments(request with { Trim = plan?.To ?? request.Trim }, ""), generation, join];
            TrimArguments.Add(arguments, plan);
            RedisKey[] keys =
            [
                _keys.Log(group), _keys.Generations(group), .. _keys.Set(group, generation),
                .. _keys.Cells(group, generation, plan?.Cells.Select(cell => cell.Name) ?? []),
            ];
            var answer = (RedisResult[])(await _store.RunAsync(_script, keys, [.. arguments], cancellationToken).ConfigureAwait(false))!;
            if ((string?)answer[0] != "plan") return Reply(answer, request);
            _generations[group] = (string)answer[5]!;
            if (answer.Length > 7) (plan, join) = (Plan(group, answer), (string)answer[6]!);
        }

        // Others are trimming concurrently; the fence's holder retries anyway.
        throw new StoreException(CallOutcome.NotApplied,
            $"the log of group {group} changed during each of {MaxTrimAttempts} attempts to trim it.");
    }

    /// <summary>A request as scripts take it, which begins with its kind.</summary>
    private static RedisValue[] Arguments(StoreRequest request, string incarnation) =>
    [
        request.Kind switch
        {
            StoreRequestKind.Fence => "fence",
            StoreRequestKind.Append => "append",
            StoreRequestKind.Trim => "trim",
            StoreRequestKind.BeginJoin => "join",
            _ => request.Completion is null ? "install" : "complete",
        },
        request.StoreIncarnation,
        request.Epoch.Value,
        request.Nonce,
        .. Rest(request, incarnation),
    ];

    private static IEnumerable<RedisValue> Rest(StoreRequest request, string incarnation) => request.Kind switch
    {
        StoreRequestKind.Fence => [],
        StoreRequestKind.Append => [request.After, request.Committed, request.Trim, .. request.Entries.Select(Encode)],
        StoreRequestKind.Trim => [request.Trim],
        StoreRequestKind.BeginJoin => [request.Attempt, incarnation],
        _ =>
        [
            request.Attempt, request.After, request.Copy.Base, request.Copy.BaseEpoch.Value, request.Copy.Committed,
            .. request.Completion is { } copy ? [copy.Copy, copy.Horizon, copy.Lineage.Text] : (RedisValue[])[],
            .. request.Copy.Entries.SelectMany(e => new[] { e.Epoch.Value, Encode(e) }),
        ],
    };

    private static LogReply Reply(RedisResult[] answer, StoreRequest request)
    {
        var status = (string?)answer[0] switch
        {
            "ok" => LogStatus.Accepted,
            "lower" => LogStatus.LowerEpoch,
            "nonce" => LogStatus.OtherNonce,
            "gap" => LogStatus.Gap,
            "diverged" => LogStatus.Diverged,
            "stale" => LogStatus.StaleJoin,
            "incarnation" => LogStatus.OtherIncarnation,
            var other => throw new InvalidOperationException($"unexpected answer from the group log: '{other}'."),
        };
        var committed = (long)answer[4];
        LogCopy? log = null;
        if (request.Kind == StoreRequestKind.Fence && status == LogStatus.Accepted)
        {
            var first = (long)answer[5];
            log = new LogCopy(
                first, new Epoch((long)answer[6]), [.. answer.Skip(7).Select((entry, i) => Decode((byte[])entry!, first + 1 + i))],
                committed);
        }

        return new(status, (string)answer[1]!, (long)answer[2], new Epoch((long)answer[3]), committed, log);
    }

    /// <summary>Operation and body of an entry: what makes two entries the same operation, compared by the store byte by byte.</summary>
    internal static RedisValue Encode(LogEntry entry)
    {
        var bytes = new byte[BodyWriter.SizeOf(entry.Operation.Value) + entry.Body.Length];
        Write(entry, bytes);
        return bytes;
    }

    /// <returns>How many bytes that has taken.</returns>
    internal static int Write(LogEntry entry, Span<byte> to)
    {
        var writer = new BodyWriter(to);
        writer.Text(entry.Operation.Value);
        writer.Raw(entry.Body.Span);
        return writer.Written;
    }

    /// <summary>An entry as stored in the hash: epoch in decimal, a colon, operation and body.</summary>
    /// <exception cref="FormatException">The bytes are no entry.</exception>
    internal static LogEntry Decode(byte[] stored, long place)
    {
        var colon = stored.AsSpan().IndexOf((byte)':');
        if (colon < 0 || !long.TryParse(stored.AsSpan(0, colon), CultureInfo.InvariantCulture, out var epoch))
            throw new FormatException($"entry {place} of the log does not begin with its epoch.");
        var reader = new BodyReader(stored.AsMemory(colon + 1));
        var operation = reader.Text();
        return new LogEntry(new Epoch(epoch), place, operation.Length == 0 ? default : OperationId.Parse(operation), reader.Rest);
    }
}
