using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>Finds the subscribers that a shared stream has not been told of, and decides where each is called. Thread-safe.</summary>
internal sealed class StreamAudience(
    SharedGrains grains, SiloSettings settings, OrleansStreams orleans, SiteProviders providers, ProviderReader reader,
    SharedImports former, IGroupOwnership ownership, IServiceProvider services, ISiteList? sites = null)
{
    private static readonly MethodInfo Read =
        typeof(StreamAudience).GetMethod(nameof(ReadAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    /// <summary>Another object whenever the classes of any site have changed.</summary>
    public object Classes => Subscribers.Current;

    public string Site => settings.Site.Value;

    private PeerSubscribers Subscribers => field ??= services.GetRequiredService<PeerSubscribers>();

    private DeployedClasses Deployed => field ??= services.GetRequiredService<DeployedClasses>();

    /// <summary>A silo that has just started must not take the other sites' subscribers for gone.</summary>
    public Task KnowClassesAsync() => services.GetRequiredService<PeerClasses>().RefreshAsync();

    /// <summary>What <see cref="Subscriber.Site"/> is for a consumer that subscribes in this site.</summary>
    public string SiteOf(GrainId consumer) => KindOf(consumer) is GrainActivations.Single or GrainActivations.Workers
        || (consumer.IsClient() && RequestContext.Get(SharedStreamCalls.Roams) is true) ? "" : Site;

    /// <summary>Whether each site's twin has its own subscriptions. Those of a replicated grain count for both.</summary>
    public bool IsPerSite(GrainId consumer) => KindOf(consumer) is GrainActivations.SiteLocal or GrainActivations.Split;

    /// <summary>
    /// Whether a subscriber exists only in a site that has no silo, or in none. The arbiter says so: a cut is not enough.
    /// </summary>
    public bool IsDown(Subscriber subscriber) => subscriber.Site.Length > 0 && subscriber.Site != Site && IsPerSite(subscriber.Consumer)
        ? IsDown(SiteId.Parse(subscriber.Site))
        : !subscriber.Consumer.IsClient() && Deployed.Find(subscriber.Consumer.Type) is null;

    /// <summary>Whether the arbiter says that a site has no silo.</summary>
    public bool IsDown(SiteId site) => ownership.Snapshot().LiveSites is { } live && live.Contains(settings.Site) && !live.Contains(site);

    /// <summary>A front end's consumer as each site reaches it, this site first.</summary>
    public (SiteId Site, IAddressable Consumer)[] PlacesOf(GrainId consumer) =>
    [
        (settings.Site, orleans.ConsumerOf(consumer)),
        .. sites.Members(settings.Peers).Select(site => (site, orleans.ConsumerOf(ObserverIds.Tag(site, consumer)))),
    ];

    /// <summary>Where a subscriber is called, and where else while that site cannot be reached.</summary>
    public (IAddressable First, IAddressable? Second) ConsumersOf(Subscriber subscriber)
    {
        var (id, here) = (subscriber.Consumer, orleans.ConsumerOf(subscriber.Consumer));
        return subscriber.Site.Length == 0 || subscriber.Site == Site || KindOf(id) == GrainActivations.Single
            ? (here, null) : (orleans.ConsumerOf(ObserverIds.Tag(SiteId.Parse(subscriber.Site), id)), IsPerSite(id) ? null : here);
    }

    public async Task<Subscriber[]> FindImplicitAsync(SharedProvider provider, QualifiedStreamId stream) =>
        provider.PubSub == StreamPubSubType.ExplicitGrainBasedOnly
            ? [] : InEachSite(await orleans.Implicit.RegisterProducer(stream, default, CancellationToken.None));

    /// <summary>The subscriptions that Orleans has stored before the provider was shared. The clients of that time are gone.</summary>
    /// <returns>Null if there are none, and asking again costs little.</returns>
    /// <exception cref="SiteUnavailableException">They are not known now.</exception>
    public async Task<Subscriber[]?> FindFormerAsync(SharedProvider provider, QualifiedStreamId stream)
    {
        if (provider.PubSub == StreamPubSubType.ImplicitOnly) return null;
        var state = new FormerState(
            providers.SubscriptionsOf(provider.Name), SiteProviders.Subscriptions,
            GrainId.Create(StandInGrains.Rendezvous, stream.ToString()));
        var rows = await (Task<object[]>)Read.MakeGenericMethod(StreamInternals.RendezvousState).Invoke(this, [state])!;
        var found = rows.SelectMany(OrleansStreams.ConsumersIn).DistinctBy(one => one.SubscriptionId);
        return rows.Length > 0
            ? InEachSite(found.Where(one => one.Stream == stream && !one.IsFaulted && !one.Consumer.IsClient()))
            : grains.Options.Import == SharingImport.AnySite && providers.IsDatabase(state.Provider) ? [] : null;
    }

    private GrainActivations KindOf(GrainId consumer) =>
        grains.Of(consumer.Type)?.Activations ?? Deployed.Find(consumer.Type)?.ActivationsOf() ?? GrainActivations.SiteLocal;

    private Subscriber[] InEachSite(IEnumerable<PubSubSubscriptionState> subscriptions) =>
    [
        .. from one in subscriptions
           from site in IsPerSite(one.Consumer) ? sites.Members(settings.Peers).Append(settings.Site).Select(site => site.Value) : [""]
           select new Subscriber(one.SubscriptionId.Guid, one.Consumer, site, one.FilterData),
    ];

    /// <summary>No command imports subscriptions, so <see cref="SharingImport.None"/> cannot mean that they are all here.</summary>
    private async Task<object[]> ReadAsync<T>(FormerState state) where T : class => grains.Options.Import != SharingImport.None
        ? [.. (await former.ReadEachAsync<T>(state)).Select(one => one.Row.State).OfType<T>()]
        : await reader.ReadAsync<T>(providers.DurableOf(state.Provider), state) is { State: { } own } ? [own] : [];
}
