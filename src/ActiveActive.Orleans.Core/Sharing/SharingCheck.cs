using ActiveActive.Arbitration;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>Refuses to start a silo whose grains would not be shared as its settings say.</summary>
internal sealed class SharingCheck(
    SharedGrains grains, SiloSettings settings, Registrations registered, DefaultStorage storage, IServiceProvider services)
    : IConfigurationValidator
{
    private const int MostImportsPerSecond = 100_000;

    /// <inheritdoc/>
    public void ValidateConfiguration()
    {
        string[] problems = [.. OfNames().Concat(OfProviders())];
        if (problems.Length > 0) throw new OrleansConfigurationException(string.Join(Environment.NewLine, problems));
    }

    private static string Unknown(string key, string name, string what, IEnumerable<string> known) =>
        $"Sharing:{key} has '{name}', which is no {what} of this silo. "
        + (NearestName.Find(name, known) is { } near ? $"Did you mean '{near}'?" : "Use its full name, or remove it.");

    private IEnumerable<string> OfNames()
    {
        var (options, known) = (grains.Options, grains.Classes.SelectMany(GrainSharing.NamesOf).ToHashSet());
        foreach (var name in registered.Streams.Where(name => options.Strong.Contains($"stream:{name}")))
            if (services.GetRequiredService<Streams.SharedStreams>().KindOf(name) is null)
                yield return $"Sharing:Strong has 'stream:{name}'. {SharingReport.NotPersistent} Remove the name.";
        known.UnionWith(registered.EventNames.Concat(registered.Storage.Keys.Select(name => $"storage:{name}")));
        foreach (var name in options.Strong.Except(known))
            yield return Unknown("Strong", name, "grain class, or namespace or assembly of a grain class,", known);
        known.UnionWith(registered.LocalNames);
        known.UnionWith(registered.Web(services, grains.Classes).Select(part => part.Setting));
        known.UnionWith(grains.Classes.SelectMany(GrainSharing.NamesOf).Select(GrainReport.MembershipSetting));
        foreach (var name in options.SiteLocal.Except(known))
            yield return Unknown(
                "SiteLocal", name, "grain class, namespace, assembly or provider (stream:NAME, broadcast:NAME, storage:NAME)", known);
        foreach (var name in options.Strong.Intersect(options.SiteLocal))
            yield return $"both Sharing:Strong and Sharing:SiteLocal have '{name}': remove one of the two.";
        // A class that is merely present must not stop the silo; its calls are refused.
        if (settings.Arbiter.Kind.Length == 0 && (options.Default == SharingMode.Strong || options.Strong.Count > 0))
            yield return "section Sharing makes grains strong, but this silo has no arbiter to say who owns them: set Arbiter:Kind.";
    }

    private IEnumerable<string> OfProviders()
    {
        if (grains.Options.ImportStatesPerSecond is (< 0 or > MostImportsPerSecond) and var budget)
            yield return $"Sharing:ImportStatesPerSecond is {budget}: set it to 0 for no import in the background, "
                + $"or up to {MostImportsPerSecond}.";
        var kept = grains.Options.KeepProviders;
        string[] known =
        [
            .. registered.Storage.Keys, .. registered.TransactionalStorage, Registrations.Collections,
            .. grains.Classes.SelectMany(DeclaredState.Of).Select(state => state.Provider),
        ];
        foreach (var name in registered.Storage.Keys.Except(kept).Where(name => grains.Options.SiteLocal.Contains($"storage:{name}")))
            yield return $"Sharing:SiteLocal has 'storage:{name}', which only applies to a kept provider: add '{name}' to "
                + "Sharing:KeepProviders, or remove it.";
        foreach (var name in kept.Except(known)) yield return Unknown("KeepProviders", name, "storage provider", known);
        if (storage.AreBothOwn && grains.SharesStorage && services.GetService<IGrainStorage>() is StandInStorage unnamed
            && unnamed.Original != StandInStorage.Behind(services.GetRequiredKeyedService<IGrainStorage>(DeclaredState.ProviderOf(null))))
            yield return "the unnamed IGrainStorage and the one named 'Default' are two providers, and only one could be imported: "
                + "remove one of them, or list 'Default' in Sharing:KeepProviders.";
        if (kept.Contains(DeclaredState.ProviderOf(null)) && !storage.IsOwn)
            yield return "Sharing:KeepProviders has 'Default', but the default provider is each site's own store, where a grain that moves "
                + "would leave its state behind. Register a default provider that spans the sites, or remove the name.";
    }
}
