using System.Globalization;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;

namespace ActiveActive.LocalWorld.Roles;

/// <summary>The silos of both sites.</summary>
internal sealed class SiloRole(HttpClient http) : IWorldRole
{
    private static readonly string[] HubSections = ["Replication", "Streams", "Shards"];

    /// <inheritdoc/>
    public Task<IReadOnlyList<ProcessSpec>> PlanAsync(WorldPlan plan, CancellationToken cancellationToken)
    {
        var program = plan.Options.OwnSilos || plan.Options.OnlyPlanned
            ? "" : HostProgramFile.Find("Silo", plan.Options.SiloProgram, "--silo-program");
        foreach (var site in plan.Sites)
            for (var i = 0; i < plan.Options.Silos; i++) site.LinkUrls.Add(plan.TakeUrl("https"));

        var offersStreams = !plan.Sites.Any(site => site.HubIsRedis) && !LacksStreams(program);
        var needs = NeedsOf(plan);
        var silo = new SiloProgram(program, Replicates: needs.Replicates || (needs.UsesStreams && offersStreams), offersStreams);
        return Task.FromResult<IReadOnlyList<ProcessSpec>>(
            [.. plan.Sites.SelectMany(site => Enumerable.Range(1, plan.Options.Silos).Select(n => Plan(plan, site, n, silo)))]);
    }

    /// <summary>Asked once for all silos: a site's replication is spread over each of them. Several stores need it too.</summary>
    private static ProgramNeeds NeedsOf(WorldPlan plan)
    {
        (string Key, string Value)[] given =
            [.. plan.Options.SiloSettings.Select(setting => (setting.Key.Replace("__", ":", StringComparison.Ordinal), setting.Value))];
        if (given.Any(setting => setting.Key.EndsWith("Replication:Enabled", StringComparison.OrdinalIgnoreCase)
            && bool.TryParse(setting.Value, out var isOn) && !isOn)) return default;
        var isAskedFor = plan.Sites.Any(site => site.Shards.Count > 0)
            || given.Any(setting => setting.Key.Split(':').Intersect(HubSections, StringComparer.OrdinalIgnoreCase).Any());
        return plan.Options is { SiloProgram: { } program, StartsOnlyWhatIsUsed: true } && !isAskedFor
            ? ProgramNeeds.Of(Path.GetFullPath(program)) : ProgramNeeds.All;
    }

    /// <summary>Whether a program is built on the core without the package for Event Hubs, and would refuse the setting.</summary>
    private static bool LacksStreams(string program) => Path.GetDirectoryName(program) is { Length: > 0 } folder
        && File.Exists($"{folder}/ActiveActive.Orleans.dll") && !File.Exists($"{folder}/Orleans.Streaming.EventHubs.dll");

