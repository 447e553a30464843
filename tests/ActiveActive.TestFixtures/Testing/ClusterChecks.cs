using System.Collections.Concurrent;
using Orleans.Streams;

namespace ActiveActive.Tests.Testing;

/// <summary>What an application's tests expect of either kind of test cluster.</summary>
internal static class ClusterChecks
{
    /// <summary>Enough for each site to own some, whichever groups they fall into.</summary>
    private const int Grains = 24;

    /// <returns>The last visit to each grain.</returns>
    public static async Task<Visit[]> UseAsync(IClusterClient client, Func<IAddressable, Task> deactivate)
    {
        var visits = await Task.WhenAll(Enumerable.Range(0, Grains).Select(async key =>
        {
            var (grain, heard) = (client.GetGrain<IVisitGrain>($"{key}"), await ListenAsync(client, $"{key}"));
            var first = await grain.VisitAsync();
            await deactivate(grain).WaitAsync(LastResort.Limit);
            Assert.Contains(first.Activation, VisitGrain.Deactivated);
            var second = await client.GetGrain<IVisitWorker>(0).VisitAsync($"{key}");
            await Until.TrueAsync("the client to hear both visits", () => heard.Count >= 2);
            Assert.Equal([1, 2], heard);
            Assert.Equal((2, "hello"), (second.Count, second.Greeting));
            return second;
        }));
        Assert.Equal(["a", "b"], visits.Select(visit => visit.Site).Distinct().Order(StringComparer.Ordinal));
        return visits;
    }

    public static async Task<ConcurrentQueue<int>> ListenAsync(IClusterClient client, string key)
    {
        var heard = new ConcurrentQueue<int>();
        await VisitGrain.StreamOf(client.GetStreamProvider("news"), key).SubscribeAsync((count, _) =>
        {
            heard.Enqueue(count);
            return Task.CompletedTask;
        });
        return heard;
    }
}
