using ActiveActive.Arbitration;
using ActiveActive.Operations.Web;
using ActiveActive.Replication;
using Orleans.BroadcastChannel;
using Orleans.Services;
using Orleans.Storage;
using Orleans.Streams;
using Orleans.Timers;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Silo;

/// <summary>What the application has registered with Orleans. Nothing is created to find out: a provider may connect when it is.</summary>
/// <remarks>The features of packages that we do not reference are recognised by the names of their types.</remarks>
internal sealed class Registrations(IServiceCollection services, DefaultStorage defaultStorage, SiloSettings settings)
{
    /// <summary>The namespace of Orleans' durable jobs, and their name in settings.</summary>
    public const string Jobs = "Orleans.DurableJobs";

    /// <summary>The same for its durable collections.</summary>
    public const string Collections = "Orleans.Journaling";

    /// <summary>The name of reminders in settings.</summary>
    public const string Reminders = "Orleans.Reminders";

    private WebState[]? _web;

    /// <summary>Each storage provider's class, or only its interface. Null for the site's store.</summary>
    public IReadOnlyDictionary<string, Type?> Storage => field ??= FindStorage();

    /// <summary>The class of the serializer that a provider has unless it is given another.</summary>
    public Type? StorageSerializer =>
        services.LastOrDefault(s => s.ServiceType == typeof(IGrainStorageSerializer) && !s.IsKeyedService)?.LikelyClass();

    public IEnumerable<string> TransactionalStorage => services.Where(s => s.ServiceType == typeof(ITransactionalStateStorageFactory))
        .Select(s => DeclaredState.ProviderOf(s.ServiceKey as string));

    public IEnumerable<string> Streams => NamesOf(typeof(IStreamProvider).FullName!)
        .Except(settings.Peers.Select(ReplicationStreams.ReaderName))
        .Except(settings.Replication.Hubs.Keys.Select(site => ReplicationStreams.ReaderName(SiteId.Parse(site))))
        .Except([ReplicationStreams.WriterName]);

    public IEnumerable<string> Channels => NamesOf(typeof(IBroadcastChannelProvider).FullName!);

    /// <summary>Stream providers and broadcast channels, as settings name them.</summary>
    public IEnumerable<string> EventNames => [.. Streams.Select(name => $"stream:{name}"), .. Channels.Select(name => $"broadcast:{name}")];

    public IEnumerable<Type> GrainServices =>
        services.Where(s => s.ServiceType == typeof(IGrainService)).Select(s => s.LikelyClass()).Where(c => !GrainSharing.IsOfRuntime(c))
            .Distinct();

    /// <summary>The classes of the application's incoming filters. Orleans wraps a delegate in one of its own.</summary>
    public IEnumerable<string> Filters => services.Where(s => s.ServiceType == typeof(IIncomingGrainCallFilter))
        .Select(s => s.LikelyClass() is { IsClass: true } type ? type : s.Registrar()).OfType<Type>()
        .Select(type => !GrainSharing.IsOfRuntime(type) ? type.FullName
            : type.Name.EndsWith("FilterWrapper", StringComparison.Ordinal) ? "a delegate" : null)
        .OfType<string>().Distinct();

    /// <summary>What its web application keeps. Hubs are looked for beside its grains.</summary>
    public IEnumerable<WebState> Web(IServiceProvider provider, IEnumerable<Type> grains) => _web ??=
        [.. WebStateReport.Read(services, provider, grains.Select(grain => grain.Assembly), isDeployed: settings.HasOtherSites)];

    public MembershipUse Membership => field ??= new(services);

    public bool HasReminderService => services.Any(s => s.ServiceType == typeof(IReminderTable));

    /// <summary>Whether grains set their reminders through something that is neither Orleans' nor ours.</summary>
    public bool HasOwnReminderRegistry =>
        services.LastOrDefault(s => s.ServiceType == typeof(IReminderRegistry) && !s.IsKeyedService) is { } registry
        && !GrainSharing.IsOfRuntime(registry.Registrar() ?? registry.LikelyClass());

    public bool HasJobs => services.Any(s => s.ServiceType.Namespace == Jobs);

    /// <summary>What <c>Sharing:SiteLocal</c> may have besides grain classes.</summary>
    /// <remarks>Providers have a prefix: one that is named like a namespace would otherwise split all grains in it.</remarks>
    public IEnumerable<string> LocalNames =>
    [
        .. Storage.Keys.Select(name => $"storage:{name}"), .. EventNames,
        .. GrainServices.SelectMany(GrainSharing.NamesOf), Jobs, Collections, Reminders,
    ];

    private IEnumerable<string> NamesOf(string service) => services.Where(s => s.IsKeyedService && s.ServiceType.FullName == service)
        .Select(s => s.ServiceKey).OfType<string>().Distinct().Order(StringComparer.Ordinal);

    private SortedDictionary<string, Type?> FindStorage()
    {
        var found = new SortedDictionary<string, Type?>(StringComparer.Ordinal);
        foreach (var provider in services.Where(s => s.ServiceType == typeof(IGrainStorage)))
            if (provider.ServiceKey is string name && !name.StartsWith("aa.", StringComparison.Ordinal))
                found[name] = settings.Store.Hosting.StorageNames.Contains(name) && !found.ContainsKey(name)
                    ? null : StandIns.OriginalOf(provider, services)!.LikelyClass();
        found[DeclaredState.ProviderOf(null)] = defaultStorage.Own is { } own ? own.LikelyClass() : null;
        return found;
    }
}
