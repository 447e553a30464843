using ActiveActive.Benchmarks.Method;
using Orleans.EventSourcing;
using Orleans.Providers;

namespace ActiveActive.Benchmarks.Events;

/// <summary>Whether a journal slows down as it grows: one caller, who confirms each event.</summary>
internal static class JournalBenchmark
{
    private const double Mark = 1 / 1.2;

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        await using var sites = await HostedSites.StartAsync();
        var (young, old, turn) = (sites.Owned<IJournal>("young", 16), sites.Owned<IJournal>("old", 1)[0], 0);
        for (var i = 0; i < 100; i++) await old.RaiseAsync(1_000);
        // The old one makes a snapshot first.
        await Task.WhenAll(old.RaiseAsync(100), young[0].RaiseAsync(100));
        var run = new PairedRun(new SliceRunner(callers: 1, options.Slice, sites.Processes), options.Pairs, options.Seed);
        return
        [
            .. await run.RunAsync(
                new("young", young[0].LeaveAsync),
                [new("activation with 100 events after a snapshot of 100,000 / with 100", new("old", old.LeaveAsync), Mark, 1)], progress),
            .. await run.RunAsync(
                new("young", () => young[turn++ % young.Length].RaiseAsync(1), Prepare: Rejuvenate),
                [new("the 100,000th event / the 100th", new("old", () => old.RaiseAsync(1), Prepare: Rejuvenate), Mark, 1)], progress),
        ];

        void Rejuvenate() => Task.WaitAll(young.Select(one => one.RestartAsync(events: 70)));
    }
}

[Alias("bench.IJournal")]
public interface IJournal : IGrainWithStringKey
{
    [Alias("Raise")]
    Task RaiseAsync(int events);

    [Alias("Restart")]
    Task RestartAsync(int events);

    /// <summary>The next call activates it again.</summary>
    [Alias("Leave")]
    Task LeaveAsync();
}

[GrainType("bench.journal"), LogConsistencyProvider(ProviderName = "LogStorage")]
internal sealed class Journal : JournaledGrain<Counted, Sent>, IJournal
{
    public Task RaiseAsync(int events)
    {
        RaiseEvents(Enumerable.Repeat(new Sent(IsCounted: true, Sent.Hundred), events));
        return ConfirmEvents();
    }

    public async Task RestartAsync(int events)
    {
        await ClearLogAsync();
        await RaiseAsync(events);
    }

    public Task LeaveAsync()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    protected override void TransitionState(Counted state, Sent @event) => state.Count++;
}
