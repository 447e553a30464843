using System.Globalization;
using System.Text.RegularExpressions;

namespace ActiveActive;

/// <summary>Durations as people write them, the same in settings, in files and on the command line: <c>30s</c>, <c>1m30s</c>.</summary>
internal static partial class DurationText
{
    private const int HoursOfDay = 24;

    /// <summary>Formats a parsable duration, to the millisecond.</summary>
    public static string Write(TimeSpan duration)
    {
        (int Count, string Unit)[] parts =
            [(duration.Days, "d"), (duration.Hours, "h"), (duration.Minutes, "m"), (duration.Seconds, "s"), (duration.Milliseconds, "ms")];
        var text = string.Concat(parts.Where(p => p.Count > 0).Select(p => p.Count.ToString(CultureInfo.InvariantCulture) + p.Unit));
        return text.Length > 0 ? text : "0s";
    }

    /// <summary>Parses a duration; false if it is invalid or ambiguous, such as <c>5</c> or <c>90:00</c>.</summary>
    public static bool TryParse(string? text, out TimeSpan duration)
    {
        duration = default;
        text = text?.Trim() ?? "";
        // The patterns accept digits of any script; decimal.Parse does not.
        if (text.Any(c => char.IsDigit(c) && !char.IsAsciiDigit(c))) return false;
        if (Clock().Match(text) is { Success: true } clock) return TryReadClock(clock.Groups, out duration);
        if (Units().Match(text) is { Success: true } units) return TryReadUnits(units.Groups, out duration);
        return text.Length > 0 && text.All(c => c == '0'); // nothing is nothing in every unit
    }

    /// <summary>Whether a valid duration has only hours and minutes, which could have been meant as minutes and seconds.</summary>
    internal static bool IsEasilyMistaken(string text) =>
        Clock().Match(text.Trim()) is { Success: true } clock && !clock.Groups["s"].Success && !clock.Groups["d"].Success;

    [GeneratedRegex(@"^(?<sign>-)?((?<d>\d{1,8})[.:](?=\d+:\d+))??(?<h>\d{1,8}):(?<m>\d{1,2})(:(?<s>\d{1,2}(\.\d{1,7})?))?$",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Clock();

    [GeneratedRegex(
        @"^((?<d>\d{1,12}(\.\d{1,7})?)\s*(d|days?)\s*)?"
        + @"((?<h>\d{1,12}(\.\d{1,7})?)\s*(h|hrs?|hours?)\s*)?"
        + @"((?<m>\d{1,12}(\.\d{1,7})?)\s*(m|mins?|minutes?)\s*)?"
        + @"((?<s>\d{1,12}(\.\d{1,7})?)\s*(s|secs?|seconds?)\s*)?"
        + @"((?<ms>\d{1,12}(\.\d{1,7})?)\s*(ms|milliseconds?))?$",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase)]
    private static partial Regex Units();

    private static bool TryReadClock(GroupCollection parts, out TimeSpan duration)
    {
        duration = default;
        var (hours, minutes, seconds) = (Number(parts["h"]), Number(parts["m"]), Number(parts["s"]));
        // With days or without seconds, hours must be clock hours: 90:00 could mean minutes and seconds.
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
