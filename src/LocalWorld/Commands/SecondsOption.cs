using System.CommandLine;
using System.Globalization;
using ActiveActive.Operations;

namespace ActiveActive.LocalWorld.Commands;

/// <summary>Options in seconds.</summary>
internal static class SecondsOption
{
    /// <summary>Takes a duration with a unit, or a number of seconds; rejects values out of range.</summary>
    public static void TakesSeconds<T>(this Option<T> option, double least, double most) => option.CustomParser = result =>
    {
        var text = result.Tokens[0].Value;
        double? seconds = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number
            : Duration.TryParse(text, out var time) ? time.TotalSeconds : null;
        if (seconds >= least && seconds <= most) return (T)(object)seconds.Value;
        result.AddError(seconds is null
            ? $"{option.Name} takes a time such as 30s or 10m, or a number such as 7.5, with a point; got '{text}'."
            : string.Create(CultureInfo.InvariantCulture, $"{option.Name} is out of range: {least} to {most} seconds is legal."));
        return default;
    };
}
