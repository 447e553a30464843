using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Requests;

/// <summary>
/// The token of the header <c>Session</c>: <c>1.</c>, the session's random id (128 bits, base64url), <c>.p</c> with the newest
/// writes of the session that may be retried (<see cref="Routing.PinnedWrites"/>), each with the site that took it, <c>.m</c> with its last
/// write time at each site (<see cref="SessionMarks"/>), and <c>.s</c> with a signature. Opaque to callers.
/// </summary>
/// <remarks>
/// <para>The token holds all the state: any gateway, even a restarted one or the other site's, sends a retry where the first attempt went,
/// and reads the session's writes.</para>
/// <para>Parts come in this order, and each may be missing. An unsigned token is from an older gateway, without marks. A malformed token,
/// or one of another version, is not an error, since a caller cannot repair it: a new one is issued.</para>
/// </remarks>
internal sealed record SessionToken
{
    /// <summary>Maximum writes remembered; beyond it the oldest is dropped.</summary>
    public const int MaxPins = 8;

    /// <summary>Longest token.</summary>
    public const int MaxLength = 1000;

    private const string Version = "1.";
    private const string PinsPart = ".p";
    private const string MarksPart = ".m";
    private const string SignaturePart = ".s";
    private const int IdBytes = 16;
    private const int SignatureBytes = 12;
    private static readonly int IdEnd = Version.Length + Base64Url.GetEncodedLength(IdBytes);

    private SessionToken(string head, ImmutableArray<WritePin> pins, SessionMarks marks, SessionKey? key) =>
        (Head, Pins, Marks, Key) = (head, pins, marks, key);

    /// <summary>When the session last wrote at each site.</summary>
    public SessionMarks Marks { get; init; }

    private string Head { get; }

    private ImmutableArray<WritePin> Pins { get; init; }

    private SessionKey? Key { get; }

    /// <summary>Issues a token of a new session.</summary>
    /// <param name="key">Signs it; null for one without marks, as older gateways issue.</param>
    public static SessionToken Issue(SessionKey? key = null) =>
        new(Version + Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(IdBytes)), [], SessionMarks.None, key);

    /// <summary>The presented token if it is valid, otherwise a new one.</summary>
    public static SessionToken ReadOrIssue(string? presented, SessionKey? key = null) => Read(presented, key) ?? Issue(key);

    /// <summary>The site that took a write; the default value when none is remembered.</summary>
    public SiteId SiteOf(ulong write)
    {
        foreach (var pin in Pins)
            if (pin.Write == write) return pin.Site;
        return default;
    }

    /// <summary>The token that remembers a write and its site.</summary>
    public SessionToken With(WritePin pin) => this with { Pins = [pin, .. Pins.Where(p => p.Write != pin.Write).Take(MaxPins - 1)] };

    /// <summary>The token that has forgotten a write.</summary>
    public SessionToken Without(ulong write) => this with { Pins = Pins.RemoveAll(p => p.Write == write) };

    /// <summary>The token as it is sent.</summary>
    public override string ToString()
    {
        var text = Head;
        if (!Pins.IsEmpty)
        {
            var bytes = new byte[Pins.Sum(p => p.Length)];
            var at = 0;
            foreach (var pin in Pins) at += pin.WriteTo(bytes.AsSpan(at));
            text += PinsPart + Base64Url.EncodeToString(bytes);
        }

        if (Key is null || Marks.IsEmpty) return text;
        text += MarksPart + Base64Url.EncodeToString(Marks.ToBytes());
        return text + SignaturePart + Key.Sign(text);
    }

    private static SessionToken? Read(string? token, SessionKey? key)
    {
        if (token is null || token.Length < IdEnd || token.Length > MaxLength) return null;
        if (!token.StartsWith(Version, StringComparison.Ordinal)
            || !Base64Url.IsValid(token.AsSpan(Version.Length, IdEnd - Version.Length))) return null;
        var rest = token.AsSpan(IdEnd);
        var (pins, marks) = (ImmutableArray<WritePin>.Empty, SessionMarks.None);
        if (rest.IndexOf(MarksPart, StringComparison.Ordinal) is >= 0 and var marksAt)
        {
            var signatureAt = rest.IndexOf(SignaturePart, StringComparison.Ordinal);
            if (signatureAt < marksAt) return null;
            // A bad signature (another key, or forged) drops the marks. The pins need none: they only protect the caller.
            if (key?.HasSigned(token[..(IdEnd + signatureAt)], rest[(signatureAt + SignaturePart.Length)..]) == true)
            {
                if (Decode(rest[(marksAt + MarksPart.Length)..signatureAt]) is not { } bytes || SessionMarks.TryRead(bytes) is not { } read)
                    return null;
                marks = read;
            }

            rest = rest[..marksAt];
        }

        if (!rest.IsEmpty)
        {
            if (!rest.StartsWith(PinsPart) || ReadPins(rest[PinsPart.Length..]) is not { } read) return null;
            pins = read;
        }

        return new SessionToken(token[..IdEnd], pins, marks, key);
    }

    private static byte[]? Decode(ReadOnlySpan<char> text)
    {
        var bytes = new byte[Base64Url.GetMaxDecodedLength(text.Length)];
        return Base64Url.IsValid(text) && Base64Url.TryDecodeFromChars(text, bytes, out var length) && length > 0 ? bytes[..length] : null;
    }

    private static ImmutableArray<WritePin>? ReadPins(ReadOnlySpan<char> text)
    {
        if (Decode(text) is not { } bytes) return null;
        var pins = ImmutableArray.CreateBuilder<WritePin>();
        for (ReadOnlySpan<byte> left = bytes; left.Length > 0; left = left[pins[^1].Length..])
        {
            if (pins.Count == MaxPins || WritePin.Read(left) is not { } pin) return null;
            pins.Add(pin);
        }

        return pins.ToImmutable();
    }

    /// <summary>Signs tokens. The same in every gateway, because it is derived from their shared key.</summary>
    /// <param name="admin">The admin key. During rotation, signatures of both keys are valid.</param>
    internal sealed class SessionKey(OperationsKey admin)
    {
        private volatile Derived _derived = Derive(admin.Accepted);

        /// <summary>Signs with a key that never changes.</summary>
        public SessionKey(string secret) : this(OperationsKey.Parse(secret))
        {
        }

        private static ReadOnlySpan<byte> Purpose => "activeactive session token v1"u8;

        private byte[][] Keys
        {
            get
            {
                var known = _derived;
                if (known.From == admin.Accepted) return known.Keys;
                // Deriving may be slow on purpose: one request does it for all.
                lock (known)
                    if (_derived == known) _derived = Derive(admin.Accepted);
                return _derived.Keys;
            }
        }

        /// <summary>Gateways of earlier versions sign with the plain hash of any key: their sessions survive an update.</summary>
        private static Derived Derive(OperationsKey.Secret[] secrets) => new(secrets,
        [
            .. secrets.Select(secret => DerivedKey.Of(secret.Text, Purpose)),
            HMACSHA256.HashData(Encoding.UTF8.GetBytes(secrets[0].Text), Purpose),
        ]);

        /// <summary>The signature of a text.</summary>
        public string Sign(string text) => Sign(text, Keys[0]);

        /// <summary>Whether a signature matches a text.</summary>
        public bool HasSigned(string text, ReadOnlySpan<char> signature)
        {
            var presented = Encoding.UTF8.GetBytes(signature.ToString());
            return Keys.Any(key => CryptographicOperations.FixedTimeEquals(Encoding.ASCII.GetBytes(Sign(text, key)), presented));
        }

        private static string Sign(string text, byte[] key) =>
            Base64Url.EncodeToString(HMACSHA256.HashData(key, Encoding.ASCII.GetBytes(text)).AsSpan(0, SignatureBytes));

        private sealed record Derived(OperationsKey.Secret[] From, byte[][] Keys);
    }
}

