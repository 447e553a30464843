using System.Diagnostics;
using ActiveActive.Benchmarks.Method;
using Orleans.Streams;

namespace ActiveActive.Benchmarks.Events;

/// <summary>What an event adds to a strong write, its delivery included. Each caller has a subscriber, so few share a call.</summary>
internal sealed class OutboxBenchmark(HostedSites sites, BenchmarkOptions options, Action<string> progress)
{
    private const double Mark = 1 / 1.5;

    /// <summary>So many that each rests for seconds between its writes.</summary>
    private const int QuietGrains = 30_000;

    private const int Samples = 1_000;

    private readonly IReceiver[] _near = sites.Owned<IReceiver>("near", options.Callers);
    private readonly IReceiver[] _far = sites.Owned<IReceiver>("far", options.Callers, inA: false);
    private readonly SliceRunner _runner = new(options.Callers, options.Slice, sites.Processes);
    private long _turn;

    public static async Task<IReadOnlyList<Comparison>> RunAsync(BenchmarkOptions options, Action<string> progress)
    {
        await using var sites = await HostedSites.StartAsync();
        var benchmark = new OutboxBenchmark(sites, options, progress);
        var busy = await benchmark.BusyAsync();
        await benchmark.TimeAsync("the same site", benchmark._near[0]);
        await benchmark.TimeAsync("the other site", benchmark._far[0]);
        return [.. busy, .. await benchmark.QuietAsync()];
    }

    private Task<IReadOnlyList<Comparison>> BusyAsync()
    {
        var senders = sites.Owned<ISender>("busy", 4 * options.Callers);
        var provider = sites.Grains.GetStreamProvider(HostedSites.Streams);
        var streams = Array.ConvertAll(_near, to => provider.GetStream<Sent>(HostedSites.Streams, to.GetPrimaryKeyString()));
        return new PairedRun(_runner, options.Pairs, options.Seed).RunAsync(
            Writes(senders, receivers: null),
            [
                new("with an event for the same site", Writes(senders, _near), Mark, 1),
                new("with an event for the other site", Writes(senders, _far), Mark, 1),
                new("with an event, and the subscriber's write", Writes(senders, _near, isCounted: true), Mark / 2, 0.5),
                new("an event of a shared memory stream instead", new("stream", PublishAsync, sites.Deliveries.DrainAsync), Mark / 2, 1),
            ],
            progress);

        Task PublishAsync()
        {
            sites.Deliveries.OnSent();
            return streams[Interlocked.Increment(ref _turn) % streams.Length].OnNextAsync(new(false, Sent.Hundred));
        }
    }

    /// <summary>
    /// Each grain writes rarely, so its event is removed by a write of its own. Each slice waits for that, and for its trim.
    /// </summary>
    private async Task<IReadOnlyList<Comparison>> QuietAsync()
    {
        var senders = sites.Owned<ISender>("quiet", QuietGrains);
        foreach (var some in senders.Chunk(options.Callers)) await Task.WhenAll(some.Select(one => one.WriteAsync(null, false)));
        var runner = new SliceRunner(options.Callers, 5 * options.Slice, sites.Processes);
        var run = await new PairedRun(runner, Math.Max(2, options.Pairs / 5), options.Seed) { WarmUp = runner.Length }.RunAsync(
            Tidied(Writes(senders, receivers: null)), [new("", Tidied(Writes(senders, _near)), Mark, 1)], progress);
        return [run[0].OfCpu("with the only event of its grain, by processor time", Mark, 1)];

        static Variant Tidied(Variant writes) => writes with { Drain = () => Task.Delay(TimeSpan.FromSeconds(5)) };
    }

    private Variant Writes(ISender[] senders, IReceiver[]? receivers, bool isCounted = false) => new(
        "writes",
        () =>
        {
            var turn = Interlocked.Increment(ref _turn);
            if (receivers is not null) sites.Deliveries.OnSent();
            return senders[turn % senders.Length].WriteAsync(receivers?[turn % receivers.Length], isCounted);
        },
        sites.Deliveries.DrainAsync);

    private async Task TimeAsync(string where, IReceiver receiver)
    {
        var (sender, writes, delays) = (sites.Owned<ISender>("timed", 1)[0], new double[Samples], new double[Samples]);
        for (var i = 0; i < Samples; i++)
        {
            sites.Deliveries.OnSent();
            var (began, committed) = (Stopwatch.GetTimestamp(), await sender.WriteAsync(receiver, isCounted: false));
            await sites.Deliveries.DrainAsync();
            writes[i] = Stopwatch.GetElapsedTime(began, committed).TotalMilliseconds;
            delays[i] = Stopwatch.GetElapsedTime(committed, sites.Deliveries.ArrivedAt).TotalMilliseconds;
        }

        progress($"from commit to a subscriber in {where}: {Show(delays)}; the write itself: {Show(writes)}");

        static string Show(double[] times) => FormattableString.Invariant(
            $"p50 {times.Order().ElementAt(Samples / 2):0.00} ms, p99 {times.Order().ElementAt(Samples * 99 / 100):0.00} ms");
    }
}
