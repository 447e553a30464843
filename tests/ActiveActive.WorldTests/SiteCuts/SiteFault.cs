namespace ActiveActive.WorldTests.SiteCuts;

/// <summary>A fault to be made.</summary>
/// <param name="Kind">What happens.</param>
/// <param name="Site">Where.</param>
public sealed record SiteFault(SiteFaultKind Kind, string Site)
{
    /// <summary>
    /// Whether the sites cannot both hear and answer each other, so that neither store can confirm what the other site's silos send.
    /// </summary>
    public bool PartsSites => Kind is SiteFaultKind.SitesApart or SiteFaultKind.SiteUnheard or SiteFaultKind.SiteIsolated;

    /// <summary>
    /// Whether every silo can still renew its lease, at the arbiter (S7) or in both stores (S6): then nobody may lose a group.
    /// </summary>
    public bool KeepsOwners =>
        Kind is SiteFaultKind.SitesApart or SiteFaultKind.SiteUnheard or SiteFaultKind.ArbiterMemberLost or SiteFaultKind.ArbiterOutOfReach;

    /// <summary>
    /// A schedule with every kind of fault once, and one-way loss in each direction, in random order and at random sites.
    /// </summary>
    public static IReadOnlyList<SiteFault> Draw(Random random)
    {
        var faults = Enum.GetValues<SiteFaultKind>().Select(kind => new SiteFault(kind, NetworkSites.Names[random.Next(2)])).ToArray();
        var unheard = faults.Single(f => f.Kind == SiteFaultKind.SiteUnheard);
        SiteFault[] all = [.. faults, unheard with { Site = NetworkSites.OtherThan(unheard.Site) }];
        random.Shuffle(all);
        return all;
    }

    public override string ToString() => $"{Kind} {Site}";
}
