using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// Which holders made the entries that a store has trimmed. A holder's log only grows, so two stores that have the same term at one
/// position have the same history up to it.
/// </summary>
/// <param name="Text">Stored: each term, a colon, its first position and a comma, oldest first. The oldest are dropped.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Lineage(string Text)
{
    private const int MostCharacters = 8_000;

    public static Lineage Empty { get; } = new(string.Empty);

    /// <summary>The term of an entry in format 1, which does not name its maker.</summary>
    public static string TermOf(Epoch epoch) => string.Create(CultureInfo.InvariantCulture, $"#{epoch.Value}");

    /// <summary>The lineage after one more entry was trimmed.</summary>
    public Lineage With(string term, long place)
    {
        if (Text.Length > 0 && Text.AsSpan(Text.LastIndexOf(',', Text.Length - 2) + 1).StartsWith(term + ":", StringComparison.Ordinal))
            return this;
        var text = string.Create(CultureInfo.InvariantCulture, $"{Text}{term}:{place},");
        return new(text.Length > MostCharacters ? text[(text.IndexOf(',', MostCharacters / 2) + 1)..] : text);
    }

    /// <summary>The term of a trimmed position; empty if it is no longer known.</summary>
    internal string TermAt(long place) => Text.Split(',').Select(part => part.Split(':')).LastOrDefault(
        part => part.Length == 2 && long.TryParse(part[1], CultureInfo.InvariantCulture, out var first) && first <= place)?[0] ?? "";
}
