using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using ActiveActive.Silo.Streams;
using Orleans.Streams;

namespace ActiveActive.Silo.Export;

/// <summary>Writes the subscriptions of shared streams to Orleans' store, and names events that are undelivered. Thread-safe.</summary>
internal sealed class StreamExport(
    ExportRoutes routes, ProviderWriter writer, SiteProviders providers, ProviderReader reader, IGrainFactory grains)
{
    public static readonly GrainType Streams = GrainType.Create("aa.stream");

    private static readonly MethodInfo Write =
        typeof(StreamExport).GetMethod(nameof(WriteAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    /// <summary>Exports one cell of a stream.</summary>
    public Task ExportAsync(ExportStep step, GrainId grain, string state, ReadOnlyMemory<byte> stored)
    {
        var id = StreamKey.Parse($"{grain.Key}");
        if (state != SharedStreamGrain.SubscribersName)
            return stored.Span is not [LogHead.Format, ..] || step.UsesProviders ? Task.CompletedTask
                : step.CarryAsync($"stream provider '{id.ProviderName}', events", "", id, () => NameBehindAsync(step, id, stored));
        var route = routes.To(
            $"stream provider '{id.ProviderName}', subscriptions",
            providers.SubscriptionsOf(id.ProviderName), SiteProviders.Subscriptions, StreamInternals.RendezvousState);
        return step.CarryAsync(route.Subject, route.Row?.Place ?? "", id, () =>
        {
            Subscriber[] all = [.. Subscribers.Decode(stored).All.Where(IsApplications).DistinctBy(one => one.Id)];
            return route.Row is { } row ? (Task<bool?>)Write.MakeGenericMethod(row.Type).Invoke(this, [step, row, id, all])!
                : all is [] ? Task.FromResult<bool?>(null) : throw new StateNotKeptException(route.Refusal!);
        });
    }

    /// <summary>A client's subscription ends with the client.</summary>
    private bool IsApplications(Subscriber subscriber) => !subscriber.Consumer.IsClient() && !routes.IsOurs(subscriber.Consumer.Type);

    private async Task<bool?> NameBehindAsync(ExportStep step, QualifiedStreamId id, ReadOnlyMemory<byte> stored)
    {
        // Only the stream knows its implicit subscribers, and what it has delivered since it last wrote.
        if (LogHead.Decode(stored) is var head && head.Start < head.End
            && Array.Find(await SharedStreamGrain.Of(grains, id).ListBehindAsync(), IsApplications) is { } behind)
            step.Await(
                $"stream provider '{id.ProviderName}', streams with undelivered events", id,
                $"{behind.Consumer} has yet to get them: let the application run until it has");
        return null;
    }

    /// <summary>The producers are left out: Orleans' agents register again.</summary>
    private async Task<bool?> WriteAsync<T>(ExportStep step, ProviderRow row, QualifiedStreamId id, Subscriber[] all) where T : class
    {
        var grain = GrainId.Create(StandInGrains.Rendezvous, id.ToString());
        if (all is []) return await writer.ClearAsync<T>(step, row, grain);
        var state = reader.New<T>();
        var consumers = (ICollection<PubSubSubscriptionState>)OrleansStreams.ConsumersIn(state);
        foreach (var one in all) consumers.Add(new(GuidId.GetGuidId(one.Id), id, one.Consumer) { FilterData = one.Filter });
        return await writer.ChangeAsync<T>(step, row, grain, _ => state);
    }
}
