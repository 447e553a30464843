using System.CommandLine;
using System.Globalization;

namespace ActiveActive.Client.Commands;

/// <summary>Ranges of options, checked before a command runs.</summary>
internal static class Validation
{
    /// <summary>Rejects an out-of-range value with a message naming option, range and value.</summary>
    public static void Between<T>(this Option<T> option, T least, T most, string unit = "") where T : IComparable<T> =>
        option.Validators.Add(
            result => Check(
                option, result, value => value is not null && (value.CompareTo(least) < 0 || value.CompareTo(most) > 0), least, most,
                unit));

    /// <inheritdoc cref="Between{T}(Option{T},T,T,string)"/>
    public static void BetweenIfGiven<T>(this Option<T?> option, T least, T most, string unit = "") where T : struct, IComparable<T> =>
        option.Validators.Add(
            result => Check(
                option, result, value => value is { } given && (given.CompareTo(least) < 0 || given.CompareTo(most) > 0), least, most,
                unit));

    private static void Check<T, TLimit>(
        Option<T> option, System.CommandLine.Parsing.OptionResult result, Func<T?, bool> isOutside, TLimit least, TLimit most, string unit)
    {
        // A decimal comma would be parsed as a group separator: 1,5 as 15.
        if (result.Tokens is [{ Value: var text }] && text.Contains(',', StringComparison.Ordinal)
            && (typeof(T) == typeof(double) || typeof(T) == typeof(double?)))
        {
            result.AddError($"{option.Name} takes a number with a decimal point, such as 1.5; got '{text}'.");
            return;
        }

        T? value;
        try
        {
            value = result.GetValueOrDefault<T>();
        }
        catch (InvalidOperationException)
        {
            // Not a value of this type: the parser reports that.
            return;
        }

        if (isOutside(value))
            result.AddError(
                string.Create(CultureInfo.InvariantCulture, $"{option.Name} takes {least} to {most}{unit}; got {value}."));
    }
}
