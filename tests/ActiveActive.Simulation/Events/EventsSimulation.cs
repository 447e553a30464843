using System.Collections.Concurrent;
using ActiveActive.Simulation.Judging;
using ActiveActive.Simulation.Sites;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace ActiveActive.Simulation.Events;

/// <summary>
/// Publishers, subscribers and journals in in-process sites under a seeded schedule. Checks S16 to S19 at the end. Every fourth seed
/// has only planned handovers, during which no call may fail and no event may come twice.
/// </summary>
public sealed class EventsSimulation : IDisposable
{
    private const int Keys = 3;
    private const int Groups = 4;
    private const int Publishers = 6;

    private static readonly TimeSpan LastResort = TimeSpan.FromMinutes(3);

    private readonly ConcurrentDictionary<(int Key, bool IsPublished), ConcurrentDictionary<Numbered, CallOutcome>> _sent = [];
    private readonly ConcurrentQueue<Exception> _failures = [];
    private readonly SemaphoreSlim _calls = new(0);
    private readonly SemaphoreSlim _answers = new(0);
    private readonly TestSites _sites;
    private readonly int _seed;

    private EventsSimulation(TestSites sites, int seed) => (_sites, _seed) = (sites, seed);

    /// <summary>The site through which the recorders are subscribed and read.</summary>
    private TestSite Judge => _sites.All[^1];

    /// <inheritdoc cref="SitesSimulation.RunAsync(int, string[], Action{string}, CancellationToken)"/>
    public static async Task<SitesResult> RunAsync(
        int seed, string[] ids, Action<string>? trace = null, CancellationToken cancellationToken = default)
    {
        using var log = trace is null ? null : new SiloLog();
        var options = new TwoSitesOptions { Seed = seed, Log = log };
        (options.Settings["Strong:Groups"], options.Settings["Sharing:Default"]) = ($"{Groups}", "Strong");
        options.Settings["Strong:ParkEventsAfter"] = "01:00:00";
        // On a busy machine, too, a planned run has no fault.
        foreach (var key in IsPlanned(seed) ? ["Strong:LeaseDuration", "Strong:TransactionTimeout", "Silo:ShutdownTimeout"] : (string[])[])
            options.Settings[key] = "00:03:00";
        if (IsPlanned(seed)) options.Settings["Strong:PeerSilence"] = options.Settings["Strong:DeactivationTimeout"] = "00:01:00";
        await using var sites = await TestSites.StartAsync(ids, silo => Configure(silo.OnlyWarn()), options, cancellationToken);
        using var simulation = new EventsSimulation(sites, seed);
        return await simulation.RunAsync(trace, cancellationToken);
    }

    public void Dispose()
    {
        _calls.Dispose();
        _answers.Dispose();
    }

    private static bool IsPlanned(int seed) => seed % 4 == 0;

    /// <summary>Events are trimmed as early as may be. Schedules skip minutes, after which Orleans would give up on a subscriber.</summary>
    private static void Configure(ISiloBuilder silo) => silo.AddLogStorageBasedLogConsistencyProvider().AddMemoryGrainStorage("PubSubStore")
        .AddMemoryStreams(Recorder.Streams, streams =>
        {
            streams.Configure<StreamCacheEvictionOptions>(b => b.Configure(o => o.DataMinTimeInCache = TimeSpan.Zero));
            streams.ConfigurePullingAgent(b => b.Configure(o => o.MaxEventDeliveryTime = TimeSpan.FromHours(1)));
        });

    private static IRecorder RecorderOf(IGrainFactory grains, string kind, int key) =>
        grains.GetGrain<IRecorder>(GrainId.Create($"sim.events.{kind}", $"{key}"));

    private async Task<SitesResult> RunAsync(Action<string>? trace, CancellationToken cancellationToken)
    {
        for (var key = 0; key < Keys; key++) await RecorderOf(Judge.Grains, "explicit", key).SubscribeAsync();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] publishers = [.. Enumerable.Range(0, Publishers).Select(one => Task.Run(() => SendAsync(one, ending.Token), ending.Token))];
        // Each run with faults loses a site, and goes on until the other has taken over.
        SitesStep[] loss = [new(SitesFault.Kill, 0, 1, 0, 12), .. Enumerable.Repeat(new SitesStep(SitesFault.Skip, 1, 0, 0.04, 12), 5)];
        // One of each kind: a second store could be lost before the first loss is noticed.
        var further = SitesSchedule.Of(_seed, _sites.All.Count).DistinctBy(step => step.Fault).Take(5);
        foreach (var step in (SitesStep[])[new(SitesFault.Heal, 1, 0, 0, 120), .. loss, .. further])
        {
            trace?.Invoke($"{step}");
            _calls.Release(step.Calls + Publishers);
            for (var i = 0; i < Publishers; i++) await _answers.WaitAsync(cancellationToken);
            await (IsPlanned(_seed) ? MoveAsync((int)(step.Amount * Groups)) : BreakAsync(step, cancellationToken));
            for (var i = 0; i < step.Calls; i++)
                while (!await _answers.WaitAsync(IsPlanned(_seed) ? LastResort : TimeSpan.FromSeconds(0.1), cancellationToken))
                    _sites.Advance(TimeSpan.FromSeconds(0.5));
        }

