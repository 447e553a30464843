using System.Diagnostics;
using ActiveActive.Arbitration;
using Microsoft.Extensions.Caching.Distributed;

namespace ActiveActive.Benchmarks.Application;

/// <summary>
/// Makes requests within the silo, as a co-hosted front end does. In a site they are those that a gateway would send there: the ones whose
/// first grain it owns.
/// </summary>
internal sealed class Callers(IClusterClient client, ILocalSiloDetails silo, IDistributedCache cache, IGroupOwnership? ownership = null)
{
    public const string Streams = "memory";

    private static readonly string Text = new('e', 100);
    private static readonly byte[] Session = new byte[1024];

    /// <summary>As ASP.NET's session has it.</summary>
    private static readonly DistributedCacheEntryOptions Sliding = new() { SlidingExpiration = TimeSpan.FromMinutes(20) };

    private long _lastKey;

    public async Task<SiloAnswer> CarryOutAsync(SiloOrder order)
    {
        var groups = ownership?.Snapshot().Groups ?? [];
        var calls = order.Workload is { } workload ? await CallAsync(workload, order, groups) : [];
        return new(
            calls.Sum(caller => caller.Requests), calls.Sum(caller => caller.Hops), ListenerGrain.Heard,
            order.Collects ? GC.GetTotalMemory(forceFullCollection: true) : 0,
            groups.Count(group => group is { IsServedHere: true, InSync.Count: 2 }), groups.Sum(g => g.Epoch + g.InSyncVersion));
    }

    private Task<(long Requests, long Hops)[]> CallAsync(Workload workload, SiloOrder order, IReadOnlyList<GroupOwnership> groups)
    {
        var (entry, send) = RequestOf(workload);
        string[] known = [.. Enumerable.Range(0, workload.Keys ?? 0).Select(number => $"customer{number}").Where(IsSentHere)];
        var (began, made) = (Stopwatch.GetTimestamp(), 0);
        return Task.WhenAll(Enumerable.Range(0, workload.Callers / order.Silos).Select(_ => Task.Run(async () =>
        {
            var (requests, hops) = (0L, 0L);
            for (; Stopwatch.GetElapsedTime(began) < order.Time; requests++)
            {
                var number = Interlocked.Increment(ref made);
                if (number > workload.PerSlice / order.Silos) break;
                hops += await send(workload.Keys is null ? NewKey() : known[number % known.Length]);
            }

            return (requests, hops);
        })));

        // No gateway knows where an entry of the cache is.
        bool IsSentHere(string key) =>
            ownership is null || workload.IsOfCache || groups[ownership.GroupOf(GrainId.Create(entry, key)).Value].IsServedHere;

        string NewKey()
        {
            while (true)
                if ($"{silo.SiloAddress.Endpoint.Port}-{Interlocked.Increment(ref _lastKey)}" is var key && IsSentHere(key)) return key;
        }
    }

    /// <returns>The type of its first grain; and what makes it for a key, and tells how often it went to another silo.</returns>
    private (string Entry, Func<string, Task<int>> Send) RequestOf(Workload workload) => workload.Name switch
    {
        "read" => ("part", Visiting(further: 7, writes: false)),
        "write" => ("part", Visiting(further: 7, writes: true)),
        "new" => ("part", Visiting(further: 0, writes: true)),
        "reminder" => ("alarm", RemindAsync),
        "event" => ("listener", PublishAsync),
        "cache-read" => ("", ReadSessionAsync),
        "cache-write" => ("", WriteSessionAsync),
        _ => throw new ArgumentException($"this build has no workload '{workload.Name}'.", nameof(workload)),
    };

    private Func<string, Task<int>> Visiting(int further, bool writes) =>
        key => client.GetGrain<IPart>(key).VisitAsync(key, further, writes, silo.Name);

    private async Task<int> PublishAsync(string key)
    {
        await client.GetStreamProvider(Streams).GetStream<string>(StreamId.Create(ListenerGrain.Topic, key)).OnNextAsync(Text);
        return 0;
    }

    private async Task<int> ReadSessionAsync(string key) => await cache.GetAsync(key) is null ? await WriteSessionAsync(key) : 0;

    private async Task<int> WriteSessionAsync(string key)
    {
        await cache.SetAsync(key, Session, Sliding);
        return 0;
    }

    private async Task<int> RemindAsync(string key)
    {
        await client.GetGrain<IAlarm>(key).SetAsync();
        return 0;
    }
}