/// <summary>A replicated write and the site that took it, or may have: sites deduplicate separately, so its retries go there.</summary>
/// <param name="Write">Digest of the write, see <see cref="DigestOf"/>.</param>
/// <param name="Site">The site.</param>
internal readonly record struct WritePin(ulong Write, SiteId Site)
{
    /// <summary>Longest encoding in bytes.</summary>
    public const int MaxLength = sizeof(ulong) + 1 + SiteId.MaxLength;

    /// <summary>Length of its encoding: digest, length of the site's id, id.</summary>
    public int Length => sizeof(ulong) + 1 + Site.Value.Length;

    /// <summary>Identifies a write by what a retry repeats: method, path and key. Two writes collide with probability 2^-64.</summary>
    public static ulong DigestOf(string method, PathString path, OperationId key) => DigestOf($"{method} {path.Value}\n{key.Value}");

    /// <summary>Identifies a write by any text.</summary>
    public static ulong DigestOf(string text) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    /// <summary>Appends the encoding and returns its length.</summary>
    public int WriteTo(Span<byte> to)
    {
        BinaryPrimitives.WriteUInt64BigEndian(to, Write);
        to[sizeof(ulong)] = (byte)Site.Value.Length;
        Encoding.ASCII.GetBytes(Site.Value, to[(sizeof(ulong) + 1)..]);
        return Length;
    }

    /// <summary>Reads the encoding at the beginning of some bytes; null when there is none.</summary>
    public static WritePin? Read(ReadOnlySpan<byte> from)
    {
        if (from.Length < sizeof(ulong) + 1 || from.Length < sizeof(ulong) + 1 + from[sizeof(ulong)]) return null;
        var site = Encoding.ASCII.GetString(from.Slice(sizeof(ulong) + 1, from[sizeof(ulong)]));
        return SiteId.TryParse(site, out var known) ? new WritePin(BinaryPrimitives.ReadUInt64BigEndian(from), known) : null;
    }
}