    private ProcessSpec Plan(WorldPlan plan, SitePlan site, int number, SiloProgram program)
    {
        var name = $"{site.Site}-{number}";
        var siloPort = plan.Ports.Take();
        var operations = plan.TakeUrl();
        site.SiloUrls.Add(operations);
        var settings = new Dictionary<string, string>
        {
            ["Silo__Site"] = site.Site,
            ["Silo__Name"] = name,
            ["Silo__ServiceId"] = plan.Options.ServiceId,
            ["Silo__ClusterId"] = site.ClusterId,
            ["Silo__Address"] = "127.0.0.1",
            ["Silo__SiloPort"] = siloPort.ToString(CultureInfo.InvariantCulture),
            ["Silo__GatewayPort"] = plan.Ports.Take().ToString(CultureInfo.InvariantCulture),
            ["Silo__OperationsUrl"] = operations.Origin(),
            ["Silo__RememberedPlaces"] = "10000", // more than anybody shops on one machine, and less to set aside
            ["Silo__OperationsKeyFile"] = plan.Folder.KeyFile,
            ["Membership__Invariant"] = site.MembershipInvariant,
            ["Membership__ConnectionString"] = site.MembershipConnectionString,
            ["Store__ConnectionString"] = site.StoreConnectionString,
            ["SiteLink__ListenUrl"] = site.LinkUrls[number - 1].Origin(),
            ["SiteLink__CertificateFile"] = site.Certificates!.CertificateFile,
            ["SiteLink__PrivateKeyFile"] = site.Certificates.PrivateKeyFile,
            ["SiteLink__AuthorityFile"] = site.Certificates.AuthorityFile,
            ["Faults__Enabled"] = "true",
        };
        foreach (var (store, shard) in site.Shards) settings[$"Store__Shards__{store}__ConnectionString"] = shard.StoreConnectionString;
        settings["Replication__KeyFile"] = plan.Folder.ReplicationKeyFile;
        if (!program.Replicates) settings["Replication__Enabled"] = "false";
        else if (program.OffersStreams) settings["Streams__Hub"] = HubRole.ApplicationHub;
        settings["Streams__Partitions"] = HubRole.ApplicationPartitions.ToString(CultureInfo.InvariantCulture);
        foreach (var hub in plan.Sites)
        {
            settings[$"Replication__Hubs__{hub.Site}__Partitions"] = HubRole.Partitions.ToString(CultureInfo.InvariantCulture);
            if (hub.HubIsRedis)
            {
                settings[$"Replication__Hubs__{hub.Site}__Protocol"] = "Redis";
                settings[$"Replication__Hubs__{hub.Site}__ConnectionString"] = hub.HubServers;
                continue;
            }

            settings[$"Replication__Hubs__{hub.Site}__Namespace"] = hub.HubNamespace;
            settings[$"Replication__Hubs__{hub.Site}__SecurityProtocol"] = "SaslPlaintext"; // no TLS on one machine
            settings[$"Replication__Hubs__{hub.Site}__BootstrapServers"] = hub.HubServers;
            settings[$"Replication__Hubs__{hub.Site}__UserName"] = SitePlan.HubUser;
            settings[$"Replication__Hubs__{hub.Site}__PasswordFile"] = hub.HubKeyFile;
            if (HubRole.ConsumerGroupOf(plan, site) is { } group) settings[$"Replication__Hubs__{hub.Site}__ConsumerGroup"] = group;
        }

        foreach (var peer in plan.Sites.Where(s => s != site))
            foreach (var (index, url) in peer.LinkUrls.Index())
                settings[$"SiteLink__Peers__{peer.Site}__{index}"] = url.Origin();

        if (plan.Arbiter is { } arbiter)
        {
            settings["Arbiter__Kind"] = arbiter.Kind;
            if (arbiter.KeyFile is { } keyFile) settings["Arbiter__KeyFile"] = keyFile;
            foreach (var (index, endpoint) in arbiter.Endpoints.Index())
                settings[string.Create(CultureInfo.InvariantCulture, $"Arbiter__Endpoints__{index}")] = endpoint.Origin();
        }

        if (plan.FarSite is { } far) (settings["FarSite__Site"], settings["FarSite__Endpoints__0"]) = (far, plan.FarArbiter!.Origin());
        if (plan.FarSite == site.Site) settings["Faults__LinkDelay"] = "00:00:00.060";
        foreach (var (key, value) in plan.Options.SiloSettings) settings[key.Replace(":", "__", StringComparison.Ordinal)] = value;
        return new ProcessSpec
        {
            Name = name,
            Site = site.Site,
            Kind = "silo",
            Role = ProcessRole.Silo,
            FileName = DotnetHost.Path,
            Arguments = [program.File],
            Environment = settings,
            Endpoint = $"127.0.0.1:{siloPort}",
            OperationsUrl = operations.Origin(),
            Probe = new HttpProbe(http, operations),
        };
    }

    private sealed record SiloProgram(string File, bool Replicates, bool OffersStreams);
}

/// <summary>Finds the hosts that were built beside this program.</summary>
internal static class HostProgramFile
{
    /// <summary>
    /// The assembly of a host: in a package <c>programs/Silo/Silo.dll</c> below this one, or
    /// <c>artifacts/bin/Silo/release/Silo.dll</c> beside <c>artifacts/bin/LocalWorld/release</c>.
    /// </summary>
    /// <param name="name">Name of the project, e.g. <c>Silo</c>.</param>
    /// <param name="chosen">What the user chose; null to look beside us.</param>
    /// <param name="option">The option to choose it with, for the message.</param>
    /// <exception cref="WorldException">It is not there.</exception>
    public static string Find(string name, string? chosen, string option)
    {
        var own = new DirectoryInfo(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory));
        var packed = Path.Combine(own.FullName, "programs", name, $"{name}.dll");
        if (File.Exists(packed)) chosen ??= packed;
        var path = Path.GetFullPath(chosen ?? Path.Combine(own.Parent?.Parent?.FullName ?? "/", name, own.Name, name + ".dll"));
        return File.Exists(path)
            ? path
            : throw new WorldException(
                $"the program '{path}' is missing: build the solution (dotnet build -c Release), or name another with {option}.");
    }
}
