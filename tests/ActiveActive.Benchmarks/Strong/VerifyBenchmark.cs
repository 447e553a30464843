using System.Diagnostics.Metrics;
using ActiveActive.Arbitration;
using ActiveActive.Benchmarks.Method;
using ActiveActive.Benchmarks.Replicated;
using ActiveActive.Drills.Verify;
using static System.FormattableString;

namespace ActiveActive.Benchmarks.Strong;

/// <summary>Time and memory of comparing the copies of strong state as it grows tenfold, and what the scrub takes of a machine.</summary>
internal static class VerifyBenchmark
{
    private const int StateBytes = 200;
    private const int Rounds = 3;

    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(10);

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        var (settings, most, written) = (new List<StrongStateOptions>(), options.Ids ?? 1_000_000, 0);
        await using var sites = await StrongSites.StartAsync(configure: strong =>
        {
            strong.ScrubStatesPerSecond = 0;
            settings.Add(strong);
        });
        await BenchmarkRedis.MakeDurableAsync(sites.Stores);
        foreach (var states in (int[])[most / 10, most])
        {
            progress($"writing {states} states");
            await Parallel.ForAsync(written, written = states, new ParallelOptions { MaxDegreeOfParallelism = 2_048 }, (key, _) =>
                new(sites.A.Grains.GetGrain<IStrongValueGrain>(key).WriteAndLeave(new(new byte[StateBytes]))));
            for (var round = 0; round < Rounds; round++) await VerifyAsync(sites, states);
        }

        await ScrubAsync(sites, settings, progress);
        return [];
    }

    private static async Task VerifyAsync(StrongSites sites, int states)
    {
        var (before, steps, peak, cpu) = (GC.GetTotalMemory(forceFullCollection: true), 0, 0L, CpuOf(sites));
        var verifier = new StrongVerifier(
            (group, after, _) => sites.A.Grains.GetGrain<IGroupCopiesGrain>(group).CompareAsync(after, repairs: false, keep: default),
            TimeProvider.System);
        var result = await verifier.RunAsync(Enumerable.Range(0, sites.A.Ownership.Groups), Slice, Weigh, default);
        if (result.HasFailed || result.Sites.Count != 2 || result.Compared[StrongKinds.States] != states)
            throw new InvalidOperationException($"{result.Compared[StrongKinds.States]} were compared, and {result.Differing} differ.");
        var each = (CpuOf(sites) - cpu).TotalMicroseconds / states;
        Console.WriteLine(Invariant(
            $"{states} states: {result.ElapsedSeconds:0.0} s, {each:0} µs of CPU each; heap {before >> 20} MB, then up to {peak >> 20}"));

        void Weigh(string _) => peak = ++steps % 16 == 0 ? Math.Max(peak, GC.GetTotalMemory(forceFullCollection: true)) : peak;
    }

    /// <summary>Its pace does not depend on the load, and its cost would vanish in the noise of one. So the sites are idle.</summary>
    private static async Task ScrubAsync(StrongSites sites, List<StrongStateOptions> settings, Action<string> progress)
    {
        var began = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "activeactive.strong.scrubbed") listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, _, _, _) => began.TrySetResult());
        listener.Start();
        await IdleAsync(sites, "without");
        progress("waiting for the scrub's next round");
        foreach (var strong in settings) strong.ScrubStatesPerSecond = new StrongStateOptions().ScrubStatesPerSecond;
        await began.Task;
        await IdleAsync(sites, "with");
    }

    private static async Task IdleAsync(StrongSites sites, string how)
    {
        for (var round = 0; round < Rounds; round++)
        {
            var cpu = CpuOf(sites);
            await Task.Delay(Slice);
            Console.WriteLine(Invariant($"idle {how} the scrub: {(CpuOf(sites) - cpu) / Slice:0.0 %} of one core"));
        }
    }

    private static TimeSpan CpuOf(StrongSites sites) =>
        sites.Processes.Aggregate(Environment.CpuUsage.TotalTime, (sum, store) => sum + store.TotalProcessorTime);
}
