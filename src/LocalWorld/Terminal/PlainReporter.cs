using System.Globalization;
using System.Net.NetworkInformation;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Roles;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Terminal;

/// <summary>One human-readable line per event, for logs.</summary>
internal sealed class PlainReporter(TextWriter output, TextWriter errors, TimeProvider time) : IWorldReporter
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, string> _shown = [];

    /// <inheritdoc/>
    public void Starting(WorldPlan plan, int? warden) =>
        Write(Starting(plan));

    /// <inheritdoc/>
    public void Process(WorldProcess process, string? detail)
    {
        var pid = process.Pid is { } number ? string.Create(CultureInfo.InvariantCulture, $"pid {number}") : "no process";
        lock (_gate)
        {
            // What a starting process is waiting for changes often; see its log.
            var now = $"{process.Status} {pid}";
            if (_shown.TryGetValue(process.Name, out var before) && before == now) return;
            _shown[process.Name] = now;
        }

        Write($"{process.Name} is {process.Status} "
        + $"({pid}){(detail is null || process.Status == WorldStatus.Starting ? "" : $": {detail}")}");
    }

    /// <inheritdoc/>
    public void Fault(FaultStatus fault) =>
        Write($"fault {fault.Id}: {fault.Kind} {fault.Target} is {fault.State}{(fault.Detail is null ? "" : $": {fault.Detail}")}");

    /// <inheritdoc/>
    public void Ready(WorldPlan plan, string key, WorldDocument world, TimeSpan elapsed)
    {
        var joining = world.Silos.Count(s => s.Status != WorldStatus.Up);
        Write(string.Create(
            CultureInfo.InvariantCulture,
            $"{Headline(plan)} after {elapsed.TotalSeconds:0.0} s{(joining > 0 ? $"; {joining} more silos join them" : "")}"));
        foreach (var line in Addresses(plan, key)) Write(line);
        Write("Ctrl-C stops everything");
    }

    /// <inheritdoc/>
    public void Stopping() => Write("stopping");

    /// <inheritdoc/>
    public void Stopped(TimeSpan elapsed) =>
        Write(string.Create(CultureInfo.InvariantCulture, $"stopped after {elapsed.TotalSeconds:0.0} s"));

    /// <inheritdoc/>
    public void Failed(string message)
    {
        lock (_gate) errors.WriteLine($"localworld: {message}");
    }

    /// <summary>What is there now.</summary>
    internal static string Headline(WorldPlan plan) =>
        plan.Options.OwnSilos ? "everything but the silos runs"
        : plan.Sites.Count == 2 ? "both sites answer through both gateways" : "all sites answer through all gateways";

    /// <summary>The first line.</summary>
    internal static string Starting(WorldPlan plan) =>
        $"starting {(plan.Sites.Count == 2 ? "two" : $"{plan.Sites.Count}")} sites of "
        + (plan.Options.Silos == 1 ? "one silo, " : $"{plan.Options.Silos} silos, ")
        + $"profile {plan.Options.Profile}, data in {plan.Folder.Path}";

    /// <summary>Where to look: one line per address.</summary>
    internal static IEnumerable<string> Addresses(WorldPlan plan, string key)
    {
        foreach (var site in plan.Sites)
        {
            yield return $"site {site.Site}: gateway    {site.GatewayUrl!.Origin()}";
            yield return $"        console    {site.AdminUrl!.Origin()}/?key={key}";
            yield return $"        dashboard  {site.DashboardUrl!.Origin()}/?key={key}";
            if (site.NameServer is { } names) yield return $"        names      dig @{names} {Roles.NamesRole.Zone}";
            if (!plan.Options.OwnSilos) yield return $"        silo {site.Site}-1   {site.SiloUrls[0].Origin()}";
            else
                for (var n = 1; n <= plan.Options.Silos; n++)
                    yield return $"        silo {site.Site}-{n}   for you to start: "
                        + $"environment variables in {plan.Folder.SettingsOf($"{site.Site}-{n}")}";
            if (site.ApplicationUrl is { } own && IsListenedOn(own)) yield return $"        your pages {own.Origin()}";
            yield return $"        front end  {plan.Folder.ClientOf(site.Site)} COMMAND   (cluster id {site.ClusterId})";
        }

        if (plan.Alerts is { } alerts)
        {
            yield return $"alerts: prometheus   {alerts.Prometheus.Origin()}/alerts   (both begin when all silos have joined)";
            yield return $"        alertmanager {alerts.Alertmanager.Origin()}";
        }

        yield return $"key:    {plan.Folder.KeyFile}   logs: {Path.GetDirectoryName(plan.Folder.LogOf("x"))}";
    }

    /// <summary>A program that is only a silo ignores the address.</summary>
    private static bool IsListenedOn(Uri url) =>
        IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(listener => listener.Port == url.Port);

    private void Write(string text)
    {
        var at = time.GetUtcNow().ToString("HH:mm:ss.fff", CultureInfo.InvariantCulture);
        lock (_gate) output.WriteLine($"{at} {text}");
    }
}
