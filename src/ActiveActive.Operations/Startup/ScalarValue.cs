using System.Globalization;

namespace ActiveActive.Operations;

/// <summary>
/// Reads single values of a configuration. Stricter than .NET's converters, which take <c>5</c> for five days, <c>#10</c> for 16 and a
/// number for the name of an enumeration.
/// </summary>
internal static class ScalarValue
{
    private const NumberStyles WholeNumber = NumberStyles.AllowLeadingSign;

    /// <summary>Whether this type's values are strings, not sections with their own keys.</summary>
    public static bool IsScalar(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return type.IsEnum || type == typeof(string) || type == typeof(bool) || type == typeof(int) || type == typeof(long)
            || type == typeof(double)
               || type == typeof(TimeSpan) || type == typeof(Uri);
    }

    /// <summary>Parses a non-empty string; null if it is invalid.</summary>
    public static object? Read(string text, Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type == typeof(string)) return text.TrimEnd('\r', '\n'); // an environment file of Windows leaves half a line end on each value
        text = text.Trim();
        if (type.IsEnum) return ReadName(text, type);
        if (type == typeof(bool)) return bool.TryParse(text, out var flag) ? flag : null;
        if (type == typeof(TimeSpan)) return Duration.TryParse(text, out var duration) ? duration : null;
        if (type == typeof(double))
            return double.TryParse(
                text, NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var real)
                ? real : null;
        if (type == typeof(Uri)) return Uri.TryCreate(text, UriKind.Absolute, out var url) ? url : null;
        if (ReadWhole(text) is not { } number) return null;
        return type == typeof(long) ? number : number is >= int.MinValue and <= int.MaxValue ? (int)number : null;
    }

    /// <summary>The valid forms, for messages.</summary>
    public static string Expected(Type type) => (Nullable.GetUnderlyingType(type) ?? type) switch
    {
        var t when t == typeof(bool) => "'true' or 'false'",
        var t when t == typeof(int) || t == typeof(long) => "a whole number, digits only",
        var t when t == typeof(double) => "a number, such as 0.5",
        var t when t == typeof(TimeSpan) => Duration.Forms,
        var t when t == typeof(Uri) => "an address, such as http://127.0.0.1:8080",
        var t when t.IsEnum => $"one of {string.Join(", ", Enum.GetNames(t))}",
        var t => t.Name,
    };

    private static long? ReadWhole(string text)
    {
        if (text.StartsWith("0x", StringComparison.OrdinalIgnoreCase))
            return long.TryParse(text.AsSpan(2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var bits) && bits >= 0
                ? bits : null;
        return long.TryParse(text, WholeNumber, CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    /// <summary>Kafka writes SASL_SSL where .NET writes SaslSsl.</summary>
    private static object? ReadName(string text, Type type)
    {
        var name = Enum.GetNames(type).FirstOrDefault(
            n => n.Equals(text.Replace("_", "", StringComparison.Ordinal), StringComparison.OrdinalIgnoreCase));
        return name is null ? null : Enum.Parse(type, name);
    }
}

/// <summary>
/// Durations as people write them in a configuration: <c>24h</c>, <c>1m30s</c>, <c>500ms</c>, <c>24:00:00</c>, <c>1.12:00:00</c>.
/// </summary>
/// <remarks><see cref="TimeSpan.Parse(string)"/> surprises people: it reads <c>24:00:00</c> as 24 days, because a day has no hour 24, and
/// <c>5</c> as five days.</remarks>
public static class Duration
{
    /// <summary>The legal forms, for messages.</summary>
    public const string Forms =
        "a duration with its units, such as 500ms, 5s, 10m, 24h or 7d, or as hours:minutes:seconds, such as 00:00:01.500";

    /// <summary>Reads a duration.</summary>
    /// <param name="text">The text; surrounding blanks are ignored.</param>
    /// <param name="duration">The result.</param>
    /// <returns>False if it is not a duration, overflows a <see cref="TimeSpan"/>, or is ambiguous, like <c>5</c> and
    /// <c>90:00</c>.</returns>
    public static bool TryParse(string? text, out TimeSpan duration) => DurationText.TryParse(text, out duration);
}
