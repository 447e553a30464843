using System.Globalization;
using System.Text.RegularExpressions;

namespace ActiveActive.Operations;

/// <summary>
/// Durations as people write them in a configuration: <c>24h</c>, <c>1m30s</c>, <c>500ms</c>, <c>24:00:00</c>, <c>1.12:00:00</c>.
/// </summary>
/// <remarks><see cref="TimeSpan.Parse(string)"/> is no match for people: it reads <c>24:00:00</c> as 24 days, because a day has no hour 24,
/// and <c>5</c> as five days.</remarks>
public static partial class Duration
{
    /// <summary>The legal forms, for messages.</summary>
    public const string Forms =
        "a duration with its units, such as 500ms, 5s, 10m, 24h or 7d, or as hours:minutes:seconds, such as 00:00:01.500";

    private const int HoursOfDay = 24;

    /// <summary>Reads a duration.</summary>
    /// <param name="text">The text; blanks around it do not count.</param>
    /// <param name="duration">What it says.</param>
    /// <returns>False when it is none, is longer than a <see cref="TimeSpan"/> can be, or could be read in more than one way, as <c>5</c>
    /// and <c>90:00</c>.</returns>
    public static bool TryParse(string? text, out TimeSpan duration)
    {
        duration = default;
        text = text?.Trim() ?? "";
        // The patterns take the digits of every script, and decimal.Parse does not.
        if (text.Any(c => char.IsDigit(c) && !char.IsAsciiDigit(c))) return false;
        if (Clock().Match(text) is { Success: true } clock) return TryReadClock(clock.Groups, out duration);
        if (Units().Match(text) is { Success: true } units) return TryReadUnits(units.Groups, out duration);
        return text.Length > 0 && text.All(c => c == '0'); // nothing is nothing in every unit
    }

    /// <summary>Whether a legal duration is of hours and minutes alone, which is easily meant as minutes and seconds.</summary>
    internal static bool IsEasilyMistaken(string text) =>
        Clock().Match(text.Trim()) is { Success: true } clock && !clock.Groups["s"].Success && !clock.Groups["d"].Success;

    [GeneratedRegex(@"^(?<sign>-)?((?<d>\d{1,8})[.:](?=\d+:\d+))??(?<h>\d{1,8}):(?<m>\d{1,2})(:(?<s>\d{1,2}(\.\d{1,7})?))?$",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Clock();

    [GeneratedRegex(
        @"^((?<d>\d{1,12}(\.\d{1,7})?)\s*(d|days?)\s*)?((?<h>\d{1,12}(\.\d{1,7})?)\s*(h|hrs?|hours?)\s*)?((?<m>\d{1,12}(\.\d{1,7})?)\s*(m|mins?|minutes?)\s*)?((?<s>\d{1,12}(\.\d{1,7})?)\s*(s|secs?|seconds?)\s*)?((?<ms>\d{1,12}(\.\d{1,7})?)\s*(ms|milliseconds?))?$",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase)]
    private static partial Regex Units();

    private static bool TryReadClock(GroupCollection parts, out TimeSpan duration)
    {
        duration = default;
        var (hours, minutes, seconds) = (Number(parts["h"]), Number(parts["m"]), Number(parts["s"]));
        // Beside days, and without seconds, hours are those of a clock: 90:00 may be minutes and seconds.
        if (minutes >= 60 || seconds >= 60 || (hours >= HoursOfDay && (parts["d"].Success || !parts["s"].Success))) return false;
        return TrySum(parts["sign"].Success ? -1 : 1, Number(parts["d"]), hours, minutes, seconds, 0, out duration);
    }

    private static bool TryReadUnits(GroupCollection parts, out TimeSpan duration)
    {
        duration = default;
        return parts.Values.Skip(1).Any(p => p.Success)
            && TrySum(1, Number(parts["d"]), Number(parts["h"]), Number(parts["m"]), Number(parts["s"]), Number(parts["ms"]), out duration);
    }

    private static decimal Number(Group part) =>
        part.Success ? decimal.Parse(part.ValueSpan, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture) : 0;

    private static bool TrySum(
        int sign, decimal days, decimal hours, decimal minutes, decimal seconds, decimal milliseconds, out TimeSpan duration)
    {
        var ticks = sign * (days * TimeSpan.TicksPerDay + hours * TimeSpan.TicksPerHour + minutes * TimeSpan.TicksPerMinute
            + seconds * TimeSpan.TicksPerSecond + milliseconds * TimeSpan.TicksPerMillisecond);
        var fits = Math.Abs(ticks) <= long.MaxValue;
        duration = fits ? new TimeSpan((long)ticks) : default;
        return fits;
    }
}
