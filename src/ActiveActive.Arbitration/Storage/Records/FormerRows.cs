namespace ActiveActive.Arbitration;

/// <summary>The rows that the sites' old databases have for one strong state, of which only one can go on (S37).</summary>
internal static class FormerRows
{
    /// <summary>Asks each site in turn. One that does not answer may have the newer row, so its failure ends the list.</summary>
    public static async IAsyncEnumerable<(SiteId Site, T Row)> ReadAsync<T>(IEnumerable<SiteId> sites, Func<SiteId, Task<T?>> read)
        where T : class
    {
        foreach (var site in sites)
            if (await read(site) is { } row) yield return (site, row);
    }

    /// <summary>Refuses to choose between two rows that say different things.</summary>
    /// <param name="rows">The states in them.</param>
    /// <param name="encode">Their stored form. It may be encrypted anew each time, so it only shows that two are equal.</param>
    /// <param name="state">The state's name.</param>
    /// <param name="grain">Its grain.</param>
    /// <exception cref="StateUnreadableException">They do.</exception>
    public static void RequireEqual<T>(IReadOnlyList<(SiteId Site, T Row)> rows, Func<T, byte[]> encode, string state, GrainId grain)
    {
        foreach (var (site, row) in rows.Skip(1))
        {
            var first = rows[0];
            if (encode(first.Row).AsSpan().SequenceEqual(encode(row))) continue;
            if ((first.Row is null || row is null ? "being null" : ObjectGraphs.FindDifference(first.Row, row)) is { } member)
                throw new StateUnreadableException(
                    $"the state '{state}' of {grain} is not imported: the old rows of sites {first.Site} and {site} differ in {member}. "
                    + "Correct or remove the wrong row. Or, once all others are imported, set Sharing:Import=OwnSite to take either.");
        }
    }
}
