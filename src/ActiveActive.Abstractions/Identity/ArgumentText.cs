using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace ActiveActive;

/// <summary>
/// An operation's arguments as their joined <c>ToString</c>, where that identifies them. Stored digests were made this way, so this form
/// is used wherever it is sound; all else is written by <see cref="ArgumentValues"/>.
/// </summary>
internal static class ArgumentText
{
    private const char Separator = '\u001f';
    private const int MostDepth = 16;

    /// <summary>The text in UTF-8; null if other arguments could have the same.</summary>
    public static byte[]? TryWrite(string change, ReadOnlySpan<object?> values)
    {
        var text = new StringBuilder(change);
        if (!IsWhole(text.ToString())) return null;
        foreach (var value in values)
        {
            // Null would read as the empty string.
            if (value is null || TextOf(value) is not { } part || !IsWhole(part)) return null;
            text.Append(Separator).Append(part);
        }

        return Encoding.UTF8.GetBytes(text.ToString());
    }

    /// <summary>That text for <see cref="DecimalSpellings"/>; null if it has no decimal.</summary>
    public static string? MarkDecimals(byte[] written, ReadOnlySpan<object?> values)
    {
        string[]? parts = null;
        for (var i = 0; i < values.Length; i++)
            if (values[i] is not (string or int or long) && DecimalsIn(values[i]).ToArray() is [_, ..] numbers)
            {
                parts ??= Encoding.UTF8.GetString(written).Split(Separator);
                parts[i + 1] = DecimalSpellings.Marked(parts[i + 1], numbers);
            }

        return parts is null ? null : string.Join(Separator, parts);
    }

    private static IEnumerable<decimal> DecimalsIn(object? value) => value is decimal number ? [number]
        : value is null || ArgumentValues.IsScalar(value) ? []
        : ArgumentValues.FieldsOf(value.GetType()).SelectMany(field => DecimalsIn(field.GetValue(value)));

    private static bool IsWhole(string text) => !text.Contains(Separator, StringComparison.Ordinal) && KeyText.IsWellFormed(text);

    private static string? TextOf(object value)
    {
        if (ArgumentValues.IsScalar(value)) return IsRounded(value) ? null : Convert.ToString(value, CultureInfo.InvariantCulture);
        // Records and tuples format their members in the current culture.
        var culture = CultureInfo.CurrentCulture;
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        try
        {
            return PartsOf(value, 0) is null ? null : Convert.ToString(value, CultureInfo.InvariantCulture);
        }
        finally
        {
            CultureInfo.CurrentCulture = culture;
        }
    }

    private static bool IsRounded(object value) => value switch
    {
        DateTime time => time.Ticks % TimeSpan.TicksPerSecond != 0,
        DateTimeOffset time => time.Ticks % TimeSpan.TicksPerSecond != 0,
        TimeOnly time => time.Ticks % TimeSpan.TicksPerMinute != 0,
        _ => false,
    };

    /// <summary>The scalars in a value; null unless its text shows each of them, and none can be taken for what divides them.</summary>
    private static List<object>? PartsOf(object value, int depth)
    {
        if (ArgumentValues.IsScalar(value)) return IsRounded(value) ? null : [value];
        var type = value.GetType();
        if (depth > MostDepth || !ArgumentValues.IsComposite(value) || ArgumentValues.OwnToString(type) is not { } method) return null;
        var parts = new List<object>();
        foreach (var field in ArgumentValues.FieldsOf(type))
        {
            var member = field.GetValue(value);
            if (member is null && field.FieldType.IsAssignableFrom(typeof(string))) return null;
            if (member is null) continue;
            if (PartsOf(member, depth + 1) is not { } inner) return null;
            parts.AddRange(inner);
        }

        if (Without(parts, Convert.ToString(value, CultureInfo.InvariantCulture) ?? "") is not { } dividers) return null;
        var strings = parts.OfType<string>().ToArray();
        var isNamed = method.IsDefined(typeof(CompilerGeneratedAttribute), false)
            || type.IsDefined(typeof(CompilerGeneratedAttribute), false);
        var isAmbiguous = isNamed ? strings.Any(text => text.Contains(" = ", StringComparison.Ordinal))
            : ArgumentValues.IsOfFramework(type) ? strings.Any(text => text.Contains(", ", StringComparison.Ordinal))
            : parts.Count > 1 && (dividers.Length == 0
                || (strings.Length > 1 && strings.Any(text => text.Any(c => !char.IsLetterOrDigit(c) && dividers.Contains(c)))));
        return isAmbiguous ? null : parts;
    }

    /// <summary>What is left of a text without its parts; null if it lacks one.</summary>
    private static string? Without(List<object> parts, string text)
    {
        foreach (var part in parts.Select(p => Convert.ToString(p, CultureInfo.InvariantCulture) ?? "").OrderByDescending(p => p.Length))
        {
            var at = text.IndexOf(part, StringComparison.Ordinal);
            if (at < 0) return null;
            text = text.Remove(at, part.Length);
        }

        return text;
    }
}
