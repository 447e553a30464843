using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;

namespace ActiveActive.LocalWorld.Roles;

/// <summary>A gateway per site; each knows both clusters.</summary>
internal sealed class GatewayRole(HttpClient http) : IWorldRole
{
    /// <inheritdoc/>
    public Task<IReadOnlyList<ProcessSpec>> PlanAsync(WorldPlan plan, CancellationToken cancellationToken)
    {
        var program = plan.Options.OnlyPlanned ? "" : HostProgramFile.Find("Gateway", plan.Options.GatewayProgram, "--gateway-program");
        foreach (var site in plan.Sites)
        {
            site.GatewayUrl = plan.TakeUrl();
            site.AdminUrl = plan.TakeUrl();
            site.DashboardUrl = plan.TakeUrl();
        }

        ProcessSpec[] gateways = [.. plan.Sites.Select(site => Plan(plan, site, program))];
        foreach (var gateway in gateways) SettingsFiles.WriteClient(plan.Folder, gateway);
        return Task.FromResult<IReadOnlyList<ProcessSpec>>(gateways);
    }

    private ProcessSpec Plan(WorldPlan plan, SitePlan site, string program)
    {
        var name = $"gateway-{site.Site}";
        var settings = new Dictionary<string, string>
        {
            ["Gateway__Site"] = site.Site,
            ["Gateway__Name"] = name,
            ["Gateway__ServiceId"] = plan.Options.ServiceId,
            ["Gateway__PublicUrl"] = site.GatewayUrl!.Origin(),
            ["Gateway__AdminUrl"] = site.AdminUrl!.Origin(),
            ["Gateway__DashboardUrl"] = site.DashboardUrl!.Origin(),
            ["Gateway__AdminKeyFile"] = plan.Folder.KeyFile,
            ["Gateway__DataFolder"] = Directory.CreateDirectory(Path.Combine(site.Folder, "gateway")).FullName,
            ["Testing__Enabled"] = "true",
        };
        if (!plan.Options.OnlyPlanned)
        {
            settings["World__File"] = plan.Folder.WorldFile;
            settings["World__ControlUrl"] = plan.ControlUrl.Origin();
            settings["World__ControlKeyFile"] = plan.Folder.KeyFile;
        }

        // The sites share this machine, so rerouting a call due to load frees nothing. A user-supplied program may predate the setting.
        if (plan.Options.GatewayProgram is null) settings["Gateway__BusyLimit"] = "1";
        foreach (var cluster in plan.Sites)
        {
            settings[$"Clusters__{cluster.Site}__ClusterId"] = cluster.ClusterId;
            settings[$"Clusters__{cluster.Site}__Membership__Invariant"] = cluster.MembershipInvariant;
            settings[$"Clusters__{cluster.Site}__Membership__ConnectionString"] = cluster.MembershipConnectionString;
        }

        if (site.NamesUrl is { } names)
        {
            (settings["Dns__Url"], settings["Dns__Zone"], settings["Dns__NameServer"]) =
                (names.Origin(), NamesRole.Zone, $"ns.{NamesRole.Zone}");
            for (var i = 0; i < plan.Sites.Count; i++) settings[$"Dns__Addresses__{plan.Sites[i].Site}"] = NamesRole.AddressOf(i);
        }

        foreach (var peer in plan.Sites.Where(s => s != site))
            settings[$"Gateway__Peers__gateway-{peer.Site}"] = peer.AdminUrl!.Origin();

        foreach (var (key, value) in plan.Options.GatewaySettings) settings[key.Replace(":", "__", StringComparison.Ordinal)] = value;
        return new ProcessSpec
        {
            Name = name,
            Site = site.Site,
            Kind = "gateway",
            Role = ProcessRole.Gateway,
            FileName = DotnetHost.Path,
            Arguments = [program],
            Environment = settings,
            Endpoint = site.GatewayUrl!.Origin(),
            OperationsUrl = site.AdminUrl!.Origin(),
            // Without silos it still runs, but is not ready.
            Probe = new HttpProbe(http, site.GatewayUrl!, plan.Options.OwnSilos ? "/healthz" : "/readyz"),
        };
    }
}
