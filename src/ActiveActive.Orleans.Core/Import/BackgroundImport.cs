using ActiveActive.Arbitration;

namespace ActiveActive.Silo.Import;

/// <summary>
/// Ends the import without an operator (S37): marks this site's databases, and imports what they can list, within
/// <see cref="SharingOptions.ImportStatesPerSecond"/>. One silo of the site does that for each grain class.
/// </summary>
internal sealed partial class BackgroundImport(
    OwnImport own, PeerImports peers, ImportSources sources, SiteProviders providers, DatabaseMarks marks, StoredKeys stored,
    RowImports rows, SharedGrains grains, SiloSettings settings, IServiceProvider services, TimeProvider time,
    ILogger<BackgroundImport> logger) : BackgroundLoop
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    /// <summary>The same once nothing is due. It is how soon this silo hears of an operator's import through another.</summary>
    private static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(10);

    /// <summary>After a provider or the store has failed.</summary>
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, long> _failedAt = [];

    private IOwnership? Strong => services.GetService<IOwnership>();

    private IEnumerable<SiteId> Peers => services.GetService<ISiteList>().Needed(settings.Peers);

    /// <summary>A factory's states may be in any of them.</summary>
    private IEnumerable<string> Providers => sources.All.Select(source => source.Provider).Where(name => name != SiteProviders.Undeclared)
        .Union(providers.AreShared && grains.Options.Import != SharingImport.None ? providers.OfFactories : []);

    /// <inheritdoc/>
    protected override async Task RunAsync(CancellationToken stoppingToken)
    {
        // A single site has nobody to lose, and may be a developer's, in memory.
        own.HasLooked = !settings.HasOtherSites || sources.All.Count == 0;
        if (own.HasLooked) return;
        while (true)
        {
            var isIdle = false;
            try
            {
                await own.RefreshAsync();
                if (!own.HasLooked) await Task.WhenAll(Providers.Select(provider => LookAsync(provider, stoppingToken)));
                own.HasLooked = true;
                isIdle = await ImportDueAsync(stoppingToken);
            }
            catch (Exception error) when (error is not OutOfMemoryException && !stoppingToken.IsCancellationRequested)
            {
                LogPutOff(logger, error.Message);
            }

            await Task.Delay(isIdle ? IdlePeriod : LookEvery, time, stoppingToken);
        }
    }

    /// <summary>Marks a provider's database, and notes if it is empty. What fails now is tried again at the next start.</summary>
    private async Task LookAsync(string provider, CancellationToken stopping)
    {
        try
        {
            if (own.Known.Marks.TryGetValue(provider, out var id) && await marks.FindAsync(provider, id) == false)
                await own.ChangeAsync(import => import.Without(provider));
            if (!own.Known.Records.ContainsKey(provider) && await IsEmptyAsync(provider, stopping))
                await own.ChangeAsync(import => import.With(provider, ImportRecord.Done));
            if (own.Known.Marks.ContainsKey(provider) || !await NeedsMarkAsync(provider, stopping)) return;
            var mark = await marks.WriteAsync(provider);
            await own.ChangeAsync(import => import with { Marks = import.Marks.SetItem(provider, mark) });
        }
        catch (Exception error) when (error is not (OutOfMemoryException or Store.StoreException) && !stopping.IsCancellationRequested)
        {
            LogNotMarked(logger, provider, error.Message);
        }
    }

    private async Task<bool> IsEmptyAsync(string provider, CancellationToken stopping) => marks.CanHave(provider)
        && await stored.HasStatesAsync(providers.DurableOf(provider)!, provider, stopping).WaitAsync(RetryPause, time, stopping) == false;

    /// <summary>A mark would not speak for the records that the default provider still finds in this site's store.</summary>
    private async Task<bool> NeedsMarkAsync(string provider, CancellationToken stopping) => marks.CanHave(provider)
        && (grains.Options.Import == SharingImport.AnySite || sources.All.Any(source => source.Attribute?.ImportFrom == provider))
        && (providers.DurableOf(provider) is not MovingStorage || !await stored.HasSiteStatesAsync(stopping));

    /// <returns>Whether nothing is left that could soon be imported.</returns>
    private async Task<bool> ImportDueAsync(CancellationToken stopping)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        ImportSource[] due = [.. sources.All.Where(source => (own.Known.Records.GetValueOrDefault(source.Key)?.DueAt ?? 0) <= now)];
        if (due is [] || grains.Options.ImportStatesPerSecond == 0) return true;
        if (!MayImport()) return false;
        // It fails until all silos of the site share the same states, and so have stopped writing them to the providers.
        var inventory = providers.AreShared ? await services.GetRequiredService<SiteInventoryHandler>().TakeAsync(stopping) : null;
        foreach (var source in due.Where(source => IsInCharge(source) && !HasFailedLately(source)))
        {
            try
            {
                if (HasNothing(source, inventory)) await own.ChangeAsync(import => import.With(source.Key, ImportRecord.Done));
                else await RunPassAsync(source, stopping);
            }
            catch (Exception error) when (error is not OutOfMemoryException && !stopping.IsCancellationRequested)
            {
                _failedAt[source.Key] = time.GetTimestamp();
                var isNeeded = !own.Known.IsComplete(source.Provider, source.Grain, source.StoredAs);
                LogNotListed(logger, isNeeded ? LogLevel.Warning : LogLevel.Debug, source.Subject, source.Provider, error.Message);
            }
        }

        return false;
    }

    /// <summary>Not while another site may still run the grains on its provider, or is being updated from an earlier release.</summary>
    private bool MayImport() => services.GetService<ISiteList>()?.IsNeeded(settings.Site) != false
        && Peers.All(site => peers.Of(site) is not null)
        && services.GetService<SharingAgreement>()?.Read().Any() != true
        && (Strong is not { } engine || (!engine.Export.IsOn && engine.Locator.ReachesAll));

    private bool HasFailedLately(ImportSource source) =>
        _failedAt.TryGetValue(source.Key, out var at) && time.GetElapsedTime(at) < RetryPause;

    private bool HasNothing(ImportSource source, SiteInventory? inventory) => source.Kind switch
    {
        ImportKind.Attributed => source.Storage is null && sources.Unlisted(source) is null,
        ImportKind.Undeclared => !Providers.Any(providers.IsDatabase) && !MayBeStored(SiteProviders.Default, source, inventory),
        _ => !providers.IsDatabase(source.Provider) && (source.Storage is null || !MayBeStored(source.Provider, source, inventory)),
    };

    private bool MayBeStored(string provider, ImportSource source, SiteInventory? inventory) =>
        inventory?.MayHave(source.StateOf(default) with { Provider = provider }, grains.Of(source.Grain) is null) != false;

    /// <summary>Of the active silos that have the class, the first by address.</summary>
    private bool IsInCharge(ImportSource source)
    {
        var manifests = services.GetRequiredService<IClusterManifestProvider>().Current.Silos;
        var first = services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Values
            .Where(member => member.Status == SiloStatus.Active && manifests.TryGetValue(member.SiloAddress, out var manifest)
                && (source.Kind == ImportKind.Subscriptions || manifest.Grains.ContainsKey(source.Grain)))
            .Min(member => member.SiloAddress);
        return services.GetRequiredService<ILocalSiloDetails>().SiloAddress.Equals(first);
    }

    private async Task RunPassAsync(ImportSource source, CancellationToken stopping)
    {
        var pass = new SourcePass(source, own.Known.Records.GetValueOrDefault(source.Key)?.Pass ?? new(), sources, rows, time);
        var budget = grains.Options.ImportStatesPerSecond;
        try
        {
            while (time.GetTimestamp() is var began && await pass.StepAsync(budget, stopping) is > 0 and var count)
            {
                await RecordAsync(source, pass.Progress, record => record with { Pass = pass.Progress });
                var rest = TimeSpan.FromSeconds((double)count / budget) - time.GetElapsedTime(began);
                if (rest > TimeSpan.Zero) await Task.Delay(rest, time, stopping);
                if (!MayImport() || !IsInCharge(source) || own.Known.Records[source.Key].DueAt == ImportRecord.Never) return;
            }

            await EndAsync(source, pass.Progress);
        }
        catch (InvalidRequestException unlisted)
        {
            await EndAsync(source, new() { Obstacle = unlisted.Message });
        }
    }

    private async Task EndAsync(ImportSource source, ImportPass pass)
    {
        var before = own.Known.Records.GetValueOrDefault(source.Key) ?? new();
        await RecordAsync(source, pass, record => record.After(pass, time.GetUtcNow(), Strong?.Export.HasBegun == true));
        var after = own.Known.Records[source.Key];
        if (after.Obstacle is { } obstacle && obstacle != before.Obstacle)
            LogLeft(logger, pass.Rows > 0 ? LogLevel.Warning : LogLevel.Information, source.Subject, source.Provider, obstacle);
        if (after.IsComplete && !before.IsComplete && pass.Rows > 0) LogComplete(logger, source.Subject, source.Provider, pass.Rows);
        if (after is { WasWritten: true, Repeats: 0 }) LogWritten(logger, source.Subject, source.Provider);
    }

    /// <summary>An operator may have completed it meanwhile. A provider that turns out to have rows is no longer empty.</summary>
    private Task RecordAsync(ImportSource source, ImportPass pass, Func<ImportRecord, ImportRecord> change) => own.ChangeAsync(import =>
    {
        var record = import.Records.GetValueOrDefault(source.Key) ?? new();
        if (record.DueAt == ImportRecord.Never) return import;
        return (pass.Digest == 0 && (pass.Rows == 0 || pass.Obstacle is null) ? import : import.With(source.Provider, new()))
            .With(source.Key, change(record));
    });

    [LoggerMessage(1, LogLevel.Information, "{Subject}: all {Rows} rows of the storage '{Provider}' are imported")]
    private static partial void LogComplete(ILogger logger, string subject, string provider, long rows);

    [LoggerMessage(EventId = 2, Message = "{Subject}: the import from the storage '{Provider}' does not end by itself: {Reason}")]
    private static partial void LogLeft(ILogger logger, LogLevel level, string subject, string provider, string reason);

    [LoggerMessage(3, LogLevel.Error,
        "{Subject}: rows of the storage '{Provider}' have changed since their import, and the sites do not see such changes. "
        + "Stop whatever still writes there")]
    private static partial void LogWritten(ILogger logger, string subject, string provider);

    [LoggerMessage(EventId = 4, Message = "{Subject}: the import from the storage '{Provider}' is tried again later: {Reason}")]
    private static partial void LogNotListed(ILogger logger, LogLevel level, string subject, string provider, string reason);

    [LoggerMessage(5, LogLevel.Information,
        "The storage '{Provider}' has taken no mark, so the other sites cannot tell whether they reach the same database: {Reason}")]
    private static partial void LogNotMarked(ILogger logger, string provider, string reason);

    [LoggerMessage(6, LogLevel.Debug, "the import goes on later: {Reason}")]
    private static partial void LogPutOff(ILogger logger, string reason);
}
