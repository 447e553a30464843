using System.Text.Json;

namespace ActiveActive.Gateway.Issuers.Core;

/// <summary>Where a setting says to look in a token: names or dotted paths, separated by commas.</summary>
internal sealed class ClaimPaths(string setting)
{
    private readonly string[] _paths = Split(setting);

    /// <summary>The items of a setting that is a list.</summary>
    public static string[] Split(string setting) =>
        setting.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>The values of all the claims, in order. A list gives its items, and an object nothing.</summary>
    /// <param name="claims">A token's payload, or the answer of userinfo.</param>
    /// <param name="areScopes">Whether a single text is a list separated by spaces. In <c>scope</c> and <c>scp</c> it always is.</param>
    public IEnumerable<string> In(JsonElement claims, bool areScopes = false) => _paths.SelectMany(path => Find(claims, path) switch
    {
        { ValueKind: JsonValueKind.Array } list => list.EnumerateArray().SelectMany(TextOf),
        { ValueKind: JsonValueKind.String } text when areScopes || path is "scope" or "scp" =>
            text.GetString()!.Split(' ', StringSplitOptions.RemoveEmptyEntries),
        { } value => TextOf(value),
        null => [],
    });

    public override string ToString() => string.Join(',', _paths);

    /// <summary>Longest name first: names that are URLs or client ids contain dots themselves.</summary>
    private static JsonElement? Find(JsonElement claims, string path)
    {
        if (claims.ValueKind != JsonValueKind.Object) return null;
        if (claims.TryGetProperty(path, out var whole)) return whole;
        for (var dot = path.LastIndexOf('.'); dot > 0; dot = path.LastIndexOf('.', dot - 1))
            if (claims.TryGetProperty(path[..dot], out var inner) && Find(inner, path[(dot + 1)..]) is { } found) return found;
        return null;
    }

    private static IEnumerable<string> TextOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => [value.GetString()!],
        JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => [value.GetRawText()],
        _ => [],
    };
}
