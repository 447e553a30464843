using System.Text.RegularExpressions;

namespace ActiveActive.Operations;

/// <summary>Keeps secrets out of what a person reads: start-up errors, logs, health.</summary>
/// <remarks>Goes by the key's name, because a wrong value can look like anything: the usual mistake is giving the password itself instead
/// of its file.</remarks>
public static partial class Secrets
{
    /// <summary>What is shown in place of a secret.</summary>
    public const string NotShown = "(not shown)";

    private const string Gap = "…";

    /// <summary>The value of a key as it may be shown.</summary>
    /// <param name="key">The key, e.g. <c>Store:ConnectionString</c>; its last part counts.</param>
    /// <param name="value">The value.</param>
    public static string Show(string key, string value)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(value);
        return MayHold(key, value) ? NotShown : Mask(value);
    }

    /// <summary>
    /// A text without the passwords in its addresses (<c>http://user:password@host</c>) and assignments (<c>password=…</c>).
    /// </summary>
    public static string Mask(string text) => Assignment().Replace(Address().Replace(text, $"//{Gap}@"), $"${{name}}={Gap}");

    /// <summary>A text without the words that it quotes from a secret.</summary>
    internal static string Unquote(string text, string secret) =>
        Quotation().Replace(text, q => secret.Contains(q.Groups["words"].Value, StringComparison.OrdinalIgnoreCase) ? $"'{Gap}'" : q.Value);

    /// <summary>Whether the value may be a secret. For a key that names a secret's file, it is unless it is a full path.</summary>
    internal static bool MayHold(string key, string value)
    {
        var name = key[(key.LastIndexOf(':') + 1)..];
        if (name.EndsWith("ConnectionString", StringComparison.OrdinalIgnoreCase)) return true;
        if (!SecretName().IsMatch(name) && !NamedKeyFile().IsMatch(key)) return false;
        return !name.EndsWith("File", StringComparison.OrdinalIgnoreCase) || !Path.IsPathRooted(value) || value.EndsWith('=');
    }

    [GeneratedRegex("password|secret|token|credential|key(file)?$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex SecretName();

    [GeneratedRegex(":Keys:[^:]+:File$", RegexOptions.IgnoreCase)]
    private static partial Regex NamedKeyFile();

    [GeneratedRegex("'(?<words>[^']+)'")]
    private static partial Regex Quotation();

    [GeneratedRegex(@"//[^/\s'""]+@")]
    private static partial Regex Address();

    [GeneratedRegex(@"(?<name>\b(password|pwd|secret|SharedAccessKey|SharedAccessSignature|AccountKey|token))\s*=\s*[^;,'""\s]+",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex Assignment();
}
