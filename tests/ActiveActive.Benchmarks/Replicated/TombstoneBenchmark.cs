using System.Diagnostics;
using System.Globalization;
using ActiveActive.Benchmarks.Hosting;
using ActiveActive.Benchmarks.Method;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;
using Flags = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>Tombstones collected a second, against grains emptied a second by callers who do nothing else, in the same run.</summary>
internal static class TombstoneBenchmark
{
    private static readonly TimeSpan Age = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LongestDrain = TimeSpan.FromMinutes(2);

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        var length = TimeSpan.FromSeconds(options.Pairs < 10 ? 6 : 24);
        using var services = await ReplicatedServices.StartAsync();
        await BenchmarkRedis.MakeDurableAsync(services.StoreA, services.StoreB);
        await using var sites = await RepairSites.StartWithAsync(services, replication => replication.TombstoneAge = Age);
        await using var store = await ReplicatedStore.ConnectAsync(
            new()
            {
                ServiceId = Connect.ServiceId,
                Connection = { ConnectionString = services.StoreA.Connection, Needed = StoreDurability.None },
            },
            () => Guid.NewGuid().ToString("n"), TimeProvider.System, NullLogger.Instance);
        using var stop = new CancellationTokenSource();
        long keys = 0, removed = 0;
        var callers = Task.WhenAll(Enumerable.Range(0, options.Callers).Select(_ => Task.Run(async () =>
        {
            while (!stop.IsCancellationRequested)
            {
                await sites.A.GetGrain<IPassingGrain>(Interlocked.Increment(ref keys)).FillAndEmpty();
                Interlocked.Increment(ref removed);
            }
        })));

        progress($"emptying grains for {(length + (length / 3)).TotalSeconds:0} s");
        await Task.Delay(length / 3, TimeProvider.System);
        var (began, first, waiting) = (Stopwatch.GetTimestamp(), Volatile.Read(ref removed), await WaitingAsync());
        await Task.Delay(length, TimeProvider.System);
        var (removals, left) = (Volatile.Read(ref removed) - first, await WaitingAsync());
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        await stop.CancelAsync();
        await callers;
        var stopped = Stopwatch.GetTimestamp();
        while (await WaitingAsync() > 0)
        {
            if (Stopwatch.GetElapsedTime(stopped) > LongestDrain) throw new TimeoutException($"tombstones are left after {LongestDrain}");
            await Task.Delay(Age / 5, TimeProvider.System);
        }

        var collected = removals - (left - waiting);
        var text = string.Create(CultureInfo.InvariantCulture,
            $"tombstones: {removals / seconds:0} grains emptied and {collected / seconds:0} collected a second; {waiting} waited at the "
            + $"start and {left} at the end, which were gone {Stopwatch.GetElapsedTime(stopped).TotalSeconds:0.0} s later");
        Console.WriteLine(text);
        return [];

        async Task<long> WaitingAsync() => (await store.CountAsync(Enumerable.Range(0, ReplicatedKeys.Partitions))).Sum(c => c.Tombstones);
    }
}

/// <summary>A grain that leaves a tombstone.</summary>
[Alias("bench.IPassingGrain")]
public interface IPassingGrain : IGrainWithIntegerKey
{
    [Alias("FillAndEmpty")]
    Task FillAndEmpty();
}

[GrainType("bench.passing")]
internal sealed class PassingGrain([ReplicatedState("flags")] IReplicatedState<Flags> flags) : Grain, IPassingGrain
{
    public async Task FillAndEmpty()
    {
        await flags.ApplyAsync((set, m) => set.Add(m, "here"));
        await flags.ApplyAsync((set, m) => set.Remove(m, "here"));
        DeactivateOnIdle();
    }
}
