using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Answers in place of the grain at which Orleans' silos and clients subscribe, and passes that on to the shared stream. It runs in the
/// subscriber's site and keeps nothing.
/// </summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
internal class SharedRendezvous : DispatchProxy
{
    private (IGrainFactory Grains, StreamAudience Audience) _silo;

    public static object Of(IServiceProvider services)
    {
        var grain = (SharedRendezvous)Create(StreamInternals.Rendezvous, typeof(SharedRendezvous));
        grain._silo = (services.GetRequiredService<IGrainFactory>(), services.GetRequiredService<StreamAudience>());
        return grain;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => (targetMethod?.Name, args) switch
    {
        (nameof(IStreamPubSub.RegisterConsumer), [GuidId id, QualifiedStreamId stream, GrainId consumer, var filter, ..]) =>
            StreamOf(stream).SubscribeAsync(new(id.Guid, consumer, _silo.Audience.SiteOf(consumer), (string?)filter)),
        (nameof(IStreamPubSub.UnregisterConsumer), [GuidId id, QualifiedStreamId stream, ..]) => UnsubscribeAsync(stream, id.Guid),
        (nameof(IStreamPubSub.GetAllSubscriptions), [QualifiedStreamId stream, GrainId consumer, ..]) => ListAsync(stream, consumer),
        (nameof(IStreamPubSub.ConsumerCount), [QualifiedStreamId stream, ..]) => CountAsync(stream),
        var (method, _) => throw new NotSupportedException(
            $"a shared stream has no {method}. If another silo calls it, give all silos the same section Sharing."),
    };

    private ISharedStreamGrain StreamOf(QualifiedStreamId stream) => SharedStreamGrain.Of(_silo.Grains, stream);

    private Task UnsubscribeAsync(QualifiedStreamId stream, Guid id) => StreamOf(stream).UnsubscribeAsync(id, _silo.Audience.Site);

    private async Task<int> CountAsync(QualifiedStreamId stream) => (await ListAsync(stream, default)).Count;

    private async Task<List<StreamSubscription>> ListAsync(QualifiedStreamId stream, GrainId consumer) =>
    [
        .. (await StreamOf(stream).ListAsync(consumer))
            .Where(one => one.Site.Length == 0 || one.Site == _silo.Audience.Site || !_silo.Audience.IsPerSite(one.Consumer))
            .Select(one => new StreamSubscription(one.Id, stream.ProviderName, stream.StreamId, one.Consumer)),
    ];
}
