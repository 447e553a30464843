using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ActiveActive.Protocol.Arbiter;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Arbitration;

/// <summary>
/// The arbiter on an etcd cluster, through the JSON gateway of its client port. Uses transactions, linearizable ranges, watches and
/// compaction and nothing else: no etcd lease, whose time is a hint in both directions, and no etcd lock.
/// </summary>
/// <remarks>Dispose ends observations. May be used concurrently.</remarks>
public sealed class EtcdArbiter : IArbiter, IDisposable
{
    private readonly EtcdArbiterOptions _options;
    private readonly TimeProvider _time;
    private readonly ArbiterMembers _members;
    private readonly EtcdJson _json;
    private readonly EtcdHistory _history;
    private readonly Lazy<EtcdRollCall> _rollCall;
    private string? _token;
    private EtcdListing? _listing;

    /// <summary>Connects lazily, on the first call.</summary>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public EtcdArbiter(EtcdArbiterOptions options, TimeProvider time)
        : this(options, time, NullLogger<EtcdArbiter>.Instance)
    {
    }

    /// <summary>Connects lazily, on the first call.</summary>
    /// <param name="options">How to reach it.</param>
    /// <param name="time">Clock of deadlines.</param>
    /// <param name="logger">Logs when etcd is full or cannot be compacted.</param>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public EtcdArbiter(EtcdArbiterOptions options, TimeProvider time, ILogger<EtcdArbiter> logger)
    {
        _members = new ArbiterMembers(options, time);
        _options = options;
        _time = time;
        _rollCall = new(() => new(options, time));
        _json = new EtcdJson(options.KeyPrefix);
        _history = new EtcdHistory(options, CompactAsync, time, logger);
        EtcdHistory.ExpectFailures();
    }

