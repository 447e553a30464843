using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace ActiveActive.Traffic;

/// <summary>Polls a connected cluster for what routing needs: whether it responds, whether its store accepts writes, its load.</summary>
internal sealed partial class ClusterProbes(
    SiteId site, int index, IClusterClient client, MultiClusterClientOptions options, TrafficState state, Silence silence,
    OpenConnections connections, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan LoadPeriod = TimeSpan.FromSeconds(5);

    /// <summary>Grains are spread over the gateways, so consecutive numbers probe different ones.</summary>
    private const int Targets = 32;

    /// <summary>Polls until it is stopped.</summary>
    public Task RunAsync(CancellationToken stop) => Task.WhenAll(
        ProbeAsync(stop), AskStoresAsync(stop), new Periodic(LoadPeriod, time).RunAsync(AskLoadAsync, stop));

    /// <summary>
    /// Probes at a fixed rate without waiting for the previous probe: a silent site is detected after one timeout plus a period per further
    /// failure needed, not a timeout per failure.
    /// </summary>
    private async Task ProbeAsync(CancellationToken stop)
    {
        var health = options.Health;
        var underWay = new Task[(int)Math.Ceiling(health.ProbeTimeout / health.ProbePeriod) + 1];
        Array.Fill(underWay, Task.CompletedTask);
        using var timer = new PeriodicTimer(health.ProbePeriod, time);
        try
        {
            for (var number = 0L; ; number++)
            {
                var slot = number % underWay.Length;
                await underWay[slot].ConfigureAwait(false);
                underWay[slot] = ProbeOnceAsync(number, stop);
                await timer.WaitForNextTickAsync(stop).ConfigureAwait(false);
            }
        }
        finally
        {
            await Task.WhenAll(underWay).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Probes the cluster's silos in turn with a no-op that takes the path of a real call: to a stateless grain local to each silo, whose
    /// enumeration extension answers for an unknown enumeration without membership, directory or store. So a probe fails exactly when a
    /// call could not get through.
    /// </summary>
    private async Task ProbeOnceAsync(long number, CancellationToken stop)
    {
        var sentAt = silence.Ask();
        try
        {
            await AskAsync(number).WaitAsync(options.Health.ProbeTimeout, time, stop).ConfigureAwait(false);
            state.Observe(index, machine => machine.ProbeSucceeded(number));
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            LogProbeFailed(logger, site, error.Message);
            state.Observe(index, machine => machine.ProbeFailed(number));
            // Not earlier: by now, calls in flight when the site fell silent have timed out, and will not be resent over another
            // connection.
            if (error is TimeoutException && silence.Until(sentAt) >= options.AttemptTimeout)
                connections.GiveUp(options.AttemptTimeout, sentAt);
        }
    }

    private async Task AskAsync(long number)
    {
        var target = client.GetGrain<IManagementGrain>(number % Targets).AsReference<IAsyncEnumerableGrainExtension>();
        // Not with the connection's token: Orleans would send the cancellation through a client that is being disposed, and throw.
        await target.DisposeAsync(Guid.Empty, CancellationToken.None).ConfigureAwait(false);
        // Here, not where the response is awaited: even a late response proves that the connections work.
        silence.Break();
    }

    /// <summary>
    /// Asks the silos in turn whether the site's store accepts writes, which probes do not test. An inconclusive result changes nothing.
    /// </summary>
    private Task AskStoresAsync(CancellationToken stop)
    {
        var number = 0L;
        var periodic = new Periodic(options.Health.ProbePeriod, time) { OnError = error => LogStoreUnknown(logger, site, error.Message) };
        return periodic.RunAsync(async _ =>
        {
            var store = await client.GetGrain<IStoreStandingGrain>(number++ % Targets).GetAsync()
                .WaitAsync(options.Health.ProbeTimeout, time, stop).ConfigureAwait(false);
            state.StoreTold(index, store.Trouble is null ? null
                : new UnwellStore(store.Trouble, store.Remedy ?? "", time.GetUtcNow() - store.Lasting) { IsReturning = store.IsReturning });
        }, stop);
    }

    /// <summary>Asks how busy the site's machines are. An inconclusive result changes nothing.</summary>
    private async Task AskLoadAsync(CancellationToken stop)
    {
        double? busy = null;
        try
        {
            busy = await ClusterLoad.AskAsync(client).WaitAsync(options.AttemptTimeout, time, stop).ConfigureAwait(false);
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            LogLoadUnknown(logger, site, error.Message);
        }

        state.Loaded(index, busy);
    }

    [LoggerMessage(EventId = 3, Level = LogLevel.Debug, Message = "a probe of site {Site} failed: {Reason}")]
    private static partial void LogProbeFailed(ILogger logger, SiteId site, string reason);

    [LoggerMessage(EventId = 5, Level = LogLevel.Debug, Message = "the load of site {Site} is unknown: {Reason}")]
    private static partial void LogLoadUnknown(ILogger logger, SiteId site, string reason);

    [LoggerMessage(EventId = 6, Level = LogLevel.Debug, Message = "the status of site {Site}'s store is unknown: {Reason}")]
    private static partial void LogStoreUnknown(ILogger logger, SiteId site, string reason);
}

/// <summary>How busy a cluster's machines are, according to its silos' Orleans statistics.</summary>
internal static class ClusterLoad
{
    /// <summary>The silos' CPU usage, 0 to 1; null if none reports it.</summary>
    public static async Task<double?> AskAsync(IClusterClient client)
    {
        var management = client.GetGrain<IManagementGrain>(0);
        SiloAddress[] silos = [.. (await management.GetHosts(onlyActive: true).ConfigureAwait(false)).Keys];
        if (silos.Length == 0) return null;
        var told = await management.GetRuntimeStatistics(silos).ConfigureAwait(false);
        return Of(silos.Zip(told, (silo, figures) =>
            (silo.Endpoint.Address.ToString(), (double)figures.EnvironmentStatistics.FilteredCpuUsagePercentage, figures.IsOverloaded)));
    }

    /// <summary>Silos on one machine add up; machines weigh equally. A silo that sheds has no capacity left.</summary>
    public static double? Of(IEnumerable<(string Machine, double Percent, bool IsOverloaded)> silos)
    {
        double[] machines = [.. silos.GroupBy(s => s.Machine)
            .Select(m => m.Any(s => s.IsOverloaded) ? 1 : Math.Clamp(m.Sum(s => s.Percent) / 100, 0, 1))];
        return machines.Length == 0 ? null : machines.Average();
    }
}
