using System.Buffers;
using System.Globalization;
using System.Text;

namespace ActiveActive;

/// <summary>
/// Makes text safe to show. Control characters and the overrides of writing direction become <c>\uXXXX</c>, so they cannot move a
/// terminal's cursor or reorder a line. Line ends and tabs stay. In a JSON string that notation means the same, so JSON keeps its value.
/// </summary>
internal static class VisibleText
{
    private static readonly SearchValues<char> Hidden = SearchValues.Create(
    [
        .. Enumerable.Range(0, 0xa0).Select(code => (char)code).Where(c => char.IsControl(c) && c is not ('\n' or '\t')),
        .. "\u202a\u202b\u202c\u202d\u202e\u2066\u2067\u2068\u2069",
    ]);

    /// <summary>The text as it may be shown; the same instance if it is harmless.</summary>
    public static string Of(string text)
    {
        if (!text.AsSpan().ContainsAny(Hidden)) return text;
        var shown = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            if (!Hidden.Contains(text[i]) || text.AsSpan(i).StartsWith("\r\n")) shown.Append(text[i]);
            else shown.Append(CultureInfo.InvariantCulture, $"\\u{(int)text[i]:x4}");
        }

        return shown.Length == text.Length ? text : shown.ToString();
    }
}