    /// <inheritdoc/>
    public async Task<ArbiterRead> ReadAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        ArbiterRequests.RequireKeys(keys);
        var exchange = await SendAsync("/v3/kv/txn", _json.Read(keys), isRepeatable: true, cancellationToken);
        if (exchange.Verdict != ArbiterVerdict.Answered) return ArbiterRead.Unavailable(exchange.Reason);
        using var answer = JsonDocument.Parse(exchange.Body);
        return ArbiterRead.Found(EtcdJson.Revision(answer.RootElement), _json.Ranges(answer.RootElement, keys));
    }

    /// <inheritdoc/>
    public async Task<ArbiterRead> ListAsync(string prefix, CancellationToken cancellationToken)
    {
        ArbiterLimits.RequireKey(prefix);
        var askedAt = _time.GetTimestamp();
        if (Volatile.Read(ref _listing) is { } last && last.IsBaseFor(prefix, _time))
        {
            // A listing that fails leaves nothing to build on.
            Volatile.Write(ref _listing, null);
            var (changes, count) = await ListAsync(prefix, last.Read.Revision, cancellationToken);
            if (!changes.IsAvailable) return changes;
            // Recheck its age: the answer may have taken as long as a restore.
            if (last.IsBaseFor(prefix, _time) && last.Update(changes, count, askedAt) is { } updated) return Keep(updated);
        }

        var (all, _) = await ListAsync(prefix, ArbiterRevision.Absent, cancellationToken);
        return all.IsAvailable ? Keep(new(prefix, all, askedAt)) : all;
    }

    /// <inheritdoc/>
    public async Task<ArbiterCommit> CommitAsync(ArbiterTransaction transaction, CancellationToken cancellationToken)
    {
        ArbiterRequests.RequireNotEmpty(transaction);
        var exchange = await SendAsync("/v3/kv/txn", _json.Commit(transaction), isRepeatable: false, cancellationToken);
        _history.TellIfFull(exchange);
        if (exchange.Verdict == ArbiterVerdict.NotApplied) return ArbiterCommit.Unavailable(exchange.Reason);
        if (exchange.Verdict == ArbiterVerdict.Unclear) return ArbiterCommit.Unknown(exchange.Reason);
        using var answer = JsonDocument.Parse(exchange.Body);
        if (answer.RootElement.TryGetProperty("succeeded", out var succeeded) && succeeded.GetBoolean())
            return ArbiterCommit.Committed(EtcdJson.Revision(answer.RootElement));
        return ArbiterCommit.Conflict(_json.Ranges(answer.RootElement, transaction.Writes.Select(w => w.Key)));
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<ArbiterHint> ObserveAsync(string prefix, CancellationToken cancellationToken)
    {
        ArbiterLimits.RequireKey(prefix);
        return ArbiterObservation.RepeatAsync(() => WatchAsync(prefix, CancellationToken.None), _time, cancellationToken);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _members.Dispose();
        if (_rollCall.IsValueCreated) _rollCall.Value.Dispose();
    }

    /// <inheritdoc cref="EtcdRollCall"/>
    internal Task<ArbiterMemberState[]> AskMembersAsync(TimeSpan patience) =>
        _rollCall.Value.AskAsync(_json.Read(["roll-call"]), Volatile.Read(ref _token), Judge, patience);

    /// <summary>The releases of the members that answer, and let this user ask.</summary>
    internal async Task<string[]> ReadVersionsAsync(CancellationToken cancellationToken)
    {
        var answers = await _members.AskEachAsync(
            "/v3/maintenance/status", "{}"u8.ToArray(), Volatile.Read(ref _token), Judge, _options.RequestTimeout, cancellationToken);
        return [.. answers.Where(answer => answer.Verdict == ArbiterVerdict.Answered).Select(answer =>
        {
            using var status = JsonDocument.Parse(answer.Body);
            return status.RootElement.TryGetProperty("version", out var version) ? $"{version}" : "";
        })];
    }

    private async Task<(ArbiterRead Written, long Count)> ListAsync(
        string prefix, ArbiterRevision after, CancellationToken cancellationToken)
    {
        var exchange = await SendAsync("/v3/kv/range", _json.List(prefix, after), isRepeatable: true, cancellationToken);
        if (exchange.Verdict != ArbiterVerdict.Answered) return (ArbiterRead.Unavailable(exchange.Reason), 0);
        using var answer = JsonDocument.Parse(exchange.Body);
        var revision = EtcdJson.Revision(answer.RootElement);
        _history.CompactWhenDue(revision);
        return (ArbiterRead.Found(revision, _json.Entries(answer.RootElement)), EtcdJson.Count(answer.RootElement));
    }

    private Task<ArbiterExchange> CompactAsync(ArbiterRevision revision) =>
        SendAsync("/v3/kv/compaction", EtcdJson.Compact(revision), isRepeatable: true, CancellationToken.None);

    private ArbiterRead Keep(EtcdListing listing)
    {
        if (listing.Read.Entries.Count >= EtcdListing.FewestKeys) Volatile.Write(ref _listing, listing);
        return listing.Read;
    }

    private async IAsyncEnumerable<ArbiterHint> WatchAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var line in _members.ReadLinesAsync("/v3/watch", _json.Watch(prefix), Volatile.Read(ref _token), cancellationToken))
        {
            using var message = JsonDocument.Parse(line);
            if (!message.RootElement.TryGetProperty("result", out var result) || result.TryGetProperty("canceled", out _)) yield break;
            yield return new(EtcdJson.Revision(result));
        }
    }

    private async Task<ArbiterExchange> SendAsync(string path, byte[] body, bool isRepeatable, CancellationToken cancellationToken)
    {
        if (_options.UserName is not null && Volatile.Read(ref _token) is null && await AuthenticateAsync(cancellationToken) is { } refusal)
            return refusal;
        var token = Volatile.Read(ref _token);
        var exchange = await _members.SendAsync(path, body, isRepeatable, token, Judge, cancellationToken);
        // A new token would not fix a missing permission.
        if (exchange.Verdict != ArbiterVerdict.NotApplied || token is null || exchange.Status == HttpStatusCode.Forbidden) return exchange;

        // The token may have expired. Nothing was applied, so one retry with a fresh token cannot apply it twice.
        Interlocked.CompareExchange(ref _token, null, token);
        if (await AuthenticateAsync(cancellationToken) is { } again) return again;
        return await _members.SendAsync(path, body, isRepeatable, Volatile.Read(ref _token), Judge, cancellationToken);
    }

    private async Task<ArbiterExchange?> AuthenticateAsync(CancellationToken cancellationToken)
    {
        var body = EtcdJson.Authenticate(_options.UserName!, _options.Password!);
        var exchange = await _members.SendAsync("/v3/auth/authenticate", body, isRepeatable: true, null, Judge, cancellationToken);
        if (exchange.Verdict == ArbiterVerdict.Answered && EtcdJson.Token(exchange.Body) is { } token)
        {
            Volatile.Write(ref _token, token);
            return null;
        }

        return new(ArbiterVerdict.NotApplied, default, $"authentication as '{_options.UserName}' failed: {exchange.Reason}");
    }

    /// <summary>
    /// Only refusals made before etcd proposes anything count as not applied: a malformed request (400), a bad or missing token (401) and a
    /// missing permission (403). Anything else, including "no leader" and "too many requests", may hide a proposal still in flight.
    /// </summary>
    private static ArbiterVerdict Judge(int status, ReadOnlyMemory<byte> body) => status switch
    {
        200 => ArbiterVerdict.Answered,
        400 or 401 or 403 => ArbiterVerdict.NotApplied,
        _ => ArbiterVerdict.Unclear,
    };
}

