using ActiveActive.Security;

namespace ActiveActive.Operations;

/// <summary>Plain text only on loopback: every address in a host's settings is checked against this at start.</summary>
/// <param name="allowed">The value of <c>Tls:AllowPlainText</c>.</param>
/// <param name="problems">Receives refusals and warnings.</param>
internal sealed class PlainTextRule(string allowed, ConfigurationProblems problems)
{
    private const string Placeholder = "change-me";

    private readonly string[] _allowed = allowed.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>Rejects the example file's well-known key on a listener that others can reach.</summary>
    /// <exception cref="ConfigurationException">It is that key.</exception>
    public static void RefusePlaceholder(string setting, string file, OperationsKey key, bool isLoopback)
    {
        if (!isLoopback && key.Accepted.Any(secret => secret.Text.StartsWith(Placeholder, StringComparison.OrdinalIgnoreCase)))
            throw new ConfigurationException(
                setting, file, $"holds the example's key ({Placeholder}…), which is public: generate one with 'openssl rand -hex 32'.");
    }

    /// <summary>Checks a setting against the rule.</summary>
    /// <param name="key">The setting.</param>
    /// <param name="value">Its value; a connection string is not shown.</param>
    /// <param name="hosts">The hosts that it names.</param>
    /// <param name="isTls">Whether connections to them use TLS with certificate validation.</param>
    /// <param name="remedy">How to make it so.</param>
    public void Check(string key, string value, IEnumerable<string> hosts, bool isTls, string remedy)
    {
        if (hosts.All(HostNames.IsLoopback)) return;
        if (value.Contains($"password={Placeholder}", StringComparison.OrdinalIgnoreCase))
            problems.AddSecret(key, value, $"has the example's password ({Placeholder}…), which is public: change it.");
        if (isTls) return;
        var (shown, what) = (value.Length == 0 ? null : Secrets.Show(key, value), "plain text beyond loopback");
        if (IsAllowed(key)) problems.Warn(key, shown, $"{what}, as Tls:AllowPlainText permits. To fix it, {remedy}.");
        else problems.Add(key, shown, $"{what}: {remedy}, or add {key} to Tls:AllowPlainText.");
    }

    /// <summary>Checks a URL against the rule; a malformed one is reported elsewhere.</summary>
    public void Check(string key, string url)
    {
        if (Uri.TryCreate(url, UriKind.Absolute, out var parsed))
            Check(key, url, [parsed.Host], parsed.Scheme == Uri.UriSchemeHttps, "use https://");
    }

    private bool IsAllowed(string key) => _allowed.Any(entry =>
        entry.Equals("true", StringComparison.OrdinalIgnoreCase) || $"{key}:".StartsWith($"{entry}:", StringComparison.OrdinalIgnoreCase)
        || $"{SettingsView.Prefix}{key}:".StartsWith($"{entry}:", StringComparison.OrdinalIgnoreCase));
}
