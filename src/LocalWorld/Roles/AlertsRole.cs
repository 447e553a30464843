using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Services;

namespace ActiveActive.LocalWorld.Roles;

/// <summary>
/// Services profile: Prometheus with a deployment's alert rules and Alertmanager with its routes, if both are installed. They monitor the
/// world but are not part of it: they start once all silos have joined.
/// </summary>
internal sealed class AlertsRole(HttpClient http) : IWorldRole
{
    /// <inheritdoc/>
    public Task<IReadOnlyList<ProcessSpec>> PlanAsync(WorldPlan plan, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<ProcessSpec>>(
            InstalledProgram.Find("prometheus") is { } prometheus
            && (InstalledProgram.Find("prometheus-alertmanager") ?? InstalledProgram.Find("alertmanager")) is { } alertmanager
                ? Plan(plan, prometheus, alertmanager) : []);

    private IReadOnlyList<ProcessSpec> Plan(WorldPlan plan, string prometheus, string alertmanager)
    {
        var deployment = Path.GetFullPath(plan.Options.AlertsFolder ?? Path.Combine(AppContext.BaseDirectory, "deploy"));
        var alerts = plan.Alerts = new AlertsPlan(plan.TakeUrl(), plan.TakeUrl());
        var folder = Directory.CreateDirectory(Path.Combine(plan.Folder.Path, "alerts")).FullName;
        Configure(plan, alerts, deployment, folder);
        return
        [
            new ProcessSpec
            {
                Name = "prometheus",
                Kind = "prometheus",
                Role = ProcessRole.Alerts,
                FileName = prometheus,
                Arguments =
                [
                    $"--config.file={folder}/prometheus.yml", $"--web.listen-address={alerts.Prometheus.Authority}", "--log.level=warn",
                    $"--storage.tsdb.path={folder}/prometheus", "--storage.tsdb.retention.time=1d", "--storage.tsdb.retention.size=200MB",
                ],
                Endpoint = alerts.Prometheus.Origin(),
                Probe = new HttpProbe(http, alerts.Prometheus, "/-/ready"),
            },
            new ProcessSpec
            {
                Name = "alertmanager",
                Kind = "alertmanager",
                Role = ProcessRole.Alerts,
                FileName = "/bin/sh",
                Arguments =
                [
                    Path.Combine(deployment, "alertmanager", "start"), $"--storage.path={folder}/alertmanager",
                    $"--web.listen-address={alerts.Alertmanager.Authority}", "--log.level=warn",
                ],
                Environment = new Dictionary<string, string>
                {
                    ["ALERTMANAGER"] = alertmanager,
                    ["PAGE_URL"] = Environment.GetEnvironmentVariable("ALERT_PAGE_URL") ?? "",
                    ["TICKET_URL"] = Environment.GetEnvironmentVariable("ALERT_TICKET_URL") ?? "",
                    ["TMPDIR"] = folder,
                },
                Endpoint = alerts.Alertmanager.Origin(),
                Probe = new HttpProbe(http, alerts.Alertmanager, "/-/ready"),
            },
        ];
    }

    /// <summary>The deployment's configuration with this world's addresses. The rules are linked: a reload reads edited ones.</summary>
    private static void Configure(WorldPlan plan, AlertsPlan alerts, string deployment, string folder)
    {
        try
        {
            var supplied = File.ReadAllText(Path.Combine(deployment, "prometheus", "prometheus.yml"));
            File.WriteAllText(Path.Combine(folder, "prometheus.yml"), $"""
                {supplied.Split("scrape_configs:")[0].Replace("alertmanager:9093", alerts.Alertmanager.Authority, StringComparison.Ordinal)}
                scrape_configs:
                  - job_name: silo
                    static_configs:
                {Targets(plan.Sites.SelectMany(s => s.SiloUrls.Index().Select(silo => (s.Site, $"{s.Site}-{silo.Index + 1}", silo.Item))))}
                  - job_name: gateway
                    static_configs:
                {Targets(plan.Sites.Select(s => (s.Site, $"gateway-{s.Site}", s.AdminUrl!)))}

                """);
            var rules = Path.Combine(folder, "alerts");
            File.Delete(rules);
            File.CreateSymbolicLink(rules, Path.Combine(deployment, "prometheus", "alerts"));
            // Alertmanager's start leaves its configuration behind.
            foreach (var old in Directory.GetFiles(folder, "tmp.*")) File.Delete(old);
        }
        catch (IOException error)
        {
            throw new WorldException($"the alerts of '{deployment}' cannot be used: {error.Message}");
        }
    }

    private static string Targets(IEnumerable<(string Site, string Name, Uri Address)> targets) => string.Join('\n', targets.Select(
        t => $"      - {{ targets: ['{t.Address.Authority}'], labels: {{ site: {t.Site}, instance: {t.Name} }} }}"));
}

/// <summary>Where the alerts of a world are seen.</summary>
/// <param name="Prometheus">Shows the metrics, and which rules fire.</param>
/// <param name="Alertmanager">Shows who was notified.</param>
internal sealed record AlertsPlan(Uri Prometheus, Uri Alertmanager);