        await ending.CancelAsync();
        await Task.WhenAll(publishers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _sites.RejoinAsync(cancellationToken);
        return new(_seed, _sent.Sum(one => one.Value.Count) - _failures.Count, _failures.Count, await FindViolationAsync());
    }

    private async Task BreakAsync(SitesStep step, CancellationToken cancellationToken)
    {
        await (step.Fault == SitesFault.LoseStore ? _sites.RejoinAsync(cancellationToken) : _sites.ApplyAsync(step, cancellationToken));
        if (step.Fault == SitesFault.LoseStore) _sites.All[step.Site].LoseStore();
    }

    private Task MoveAsync(int group)
    {
        var near = _sites.Near();
        return _sites.MoveAsync(group, near[(Array.FindIndex(near, site => site.Serves(group)) + 1) % near.Length], LastResort);
    }

    private async Task SendAsync(int publisher, CancellationToken ending)
    {
        var random = new Random((_seed * Publishers) + publisher);
        for (var number = 0; ; number++, _answers.Release())
        {
            await _calls.WaitAsync(ending);
            var (key, way) = (random.Next(Keys), random.Next(4));
            var item = new Padded(new(publisher, number), new('.', random.Next(3000)));
            var outcomes = _sent.GetOrAdd((key, IsPublished: way > 1), _ => []);
            try
            {
                var site = _sites.All.Running(from: random.Next(_sites.All.Count)) ?? Judge;
                await (way switch
                {
                    < 2 => RecorderOf(site.Grains, "called", key).SendAsync(item, RecorderOf(site.Grains, "addressed", key)),
                    // A subscriber of the same stream, so that it and the stream wait for each other in a handover.
                    2 => RecorderOf(site.Grains, "implicit", key).PublishAsync(item),
                    _ => site.Services.GetRequiredService<IClusterClient>().GetStreamProvider(Recorder.Streams)
                        .GetStream<Padded>(StreamId.Create(Recorder.Streams, $"{key}")).OnNextAsync(item),
                }).WaitAsync(IsPlanned(_seed) ? LastResort : TimeSpan.FromSeconds(10), Judge.Clock, CancellationToken.None);
                outcomes[item.Event] = CallOutcome.Applied;
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                outcomes[item.Event] = (error as ActiveActiveException)?.Outcome ?? CallOutcome.Unknown;
                _failures.Enqueue(error);
            }
        }
    }

    private async Task<string?> FindViolationAsync()
    {
        if (IsPlanned(_seed) && _failures.TryPeek(out var failure)) return $"S12: a planned handover failed a call: {failure}";
        foreach (var ((key, isPublished), sent) in _sent)
            foreach (var kind in isPublished ? ["implicit", "explicit"] : (string[])["called", "addressed"])
            {
                // Nobody calls the streams: they have to deliver by themselves.
                var (anomaly, waited) = (default(string), 0);
                while ((anomaly = await CheckAsync(kind, key, sent, mayRepeat: isPublished && !IsPlanned(_seed))) is not null
                    && anomaly.StartsWith("lost", StringComparison.Ordinal) && waited++ < 600)
                    await _sites.PassAsync(TimeSpan.FromSeconds(1));
                if (anomaly is not null) return $"{(isPublished ? "S17" : "S16, S18, S19")}: {kind} recorder {key}: {anomaly}";
            }

        return null;
    }

    private async Task<string?> CheckAsync(string kind, int key, IReadOnlyDictionary<Numbered, CallOutcome> sent, bool mayRepeat)
    {
        try
        {
            var (log, state) = await RecorderOf(Judge.Grains, kind, key).ReadAsync();
            if (!log.SequenceEqual(state)) return "its state is not that of its events";
            var committed = kind == "addressed" ? (await RecorderOf(Judge.Grains, "called", key).ReadAsync()).Log : log;
            return EventChecker.FindAnomaly(sent, log, mayRepeat)
                ?? (log.SequenceEqual(committed) ? null : "lost or invented: its events are not those of its publisher");
        }
        catch (Exception error) when (error is ActiveActiveException or OrleansException or TimeoutException)
        {
            return $"lost, or not served: {error.Message}";
        }
    }
}
