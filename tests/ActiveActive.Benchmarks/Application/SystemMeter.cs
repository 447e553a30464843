using System.Diagnostics;
using ActiveActive.Benchmarks.Method;

namespace ActiveActive.Benchmarks.Application;

/// <summary>Runs one workload on one system, slice by slice.</summary>
internal sealed class SystemMeter(ApplicationSystem system, Workload workload, TimeSpan length)
{
    /// <summary>Stores move a write from the log to its cell within this time after its answer.</summary>
    private static readonly TimeSpan Deferred = TimeSpan.FromSeconds(3.5);

    private double[] _idlePerSecond = [];
    private SiloAnswer[] _atBeginning = [];
    private Task _accounted = Task.CompletedTask;
    private long _requests;
    private long _hops;

    public string Name => system.Name;

    public double HopsPerRequest => (double)_hops / _requests;

    /// <summary>By how much the heaps have grown with each request. Only for new grains, once it has ended.</summary>
    public double BytesPerRequest { get; private set; }

    private bool Defers => system.HasSites && workload != Workload.Read;

    /// <summary>Works until the JIT has all but stopped. It optimizes in spurts, so one quiet slice is no proof.</summary>
    public async Task WarmUpAsync()
    {
        for (var (slices, quiet) = (0, 0); quiet < 3 && slices < 30; slices++)
        {
            var before = system.Optimizing;
            await CallAsync();
            quiet = system.Optimizing - before < length.TotalSeconds / 10 ? quiet + 1 : 0;
        }
    }

    /// <summary>Measures it at rest. All systems do so at once.</summary>
    public async Task BeginAsync()
    {
        if (Defers)
        {
            await Task.Delay(Deferred);
            // The quietest second, so that nothing is taken off but idling.
            var seconds = new List<double[]>();
            for (var before = system.Cpu; seconds.Count < 3; before = system.Cpu)
            {
                await Task.Delay(TimeSpan.FromSeconds(1));
                seconds.Add(CpuSince(before));
            }

            _idlePerSecond = seconds.MinBy(second => second.Sum())!;
        }

        (_requests, _hops, _atBeginning) = (0, 0, await system.AskAsync(new(Collects: workload == Workload.New)));
    }

    /// <summary>Completes when the callers have ended, and another system may have its turn.</summary>
    /// <returns>The slice, once what it has left for later is done and counted.</returns>
    public async Task<Task<Slice>> RunAsync()
    {
        await _accounted;
        var (before, began) = (system.Cpu, Stopwatch.GetTimestamp());
        var slice = AccountAsync(await CallAsync(), Stopwatch.GetElapsedTime(began), before);
        _accounted = slice;
        return slice;
    }

    public async Task EndAsync()
    {
        await _accounted;
        var silos = (await system.AskAsync(new(Collects: workload == Workload.New))).Zip(_atBeginning).ToArray();
        if (silos.Any(silo => silo.First.Changes != silo.Second.Changes))
            throw new InvalidOperationException($"{Name}: a group has lost its holder or a store: use a quieter machine.");
        BytesPerRequest = (double)silos.Sum(silo => silo.First.Heap - silo.Second.Heap) / _requests;
    }

    private async Task<long> CallAsync()
    {
        var heard = workload == Workload.Event ? (await system.AskAsync(new())).Sum(silo => silo.Heard) : (long?)null;
        var silos = await system.AskAsync(new(workload, length));
        var requests = silos.Sum(silo => silo.Requests);
        (_requests, _hops) = (_requests + requests, _hops + silos.Sum(silo => silo.Hops));
        if (heard is not null) await system.WaitAsync("every event to arrive", now => now.Sum(silo => silo.Heard) >= heard + requests);
        return requests;
    }

    private async Task<Slice> AccountAsync(long requests, TimeSpan time, double[] before)
    {
        if (!Defers) return new(requests, time.TotalSeconds, CpuSince(before), 0);
        await Task.Delay(Deferred);
        var cpu = CpuSince(before).Zip(_idlePerSecond, (used, idle) => used - (idle * Deferred.TotalSeconds));
        return new(requests, time.TotalSeconds, [.. cpu], 0);
    }

    private double[] CpuSince(double[] before) => [.. system.Cpu.Zip(before, (now, then) => now - then)];
}
