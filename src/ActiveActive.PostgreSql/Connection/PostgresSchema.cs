using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace ActiveActive.PostgreSql;

/// <summary>The schema that has everything of one service. Statements and scripts call it <c>aa</c>. Thread-safe.</summary>
internal sealed partial class PostgresSchema(string serviceId)
{
    /// <summary>The version that <see cref="ScriptFrom"/> makes.</summary>
    public const int Version = 4;

    private readonly ConcurrentDictionary<string, string> _statements = new(StringComparer.Ordinal);

    /// <summary>Never needs quotes. A service id that does not fit is told from others by its digest.</summary>
    public string Name { get; } =
        Unfit().Replace(serviceId.ToLowerInvariant(), "_") is var plain && plain == serviceId && plain.Length <= 40
        ? $"aa_{plain}"
        : $"aa_{plain[..Math.Min(plain.Length, 40)]}_{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(serviceId)), 0, 4)}";

    /// <summary>What brings it from the version before to this one.</summary>
    public string ScriptOf(int version) => Placeholder().Replace(
        string.Join('\n', typeof(PostgresSchema).Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith($"v{version}-", StringComparison.Ordinal)).Order(StringComparer.Ordinal).Select(Read)),
        Name);

    /// <summary>Brings it up to date from a version, which is 0 if there is none; to be run in one transaction.</summary>
    public string ScriptFrom(int version) => string.Join('\n', Enumerable.Range(version + 1, Version - version).Select(ScriptOf));

    /// <summary>The same for an administrator, with the rights of a user that does not own it; null for none.</summary>
    public string ScriptFor(string? user, int version)
    {
        string[] rights = user is null ? []
            : ["USAGE ON SCHEMA", "SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA", "EXECUTE ON ALL FUNCTIONS IN SCHEMA"];
        var grants = rights.Select(right => $"GRANT {right} {Name} TO \"{user!.Replace("\"", "\"\"", StringComparison.Ordinal)}\";\n");
        // The tables of views are made later, by whichever login of that role runs then.
        grants = grants.Concat(grants.Skip(1).Take(1).Select(ofTables => $"ALTER DEFAULT PRIVILEGES IN SCHEMA {Name} "
            + ofTables.Replace($"ALL TABLES IN SCHEMA {Name}", "TABLES", StringComparison.Ordinal)));
        return $"BEGIN;\n{ScriptFrom(version)}\n{string.Concat(grants)}COMMIT;\n";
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
