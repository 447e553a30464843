using ActiveActive.Arbitration;
using ActiveActive.Operations;

namespace ActiveActive.Silo.Import;

/// <summary>Says which new grains this silo could not start without another site, and what ends that (S37). Thread-safe.</summary>
internal sealed class ImportNeeds(IServiceProvider services, SiloSettings settings, TimeProvider time) : IConcernSource
{
    private const int MostNames = 5;

    /// <summary>The sites may be starting, and a small import ends in less.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private readonly long _started = time.GetTimestamp();

    // Resolved late: the silo's call filters depend on every source of concerns.
    private ImportSources Sources => field ??= services.GetRequiredService<ImportSources>();

    private PeerImports Peers => field ??= services.GetRequiredService<PeerImports>();

    private SiteProviders Providers => field ??= services.GetRequiredService<SiteProviders>();

    private SharingOptions Options => services.GetRequiredService<SharedGrains>().Options;

    /// <summary>The sources of which a new grain needs a site.</summary>
    public IEnumerable<ImportSource> Of(SiteId site) => Sources.All.Where(source => source.Kind != ImportKind.Undeclared
        ? Needs(site, source, source.Provider)
        : Providers.OfFactories.Any(provider => Needs(site, source, provider)));

    /// <inheritdoc/>
    public IEnumerable<Concern> Read()
    {
        var age = time.GetElapsedTime(_started);
        foreach (var site in services.GetService<ISiteList>().Needed(settings.Peers))
        {
            var report = Peers.Of(site);
            ImportSource[] needed = [.. Of(site).Where(source => age >= Grace || ObstacleOf(report, source) is not null)];
            if (needed is []) continue;
            var blocked = Array.Find(needed, source => ObstacleOf(report, source) is not null);
            var why = report is null ? "that site has not said what it has imported"
                : blocked is null ? "its old data is not all imported yet" : $"{blocked.Subject}: {ObstacleOf(report, blocked)}";
            yield return new(
                "ImportNeedsSite", site.Value, $"could not start new grains of {NamesOf(needed)} without site {site}: {why}",
                RemedyOf(report, blocked ?? needed[0], isBlocked: blocked is not null), IsCurrent: true, age);
        }

        var own = services.GetRequiredService<OwnImport>().Known;
        if (Sources.All.Where(source => own.Records.GetValueOrDefault(source.Key)?.WasWritten == true).ToArray() is [_, ..] written)
            yield return new(
                "OldDatabaseWritten", "",
                $"has seen rows of {NamesOf(written)} change in the storage '{written[0].Provider}' after they were imported",
                "stop the old application: the sites do not see what it writes. If they have served nobody yet, start them anew with "
                + "empty stores and an empty arbiter",
                IsCurrent: true, TimeSpan.Zero);
    }

    private static string? ObstacleOf(SiteImport? report, ImportSource source) => report?.Records.GetValueOrDefault(source.Key)?.Obstacle;

    private static string NamesOf(ImportSource[] sources)
    {
        string[] names = [.. sources.Select(source => source.Subject).Distinct()];
        return string.Join(", ", names.Take(MostNames)) + (names.Length > MostNames ? $" and {names.Length - MostNames} more" : "");
    }

    private string RemedyOf(SiteImport? report, ImportSource source, bool isBlocked)
    {
        const string Setting = "set Sharing:Import to OwnSite if each site's providers reach all old data, or to None if there is none";
        if (report is null) return "start that site, or finish its update";
        if (!isBlocked && Options.ImportStatesPerSecond > 0) return "wait, or raise Sharing:ImportStatesPerSecond: it ends by itself";
        if (source.Kind == ImportKind.Subscriptions || source.Class.ContainsGenericParameters) return Setting;
        return $"run 'activeactive import {source.Grain}'" + (source.Kind == ImportKind.Attributed ? "" : $"; or {Setting}");
    }

    private bool Needs(SiteId site, ImportSource source, string provider)
    {
        if (Peers.Reaches(site, provider) || Peers.Of(site)?.IsComplete(provider, source.Grain, source.StoredAs) == true) return false;
        if (source.Kind == ImportKind.Attributed) return true;
        return Options.Import == SharingImport.AnySite && (services.GetRequiredService<PeerInventories>().Of(site)
            ?.MayHave(source.StateOf(default) with { Provider = provider }, isMadeUp: false) ?? Providers.IsDatabase(provider));
    }
}
