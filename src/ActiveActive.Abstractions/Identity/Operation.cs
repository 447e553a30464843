using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace ActiveActive;

/// <summary>
/// One intended change to a grain's state: an id that makes it idempotent, and a digest of its content. Reusing the id with a different
/// digest is a caller error (<see cref="ConflictException"/>), not a retry.
/// </summary>
/// <remarks>An <see cref="OperationId"/> converts to an operation with no digest. The default value has no id, so repeats are not
/// deduplicated.</remarks>
public readonly record struct Operation
{
    private Operation(OperationId id, ulong digest) => (Id, Digest) = (id, digest);

    /// <summary>The id; none for a change that may happen twice.</summary>
    public OperationId Id { get; }

    /// <summary>First 64 bits of the SHA-256 of its content; 0 when none was given.</summary>
    public ulong Digest { get; }

    /// <summary>Its content for <see cref="DecimalSpellings"/>; null if it has only one spelling.</summary>
    internal string? Spelling { get; private init; }

    /// <summary>An operation with its content.</summary>
    /// <param name="id">The caller's id; may be none.</param>
    /// <param name="change">Name of the change.</param>
    /// <param name="values">Its arguments, compared by value: scalars, and collections, tuples, records and other objects made of them.
    /// Sets and dictionaries have no order. The digest is stored, so keep the arguments' order, types and member names.</param>
    /// <exception cref="InvalidRequestException">An argument has no value to compare, such as a stream, a delegate or a cycle.</exception>
    public static Operation Of(OperationId id, string change, params ReadOnlySpan<object?> values)
    {
        if (id.IsNone) return default;
        return ArgumentText.TryWrite(change, values) is { } text
            ? new(id, DigestOf(text)) { Spelling = ArgumentText.MarkDecimals(text, values) }
            : new(id, DigestOf(ArgumentValues.Write(change, values)));
    }

    /// <summary>Whether a stored digest is that of the same change: <c>5m</c> and <c>5.00m</c> are the same amount.</summary>
    internal bool Matches(ulong stored) => stored == Digest || IsSpelling(Spelling, stored);

    internal static bool IsSpelling(string? of, ulong stored) =>
        of is not null && DecimalSpellings.Of(of).Any(text => DigestOf(Encoding.UTF8.GetBytes(text)) == stored);

    private static ulong DigestOf(byte[] content) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(content));

    /// <summary>An operation with an id but no digest.</summary>
    public static Operation FromOperationId(OperationId id) => new(id, 0);

    /// <summary>An operation with an id but no digest.</summary>
    public static implicit operator Operation(OperationId id) => FromOperationId(id);
}

/// <summary>
/// The caller's idempotency key for one change: a call with an unknown outcome can be retried and takes effect at most once. Two different
/// changes must never share an id.
/// </summary>
/// <remarks>1 to 200 bytes of UTF-8 without control characters. Compared ordinally.</remarks>
[GenerateSerializer, Immutable, Alias("aa.OperationId")]
public readonly record struct OperationId
{
    /// <summary>Longest legal id, in bytes of UTF-8.</summary>
    public const int MaxBytes = 200;

    [Id(0)]
    private readonly string? _value;

    private OperationId(string value) => _value = value;

    /// <summary>The id as text; empty for the default value.</summary>
    public string Value => _value ?? string.Empty;

    /// <summary>True for the default value, which names no operation: the change is then not deduplicated.</summary>
    public bool IsNone => _value is null;

    /// <summary>Parses an id.</summary>
    /// <exception cref="FormatException">The text is not a valid operation id; the message gives the rules.</exception>
    public static OperationId Parse(string text) => TryParse(text, out var id)
        ? id
        : throw new FormatException($"an operation id must be 1 to {MaxBytes} bytes of UTF-8 without control characters.");

    /// <summary>Parses an id; returns false and the default value if the text is invalid.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out OperationId id)
    {
        id = default;
        if (string.IsNullOrEmpty(text) || Encoding.UTF8.GetByteCount(text) > MaxBytes || text.Any(char.IsControl)) return false;
        id = new OperationId(text);
        return true;
    }

    /// <summary>The id of a step of this operation. Deterministic, so a resumed operation repeats the same step.</summary>
    /// <param name="step">Short name of the step, unique within the operation.</param>
    /// <remarks>A step of no id has no id. Derived by hashing when the joined text would exceed <see cref="MaxBytes"/>.</remarks>
    public OperationId Step(string step)
    {
        if (IsNone) return default;
        var joined = $"{Value}/{step}";
        if (Encoding.UTF8.GetByteCount(joined) <= MaxBytes) return new OperationId(joined);
        return new OperationId(Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(Encoding.UTF8.GetBytes(joined))));
    }

    /// <inheritdoc/>
    public override string ToString() => Value;
}
