using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Arbitration;

/// <summary>
/// Client of the project's own three-member Raft arbiter, for development and small installations. Members acknowledge before flushing to
/// disk, so a power loss on one member may undo acknowledged writes; use etcd where that matters.
/// </summary>
/// <remarks>Dispose ends observations. May be used concurrently.</remarks>
public sealed class EmbeddedArbiter : IArbiter, IDisposable
{
    private readonly ArbiterMembers _members;
    private readonly TimeProvider _time;
    private readonly Func<string> _authorization;

    /// <summary>Connects lazily, on the first call.</summary>
    /// <exception cref="ArgumentException">The options are invalid.</exception>
    public EmbeddedArbiter(EmbeddedArbiterOptions options, TimeProvider time)
    {
        _members = new ArbiterMembers(options, time);
        _time = time;
        var (key, current) = (options.Key, options.CurrentKey);
        _authorization = () => $"Bearer {current?.Invoke() ?? key}";
    }

    /// <inheritdoc/>
    public Task<ArbiterRead> ReadAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken)
    {
        ArbiterRequests.RequireKeys(keys);
        return ReadAsync(new EmbeddedArbiterCommand(null, keys, null), cancellationToken);
    }

    /// <inheritdoc/>
    public Task<ArbiterRead> ListAsync(string prefix, CancellationToken cancellationToken)
    {
        ArbiterLimits.RequireKey(prefix);
        return ReadAsync(new EmbeddedArbiterCommand(null, null, prefix), cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<ArbiterCommit> CommitAsync(ArbiterTransaction transaction, CancellationToken cancellationToken)
    {
        ArbiterRequests.RequireNotEmpty(transaction);
        var body = EmbeddedArbiterProtocol.Encode(EmbeddedArbiterCommand.Of(transaction));
        var exchange = await _members.SendAsync(
            EmbeddedArbiterProtocol.CommitPath, body, isRepeatable: false, _authorization(), Judge, cancellationToken);
        if (exchange.Verdict == ArbiterVerdict.NotApplied) return ArbiterCommit.Unavailable(exchange.Reason);
        if (exchange.Verdict == ArbiterVerdict.Unclear) return ArbiterCommit.Unknown(exchange.Reason);
        var answer = EmbeddedArbiterProtocol.DecodeAnswer(exchange.Body.Span);
        return answer.Committed
            ? ArbiterCommit.Committed(new(answer.Revision))
            : ArbiterCommit.Conflict([.. answer.Entries.Select(e => e.ToEntry())]);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<ArbiterHint> ObserveAsync(string prefix, CancellationToken cancellationToken)
    {
        ArbiterLimits.RequireKey(prefix);
        var body = EmbeddedArbiterProtocol.Encode(new EmbeddedArbiterCommand(null, null, prefix));
        return ArbiterObservation.RepeatAsync(() => ObserveAsync(body, CancellationToken.None), _time, cancellationToken);
    }

    /// <inheritdoc/>
    public void Dispose() => _members.Dispose();

    private async IAsyncEnumerable<ArbiterHint> ObserveAsync(byte[] body, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var line in _members.ReadLinesAsync(EmbeddedArbiterProtocol.ObservePath, body, _authorization(), cancellationToken))
            yield return new(new(EmbeddedArbiterProtocol.DecodeAnswer(Encoding.UTF8.GetBytes(line)).Revision));
    }

    private async Task<ArbiterRead> ReadAsync(EmbeddedArbiterCommand command, CancellationToken cancellationToken)
    {
        var body = EmbeddedArbiterProtocol.Encode(command);
        var exchange = await _members.SendAsync(
            EmbeddedArbiterProtocol.ReadPath, body, isRepeatable: true, _authorization(), Judge, cancellationToken);
        if (exchange.Verdict != ArbiterVerdict.Answered) return ArbiterRead.Unavailable(exchange.Reason);
        var answer = EmbeddedArbiterProtocol.DecodeAnswer(exchange.Body.Span);
        return ArbiterRead.Found(new(answer.Revision), [.. answer.Entries.Select(e => e.ToEntry())]);
    }

    /// <summary>
    /// 421: not the leader; 401: wrong key; 400: malformed; 503: stopping. A member returns these before it appends anything.
    /// </summary>
    private static ArbiterVerdict Judge(int status, ReadOnlyMemory<byte> body) => status switch
    {
        200 => ArbiterVerdict.Answered,
        400 or 401 or 421 or 503 => ArbiterVerdict.NotApplied,
        _ => ArbiterVerdict.Unclear,
    };
}

/// <summary>Connection options for the project's built-in Raft arbiter.</summary>
public sealed class EmbeddedArbiterOptions : ArbiterHttpOptions
{
    /// <summary>The key every request carries. At least 16 characters. Required.</summary>
    public string Key { get; set; } = string.Empty;

    /// <summary>Replaces <see cref="Key"/> where the key may be rotated.</summary>
    internal Func<string>? CurrentKey { get; init; }

    /// <inheritdoc/>
    public override void Validate()
    {
        base.Validate();
        if (Key.Length < 16) throw new ArgumentException("Key has fewer than 16 characters; use the key file of the arbiter members.");
    }
}

/// <summary>A request to the embedded arbiter; exactly one of the three parts is set.</summary>
/// <param name="Writes">A transaction.</param>
/// <param name="Keys">A read of these keys.</param>
/// <param name="Prefix">A listing, or an observation.</param>
public sealed record EmbeddedArbiterCommand(IReadOnlyList<EmbeddedArbiterWrite>? Writes, IReadOnlyList<string>? Keys, string? Prefix)
{
    /// <summary>
    /// Unique id in the log, assigned by the member that appends it; null until then. Members of releases without ids ignore it.
    /// </summary>
    public string? Name { get; init; }

    /// <summary>The command of a transaction.</summary>
    public static EmbeddedArbiterCommand Of(ArbiterTransaction transaction) =>
        new([.. transaction.Writes.Select(w => new EmbeddedArbiterWrite(w.Key, w.Expected.Value, w.Kind, w.Value.ToArray()))], null, null);

    /// <summary>The command's transaction, revalidated.</summary>
    /// <exception cref="ArgumentException">It breaks a limit of the arbiter.</exception>
    public ArbiterTransaction ToTransaction()
    {
        var transaction = ArbiterTransaction.Empty;
        foreach (var write in Writes ?? []) transaction = Add(transaction, write ?? throw new ArgumentException("null is not a write."));
        ArbiterRequests.RequireNotEmpty(transaction);
        return transaction;
    }

    /// <summary>Throws unless the command is one a member may put into the log.</summary>
    /// <exception cref="ArgumentException">It is not.</exception>
    public void Validate()
    {
        if (Writes is not null) ToTransaction();
        else if (Keys is not null) ArbiterRequests.RequireKeys(Keys);
        else ArbiterLimits.RequireKey(Prefix ?? string.Empty);
    }

    private static ArbiterTransaction Add(ArbiterTransaction transaction, EmbeddedArbiterWrite write) => write.Kind switch
    {
        ArbiterWriteKind.Compare => transaction.Expect(write.Key, new(write.Expected)),
        ArbiterWriteKind.Put => transaction.Put(write.Key, new(write.Expected), write.Value),
        ArbiterWriteKind.Delete => transaction.Delete(write.Key, new(write.Expected)),
        _ => throw new ArgumentException($"{write.Kind} is not a valid write kind."),
    };
}

/// <summary>
/// The embedded arbiter's protocol: JSON over HTTP/1.1, always POST with <c>Authorization: Bearer KEY</c>. A non-leader does nothing and
/// answers 421.
/// </summary>
public static class EmbeddedArbiterProtocol
{
    /// <summary>A commit: the body is an <see cref="EmbeddedArbiterCommand"/>, the answer an <see cref="EmbeddedArbiterAnswer"/>.</summary>
    public const string CommitPath = "/arbiter/commit";

    /// <summary>A read of keys or a listing; body and answer as above.</summary>
    public const string ReadPath = "/arbiter/read";

    /// <summary>An observation; the answer is an endless stream, one JSON line per hint.</summary>
    public const string ObservePath = "/arbiter/observe";

    /// <summary>Maximum request body size.</summary>
    public const int MaxBodyBytes = 2 * 1024 * 1024;

    /// <summary>Encodes a command for the wire and the Raft log.</summary>
    public static byte[] Encode(EmbeddedArbiterCommand command) =>
        JsonSerializer.SerializeToUtf8Bytes(command, EmbeddedArbiterJson.Default.EmbeddedArbiterCommand);

    /// <summary>Reads a command.</summary>
    /// <exception cref="JsonException">Malformed input.</exception>
    public static EmbeddedArbiterCommand DecodeCommand(ReadOnlySpan<byte> body) =>
        JsonSerializer.Deserialize(body, EmbeddedArbiterJson.Default.EmbeddedArbiterCommand)
        ?? throw new JsonException("null is not a command");

    /// <summary>Writes an answer.</summary>
    public static byte[] Encode(EmbeddedArbiterAnswer answer) =>
        JsonSerializer.SerializeToUtf8Bytes(answer, EmbeddedArbiterJson.Default.EmbeddedArbiterAnswer);

    /// <summary>Reads an answer.</summary>
    /// <exception cref="JsonException">Malformed input.</exception>
    public static EmbeddedArbiterAnswer DecodeAnswer(ReadOnlySpan<byte> body) =>
        JsonSerializer.Deserialize(body, EmbeddedArbiterJson.Default.EmbeddedArbiterAnswer) is { Entries: not null } answer
        && answer.Entries.All(entry => entry is { Key: not null, Value: not null })
            ? answer : throw new JsonException("the response has no entries, or an incomplete one");
}

/// <summary>A member's answer.</summary>
/// <param name="Committed">For a commit whether it was applied; true for a read.</param>
/// <param name="Revision">Of the register at that instant.</param>
/// <param name="Entries">What was read, or the current values of a conflict.</param>
public sealed record EmbeddedArbiterAnswer(bool Committed, long Revision, IReadOnlyList<EmbeddedArbiterEntry> Entries);

/// <summary>One entry on the wire and in a snapshot.</summary>
public sealed record EmbeddedArbiterEntry(string Key, long Revision, byte[] Value)
{
    /// <summary>The entry as it travels.</summary>
    public static EmbeddedArbiterEntry Of(ArbiterEntry entry) => new(entry.Key, entry.Revision.Value, entry.Value.ToArray());

    /// <summary>The entry as it was.</summary>
    public ArbiterEntry ToEntry() => new(Key, Value, new(Revision));
}

/// <summary>Source-generated JSON of the embedded arbiter's protocol.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(EmbeddedArbiterCommand))]
[JsonSerializable(typeof(EmbeddedArbiterAnswer))]
[JsonSerializable(typeof(EmbeddedArbiterSnapshot))]
public sealed partial class EmbeddedArbiterJson : JsonSerializerContext;

/// <summary>The register as a snapshot file holds it.</summary>
/// <param name="Revision">Of the register.</param>
/// <param name="Entries">Every key.</param>
public sealed record EmbeddedArbiterSnapshot(long Revision, IReadOnlyList<EmbeddedArbiterEntry> Entries);

/// <summary>One key of a transaction on the wire.</summary>
public sealed record EmbeddedArbiterWrite(string Key, long Expected, ArbiterWriteKind Kind, byte[] Value);
