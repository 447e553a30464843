using System.Diagnostics;
using System.Globalization;
using ActiveActive.Benchmarks.Method;
using ActiveActive.Replication;
using Orleans.Concurrency;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>
/// Bytes that the change of one field sends to the hub, sends to the store, and adds to the store's append-only file: for a replicated
/// state of 1 MB over one of 1 KB. The store counts the last two itself.
/// </summary>
internal static class SmallChangeBenchmark
{
    private const int FieldBytes = 128;
    private const int Fields = 8;
    private const int FillerBytes = 16 << 10;

    /// <summary>A little more than it takes for the large state to be written whole once.</summary>
    private const int Changes = 2_400;

    public static async Task<IReadOnlyList<Comparison>> RunAsync(Action<string> progress)
    {
        using var services = await ReplicatedServices.StartAsync();
        await using var sites = await RepairSites.StartAsync(services, compare => compare.Period = TimeSpan.FromDays(1));
        await ComparedAsync(sites);
        await BenchmarkRedis.MakeDurableAsync(services.StoreA, services.StoreB);
        await services.StoreA.SetAsync("auto-aof-rewrite-percentage", "0");
        var small = await MeasureAsync(sites.Silos[0], services, 1 << 10, progress);
        var large = await MeasureAsync(sites.Silos[0], services, 1 << 20, progress);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"1 MB / 1 KB: to the hub {large[0] / small[0]:0.00}, to the store {large[1] / small[1]:0.00}, "
            + $"logged {large[2] / small[2]:0.00}"));
        return [];
    }

    private static async Task<double[]> MeasureAsync(
        IServiceProvider home, ReplicatedServices services, int bytes, Action<string> progress)
    {
        var record = home.GetRequiredService<IGrainFactory>().GetGrain<IRecordGrain>(bytes);
        await record.Fill(Fields, Value(0, FieldBytes));
        for (var filler = 1; filler <= bytes / FillerBytes; filler++)
        {
            await record.Change(filler % 2 == 0 ? Fields + filler : -filler, Value(filler, FillerBytes));
            await ShippedAsync(home);
        }

        var before = await CountAsync(home, services);
        for (var i = 0; i < Changes; i++)
        {
            await record.Change(i % Fields, Value(1 + i, FieldBytes));
            // One by one, so that no two travel together.
            await ShippedAsync(home);
        }

        double[] each = [.. (await CountAsync(home, services)).Zip(before, (after, earlier) => (double)(after - earlier) / Changes)];
        progress(string.Create(CultureInfo.InvariantCulture,
            $"a change of {FieldBytes} of {bytes} bytes: {each[0]:0} to the hub, {each[1]:0} to the store, {each[2]:0} logged"));
        return each;
    }

    /// <summary>New stores are compared once, which must not be counted.</summary>
    private static async Task ComparedAsync(RepairSites sites)
    {
        var began = Stopwatch.GetTimestamp();
        foreach (var (store, peer) in sites.Silos.Select(
            silo => (silo.GetRequiredService<StoreConnection>().Store, silo.GetRequiredService<ReplicationPeers>().All.Single())))
            for (var partition = 0; partition < ReplicatedKeys.Partitions; partition++)
                while (!(await store.Inbox.ReadAsync(partition, peer)).IsWhole)
                    await PauseAsync(20, began, $"the sites to compare partition {partition}");
    }

    private static async Task ShippedAsync(IServiceProvider home)
    {
        var began = Stopwatch.GetTimestamp();
        while (home.GetRequiredService<RelayAgent>().Owned.Any(relay => relay.Depth > 0))
            await PauseAsync(1, began, "the outbox to be sent");
    }

    private static Task PauseAsync(int milliseconds, long began, string what) => Stopwatch.GetElapsedTime(began) < TimeSpan.FromMinutes(2)
        ? Task.Delay(milliseconds) : throw new TimeoutException($"waited 2 min for {what}");

    private static async Task<long[]> CountAsync(IServiceProvider home, ReplicatedServices services) =>
    [
        home.GetRequiredService<ShippedTotals>().Read().Sum(type => type.Bytes),
        await services.StoreA.ReadAsync("total_net_input_bytes"),
        await services.StoreA.ReadAsync("aof_current_size"),
    ];

    private static Immutable<byte[]> Value(int seed, int length)
    {
        var bytes = new byte[length];
        new Random(seed).NextBytes(bytes);
        return new(bytes);
    }
}
