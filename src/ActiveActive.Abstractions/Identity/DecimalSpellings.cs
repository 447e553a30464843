using System.Globalization;
using System.Text.RegularExpressions;

namespace ActiveActive;

/// <summary>
/// The texts of an operation's arguments that differ only in the trailing zeros of decimals. Digests of such texts are stored, and earlier
/// releases compare them too, so a retry is compared in each spelling instead of being stored in one.
/// </summary>
internal static partial class DecimalSpellings
{
    /// <summary>Stands on both sides of a decimal. <see cref="ArgumentText"/> has no half of a surrogate pair.</summary>
    private const char Mark = '\ud800';
    private const int MostPlaces = 28;
    private const int MostCharacters = 4 << 20;

    /// <summary>Marks the decimals in the text of one argument, unless another part of it reads the same.</summary>
    public static string Marked(string text, IEnumerable<decimal> numbers)
    {
        var (found, given) = (Number().Matches(text), numbers.Select(number => number.ToString(CultureInfo.InvariantCulture)).ToArray());
        return Number().Replace(text, number => found.Count(other => other.Value == number.Value) == given.Count(number.Value.Equals)
            ? $"{Mark}{number.Value}{Mark}" : number.Value);
    }

    /// <summary>Those with few places first, since there is a limit.</summary>
    public static IEnumerable<string> Of(string marked)
    {
        var parts = marked.Split(Mark);
        var alike = Enumerable.Range(0, MostPlaces + 1).Select(places => Spell(parts, _ => places));
        var mixed = from kinds in (int[])[3, 5, MostPlaces + 1]
                    from choice in Enumerable.Range(0, (int)Math.Min(Math.Pow(kinds, parts.Length / 2), MostCharacters))
                    select Spell(parts, number => (int)(choice / Math.Pow(kinds, number)) % kinds);
        return alike.Concat(mixed.Take(MostCharacters / (marked.Length + 256)));
    }

    private static string Spell(string[] parts, Func<int, int> placesOf) =>
        string.Concat(parts.Select((part, i) => i % 2 == 0 ? part : WithPlaces(part.Split('.'), placesOf(i / 2))));

    private static string WithPlaces(string[] number, int least) =>
        (number.ElementAtOrDefault(1) ?? "").TrimEnd('0').PadRight(least, '0') is { Length: > 0 } places
            ? $"{number[0]}.{places}" : number[0];

    [GeneratedRegex(@"(?<![\w.])-?[0-9]+(\.[0-9]+)?")]
    private static partial Regex Number();
}
