namespace ActiveActive.Protocol.Ownership;

/// <summary>Decides what a returning store needs: the rest of a copy, the changes that it missed, or everything.</summary>
internal static class CopyPlan
{
    /// <returns>The copy to begin; null to go on with the one that the store has.</returns>
    public static BeginCopy? Choose(CellStanding joiner, CellStanding source, long attempt)
    {
        if (joiner.Copy is { } copy && Shares(source, copy.Reach, copy.Term) && KnowsDeletions(source, copy.Since, copy.Cursor)
            && (copy.IsFull || (joiner.IsSound && copy.Cursor >= joiner.Base))) return null;
        var term = joiner.Lineage.TermAt(joiner.Base);
        return joiner is { IsSound: true, Base: > 0 } && Shares(source, joiner.Base, term) && KnowsDeletions(source, joiner.Base, 0)
            ? new(attempt, IsFull: false, joiner.Base, term)
            : new(attempt, IsFull: true, source.Base, source.Lineage.TermAt(source.Base));
    }

    /// <summary>Whether the source can still name every deletion that a copy lacks. Otherwise a deleted state would come back.</summary>
    public static bool KnowsDeletions(CellStanding source, long since, long cursor) => source.Horizon <= Math.Max(since, cursor);

    /// <summary>Whether the source's history has this entry. After a forced takeover or a restore it may have another there.</summary>
    private static bool Shares(CellStanding source, long place, string term) =>
        place == 0 || (place <= source.Base && term.Length > 0 && source.Lineage.TermAt(place) == term);
}
