using ActiveActive.Arbitration;
using ActiveActive.Operations.Web;
using ActiveActive.Silo.Import;
using ActiveActive.Silo.Streams;
using Orleans.Providers;
using Orleans.Storage;
using Orleans.Streams;

namespace ActiveActive.Silo;

/// <summary>
/// Says how each part of an application is shared between the sites, and warns of what is per site without saying so. That would go
/// unnoticed otherwise, since each site answers from its own copy, so <see cref="StartCheck"/> refuses it. It needs no running silo.
/// </summary>
internal sealed partial class SharingReport(
    SharedGrains grains, Registrations registered, SharedStreams streams, SiloSettings settings, IServiceProvider services,
    ILogger<SharingReport> logger)
{
    public const string NotPersistent = "Only providers that are added with AddPersistentStreams can be shared.";

    private const string MissedEvents = "Events do not cross the sites or follow a shared grain, so a subscriber can miss them.";

    /// <summary>The entries, as if there were two sites.</summary>
    public IReadOnlyList<SharingEntry> Entries => field ??= Read();

    private SharingOptions Options => grains.Options;

    /// <summary>Logs a line for each entry. Only a test cluster starts with warnings.</summary>
    public void Log()
    {
        if (!logger.IsEnabled(LogLevel.Warning)) return;
        foreach (var (kind, name, how, warning) in Entries)
            if (warning is not null) LogWarning(logger, kind, name, how, warning);
            else LogEntry(logger, kind, name, how);
    }

    private SharingEntry[] Read()
    {
        GrainReport[] classes = [.. grains.Classes.Select(grain => new GrainReport(grain, grains.Of(grain), Options, registered))];
        var named = classes.SelectMany(grain => grain.States).Select(state => state.Provider).Append(DeclaredState.ProviderOf(null));
        return
        [
            .. classes.Select(grain => grain.ToEntry()),
            .. registered.GrainServices.Select(OfGrainService),
            .. registered.Filters.Select(OfFilter),
            .. registered.Storage.Where(p => p.Value is not null || named.Contains(p.Key)).Select(p => OfStorage(p.Key, p.Value)),
            .. registered.TransactionalStorage.Except(registered.Storage.Keys).Select(OfTransactionalStorage),
            .. new ConverterReport(grains, registered, services).Entries,
            OfReminders(),
            .. registered.Streams.Select(OfStream),
            .. registered.Channels.Select(OfChannel),
            .. OfDurable([.. classes.Where(grain => grain.NeedsCollections).Select(grain => grain.Name)]),
            .. registered.Web(services, grains.Classes).Select(OfWeb),
        ];
    }

    private static SharingEntry OfFilter(string name) =>
        new("filter", name, "also sees the calls of clients, gateways and front ends to the platform's grains");

    private SharingEntry PerSite(string kind, string name, string setting, string warning) => Options.SiteLocal.Contains(setting)
        ? new(kind, name, $"per site (Sharing:SiteLocal has {setting})")
        : new(kind, name, "per site", $"{warning} If this is intended, add '{setting}' to Sharing:SiteLocal.");

    private SharingEntry OfWeb(WebState part) => part.Warning is null ? new("web", part.Name, part.How)
        : PerSite("web", part.Name, part.Setting, part.Warning) with { How = part.How };

    private SharingEntry OfGrainService(Type service)
    {
        var name = GrainSharing.NamesOf(service).ElementAt(1);
        return GrainSharing.IsMeantLocal(service, Options) ? new("service", name, "per site, as intended") : PerSite(
            "service", name, name,
            "Each site divides all keys among its own grain services. Move what must happen once to a [GlobalSingleInstance] grain.");
    }

    /// <summary>A provider that is per site has no warning of its own: the grains that use it have.</summary>
    private SharingEntry OfStorage(string name, Type? provider)
    {
        var isMemory = typeof(MemoryGrainStorage).IsAssignableFrom(provider);
        if (provider == typeof(StrongGrainStorage)) return new("storage", name, "strong state (AddStrongGrainStorage)");
        if (Options.KeepProviders.Contains(name))
            return !isMemory && provider is not null ? Kept("storage", name) : PerSite(
                "storage", name, $"storage:{name}",
                $"It is {(isMemory ? "memory storage" : "the site's store")}, so a grain that moves to the other site leaves its state "
                + "behind. Remove it from Sharing:KeepProviders.");
        Type[] users = [.. grains.Classes.Where(c => DeclaredState.Of(c).Any(s => s.Provider == name && grains.Of(c).Shares(s.Name)))];
        var database = isMemory || provider is null ? null : new StorageReport(name, provider, users, grains, services);
        if (name == ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME)
            return streams.Names.Count == 0 ? new("storage", name, "stream subscriptions are per site")
                : new("storage", name, "shared streams only import from it", database is { IsListed: false } ? database.OfImport() : null);
        if (!grains.SharesStorage) return new("storage", name, "per site");
        var imports = (isMemory ? SharingImport.None : Options.Import) switch
        {
            SharingImport.AnySite when provider is null => "imports site-local records, if a site's store has any",
            SharingImport.AnySite => "imports from either site's provider (Sharing:Import=AnySite)",
            SharingImport.OwnSite => "imports from this site's provider (Sharing:Import=OwnSite)",
            _ => "imports nothing",
        };
        return new("storage", name, $"strong state for shared grains; {imports}", database is { IsUsed: true } ? database.Warning : null);
    }

    private SharingEntry OfTransactionalStorage(string name) => Options.KeepProviders.Contains(name)
        ? Kept("storage", name) : new("storage", name, grains.SharesStorage ? "strong state for shared grains" : "per site");

    private static SharingEntry Kept(string kind, string name) =>
        new(kind, name, "stays the truth, so both sites must reach the same data (Sharing:KeepProviders)");

    private SharingEntry OfReminders() => (registered.HasReminderService, HasArbiter: settings.Arbiter.Kind.Length > 0) switch
    {
        _ when registered.HasOwnReminderRegistry => PerSite(
            "reminders", "own", Registrations.Reminders,
            "Those that the application's IReminderRegistry keeps itself do not follow a grain. Use one of Orleans' services, or none."),
        (true, true) when settings.Strong.Format == 1 && Options.Import != SharingImport.None => PerSite(
            "reminders", "registered", Registrations.Reminders, "They are shared once you remove Strong:Format=1."),
        (true, true) => new("reminders", "registered", "strong state for shared grains; per site for the others"),
        (true, false) => new("reminders", "registered", "per site"),
        (false, true) => new("reminders", "built-in", "strong state"),
        (false, false) => new("reminders", "built-in", "refused, since Arbiter:Kind is not set"),
    };

    private static string HowToShare(string setting) => $"Set Sharing:Default=Strong, or add '{setting}' to Sharing:Strong.";

    private SharingEntry OfChannel(string name) => SharedStreams.IsWanted(Options, $"broadcast:{name}")
        ? new("broadcast", name, "reaches subscribers in both sites")
        : PerSite(
            "broadcast", name, $"broadcast:{name}",
            $"A subscriber that is per site misses the other site's events. {HowToShare($"broadcast:{name}")}");

    private SharingEntry OfStream(string name)
    {
        var (setting, kind) = ($"stream:{name}", streams.KindOf(name));
        if (streams.IsWanted(name))
            return new("stream", name, kind == QueueKind.Broker
                ? "events and subscriptions are strong state; the broker is still read, but gets no events from the silos"
                : "events and subscriptions are strong state");
        var remedy = kind switch
        {
            null => NotPersistent,
            QueueKind.Broker => $"To share it, add '{setting}' to Sharing:Strong. Strong state then replaces its broker: what is in its "
                + "queues is still delivered, but other programs that read them get no more events from your silos.",
            QueueKind.AdaptedHub => $"To share it, add '{setting}' to Sharing:Strong. Its events still go to the hub first.",
            _ => HowToShare(setting),
        };
        return !settings.StreamProviders.Contains(name) ? PerSite("stream", name, setting, $"{MissedEvents}{NameSubscribers()} {remedy}")
            : !grains.Classes.Any(MaySubscribeOnce) ? new("stream", name, "each site reads all its events (Streams:Hub)")
            : PerSite(
                "stream", name, setting,
                $"Each site reads all its events, so a subscriber that is not site-local can get them twice, or miss some. {remedy}");
    }

    private string NameSubscribers() => grains.Classes
        .Where(type => !type.IsAbstract && !GrainSharing.IsOfRuntime(type) && grains.Of(type).Activations == GrainActivations.Single)
        .Where(StreamSubscribers.Includes).Select(type => type.Name).Order(StringComparer.Ordinal).ToArray() is [_, ..] names
        ? $" Shared grains that subscribe to streams: {string.Join(", ", names)}." : "";

    /// <summary>An explicit subscription cannot be seen, but the compiler records only the assemblies that the code uses.</summary>
    private bool MaySubscribeOnce(Type grain) => grains.Of(grain) switch
    {
        { Activations: GrainActivations.Single, SharesStorage: true } =>
            grain.Assembly.GetReferencedAssemblies().Any(used => used.Name == typeof(IAsyncStream).Assembly.GetName().Name),
        { Activations: GrainActivations.Single or GrainActivations.Replicated } =>
            grain.IsDefined(typeof(ImplicitStreamSubscriptionAttribute), inherit: true),
        _ => false,
    };

    private IEnumerable<SharingEntry> OfDurable(string[] withCollections)
    {
        if (registered.HasJobs)
            yield return PerSite(
                "durable", "jobs", Registrations.Jobs, "A job does not run while the site that scheduled it is lost. Use a reminder.");
        if (withCollections.Length > 0)
            yield return Options.KeepProviders.Contains(Registrations.Collections) ? Kept("durable", "collections") : PerSite(
                "durable", "collections", Registrations.Collections,
                $"Those of {string.Join(", ", withCollections)} stay in the site that wrote them. Use [PersistentState], or give both "
                + $"sites one journal storage and add '{Registrations.Collections}' to Sharing:KeepProviders.");
    }

    [LoggerMessage(1, LogLevel.Information, "{Kind} {Name}: {How}")]
    private static partial void LogEntry(ILogger logger, string kind, string name, string how);

    [LoggerMessage(2, LogLevel.Warning, "{Kind} {Name}: {How}. {Warning}")]
    private static partial void LogWarning(ILogger logger, string kind, string name, string how, string warning);
}

/// <summary>One part of an application in the <see cref="SharingReport"/>.</summary>
/// <param name="Kind">What it is, in one word.</param>
/// <param name="Name">Which one.</param>
/// <param name="How">How it is shared, and what decided that.</param>
/// <param name="Warning">What goes wrong with two sites, and the remedy; null if nothing does.</param>
internal sealed record SharingEntry(string Kind, string Name, string How, string? Warning = null);
