using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace ActiveActive.PostgreSql;

/// <summary>The schema that has everything of one service. Statements and scripts call it <c>aa</c>. Thread-safe.</summary>
internal sealed partial class PostgresSchema(string serviceId)
{
    /// <summary>The version that <see cref="Script"/> makes.</summary>
    public const int Version = 1;

    private readonly ConcurrentDictionary<string, string> _statements = new(StringComparer.Ordinal);

    /// <summary>Never needs quotes. A service id that does not fit is told from others by its digest.</summary>
    public string Name { get; } =
        Unfit().Replace(serviceId.ToLowerInvariant(), "_") is var plain && plain == serviceId && plain.Length <= 40
        ? $"aa_{plain}"
        : $"aa_{plain[..Math.Min(plain.Length, 40)]}_{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(serviceId)), 0, 4)}";

    /// <summary>Makes it; to be run in one transaction.</summary>
    public string Script => Placeholder().Replace(
        string.Join('\n', typeof(PostgresSchema).Assembly.GetManifestResourceNames().Order(StringComparer.Ordinal).Select(Read)), Name);

    /// <summary>The same for an administrator, with the rights of a user that does not own it; null for none.</summary>
    public string ScriptFor(string? user)
    {
        string[] rights = user is null ? []
            : ["USAGE ON SCHEMA", "SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA", "EXECUTE ON ALL FUNCTIONS IN SCHEMA"];
        var grants = rights.Select(right => $"GRANT {right} {Name} TO \"{user!.Replace("\"", "\"\"", StringComparison.Ordinal)}\";\n");
        return $"BEGIN;\n{Script}\n{string.Concat(grants)}COMMIT;\n";
    }

    /// <param name="statement">One of a fixed set.</param>
    public string Qualify(string statement) =>
        _statements.GetOrAdd(statement, static (text, name) => Placeholder().Replace(text, name), Name);

    private static string Read(string resource)
    {
        using var reader = new StreamReader(typeof(PostgresSchema).Assembly.GetManifestResourceStream(resource)!);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }

    [GeneratedRegex(@"\baa\b")]
    private static partial Regex Placeholder();

    [GeneratedRegex("[^a-z0-9_]")]
    private static partial Regex Unfit();
}
