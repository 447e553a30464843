using ActiveActive.Client.World;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Operator.Stores;

/// <summary>The stores of a command line, which are looked at before anything is written (O7).</summary>
/// <param name="All">Those of each site, as they were given.</param>
/// <param name="View">What their arbiter has; null if the command uses none.</param>
internal sealed record GivenStores(IReadOnlyList<StoreSet> All, InstallationView? View)
{
    public string ServiceId => All[0].ServiceId;

    /// <summary>Whether the arbiter may have lost what it recorded last.</summary>
    public bool MayBeOutdated { get; init; }

    /// <summary>Those of a site, or of the first.</summary>
    public StoreSet Of(string? site) => site is null ? All[0] : All.FirstOrDefault(set => set.Site.Value == site)
        ?? throw new UsageException($"the store of site {site} is unknown: specify it with --store {site}=CONNECTION.");

    /// <summary>The same, once they have shown that they are that site's.</summary>
    /// <exception cref="ConflictException">They are not.</exception>
    public async Task<StoreSet> RequireAsync(string? site, CancellationToken cancellationToken, bool mayBeEmpty = false)
    {
        var set = Of(site);
        foreach (var number in set.Connections.Keys)
            await RequireAsync(StoreLabel.NameOf(set.Site, number), set[number], mayBeEmpty, cancellationToken).ConfigureAwait(false);
        return set;
    }

    /// <exception cref="ConflictException">The store is another.</exception>
    public async Task RequireAsync(string name, SiteStore store, bool mayBeEmpty, CancellationToken cancellationToken)
    {
        var label = (await store.ReadNotesAsync(cancellationToken).ConfigureAwait(false)).Label;
        var mark = View is null ? "" : await store.ReadMarkAsync(cancellationToken).ConfigureAwait(false);
        var unproven = MayBeOutdated && label.Installation is null ? null : View?.RefuseUnproven(name, label, mark);
        if ((View?.RefuseStore(name, label, mark) ?? unproven ?? new StoreLabel(name, null).Refuse(label)) is { } refusal)
            throw new ConflictException($"{refusal} Nothing was changed.");
        if (mayBeEmpty || label != StoreLabel.None || View?.MarkOf(name) is not { } recorded || mark == recorded) return;
        if (mark.Length == 0 || !MayBeOutdated)
            throw new ConflictException(
                $"the store that was given as {name} {(mark.Length == 0 ? "is empty" : "is not the one that the arbiter has recorded")} "
                + $"for service '{ServiceId}': check its connection string and --service-id. If it has lost data, start a silo on it "
                + "first. Nothing was changed.");
    }
}
