namespace ActiveActive;

/// <summary>Guesses which name was meant by a misspelt one.</summary>
internal static class NearestName
{
    /// <summary>Longer input is not a typo, and may be untrusted.</summary>
    private const int LongestName = 200;

    /// <summary>The closest valid name; null if none is close enough.</summary>
    public static string? Find(string given, IEnumerable<string> legal) => given.Length > LongestName ? null : legal
        .Select(name => (Name: name, Distance: Distance(given.ToUpperInvariant(), name.ToUpperInvariant())))
        .Where(n => n.Distance <= Math.Max(1, Math.Min(given.Length, n.Name.Length) / 3)
            || n.Name.StartsWith(given, StringComparison.OrdinalIgnoreCase))
        .OrderBy(n => n.Distance).Select(n => n.Name).FirstOrDefault();

    /// <summary>The suggestion as a question, with a leading space; empty if none is close.</summary>
    public static string Ask(string given, IEnumerable<string> legal) => Find(given, legal) is { } meant ? $" Did you mean {meant}?" : "";

    /// <summary>Number of substitutions, insertions, deletions and adjacent swaps (optimal string alignment).</summary>
    private static int Distance(string from, string to)
    {
        var table = new int[from.Length + 1, to.Length + 1];
        for (var i = 0; i <= from.Length; i++) table[i, 0] = i;
        for (var j = 0; j <= to.Length; j++) table[0, j] = j;
        for (var i = 1; i <= from.Length; i++)
            for (var j = 1; j <= to.Length; j++)
            {
                var change = table[i - 1, j - 1] + (from[i - 1] == to[j - 1] ? 0 : 1);
                var swap = i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1] ? table[i - 2, j - 2] + 1 : int.MaxValue;
                table[i, j] = Math.Min(Math.Min(change, swap), Math.Min(table[i - 1, j], table[i, j - 1]) + 1);
            }

        return table[from.Length, to.Length];
    }
}
