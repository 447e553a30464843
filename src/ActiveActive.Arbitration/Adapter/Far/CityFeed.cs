using System.Buffers;
using System.Security.Cryptography;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Runtime.Services;
using Orleans.Services;

namespace ActiveActive.Arbitration;

/// <summary>
/// Takes a request of the far site to the holders: over the site link to their sites, and there to their silos. Thread-safe.
/// </summary>
internal sealed class CityFeed(FarSiteOptions options, IServiceProvider services) : ICityFeed, ISiteLinkHandler
{
    public const string Name = StoreTraffic.FarFeed;

    /// <summary>Of one hop. A holder answers a cut only once its part is committed, which may wait for a silent store.</summary>
    private TimeSpan Patience => TimeSpan.FromSeconds(3) + (2 * Engine.Options.Timings.PeerSilence);

    public FeedSource Source => field ??= new(Engine, options);

    /// <summary>Resolved late: the site link is built with its handlers, and the engine needs the link.</summary>
    private IOwnership Engine => field ??= services.GetRequiredService<IOwnership>();

    /// <inheritdoc/>
    public Task<FeedAnswer> AskAsync(FeedRequest request)
    {
        var holders = HoldersOf(request).GroupBy(holder => holder.Site).ToArray();
        if (Engine.Site == Engine.Options.FarSite && holders.Any(site => !Engine.Stores.IsConnected(site.Key))
            && Engine.Options.Sites.FirstOrDefault(Engine.Stores.IsConnected) is { IsNone: false } way)
            return CallAsync(way, request, request.Kind == FeedKind.Cut ? Name : FeedRelay.Name);
        if (request.Kind != FeedKind.Cut)
            return AllAsync(holders.Select(site => site.Key == Engine.Site ? AskOwnAsync(request) : CallAsync(site.Key, request)));
        return holders.MaxBy(site => site.Count()) is { } busiest ? CallAsync(busiest.Key, request)
            : throw new OwnerUnreachableException("no group has a live owner in the city, as far as the arbiter has told.");
    }

    /// <inheritdoc/>
    public ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken) =>
        AnswerAsync(request, response, AskOwnAsync);

    public async ValueTask AnswerAsync(SiteLinkRequest request, IBufferWriter<byte> response, Func<FeedRequest, Task<FeedAnswer>> ask)
    {
        FeedRequest asked;
        try
        {
            asked = StoreCodec.DecodeFeed(request.Payload.ToArray());
        }
        catch (FormatException error)
        {
            throw new InvalidRequestException("payload", error.Message);
        }

        var answer = asked.Kind == FeedKind.Cut
            ? CityCut.TakeAsync(this, asked, BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)))) : ask(asked);
        response.Write(StoreCodec.EncodeFed(await answer.ConfigureAwait(false)));
    }

    private static async Task<FeedAnswer> AllAsync(IEnumerable<Task<FeedAnswer>> answers) =>
        FeedAnswer.Of(await Task.WhenAll(answers).ConfigureAwait(false));

    private IEnumerable<SiloIncarnation> HoldersOf(FeedRequest request) =>
        (request.Wants.Count > 0 ? request.Wants.Select(want => want.Group.Value) : Enumerable.Range(0, Engine.Options.Groups))
        .Select(group => Engine.Locator.Locate(new(group)).Holder).OfType<SiloIncarnation>();

    private async Task<FeedAnswer> CallAsync(SiteId site, FeedRequest request, string handler = Name) => StoreCodec.DecodeFed(
        await services.GetRequiredService<ISiteLink>().GetPeer(site)
            .CallAsync(handler, StoreCodec.EncodeFeed(request), 2 * Patience, CancellationToken.None).ConfigureAwait(false));

    private Task<FeedAnswer> AskOwnAsync(FeedRequest request) => AllAsync(
        HoldersOf(request).Where(holder => holder.Site == Engine.Site).Select(holder => holder.Silo).Distinct()
            .Select(silo => silo == Engine.Silo ? Source.AnswerAsync(request) : AskSiloAsync(silo, request)));

    private async Task<FeedAnswer> AskSiloAsync(string name, FeedRequest request)
    {
        var silos = services.GetRequiredService<ISiloStatusOracle>();
        var address = silos.GetApproximateSiloStatuses(onlyActive: true).Keys
            .Where(silo => silos.TryGetSiloName(silo, out var its) && its == name).MaxBy(silo => silo.Generation);
        if (address is null) return new([]);
        try
        {
            return StoreCodec.DecodeFed(await services.GetRequiredService<FeedServiceClient>().At(address)
                .Answer(StoreCodec.EncodeFeed(request)).WaitAsync(Patience, Engine.Clock).ConfigureAwait(false));
        }
        catch (Exception error) when (error is not (ActiveActiveException or OutOfMemoryException))
        {
            throw new OwnerUnreachableException($"silo {name} does not feed the far site: {error.Message}");
        }
    }
}

/// <summary>A silo's <see cref="FeedSource"/>, for the other silos of its cluster.</summary>
[Alias("aa.IFeedService")]
internal interface IFeedService : IGrainService
{
    /// <summary>Both are encoded as on the site link.</summary>
    [Alias("Answer")]
    Task<byte[]> Answer([Immutable] byte[] request);
}

/// <inheritdoc cref="IFeedService"/>
[Reentrant]
internal sealed class FeedService(GrainId id, Silo silo, ILoggerFactory loggers, CityFeed feed)
    : GrainService(id, silo, loggers), IFeedService
{
    public async Task<byte[]> Answer(byte[] request) => StoreCodec.EncodeFed(await feed.Source.AnswerAsync(StoreCodec.DecodeFeed(request)));
}

/// <summary>Reaches the <see cref="FeedService"/> of a silo.</summary>
internal sealed class FeedServiceClient(IServiceProvider services) : GrainServiceClient<IFeedService>(services)
{
    public IFeedService At(SiloAddress silo) => GetGrainService(silo);
}

/// <summary>Takes a request of the far site on to the holders of all sites, since its own line to one of them is down.</summary>
internal sealed class FeedRelay(CityFeed feed) : ISiteLinkHandler
{
    public const string Name = "strong.feed-relay";

    public ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken) =>
        feed.AnswerAsync(request, response, feed.AskAsync);
}
