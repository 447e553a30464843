using System.Globalization;
using ActiveActive.Benchmarks.Method;
using Orleans.Concurrency;

namespace ActiveActive.Benchmarks.Replicated;

/// <summary>
/// B11: what the change of one field of a large state costs. Bytes shipped for it, against the same change of a small state; and processor
/// time of all processes, against a plain write of as many bytes.
/// </summary>
internal static class FieldChangeBenchmark
{
    private const int FieldBytes = 128;
    private const int SmallFields = 1024 / FieldBytes;
    private const int LargeFields = 100 * 1024 / FieldBytes;
    private const int Changes = 200;
    private const int Callers = 16;
    private const int Grains = 64;

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        await using var sites = await ReplicatedSites.StartAsync();
        var small = await ShippedAsync(sites, -1, SmallFields);
        var large = await ShippedAsync(sites, -2, LargeFields);
        progress(string.Create(
            CultureInfo.InvariantCulture, $"one field changed: {small:0} bytes shipped of a state of 1 KB, {large:0} of one of 100 KB"));

        var records = Enumerable.Range(0, Grains).Select(i => sites.Grains.GetGrain<IRecordGrain>(i)).ToArray();
        foreach (var record in records) await record.Fill(LargeFields, Value(0));
        var plain = Enumerable.Range(0, Grains).Select(i => sites.Grains.GetGrain<IPlainValueGrain>(i)).ToArray();
        var values = Enumerable.Range(0, 8).Select(i => new Immutable<byte[]>(Bytes(LargeFields * FieldBytes, i))).ToArray();
        var (next, nextPlain) = (-1L, -1L);
        var run = new PairedRun(new SliceRunner(Callers, options.Slice, sites.Others), options.Pairs, options.Seed);
        var compared = await run.RunAsync(
            new Variant("plain", WritePlain),
            [new Candidate("B11 one field of 100 KB / plain write of 100 KB", new Variant("replicated", ChangeField, sites.AppliedAsync),
                1.0, 2.0)], progress);

        var ratio = small / large;
        return
        [
            compared[0] with
            {
                Name = "B11 bytes shipped for one field of 1 KB / of 100 KB", Throughput = new Interval(ratio, ratio, ratio), Cpu = null,
                Control = new Interval(1, 1, 1), Bytes = large, BaselineBytes = small,
                Pass = 1 / 2.0, WorldClass = 1 / 1.1, Ratios = [ratio], ControlRatios = [1], CpuRatios = [],
            },
            compared[0],
            compared[0].OfCpu("B11 processor time of a plain write of 100 KB / of one field's change", 1 / 1.0, 1 / 0.5),
        ];

        Task WritePlain()
        {
            var i = Interlocked.Increment(ref nextPlain);
            return plain[i % Grains].Write(values[i % values.Length]);
        }

        Task ChangeField()
        {
            var i = Interlocked.Increment(ref next);
            return records[i % Grains].Change(i % LargeFields, Value(i));
        }
    }

    /// <summary>
    /// Bytes of an event that carries the change of one field, one change after the other, so that no two travel together.
    /// </summary>
    private static async Task<double> ShippedAsync(ReplicatedSites sites, long key, int fields)
    {
        var record = sites.Grains.GetGrain<IRecordGrain>(key);
        await record.Fill(fields, Value(0));
        await sites.AppliedAsync();
        var before = Total(sites);
        for (var i = 0; i < Changes; i++)
        {
            await record.Change(i % fields, Value(i));
            while (sites.Relay.Owned.Any(relay => relay.Depth > 0)) await Task.Yield();
        }

        var after = Total(sites);
        return (double)(after.Bytes - before.Bytes) / (after.Events - before.Events);
    }

    private static (long Events, long Bytes) Total(ReplicatedSites sites)
    {
        var shipped = sites.Shipped.Read();
        return (shipped.Sum(s => s.Events), shipped.Sum(s => s.Bytes));
    }

    private static Immutable<byte[]> Value(long seed) => new(Bytes(FieldBytes, seed));

    private static byte[] Bytes(int length, long seed)
    {
        var bytes = new byte[length];
        new Random((int)seed).NextBytes(bytes);
        return bytes;
    }
}
