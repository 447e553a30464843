using System.CommandLine;
using System.Text.Json;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Terminal;
using ActiveActive.World;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>status</c>: what runs where, how traffic is routed, which faults are active.</summary>
internal static class StatusCommand
{
    public static Command Create(CommonOptions common)
    {
        var command = new Command("status", "Show sites, processes, traffic and faults.");
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var world = await admin.GetWorldAsync(stop).ConfigureAwait(false);
            var traffic = await TryAsync(() => admin.GetTrafficAsync(stop)).ConfigureAwait(false);
            var faults = await TryAsync(() => FaultsAsync(admin, stop)).ConfigureAwait(false);
            common.Screen(parsed).Show(
                new
                {
                    world, traffic = traffic.Value.ValueKind == JsonValueKind.Undefined ? (JsonElement?)null : traffic.Value,
                    faults = faults.Value
                },
                console => Show(console, world, traffic, faults));
            return ClientProgram.Ok;
        });
    }

    private static void Show(
        IAnsiConsole console, WorldDocument world, (JsonElement Value, string? Problem) traffic,
        (IReadOnlyList<FaultStatus>? Value, string? Problem) faults)
    {
        console.WriteLine(
            $"service {world.ServiceId}, profile {world.Profile}, {(world.Ready ? "ready" : "not ready yet")}, at "
            + $"{world.At.ToLocalTime():HH:mm:ss}");
        var sites = Tables.New("site", "status", "cluster", "dashboard");
        foreach (var site in world.Sites)
            sites.AddRow(site.Site, site.Status, site.ClusterId, site.Dashboard);
        console.Write(sites);

        var processes = Tables.New("site", "name", "kind", "status", ">pid", ">restarts", "endpoint");
        foreach (var process in new[] { world.Gateways, world.Silos, world.Stores, world.Hubs, world.Arbiters }.SelectMany(p => p))
            processes.AddRow(process.Site, process.Name, process.Kind, process.Status, process.Pid, process.Restarts, process.Endpoint);
        console.Write(processes);

        if (traffic.Problem is not null) console.WriteLine($"traffic: {traffic.Problem}");
        else ShowTraffic(console, traffic.Value);
        if (faults.Problem is not null) console.WriteLine($"faults: {faults.Problem}");
        else if (faults.Value is not null) ShowFaults(console, faults.Value);
    }

    /// <summary>Null on a deployment, where only drills inject faults: that is no problem to report.</summary>
    private static async Task<IReadOnlyList<FaultStatus>?> FaultsAsync(AdminClient admin, CancellationToken stop)
    {
        try
        {
            return await admin.GetFaultsAsync(stop).ConfigureAwait(false);
        }
        catch (AdminException none) when (none.Slug == ErrorSlugs.NotYetAvailable)
        {
            return null;
        }
    }

    private static void ShowTraffic(IAnsiConsole console, JsonElement traffic)
    {
        if (traffic.ValueKind != JsonValueKind.Object || !traffic.TryGetProperty("sites", out var sites)
            || sites.ValueKind != JsonValueKind.Array) return;
        var table = Tables.New("traffic to", "health", "drained", ">weight");
        foreach (var site in sites.EnumerateArray())
            table.AddRow(Member(site, "site"), Member(site, "health"), Member(site, "drained"), Member(site, "weight"));
        console.Write(table);
        foreach (var (gateway, site, trouble) in Troubles(traffic))
            console.WriteLine(
                $"site {site} is reached and did not serve some calls, which other sites took: {trouble.GetProperty("calls")} through "
                + $"{gateway} since {trouble.GetProperty("since").GetDateTimeOffset().ToLocalTime():HH:mm:ss} "
                + $"({trouble.GetProperty("reason")}: {trouble.GetProperty("detail")})");
    }

    /// <summary>What the gateways have observed about sites whose calls are rerouted.</summary>
    private static IEnumerable<(string Gateway, string Site, JsonElement Trouble)> Troubles(JsonElement traffic)
    {
        foreach (var (gateway, report) in GatewayReports.Of(traffic))
            foreach (var site in GatewayReports.Items(report, "sites"))
                if (site.TryGetProperty("trouble", out var trouble) && trouble.ValueKind == JsonValueKind.Object)
                    yield return (gateway, GatewayReports.Text(site, "site"), trouble);
    }

    private static void ShowFaults(IAnsiConsole console, IReadOnlyList<FaultStatus> faults)
    {
        var active = faults.Where(f => f.State == "active").ToArray();
        if (active.Length == 0)
        {
            console.WriteLine("no fault is active");
            return;
        }

        var table = Tables.New("fault", "kind", "target", "until");
        foreach (var fault in active)
            table.AddRow(
                fault.Id, fault.Kind, fault.Target,
                fault.Until.ToLocalTime().ToString("HH:mm:ss", System.Globalization.CultureInfo.InvariantCulture));
        console.Write(table);
    }

    private static string Member(JsonElement element, string name) =>
        Tables.Text(element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var value)
        ? value.ValueKind switch
        {
            JsonValueKind.Null => "",
            JsonValueKind.String => value.GetString(),
            JsonValueKind.Object when value.TryGetProperty("state", out var state) => state.ToString(),
            _ => value.ToString(),
        }
        : "");

    /// <summary>One part of the status, or why it is unknown: one missing part must not hide the others.</summary>
    internal static async Task<(T? Value, string? Problem)> TryAsync<T>(Func<Task<T>> ask)
    {
        try
        {
            return (await ask().ConfigureAwait(false), null);
        }
        catch (AdminException e)
        {
            return (default, e.Message);
        }
    }
}
