using System.ComponentModel;
using System.Globalization;
using System.Net;
using StackExchange.Redis;

namespace ActiveActive.Store;

/// <summary>Parses a store's connection string. Its exceptions never quote the input: any part may be a secret.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StoreConnectionString
{
    private const int DefaultPort = 6379;

    /// <summary>Reads a connection string.</summary>
    /// <param name="text">StackExchange.Redis syntax, e.g. <c>host:6379,ssl=true</c>, with <c>serviceName=</c> for Sentinel addresses; or a
    /// URL, <c>redis://user:password@host:6379/0</c> or <c>rediss://…</c>, with more options after a comma. URLs are percent-encoded
    /// (<c>%2F</c> for a slash). These options name files, which are reread for each new connection: <c>passwordFile</c>, and for TLS
    /// <c>authorityFile</c>, <c>certificateFile</c> and <c>privateKeyFile</c>.</param>
    /// <param name="password">A separate password, with any characters; null if <paramref name="text"/> has it, or there is none.</param>
    /// <exception cref="FormatException">It cannot be parsed; the message completes a sentence about it.</exception>
    public static ConfigurationOptions Parse(string text, string? password = null)
    {
        ArgumentNullException.ThrowIfNull(text);
        var files = new StoreFiles(text);
        text = files.Rest;
        var configuration = text.Contains("://", StringComparison.Ordinal)
            && text.TrimStart().StartsWith("redis", StringComparison.OrdinalIgnoreCase)
            ? ParseUrl(text.Trim())
            : ParseOptions(text);
        if (configuration.EndPoints.Count == 0) throw new FormatException("names no host");
        if (!configuration.EndPoints.All(IsAddress)) throw new FormatException("names a host with invalid characters");
        // The client library prefers RESP3, which not every proxy speaks: an update must not change what a store is sent.
        // Its options cannot tell whether one was named: they answer with a default for some providers' hosts.
        if (!text.Split(',').Any(option => option.Split('=')[0].Trim().Equals("protocol", StringComparison.OrdinalIgnoreCase)))
            configuration.Protocol = RedisProtocol.Resp2;
        files.ApplyTo(configuration);
        if (password is null) return configuration;
        if (!string.IsNullOrEmpty(configuration.Password))
            throw new FormatException("has a password, and another one is given separately: remove one of them");
        configuration.Password = password;
        return configuration;
    }

    private static ConfigurationOptions ParseOptions(string text)
    {
        var parts = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        // The tail of a password with a comma would count as a host, and hosts are shown to everybody.
        for (var i = 1; i < parts.Length; i++)
            if (parts[i - 1].StartsWith("password=", StringComparison.OrdinalIgnoreCase)
                && !parts[i].Contains('=', StringComparison.Ordinal))
                throw new FormatException(
                    "has something without '=' after the password: name hosts first, and keep a password with a comma in a file of its "
                    + "own");
        try
        {
            return ConfigurationOptions.Parse(text);
        }
        catch (Exception error) when (error is ArgumentException or FormatException)
        {
            // No inner exception: its message quotes the unrecognized input.
            throw new FormatException("not in StackExchange.Redis syntax");
        }
    }

    private static ConfigurationOptions ParseUrl(string text)
    {
        var (scheme, rest) =
            (text[..text.IndexOf(':', StringComparison.Ordinal)], text[(text.IndexOf("://", StringComparison.Ordinal) + 3)..]);
        if (!scheme.Equals("redis", StringComparison.OrdinalIgnoreCase) && !scheme.Equals("rediss", StringComparison.OrdinalIgnoreCase))
            throw new FormatException("a URL that begins neither with redis:// nor with rediss://");
        var end = rest.IndexOfAny(['/', ',', '?', '#']);
        var (authority, behind) = end < 0 ? (rest, "") : (rest[..end], rest[end..]);
        if (behind.Contains('@', StringComparison.Ordinal))
            throw new FormatException(
                "a URL with '@' after its host: write '/', ',', '?' and '#' of a password as %2F, %2C, %3F and %23, or keep it in a file "
                + "of its own");
        var comma = behind.IndexOf(',', StringComparison.Ordinal);
        var (path, options) = comma < 0 ? (behind, "") : (behind[..comma], behind[comma..]);
        var at = authority.LastIndexOf('@');
        var host = authority[(at + 1)..];
        if (host.Length == 0) throw new FormatException("names no host");
        var configuration = ParseOptions(host + options);
        if (scheme.Length == "rediss".Length) configuration.Ssl = true;
        // The client library would default to another port for TLS; URLs do not.
        if (configuration.ServiceName is null) SetDefaultPorts(configuration.EndPoints);
        if (path.Trim('/') is { Length: > 0 } database)
            configuration.DefaultDatabase = int.TryParse(database, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                ? number
                : throw new FormatException(
                    "a URL with something other than a database number after its host; options follow a comma");
        if (at <= 0) return configuration;
        var colon = authority.IndexOf(':', StringComparison.Ordinal);
        if (colon < 0 || colon > at)
            throw new FormatException("a URL with a user and no password: a password alone is written as redis://:password@host");
        if (colon > 0) configuration.User = Uri.UnescapeDataString(authority[..colon]);
        if (colon + 1 < at) configuration.Password = Uri.UnescapeDataString(authority[(colon + 1)..at]);
        return configuration;
    }

    private static void SetDefaultPorts(EndPointCollection endpoints)
    {
        for (var i = 0; i < endpoints.Count; i++)
        {
            EndPoint? whole = endpoints[i] switch
            {
                DnsEndPoint { Port: 0 } dns => new DnsEndPoint(dns.Host, DefaultPort),
                IPEndPoint { Port: 0 } ip => new IPEndPoint(ip.Address, DefaultPort),
                _ => null,
            };
            if (whole is not null) endpoints[i] = endpoints.Contains(whole) ? throw new FormatException("names a host twice") : whole;
        }
    }

    /// <summary>Whether it can be a host name, rather than a URL or the tail of a password.</summary>
    private static bool IsAddress(EndPoint endpoint) =>
        endpoint is not DnsEndPoint dns || dns.Host.All(c => char.IsLetterOrDigit(c) || c is '.' or '-' or '_');
}
