namespace ActiveActive.Replication;

/// <summary>Lists, removes and registers sites where no replication runs, so that only the arbiter has a list of them.</summary>
internal sealed class ArbiterSites(ISiteList list, SiteId own)
{
    /// <summary>Who changed the list, when and why is in the gateways' audit logs.</summary>
    public async Task<IReadOnlyList<RegisteredSite>> ListAsync() =>
        [.. (await list.ReadAsync()).Select(one => new RegisteredSite(one.Site, one.IsIncluded, default, "", "as the arbiter has it"))];

    /// <inheritdoc cref="ISiteList.RemoveAsync"/>
    public async Task RemoveAsync(SiteId site, string by, string reason)
    {
        SiteRegistry.RefuseRemovalOfOwnSite(site, own);
        await RequireKnownAsync(site);
        await list.RemoveAsync(site, by, reason);
    }

    /// <inheritdoc cref="ISiteList.ReadmitAsync"/>
    public async Task RegisterAsync(SiteId site)
    {
        await RequireKnownAsync(site);
        await list.ReadmitAsync(site);
    }

    private async Task RequireKnownAsync(SiteId site)
    {
        if ((await list.ReadAsync()).All(one => one.Site != site))
            throw new ConflictException($"the arbiter knows no site {site}. A new one is registered when its first silo starts.");
    }
}
