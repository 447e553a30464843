using System.Diagnostics;
using ActiveActive.Benchmarks.Method;

namespace ActiveActive.Benchmarks.Application;

/// <summary>Runs one workload on one system, slice by slice.</summary>
internal sealed class SystemMeter(ApplicationSystem system, Workload workload, TimeSpan length)
{
    /// <summary>Stores move a write from the log to its cell within this time after its answer.</summary>
    private static readonly TimeSpan Deferred = TimeSpan.FromSeconds(3.2);

    private SiloAnswer[] _atBeginning = [];
    private long _requests;
    private long _hops;

    public string Name => system.Name;

    public double HopsPerRequest => (double)_hops / _requests;

    /// <summary>By how much the heaps have grown with each request. Only for new grains, once it has ended.</summary>
    public double BytesPerRequest { get; private set; }

    private TimeSpan Lead => system.HasSites && workload != Workload.Read && workload != Workload.CacheRead ? Deferred : TimeSpan.Zero;

    /// <summary>Works until the JIT has all but stopped. It optimizes in spurts, so one quiet second is no proof.</summary>
    public async Task WarmUpAsync()
    {
        for (var (slices, quiet) = (0, 0); quiet < 3 && slices < 30; slices++)
        {
            var before = system.Optimizing;
            await CallAsync(TimeSpan.FromSeconds(1));
            quiet = system.Optimizing - before < 0.1 ? quiet + 1 : 0;
        }
    }

    public async Task BeginAsync() => (_requests, _hops, _atBeginning) = (0, 0, await LookAsync());

    /// <summary>Callers work for a while before it counts, so that as much deferred work falls into the slice as out of it.</summary>
    public async Task<Slice> RunAsync()
    {
        for (var lead = Stopwatch.StartNew(); lead.Elapsed < Lead;) await CallAsync(Lead - lead.Elapsed);
        var (before, watch) = (system.Cpu, Stopwatch.StartNew());
        return new(await CallAsync(length), watch.Elapsed.TotalSeconds, [.. system.Cpu.Zip(before, (now, then) => now - then)], 0);
    }

    public async Task EndAsync()
    {
        var silos = (await LookAsync()).Zip(_atBeginning).ToArray();
        if (silos.Any(silo => silo.First.Changes != silo.Second.Changes))
            throw new InvalidOperationException($"{Name}: a group has lost its holder or a store: use a quieter machine.");
        BytesPerRequest = (double)silos.Sum(silo => silo.First.Heap - silo.Second.Heap) / _requests;
    }

    private async Task<long> CallAsync(TimeSpan time)
    {
        var heard = workload == Workload.Event ? (await system.AskAsync(new())).Sum(silo => silo.Heard) : (long?)null;
        var silos = await system.AskAsync(new(workload, time));
        var requests = silos.Sum(silo => silo.Requests);
        (_requests, _hops) = (_requests + requests, _hops + silos.Sum(silo => silo.Hops));
        if (heard is not null) await system.WaitAsync("every event to arrive", now => now.Sum(silo => silo.Heard) >= heard + requests);
        return requests;
    }

    private async Task<SiloAnswer[]> LookAsync()
    {
        if (workload != Workload.New) return await system.AskAsync(new());
        // The holders have the entries in memory until then.
        await Task.Delay(2 * Deferred);
        return await system.AskAsync(new(Collects: true));
    }
}
