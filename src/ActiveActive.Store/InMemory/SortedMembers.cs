using System.Collections.Immutable;

namespace ActiveActive.Store.InMemory;

/// <summary>A sorted set: members ordered by score, then by their bytes. Finds a rank or a bound in logarithmic time.</summary>
internal sealed class SortedMembers
{
    /// <summary>Sorts behind every member, whose characters are bytes.</summary>
    private const string Last = "\uffff";

    private readonly Dictionary<string, double> _scores = new(StringComparer.Ordinal);

    // Unlike SortedSet, this tree knows ranks.
    private readonly ImmutableSortedSet<(double Score, string Member)>.Builder _order = ImmutableSortedSet.CreateBuilder(
        Comparer<(double Score, string Member)>.Create(static (one, other) =>
            one.Score.CompareTo(other.Score) is not 0 and var byScore ? byScore : string.CompareOrdinal(one.Member, other.Member)));

    public int Count => _scores.Count;

    public (double Score, string Member) this[int rank] => _order[rank];

    public double? Score(string member) => _scores.TryGetValue(member, out var score) ? score : null;

    /// <summary>Whether it is new.</summary>
    public bool Set(string member, double score)
    {
        var isKnown = _scores.TryGetValue(member, out var before);
        if (isKnown) _order.Remove((before, member));
        _scores[member] = score;
        _order.Add((score, member));
        return !isKnown;
    }

    public bool Remove(string member) => _scores.Remove(member, out var score) && _order.Remove((score, member));

    /// <summary>The ranks of the members whose scores are in a range.</summary>
    public (int From, int Count) Scored(double least, bool hasLeast, double most, bool hasMost) =>
        Ranks(Below(least, hasLeast ? "" : Last), Below(most, hasMost ? Last : ""));

    /// <summary>
    /// The ranks of the members in a lexicographic range; for a set whose scores are all equal. A bound is <c>-</c>, <c>+</c>, or a member
    /// prefixed with <c>[</c> (inclusive) or <c>(</c> (exclusive).
    /// </summary>
    public (int From, int Count) Named(string from, string to) => Ranks(Below(from, behind: '('), Below(to, behind: '['));

    private static (int From, int Count) Ranks(int from, int to) => (from, Math.Max(0, to - from));

    private int Below(string bound, char behind) => bound switch
    {
        "-" => 0,
        "+" => Count,
        _ => Below(_order.Min.Score, bound[0] == behind ? bound[1..] + '\0' : bound[1..]),
    };

    private int Below(double score, string member) => _order.IndexOf((score, member)) is var rank && rank < 0 ? ~rank : rank;
}
