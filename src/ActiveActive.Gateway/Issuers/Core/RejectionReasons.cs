using System.Globalization;
using ActiveActive.Operations;

namespace ActiveActive.Gateway.Issuers.Core;

/// <summary>Why tokens are rejected: a word for programs, and a sentence for people.</summary>
internal static class RejectionReasons
{
    public const string Malformed = "malformed";
    public const string Algorithm = "algorithm";
    public const string Issuer = "issuer";
    public const string UnknownKey = "unknown-key";
    public const string Signature = "signature";
    public const string Expired = "expired";
    public const string NotYetValid = "not-yet-valid";
    public const string Audience = "audience";
    public const string NoKeys = "no-keys";
    public const string SignIn = "sign-in";
    public const string NoRole = "no-role";

    private const int LongestValue = 120;

    public static IReadOnlyList<string> All { get; } =
        [Malformed, Algorithm, Issuer, UnknownKey, Signature, Expired, NotYetValid, Audience, NoKeys, SignIn, NoRole];

    /// <summary>Shows nothing of it: it may be a mistyped key.</summary>
    public static TokenRejection NotAToken { get; } = new(Malformed, "The credential is not a signed JWT, nor a known key.");

    public static TokenRejection NoLifetime { get; } = new(Malformed, "The token has no 'exp', or it is before its 'nbf'.");

    public static TokenRejection BadSignature { get; } = new(Signature, "The token's signature is wrong.");

    public static TokenRejection CannotCheck { get; } = new(
        NoKeys, "The token cannot be checked now: the gateway cannot fetch the issuer's keys. 'activeactive doctor' says why.",
        IsUndecided: true);

    public static TokenRejection OfIssuer(string? given, string wanted) =>
        new(Issuer, $"The token's issuer is {Quote(given)}, not {Quote(wanted)}.");

    public static TokenRejection OfAudience(string claim, IEnumerable<string> given, IEnumerable<string> wanted) => new(
        Audience, $"The token's {Quote(claim)} is {Quote(string.Join(',', given))}, not {Quote(string.Join(',', wanted))}.");

    public static TokenRejection OfAlgorithm(string? given) =>
        new(Algorithm, $"The token's algorithm is {Quote(given)}; only RS, PS and ES with 256, 384 or 512 are supported.");

    public static TokenRejection OfKey(string? id) => new(UnknownKey, $"The issuer does not publish the token's key {Quote(id)}.");

    public static TokenRejection OfEnd(DateTime end, DateTimeOffset now) =>
        new(Expired, string.Create(CultureInfo.InvariantCulture, $"The token expired at {end:u}; the gateway's clock says {now:u}."));

    public static TokenRejection OfStart(DateTime start, DateTimeOffset now) => new(
        NotYetValid,
        string.Create(CultureInfo.InvariantCulture, $"The token is not valid before {start:u}; the gateway's clock says {now:u}."));

    /// <summary>A stranger's text as one short line, of the characters that RFC 6750 allows in <c>error_description</c>.</summary>
    public static string Line(string text, int longest) =>
        string.Concat(text.Take(longest).Select(c => c is < ' ' or > '~' or '"' or '\\' ? '?' : c)) + (text.Length > longest ? "..." : "");

    public static string Quote(string? value) =>
        string.IsNullOrEmpty(value) ? "missing" : $"'{Line(value, LongestValue).Replace('\'', '?')}'";
}
