using System.Text.RegularExpressions;

namespace ActiveActive.Security;

/// <summary>
/// The contents of a key file: the current key and, during a rotation, a second accepted key, separated by a line <c># next</c> or <c>#
/// last</c>. Other lines that start with <c>#</c> and a space are comments.
/// </summary>
/// <remarks>A line break alone cannot separate keys: <c>openssl rand -base64</c> wraps long ones.</remarks>
/// <param name="Current">Presented and accepted; empty in an empty file.</param>
/// <param name="Other">Accepted only; null when there is none.</param>
/// <param name="IsOtherNext">Whether the other key is yet to be used, rather than retired.</param>
internal sealed partial record KeyRing(string Current, string? Other = null, bool IsOtherNext = false)
{
    /// <summary>All accepted keys, the one in use first.</summary>
    public string[] All => Other is null ? [Current] : [Current, Other];

    /// <summary>The file's text.</summary>
    public string Text => Other is null ? $"{Current}\n" : $"{Current}\n# {(IsOtherNext ? "next" : "last")}\n{Other}\n";

    /// <exception cref="FormatException">There are more than two keys.</exception>
    public static KeyRing Parse(string text) => Separator().Split(text).Select(part => Comment().Replace(part, "").Trim()).ToArray() switch
    {
        [var only] => new KeyRing(only),
        [var only, _, ""] => new KeyRing(only),
        [var current, var kind, var other] => new KeyRing(current, other, kind == "next"),
        _ => throw new FormatException("a key file holds two keys at most."),
    };

    /// <summary>Does not show the keys.</summary>
    public override string ToString() => "(keys)";

    [GeneratedRegex(@"^# (next|last)[ \r]*$", RegexOptions.Multiline)]
    private static partial Regex Separator();

    [GeneratedRegex("^# .*$", RegexOptions.Multiline)]
    private static partial Regex Comment();
}
