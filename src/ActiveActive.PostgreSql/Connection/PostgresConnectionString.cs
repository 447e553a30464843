using System.Data.Common;
using System.Text.RegularExpressions;
using Npgsql;

namespace ActiveActive.PostgreSql;

/// <summary>
/// Reads a connection string in Npgsql's syntax, or a URL. Its exceptions never quote the input: any part may be a secret.
/// </summary>
internal static partial class PostgresConnectionString
{
    private const string Multiplexing = "Multiplexing";

    /// <summary>libpq's names for options. A URL may also have Npgsql's.</summary>
    private static readonly Dictionary<string, string> Keywords = new(StringComparer.Ordinal)
    {
        ["user"] = "Username", ["dbname"] = "Database", ["sslrootcert"] = "Root Certificate", ["sslcert"] = "SSL Certificate",
        ["connect_timeout"] = "Timeout", ["application_name"] = "Application Name", ["channel_binding"] = "Channel Binding",
    };

    private static readonly (string Keyword, object Value)[] Defaults =
    [
        ("Maximum Pool Size", 16), ("Timeout", 5), ("Application Name", "activeactive"), ("GSS Encryption Mode", "Disable"),
        ("TCP Keepalive Time", 10), ("TCP Keepalive Interval", 2),
    ];

    /// <exception cref="FormatException">It cannot be used; the message completes a sentence about it.</exception>
    public static NpgsqlConnectionStringBuilder Parse(string text)
    {
        var read = Read(text.Trim());
        if (string.IsNullOrWhiteSpace(read.Host)) throw new FormatException("names no host");
        // These are shown to everybody, and would have the options that follow them.
        if ($"{read.Host}{read.Database}{read.Username}".Contains('=', StringComparison.Ordinal)
            || read.Host.Contains('@', StringComparison.Ordinal))
            throw new FormatException("has options that are not separated by semicolons");
        if (read.SearchPath is not null) throw new FormatException("has a Search Path, but the schema is named after Silo:ServiceId");
        if (!read.Pooling) throw new FormatException("turns pooling off: leave that out");
        foreach (var (keyword, value) in Defaults)
            if (!read.ShouldSerialize(keyword)) read[keyword] = value;
        if (read.MaxPoolSize < Math.Max(PostgresLink.Shares, read.MinPoolSize))
            throw new FormatException($"has a Maximum Pool Size below {PostgresLink.Shares}, or below its minimum");
        if (read.Host.Contains(',', StringComparison.Ordinal)) read.TargetSessionAttributes = "primary";
        // Nothing is left in a session. No statement is cancelled: one that waits for a synchronous standby would report success.
        (read.NoResetOnClose, read.Enlist, read.CommandTimeout, read.CancellationTimeout) = (true, false, 0, -1);
        return read;
    }

    private static NpgsqlConnectionStringBuilder Read(string text)
    {
        try
        {
            return text.StartsWith("postgres", StringComparison.OrdinalIgnoreCase) ? ReadUrl(text) : ReadKeywords(text);
        }
        catch (Exception error) when (error is ArgumentException or FormatException or OverflowException or KeyNotFoundException)
        {
            throw new FormatException(
                "has an unknown option, or is neither Host=…;Database=…;Username=… nor postgres://user:password@host:port/database with "
                + "a percent-encoded password");
        }
    }

    private static NpgsqlConnectionStringBuilder ReadKeywords(string text)
    {
        var options = new DbConnectionStringBuilder { ConnectionString = text };
        if (!options.TryGetValue(Multiplexing, out var value) || !IsMultiplexingOff(Multiplexing, (string)value)) return new(text);
        options.Remove(Multiplexing);
        return new(options.ConnectionString);
    }

    /// <summary>Npgsql has dropped multiplexing with its keyword, but connection strings that turn it off must keep working.</summary>
    private static bool IsMultiplexingOff(string name, string value) =>
        name.Equals(Multiplexing, StringComparison.OrdinalIgnoreCase) && !bool.Parse(value);

    private static NpgsqlConnectionStringBuilder ReadUrl(string text)
    {
        var url = Url().Match(text) is { Success: true } match ? match : throw new FormatException();
        var read = new NpgsqlConnectionStringBuilder();
        foreach (var keyword in (string[])["Username", "Password", "Host", "Database"])
            if (url.Groups[keyword].Value is { Length: > 0 } value) read[keyword] = Uri.UnescapeDataString(value);
        var trustsSystem = false;
        foreach (var option in url.Groups["options"].Value.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            if (Array.ConvertAll(option.Split('=', 2), Uri.UnescapeDataString) is not [var name, var value]) throw new FormatException();
            if (IsMultiplexingOff(name, value)) continue;
            // A store is always the server that takes writes.
            if (name == "target_session_attrs" && value is "any" or "primary" or "read-write") continue;
            if ((name, value) is ("sslrootcert", "system")) trustsSystem = true;
            else
                read[Keywords.GetValueOrDefault(name, name)] = name == "sslmode" ? value.Replace("-", "", StringComparison.Ordinal) : value;
        }

        // As in libpq: anybody can get a certificate from the system's authorities, so only the name proves the server.
        if (trustsSystem) read.SslMode = SslMode.VerifyFull;
        return read;
    }

    [GeneratedRegex(
        @"^\w+://((?<Username>[^:@/?#]*)(:(?<Password>[^@/?#]*))?@)?(?<Host>(([\w.%-]+|\[[\w:]+\])(:\d+)?(,|(?=[/?]|$)))*)"
        + @"(/(?<Database>[^@/?#]*))?(\?(?<options>[^#@]*))?$")]
    private static partial Regex Url();
}
