using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace ActiveActive.Operations;

/// <summary>
/// The secret that guards admin, dashboard and fault endpoints. Every process that is given the same key accepts the same bearer token and
/// the same browser cookie.
/// </summary>
/// <remarks>16 to 256 visible ASCII characters. Safe for concurrent use. Comparisons are constant-time: they compare equal-length digests,
/// not the strings.</remarks>
public sealed class OperationsKey
{
    /// <summary>Minimum length of a key.</summary>
    public const int MinLength = 16;

    /// <summary>Maximum length of a key.</summary>
    public const int MaxLength = 256;

    /// <summary>Name of the cookie a browser gets after it has shown the key once.</summary>
    public const string CookieName = "aa-key";

    private const int GeneratedBytes = 32;
    private static readonly byte[] CookieContext = "activeactive operations cookie v1"u8.ToArray();

    private readonly Func<Secret[]> _secrets;

    /// <param name="secrets">The currently accepted secrets; the first is presented.</param>
    internal OperationsKey(Func<Secret[]> secrets) => _secrets = secrets;

    /// <summary>The key itself, for a caller that has to present it. Never logged.</summary>
    public string Text => Accepted[0].Text;

    /// <summary>The cookie's value: derived from the key, and does not reveal it.</summary>
    public string CookieValue => Accepted[0].Cookie;

    /// <summary>The key in use, and during a rotation one more. The same array until they change.</summary>
    internal Secret[] Accepted => _secrets();

    /// <summary>Reads a key.</summary>
    /// <exception cref="FormatException">The text is not a valid key. The message does not repeat it.</exception>
    public static OperationsKey Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        Secret[] only = [new(text)];
        return new OperationsKey(() => only);
    }

    /// <summary>Makes a new key from 256 bits of cryptographic randomness.</summary>
    public static OperationsKey Generate() => Parse(Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(GeneratedBytes)));

    /// <summary>True when what a caller presents is the key.</summary>
    public bool Matches(string? presented) => Accepted.Any(secret => Same(presented, secret.Digest));

    /// <summary>True when what a browser presents is the cookie this key gives out.</summary>
    public bool MatchesCookie(string? presented) => Accepted.Any(secret => Same(presented, secret.CookieDigest));

    /// <summary>Does not show the key.</summary>
    public override string ToString() => "(operations key)";

    private static bool Same(string? presented, byte[] digest) =>
        presented is { Length: <= MaxLength } &&
        CryptographicOperations.FixedTimeEquals(SHA256.HashData(Encoding.UTF8.GetBytes(presented)), digest);

    /// <summary>One key, and what is derived from it.</summary>
    internal sealed class Secret
    {
        /// <exception cref="FormatException">The text is not a valid key.</exception>
        public Secret(string text)
        {
            if (text.Length is < MinLength or > MaxLength || text.Any(c => c is <= ' ' or >= '\x7f'))
                throw new FormatException($"a key is {MinLength} to {MaxLength} visible ASCII characters without spaces.");
            var bytes = Encoding.ASCII.GetBytes(text);
            (Text, Cookie) = (text, Base64Url.EncodeToString(HMACSHA256.HashData(bytes, CookieContext)));
            (Digest, CookieDigest) = (SHA256.HashData(bytes), SHA256.HashData(Encoding.ASCII.GetBytes(Cookie)));
        }

        public string Text { get; }

        public string Cookie { get; }

        public byte[] Digest { get; }

        public byte[] CookieDigest { get; }
    }
}
