using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>Seeds a grain with each site's state from before the migration, once per site.</summary>
internal sealed class StateImport<T>(
    IReplicatedState<MergedValue> state, MergedClass classes, IFormerStates former, IImportedState from, GrainId grain) where T : class
{
    /// <exception cref="ActiveActiveException">A site did not answer; nothing changed. Continuing without it could later resurrect data
    /// removed meanwhile.</exception>
    public async Task RunAsync()
    {
        var missing = former.Sites.Where(site => !MergedClass.IsImported(state.Value, site)).ToArray();
        var found = new List<(SiteId Site, T? State)>();
        foreach (var site in missing) found.Add((site, await former.ReadAsync<T>(site, from, grain)));
        // Nothing is stored for a grain that never existed.
        if (missing.Length == former.Sites.Count && found.TrueForAll(f => f.State is null)) return;
        foreach (var (site, had) in found) await state.ApplyAsync((now, m) => classes.Import(now, site, had, m));
    }
}
