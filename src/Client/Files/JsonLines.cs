using System.Globalization;
using System.Text.Json;

namespace ActiveActive.Client.Files;

/// <summary>Finds the line of a value in a JSON file, so a gateway's rejection can point to its source.</summary>
internal static class JsonLines
{
    /// <summary>Line of a value, from 1; if it is absent, that of the nearest enclosing value.</summary>
    /// <param name="json">The file.</param>
    /// <param name="path">Its path, as <c>rules[3].match.grain</c>.</param>
    public static int LineOf(ReadOnlySpan<byte> json, string path)
    {
        var reader = new Utf8JsonReader(
            json, new JsonReaderOptions { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true });
        var around = new Stack<(string Path, int Next)>();
        var (current, best, length) = ("", 0L, -1);
        while (reader.Read())
        {
            if (reader.TokenType is JsonTokenType.EndObject or JsonTokenType.EndArray)
            {
                around.Pop();
                continue;
            }

            if (reader.TokenType == JsonTokenType.PropertyName)
            {
                var owner = around.Peek().Path;
                current = owner.Length == 0 ? reader.GetString()! : $"{owner}.{reader.GetString()}";
            }
            else if (around.TryPeek(out var array) && array.Next >= 0)
            {
                current = $"{array.Path}[{array.Next.ToString(CultureInfo.InvariantCulture)}]";
                around.Pop();
                around.Push((array.Path, array.Next + 1));
            }

            if (IsAround(current, path) && current.Length > length) (best, length) = (reader.TokenStartIndex, current.Length);
            if (reader.TokenType == JsonTokenType.StartObject) around.Push((current, -1));
            else if (reader.TokenType == JsonTokenType.StartArray) around.Push((current, 0));
        }

        return json[..(int)best].Count((byte)'\n') + 1;
    }

    private static bool IsAround(string outer, string inner) =>
        inner.StartsWith(outer, StringComparison.OrdinalIgnoreCase)
        && (outer.Length == 0 || outer.Length == inner.Length || inner[outer.Length] is '.' or '[');
}
