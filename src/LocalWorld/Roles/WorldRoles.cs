using System.Globalization;
using ActiveActive.LocalWorld.Commands;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Services;

namespace ActiveActive.LocalWorld.Roles;

/// <summary>The roles of a world, by profile.</summary>
internal static class WorldRoles
{
    /// <summary>Roles in the order in which they are asked: those others depend on first.</summary>
    public static IReadOnlyList<IWorldRole> Of(string profile, HttpClient http) =>
        profile == WorldOptions.Services
            ?
            [
                new SiteStoreRole(RedisRole.Plan), new PostgresRole(), new EtcdRole(http), new HubRole(), new SiloRole(http),
                new NamesRole(), new GatewayRole(http), new AlertsRole(http),
            ]
            :
            [
                new SiteStoreRole(StoreRole.Plan), new SqliteRole(), new ArbiterRole(http), new HubRole(), new SiloRole(http),
                new GatewayRole(http),
            ];

    /// <summary>Asks all of them.</summary>
    /// <exception cref="WorldException">A program or folder is unusable.</exception>
    public static async Task<IReadOnlyList<ProcessSpec>> PlanAsync(
        IReadOnlyList<IWorldRole> roles, WorldPlan plan, CancellationToken cancellationToken)
    {
        var specs = new List<ProcessSpec>();
        foreach (var role in roles) specs.AddRange(await role.PlanAsync(plan, cancellationToken));
        var startedByUser = specs.Select(spec => OwnPrograms.Complete(spec, plan))
            .ToLookup(spec => spec.Role == ProcessRole.Silo && plan.Options.OwnSilos);
        foreach (var silo in startedByUser[true]) SettingsFiles.Write(plan.Folder.SettingsOf(silo.Name), silo.Environment);
        return [.. startedByUser[false]];
    }
}

/// <summary>
/// One kind of process in the world. A new kind is one class: it takes the ports it needs, adds what others must know to the sites' plans,
/// and returns what to run. Roles are called in the order <see cref="WorldRoles"/> lists them.
/// </summary>
internal interface IWorldRole
{
    /// <summary>Prepares what the role needs on disk and says what to run.</summary>
    /// <exception cref="WorldException">A program or folder is unusable; the message names it and the remedy.</exception>
    Task<IReadOnlyList<ProcessSpec>> PlanAsync(WorldPlan plan, CancellationToken cancellationToken);
}

/// <summary>Services profile: a redis-server per site that flushes each write to disk before acknowledging it.</summary>
internal static class RedisRole
{
    public static string[] Arguments(int port, string folder) =>
    [
        "--port", port.ToString(CultureInfo.InvariantCulture), "--bind", "127.0.0.1", "--dir", folder,
        "--appendonly", "yes", "--appendfsync", "always", "--save", "", "--maxmemory-policy", "noeviction",
    ];

    public static ProcessSpec Plan(WorldPlan plan, SitePlan site)
    {
        var program = InstalledProgram.Find("redis-server") ?? throw new WorldException(
            "redis-server is not installed; profile 'services' needs the packages redis-server, postgresql and etcd-server (apt-get "
            + "install redis-server postgresql etcd-server).");
        var port = plan.Ports.Take();
        var folder = Directory.CreateDirectory(Path.Combine(site.Folder, "redis")).FullName;
        site.StoreConnectionString = $"127.0.0.1:{port},abortConnect=false";
        return new ProcessSpec
        {
            Name = $"store-{site.Site}",
            Site = site.Site,
            Kind = "redis",
            Role = ProcessRole.Store,
            FileName = program,
            Arguments = Arguments(port, folder),
            DataFolder = folder,
            Endpoint = $"127.0.0.1:{port}",
            Probe = SocketProbe.Redis(port),
        };
    }
}

/// <summary>
/// Services profile: a private PostgreSQL cluster per site for the membership table, made by <c>initdb</c> from installed binaries.
/// </summary>
internal sealed class PostgresRole : IWorldRole
{
    private const string User = "orleans";
    private const string Database = "postgres";

    /// <summary>Connections per process; four silos and two gateways stay far below the server's 100.</summary>
    private const int PoolSize = 10;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<ProcessSpec>> PlanAsync(WorldPlan plan, CancellationToken cancellationToken) =>
        await Task.WhenAll(plan.Sites.Select(site => (site, port: plan.Ports.Take())).ToArray()
            .Select(p => PlanAsync(p.site, p.port, cancellationToken)));

    private static async Task<ProcessSpec> PlanAsync(SitePlan site, int port, CancellationToken cancellationToken)
    {
        var cluster = new PostgresCluster(Path.Combine(site.Folder, "postgres"));
        var password = await cluster.EnsureAsync(User, cancellationToken);
        site.MembershipInvariant = "Npgsql";
        site.MembershipConnectionString = string.Create(
            CultureInfo.InvariantCulture,
            $"Host=127.0.0.1;Port={port};Database={Database};Username={User};Password={password};Maximum Pool "
            + $"Size={PoolSize};Timeout=5;Command Timeout=5");
        var command = cluster.Command(port);
        return new ProcessSpec
        {
            Name = $"sql-{site.Site}",
            Site = site.Site,
            Kind = "postgres",
            Role = ProcessRole.Sql,
            FileName = command[0],
            Arguments = [.. command.Skip(1)],
            Endpoint = $"127.0.0.1:{port}",
            Probe = SocketProbe.Postgres(port, User, Database),
            // Fast shutdown. SIGTERM would wait for every client to leave.
            StopSignal = PosixSignal.Interrupt,
        };
    }
}

/// <summary>Embedded profile: a store per site, Garnet in its own process. Killing a silo loses no state.</summary>
internal static class StoreRole
{
    public static ProcessSpec Plan(WorldPlan plan, SitePlan site)
    {
        var port = plan.Ports.Take();
        var folder = Directory.CreateDirectory(Path.Combine(site.Folder, "store")).FullName;
        site.StoreConnectionString = $"127.0.0.1:{port},abortConnect=false";
        return new ProcessSpec
        {
            Name = $"store-{site.Site}",
            Site = site.Site,
            Kind = "garnet",
            Role = ProcessRole.Store,
            FileName = DotnetHost.Path,
            Arguments =
            [
                typeof(StoreRole).Assembly.Location, StoreCommand.Name, "--port", port.ToString(CultureInfo.InvariantCulture),
                "--folder", folder,
            ],
            DataFolder = folder,
            Endpoint = $"127.0.0.1:{port}",
            Probe = SocketProbe.Redis(port),
        };
    }
}

/// <summary>Embedded profile: the membership database of a site is a SQLite file. It needs no process.</summary>
internal sealed class SqliteRole : IWorldRole
{
    /// <inheritdoc/>
    public Task<IReadOnlyList<ProcessSpec>> PlanAsync(WorldPlan plan, CancellationToken cancellationToken)
    {
        foreach (var site in plan.Sites)
        {
            site.MembershipInvariant = "System.Data.SQLite";
            site.MembershipConnectionString = $"Data Source={Path.Combine(site.Folder, "membership.db")}";
        }

        return Task.FromResult<IReadOnlyList<ProcessSpec>>([]);
    }
}

/// <summary>Addresses as configuration and people write them.</summary>
internal static class Urls
{
    /// <summary>Scheme, host and port, without the slash that <see cref="Uri"/> adds.</summary>
    public static string Origin(this Uri url) => url.GetLeftPart(UriPartial.Authority);
}
