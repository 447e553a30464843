using System.Globalization;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Services;
using ActiveActive.Operations;

namespace ActiveActive.LocalWorld.Roles;

/// <summary>
/// Each site's event log, in both profiles: the local broker, since Kafka is not available as a package. Login is required, as in
/// production. Or a redis-server of its own that flushes each event before it acknowledges it.
/// </summary>
internal sealed class HubRole : IWorldRole
{
    /// <summary>The <see cref="ProcessSpec.Kind"/> of one on Redis.</summary>
    public const string Redis = "redis-hub";

    /// <summary>The hub that replication writes to and the other site reads.</summary>
    public const string Hub = "replication";

    /// <summary>Its partitions.</summary>
    public const int Partitions = 8;

    /// <summary>The hub for events of the application.</summary>
    public const string ApplicationHub = "events";

    /// <summary>Its partitions.</summary>
    public const int ApplicationPartitions = 2;

    /// <summary>Bytes retained per partition; 1 GiB per site in total.</summary>
    private const int RetentionBytes = 128 << 20;

    /// <inheritdoc/>
    public Task<IReadOnlyList<ProcessSpec>> PlanAsync(WorldPlan plan, CancellationToken cancellationToken)
    {
        var isRedis = HubKinds.Of(plan) == HubKinds.Redis;
        var program = isRedis ? FindRedis(plan.Options) : HostProgramFile.Find("LocalBroker", plan.Options.HubProgram, "--hub-program");
        WriteReplicationKey(plan.Folder.ReplicationKeyFile);
        return Task.FromResult<IReadOnlyList<ProcessSpec>>(
            [.. plan.Sites.Select(site => isRedis ? PlanRedis(plan, site, program) : Plan(plan, site, program))]);
    }

    /// <summary>Readers in one consumer group disconnect each other, so from three sites on each has its own; else null.</summary>
    public static string? ConsumerGroupOf(WorldPlan plan, SitePlan reader) => plan.Sites.Count > 2 ? $"site-{reader.Site}" : null;

    private static string FindRedis(WorldOptions options) => options is { HubProgram: null, HubThroughputUnits: null }
        ? InstalledProgram.Find("redis-server")
            ?? throw new WorldException("redis-server is not installed; --hub redis needs it (apt-get install redis-server).")
        : throw new WorldException("--hub-program and --hub-throughput-units are for --hub eventhubs, and this world's hubs are redis.");

    private static ProcessSpec PlanRedis(WorldPlan plan, SitePlan site, string program)
    {
        var port = plan.Ports.Take();
        var folder = Directory.CreateDirectory(HubKinds.FolderOf(site, HubKinds.Redis)).FullName;
        site.HubServers = $"127.0.0.1:{port}";
        site.HubIsRedis = true;
        return new ProcessSpec
        {
            Name = $"hub-{site.Site}",
            Site = site.Site,
            Kind = Redis,
            Role = ProcessRole.Hub,
            FileName = program,
            Arguments = RedisRole.Arguments(port, folder),
            DataFolder = folder,
            Endpoint = site.HubServers,
            Probe = SocketProbe.Redis(port),
        };
    }

    private static ProcessSpec Plan(WorldPlan plan, SitePlan site, string program)
    {
        var (port, amqpPort) = (plan.Ports.Take(), plan.Ports.Take());
        var folder = HubKinds.FolderOf(site, HubKinds.EventHubs);
        site.HubServers = $"127.0.0.1:{port}";
        site.HubNamespace = $"127.0.0.1:{amqpPort}";
        site.HubKeyFile = Path.Combine(site.Folder, "hub.key");
        OperationsKeyFile.ReadOrCreate(site.HubKeyFile);
        return new ProcessSpec
        {
            Name = $"hub-{site.Site}",
            Site = site.Site,
            Kind = "local-broker",
            Role = ProcessRole.Hub,
            FileName = DotnetHost.Path,
            Arguments =
            [
                program, "--port", Text(port), "--amqp-port", Text(amqpPort), "--data", folder, "--topics", $"{Hub}:{Partitions}",
                "--topics", $"{ApplicationHub}:{ApplicationPartitions}",
                "--sasl", $"{SitePlan.HubUser}:{site.HubKeyFile}", "--retention-bytes", Text(RetentionBytes), "--segment-bytes",
                Text(RetentionBytes / 4),
                .. plan.Options.HubThroughputUnits is { } units ? ["--throughput-units", Text(units)] : Array.Empty<string>(),
                .. plan.Sites.Select(reader => ConsumerGroupOf(plan, reader)).OfType<string>()
                    .SelectMany(group => new[] { "--consumer-groups", group }),
            ],
            DataFolder = folder,
            Endpoint = site.HubServers,
            Probe = SocketProbe.Kafka(port),
        };
    }

    /// <summary>Readable by its owner only; kept for the life of the data, since events signed with it are still in the hubs.</summary>
    private static void WriteReplicationKey(string file)
    {
        if (File.Exists(file)) return;
        var unfinished = file + ".new";
        File.Delete(unfinished);
        PrivateFile.Write(unfinished, Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32)));
        File.Move(unfinished, file, overwrite: true);
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
