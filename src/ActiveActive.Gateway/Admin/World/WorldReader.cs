using System.Text.Json;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Traffic;
using ActiveActive.World;
using Orleans.Runtime;

namespace ActiveActive.Gateway.Admin.World;

/// <summary>Reads the world. All viewers share its sources' responses.</summary>
internal sealed class WorldReader(
    GatewaySettings settings, SupervisedWorld supervised, ClusterMembers members, GatewayReporter reporter, PolicyExchange exchange,
    TimeProvider time)
{
    private readonly SharedAnswer<WorldDocument> _world = new(time);

    /// <summary>The world.</summary>
    public Task<WorldDocument> ReadAsync(CancellationToken cancellationToken) => _world.GetAsync(AskAsync, cancellationToken);

    private async Task<WorldDocument> AskAsync()
    {
        var world = supervised.ReadAsync(CancellationToken.None);
        var asked = settings.Sites.All.ToDictionary(s => s.Value, s => members.OfAsync(s, CancellationToken.None));
        await Task.WhenAll([world, .. asked.Values]);

        var own = reporter.Report();
        var configured = WorldComposer.Configured(
            settings.Gateway.ServiceId, settings.Clusters.Select(c => (c.Key.Value, c.Value.ClusterId)), own, exchange.Peers,
            time.GetUtcNow());
        var listed = new Dictionary<string, IReadOnlyList<ClusterMember>?>(StringComparer.Ordinal);
        foreach (var (site, task) in asked) listed[site] = await task;
        return WorldComposer.Compose(
            configured, await world, listed, own.Sites.ToDictionary(s => s.Site, s => s.Health, StringComparer.Ordinal));
    }
}

/// <summary>What the clusters say of their silos.</summary>
internal sealed class ClusterMembers(IMultiClusterClient clusters, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    /// <summary>The newest incarnation of each silo in the membership of a site; null when the cluster does not answer in time.</summary>
    public async Task<IReadOnlyList<ClusterMember>?> OfAsync(SiteId site, CancellationToken cancellationToken)
    {
        try
        {
            var management = clusters.GetCluster(site).GetGrain<IManagementGrain>(0);
            var entries = await management.GetDetailedHosts(onlyActive: false, cancellationToken)
                .WaitAsync(Patience, time, cancellationToken);
            return
            [
                .. entries.GroupBy(e => e.SiloName, StringComparer.Ordinal)
                    .Select(g => g.MaxBy(e => e.SiloAddress.Generation)!)
                    .OrderBy(e => e.SiloName, StringComparer.Ordinal)
                    .Select(e => new ClusterMember(e.SiloName, e.SiloAddress.Endpoint.ToString(), e.Status)),
            ];
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // An unreachable cluster is exactly what operators look for here; it must not fail the page.
            return null;
        }
    }
}

/// <summary>One silo as its cluster sees it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Endpoint">Its address for other silos.</param>
/// <param name="Status">Its status in the membership.</param>
internal sealed record ClusterMember(string Name, string Endpoint, SiloStatus Status);

/// <summary>
/// The process supervisor's view, from its control endpoint or the file it publishes. Returns nothing rather than failing.
/// </summary>
internal sealed partial class SupervisedWorld(ControlClient? control, string file, ILogger<SupervisedWorld> logger)
{
    private const long MaxFileBytes = 4 * 1024 * 1024;

    private readonly ILogger _logger = logger;

    /// <summary>The supervisor's document; null when it is unavailable.</summary>
    public async Task<WorldDocument?> ReadAsync(CancellationToken cancellationToken)
    {
        if (control is not null)
        {
            try
            {
                return Whole(await control.GetWorldAsync(cancellationToken));
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested)
            {
                LogNone("the control endpoint", error.Message);
            }
        }

        return file.Length == 0 ? null : await ReadFileAsync(cancellationToken);
    }

    private async Task<WorldDocument?> ReadFileAsync(CancellationToken cancellationToken)
    {
        try
        {
            await using var stream = File.OpenRead(file);
            if (stream.Length <= MaxFileBytes)
                return Whole(await JsonSerializer.DeserializeAsync(stream, WorldJson.Default.WorldDocument, cancellationToken));
            LogNone(file, "it is too large");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or JsonException)
        {
            LogNone(file, error.Message);
        }

        return null;
    }

    /// <summary>Lists that a document omits are empty.</summary>
    private static WorldDocument? Whole(WorldDocument? world) => world is null ? null : world with
    {
        Sites = world.Sites ?? [],
        Silos = world.Silos ?? [],
        Gateways = world.Gateways ?? [],
        Arbiters = world.Arbiters ?? [],
        Stores = world.Stores ?? [],
        Hubs = world.Hubs ?? [],
    };

    [LoggerMessage(1, LogLevel.Debug, "No process list from {Source}: {Reason}")]
    private partial void LogNone(string source, string reason);
}
