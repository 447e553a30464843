using ActiveActive.Drills.Grains;
using ActiveActive.Gateway.Requests;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Testing;

/// <summary><c>/test/events/{key}</c>: a publisher and its subscribers.</summary>
internal static class EventEndpoints
{
    public static async Task<IResult> Get(string key, CallHeaders call, IMultiClusterClient grains) =>
        Results.Ok(await grains.GetGrain<IPublisherGrain>(PathKeys.Read(nameof(key), key)).Get(call.Aborted));

    public static async Task<IResult> Publish(string key, HttpRequest request, CallHeaders call, IMultiClusterClient grains)
    {
        var publisher = grains.GetGrain<IPublisherGrain>(PathKeys.Read(nameof(key), key));
        var number = await JsonBody.ReadAsync(request, fields => fields.Integer("value", long.MinValue, long.MaxValue));
        await publisher.Publish(number, call.Operation, call.Aborted);
        return Results.NoContent();
    }
}
