using System.Diagnostics;
using System.Text.Json.Nodes;
using ActiveActive.Tests.Architecture;
using Microsoft.AspNetCore.Builder;

namespace ActiveActive.Tests.Deployment;

/// <summary>
/// O1: the very first event of a kind alerts the right receiver, through a real Prometheus and Alertmanager with the supplied rules and
/// routes.
/// </summary>
public sealed class AlertDeliveryTests : IAsyncLifetime
{
    private const string MachineFailures = "activeactive_strong_machine_failures_total{site=\"a\"}";
    private const string Failovers = "activeactive_traffic_failovers_total{activeactive_site=\"b\",activeactive_reason=\"unavailable\"}";

    private static readonly string Deploy = Path.Combine(Repository.Root, "deploy");

    private readonly string _folder = TestFolder.Create();
    private readonly List<Process> _processes = [];
    private readonly WebApplication _metrics = StubServer.Create();
    private int _events;

    public async ValueTask InitializeAsync()
    {
        Tool.Require("prometheus", "prometheus");
        Tool.Require("prometheus-alertmanager", "prometheus-alertmanager");
        _metrics.MapGet("/metrics", () => $"{MachineFailures} {Volatile.Read(ref _events)}\n{Failovers} {Volatile.Read(ref _events)}\n");
        await _metrics.StartAsync(TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            process.Dispose();
        }

        await _metrics.DisposeAsync();
    }

    [Fact]
    public async Task Events_TheFirstOfTheirKind_ReachWhoIsToBeTold()
    {
        await using var inbox = await AlertInbox.StartAsync();
        var alertmanager = $"127.0.0.1:{FreePorts.Take()}";
        Start("/bin/sh", [
            Path.Combine(Deploy, "alertmanager", "start"), $"--storage.path={_folder}/alertmanager", $"--web.listen-address={alertmanager}",
        ], new()
        {
            ["ALERTMANAGER"] = "prometheus-alertmanager", ["PAGE_URL"] = $"{inbox.Address}/page",
            ["TICKET_URL"] = $"{inbox.Address}/ticket", ["TMPDIR"] = _folder,
        });
        var prometheus = $"127.0.0.1:{FreePorts.Take()}";
        Start("prometheus", [
            $"--config.file={WriteConfiguration(alertmanager)}", $"--storage.tsdb.path={_folder}/prometheus",
            $"--web.listen-address={prometheus}",
        ], []);

        await SeenAtZeroAsync(prometheus);
        Interlocked.Increment(ref _events);

        var page = await inbox.ReceivedAsync("page", "OwnershipMachineFailed");
        var ticket = await inbox.ReceivedAsync("ticket", "TrafficSiteNotServing");

        Assert.Equal("docs/reference/alerts.md#ownershipmachinefailed", (string?)page["annotations"]!["runbook"]);
        Assert.Equal("b", (string?)ticket["labels"]!["activeactive_site"]);
        Assert.False(inbox.Told.ContainsKey(("ticket", "OwnershipMachineFailed")));
    }

    /// <summary>
    /// Waits until Prometheus has stored both at 0: a series that starts at 1 shows no increase. A scrape alone proves nothing, as it may
    /// have timed out.
    /// </summary>
    private static async Task SeenAtZeroAsync(string prometheus)
    {
        using var client = new HttpClient();
        var query = Uri.EscapeDataString($"count({MachineFailures} == 0) + count({Failovers} == 0)");
        await Until.HoldsAsync("Prometheus to have both counters at 0", async () =>
        {
            var answer = JsonNode.Parse(await client.GetStringAsync($"http://{prometheus}/api/v1/query?query={query}"))!;
            return answer["data"]!["result"]!.AsArray().Count > 0 ? null : "it has not";
        });
    }

    /// <summary>The supplied configuration, with the test's addresses and shorter intervals.</summary>
    private string WriteConfiguration(string alertmanager)
    {
        var supplied = File.ReadAllText(Path.Combine(Deploy, "prometheus", "prometheus.yml"));
        var file = Path.Combine(_folder, "prometheus.yml");
        var target = new Uri(_metrics.Urls.Single()).Authority;
        File.WriteAllText(file, supplied[..supplied.IndexOf("scrape_configs:", StringComparison.Ordinal)]
            .Replace("_interval: 5s", "_interval: 1s", StringComparison.Ordinal)
            .Replace("alerts/", Path.Combine(Deploy, "prometheus", "alerts") + "/", StringComparison.Ordinal)
            .Replace("alertmanager:9093", alertmanager, StringComparison.Ordinal)
            + $"scrape_configs: [{{ job_name: test, static_configs: [{{ targets: ['{target}'] }}] }}]\n");
        return file;
    }

    private void Start(string program, IEnumerable<string> arguments, Dictionary<string, string> environment)
    {
        // Their output would fill a pipe that nobody reads.
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec \"$0\" \"$@\" > /dev/null 2>&1", program, .. arguments]);
        foreach (var (name, value) in environment) start.Environment[name] = value;
        _processes.Add(Process.Start(start)!);
    }
}
