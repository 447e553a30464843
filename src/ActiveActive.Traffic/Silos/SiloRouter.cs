using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.CodeGeneration;
using Orleans.Metadata;

namespace ActiveActive.Traffic;

/// <summary>
/// Sends the calls of one cluster's client straight to the silo that has their grain, which saves a message between silos each way.
/// Connections, retries and failures remain the client's, and a wrong guess is forwarded like any call.
/// </summary>
/// <remarks>A filter, because it must see all calls that share a bucket, also those that are not routed between sites.</remarks>
internal sealed partial class SiloRouter(SiteId site, MultiClusterClientOptions options, TimeProvider time, ILogger logger)
    : IOutgoingGrainCallFilter
{
    private readonly ConcurrentDictionary<GrainType, (PlacedBy, AffinityRule)> _placements = new();
    private readonly long _callLifetime = (long)(options.AttemptTimeout.TotalSeconds * time.TimestampFrequency);
    private volatile SiloConnections _silos = SiloConnections.None;
    private volatile SenderBuckets? _buckets;
    private volatile bool _isUsed;
    private GrainPropertiesResolver? _types;

    /// <summary>The client has started, and the application cannot call through it yet.</summary>
    public void Attach(IServiceProvider client)
    {
        _types = client.GetRequiredService<GrainPropertiesResolver>();
        _buckets = new(ClientInternals.ConnectionsOf(client));
    }

    public Task Invoke(IOutgoingGrainCallContext context) => _buckets is { } buckets ? SendAsync(context, buckets) : context.Invoke();

    /// <summary>Keeps asking the silos what they have, while there are calls that gain by it.</summary>
    public Task RunAsync(ConnectedCluster cluster, CancellationToken stop) => _buckets is { } buckets
        ? new Periodic(options.GatewayRefreshPeriod, time).RunAsync(token => RefreshAsync(cluster, buckets, token), stop)
        : Task.CompletedTask;

    private async Task RefreshAsync(ConnectedCluster cluster, SenderBuckets buckets, CancellationToken stop)
    {
        var connected = cluster.Gateways.Connected;
        if (!Interlocked.Exchange(ref _isUsed, false) || connected == 0)
        {
            _silos = SiloConnections.None;
            return;
        }

        // One more than there are connections, so that the client connects to a silo that has joined.
        var asked = Enumerable.Range(0, connected + 1).Select(key => AskNextAsync(cluster.Client, buckets, key, stop));
        _silos = new(await Task.WhenAll(asked).ConfigureAwait(false));
    }

    private async Task SendAsync(IOutgoingGrainCallContext context, SenderBuckets buckets)
    {
        var (grain, now) = (context.TargetId, time.GetTimestamp());
        var (bucket, (placement, affinity)) = (buckets.IndexOf(grain), PlacementOf(grain.Type));
        var isOneWay = context.Request is IRequest request && (request.Options & InvokeMethodOptions.OneWay) != 0;
        if (placement != PlacedBy.Orleans && !_isUsed) _isUsed = true;
        buckets.Enter(bucket, _silos.To(grain, placement, affinity), now);
        try
        {
            await context.Invoke().ConfigureAwait(false);
        }
        finally
        {
            buckets.Exit(bucket, isOneWay ? now + _callLifetime : 0);
        }
    }

    private (PlacedBy, AffinityRule) PlacementOf(GrainType type) =>
        _placements.TryGetValue(type, out var known) ? known
        : _types!.TryGetGrainProperties(type, out var properties)
            ? _placements[type] = (SiloConnections.PlacementOf(properties), AffinityRule.Of(properties))
            : (PlacedBy.Orleans, AffinityRule.None);

    private async Task<(object? Connection, SiloShare Share)> AskNextAsync(
        IClusterClient client, SenderBuckets buckets, int key, CancellationToken stop)
    {
        int? bucket = null;
        try
        {
            var silo = client.GetGrain<ISiloShareGrain>(key);
            bucket = buckets.IndexOf(silo.GetGrainId());
            buckets.Enter(bucket.Value, SenderBuckets.Next, time.GetTimestamp());
            var share = await silo.GetAsync().WaitAsync(options.Health.ProbeTimeout, time, stop).ConfigureAwait(false);
            return (buckets.ConnectionOf(bucket.Value), share);
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            // It is silent, or of an earlier release.
            LogShareUnknown(logger, site, error.Message);
            return (null, new([], []));
        }
        finally
        {
            if (bucket is { } entered) buckets.Exit(entered);
        }
    }

    [LoggerMessage(EventId = 7, Level = LogLevel.Debug, Message = "a silo of site {Site} did not say which grains it has: {Reason}")]
    private static partial void LogShareUnknown(ILogger logger, SiteId site, string reason);
}
