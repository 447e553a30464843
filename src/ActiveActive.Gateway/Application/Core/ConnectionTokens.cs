using System.Text.RegularExpressions;

namespace ActiveActive.Gateway.Application.Core;

/// <summary>
/// Writes a server's name into the token of a SignalR connection, and reads it from the requests that carry the token. So every gateway
/// finds the server, remembers nothing, and needs no cookie. Pure.
/// </summary>
internal static partial class ConnectionTokens
{
    private const string Via = ".via.";

    /// <summary>Adds a server's name to the token in the response to a negotiation.</summary>
    /// <returns>Null if the response is something else.</returns>
    public static string? Mark(string response, string server)
    {
        if (!response.Contains("\"availableTransports\"", StringComparison.Ordinal)) return null;
        // The protocol's version 0 has no token, and sends the id in its place.
        var token = Token().Match(response) is { Success: true } found ? found : Id().Match(response);
        return token.Success ? response.Insert(token.Index + token.Length, Via + server) : null;
    }

    /// <summary>Takes the server's name out of a request's path and query.</summary>
    /// <returns>The target as the server expects it, and the name; null if it has none.</returns>
    public static (string Target, string? Server) Unmark(string target)
    {
        if (!target.Contains(Via, StringComparison.Ordinal) || Marked().Match(target) is not { Success: true } found) return (target, null);
        var server = found.Groups["server"];
        return (target.Remove(server.Index - Via.Length, Via.Length + server.Length), server.Value);
    }

    [GeneratedRegex("""
        "connectionToken":"[A-Za-z0-9_-]{22}(?=")
        """)]
    private static partial Regex Token();

    [GeneratedRegex("""
        "connectionId":"[A-Za-z0-9_-]{22}(?=")
        """)]
    private static partial Regex Id();

    [GeneratedRegex(@"[?&]id=[A-Za-z0-9_-]{22}\.via\.(?<server>[a-z0-9-]+\.[0-9]+)(?=&|$)")]
    private static partial Regex Marked();
}