/// <summary>How an etcd cluster is used as arbiter.</summary>
/// <remarks>Run a maintained release with pre-vote on, as three members in three locations. Keep the leader in the third, so a cut between
/// the sites does not affect it.</remarks>
public sealed class EtcdArbiterOptions : ArbiterHttpOptions
{
    /// <summary>Prefix of all keys, so one cluster can serve several installations. Default <c>active-active/</c>.</summary>
    public string KeyPrefix { get; set; } = "active-active/";

    /// <summary>User of etcd's own authentication, together with <see cref="Password"/>. Default: none.</summary>
    /// <remarks>The user reads and writes under <see cref="KeyPrefix"/>. From release 3.5.28, compaction needs the role <c>root</c>;
    /// without it, set <see cref="KeepHistory"/> to zero and let etcd compact. If you combine client certificates with users, the members'
    /// certificates must have no common name: etcd's JSON gateway presents them to the member itself and would be refused.</remarks>
    public string? UserName { get; set; }

    /// <summary>Password of the user.</summary>
    public string? Password
    {
        get => CurrentPassword?.Invoke() ?? field;
        set => (field, CurrentPassword) = (value, null);
    }

    /// <summary>Supplies a rotatable <see cref="Password"/>, until another one is set.</summary>
    internal Func<string>? CurrentPassword { get; set; }

    /// <summary>How long etcd keeps old revisions before they are compacted. Default 10 min; zero: never compact.</summary>
    /// <remarks>Every lease renewal is a revision, and a full etcd refuses all writes, so with zero it must compact by itself
    /// (<c>--auto-compaction-retention</c>). Compaction is cluster-wide: other users cannot watch from an earlier revision.</remarks>
    public TimeSpan KeepHistory { get; set; } = TimeSpan.FromMinutes(10);

    /// <inheritdoc/>
    public override void Validate()
    {
        base.Validate();
        ArbiterLimits.RequireKey(KeyPrefix);
        if (KeepHistory < TimeSpan.Zero)
            throw new ArgumentException($"KeepHistory {KeepHistory} must not be negative; zero leaves compaction to etcd.");
        if (UserName is null != Password is null)
            throw new ArgumentException("UserName and Password belong together; set both or neither.");
    }
}
