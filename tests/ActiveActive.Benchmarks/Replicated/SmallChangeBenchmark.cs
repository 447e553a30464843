using System.Globalization;
using ActiveActive.Benchmarks.Method;
using Orleans.Concurrency;
using StackExchange.Redis;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>
/// Bytes that the change of one field sends to the hub, sends to the store, and adds to the store's append-only file: for a replicated
/// state of 1 KB over one of 1 MB. The store counts the last two itself.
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
        await using var sites = await ReplicatedSites.StartAsync();
        await using var store = await ConnectionMultiplexer.ConnectAsync($"{sites.Services.StoreA.Connection},allowAdmin=true");
        sites.Quota.Lift();
        var server = store.GetServers()[0];
        await server.ConfigSetAsync("auto-aof-rewrite-percentage", "0");
        var small = await MeasureAsync(sites, server, 1 << 10, progress);
        var large = await MeasureAsync(sites, server, 1 << 20, progress);
        string[] names = ["sent to the hub", "sent to the store", "logged by the store"];
        return [.. names.Select(
            (name, i) => OneRatio.Of($"bytes {name} for one field of 1 KB / of 1 MB", small[i] / large[i], 1 / 2.0, 1))];
    }

    private static async Task<double[]> MeasureAsync(ReplicatedSites sites, IServer server, int bytes, Action<string> progress)
    {
        var record = sites.Grains.GetGrain<IRecordGrain>(bytes);
        await record.Fill(Fields, Value(0, FieldBytes));
        // In steps that the hub takes: these sites have no site link.
        for (var filler = 1; filler <= bytes / FillerBytes; filler++)
        {
            await record.Change(filler % 2 == 0 ? Fields + filler : -filler, Value(filler, FillerBytes));
            await ShippedAsync(sites);
        }

        var before = await CountAsync(sites, server);
        for (var i = 0; i < Changes; i++)
        {
            await record.Change(i % Fields, Value(1 + i, FieldBytes));
            // One by one, so that no two travel together.
            await ShippedAsync(sites);
        }

        double[] each = [.. (await CountAsync(sites, server)).Zip(before, (after, earlier) => (double)(after - earlier) / Changes)];
        progress(string.Create(CultureInfo.InvariantCulture,
            $"a change of {FieldBytes} of {bytes} bytes: {each[0]:0} to the hub, {each[1]:0} to the store, {each[2]:0} logged"));
        return each;
    }

    private static async Task ShippedAsync(ReplicatedSites sites)
    {
        while (sites.Runtime.Relay.Owned.Any(relay => relay.Depth > 0)) await Task.Delay(1);
    }

    private static async Task<long[]> CountAsync(ReplicatedSites sites, IServer server)
    {
        var info = (await server.InfoAsync()).SelectMany(section => section).ToLookup(line => line.Key, line => line.Value);
        return [sites.Runtime.Shipped.Read().Sum(type => type.Bytes), Number("total_net_input_bytes"), Number("aof_current_size")];

        long Number(string name) => long.Parse(info[name].Single(), CultureInfo.InvariantCulture);
    }

    private static Immutable<byte[]> Value(int seed, int length)
    {
        var bytes = new byte[length];
        new Random(seed).NextBytes(bytes);
        return new(bytes);
    }
}
