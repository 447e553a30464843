using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Services;

namespace ActiveActive.LocalWorld.Roles;

/// <summary>Each site's store: a PostgreSQL of its own, so that its faults spare the membership table, or the profile's Redis.</summary>
internal sealed class SiteStoreRole(Func<WorldPlan, SitePlan, ProcessSpec> redis) : IWorldRole
{
    /// <summary>The <see cref="ProcessSpec.Kind"/> of one on PostgreSQL. Its endpoint is a URL that <c>psql</c> takes too.</summary>
    public const string Postgres = "postgres-store";

    private const string User = "store";

    /// <inheritdoc/>
    public async Task<IReadOnlyList<ProcessSpec>> PlanAsync(WorldPlan plan, CancellationToken cancellationToken) =>
        await Task.WhenAll(plan.Sites.Select(site => (site, isPostgres: StoreKinds.IsPostgres(plan, site))).ToArray().SelectMany(
            each => StoresOf(plan, each.site).Select(async (store, number) =>
            {
                var spec = each.isPostgres ? await PlanAsync(store, plan.Ports.Take(), cancellationToken) : redis(plan, store);
                return number == 0 ? spec : spec with { Name = $"{spec.Name}-{number}" };
            })));

    private static IEnumerable<SitePlan> StoresOf(WorldPlan plan, SitePlan site)
    {
        yield return site;
        for (var number = 1; number < plan.Options.Stores || Directory.Exists(FolderOf(number)); number++)
            yield return site.Shards[number] = new(site.Site, site.ClusterId, Directory.CreateDirectory(FolderOf(number)).FullName);

        string FolderOf(int number) => Path.Combine(site.Folder, $"shard-{number}");
    }

    private static async Task<ProcessSpec> PlanAsync(SitePlan site, int port, CancellationToken cancellationToken)
    {
        var folder = Path.Combine(site.Folder, StoreKinds.PostgresFolder);
        var (cluster, passwords) = (new PostgresCluster(folder) { WalSegmentMegabytes = 16 }, Path.Combine(folder, "pgpass"));
        var password = await cluster.EnsureAsync(User, cancellationToken);
        PrivateFile.Write(passwords, $"*:*:*:{User}:{password}\n");
        site.StoreConnectionString =
            $"postgres://{User}@127.0.0.1:{port}/postgres?passfile={string.Join('/', passwords.Split('/').Select(Uri.EscapeDataString))}";
        var command = cluster.Command(port);
        return new ProcessSpec
        {
            Name = $"store-{site.Site}",
            Site = site.Site,
            Kind = Postgres,
            Role = ProcessRole.Store,
            FileName = command[0],
            Arguments = [.. command.Skip(1), "-c", "max_connections=400", "-c", "shared_buffers=128MB"],
            DataFolder = cluster.Data,
            MakeDataAsync = () => cluster.EnsureAsync(User, CancellationToken.None),
            Endpoint = site.StoreConnectionString,
            Probe = SocketProbe.Postgres(port, User, "postgres"),
            StopSignal = PosixSignal.Interrupt,
        };
    }
}
