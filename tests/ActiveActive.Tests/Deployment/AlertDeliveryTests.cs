using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;
using ActiveActive.Tests.Architecture;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Tests.Deployment;

/// <summary>
/// O1: the first event of its kind reaches whoever is to be told, over a real Prometheus and Alertmanager with the supplied rules and routes.
/// </summary>
public sealed class AlertDeliveryTests : IAsyncLifetime
{
    private const string MachineFailures = "activeactive_strong_machine_failures_total{site=\"a\"}";
    private const string Failovers = "activeactive_traffic_failovers_total{activeactive_site=\"b\",activeactive_reason=\"unavailable\"}";

    private static readonly string Deploy = Path.Combine(Repository.Root, "deploy");

    private readonly string _folder = TestFolder.Create();
    private readonly List<Process> _processes = [];
    private readonly ConcurrentDictionary<(string Receiver, string Alert), TaskCompletionSource<JsonNode>> _received = new();
    private readonly string _address = $"127.0.0.1:{FreePorts.Take()}";
    private WebApplication? _app;
    private int _events;

    public async ValueTask InitializeAsync()
    {
        Tool.Require("prometheus", "prometheus");
        Tool.Require("prometheus-alertmanager", "prometheus-alertmanager");
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        _app = builder.Build();
        _app.Urls.Add($"http://{_address}");
        _app.MapGet("/metrics", () => $"{MachineFailures} {Volatile.Read(ref _events)}\n{Failovers} {Volatile.Read(ref _events)}\n");
        _app.MapPost("/{receiver}", async (string receiver, HttpRequest request) =>
        {
            var message = (await JsonNode.ParseAsync(request.Body))!;
            foreach (var alert in message["alerts"]!.AsArray())
                Received(receiver, (string)alert!["labels"]!["alertname"]!).TrySetResult(alert);
        });
        await _app.StartAsync(TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            process.Dispose();
        }

        if (_app is not null) await _app.DisposeAsync();
    }

    [Fact]
    public async Task Events_TheFirstOfTheirKind_ReachWhoIsToBeTold()
    {
        var alertmanager = $"127.0.0.1:{FreePorts.Take()}";
        Start("/bin/sh", [
            Path.Combine(Deploy, "alertmanager", "start"), $"--storage.path={_folder}/alertmanager", $"--web.listen-address={alertmanager}",
        ], new()
        {
            ["ALERTMANAGER"] = "prometheus-alertmanager", ["PAGE_URL"] = $"http://{_address}/page", ["TICKET_URL"] = $"http://{_address}/ticket",
            ["TMPDIR"] = _folder,
        });
        var prometheus = $"127.0.0.1:{FreePorts.Take()}";
        Start("prometheus", [
            $"--config.file={WriteConfiguration(alertmanager)}", $"--storage.tsdb.path={_folder}/prometheus",
            $"--web.listen-address={prometheus}",
        ], []);

        await SeenAtZeroAsync(prometheus);
        Interlocked.Increment(ref _events);

        var page = await Received("page", "OwnershipMachineFailed").Task.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);
        var ticket = await Received("ticket", "TrafficSiteNotServing").Task.WaitAsync(LastResort.Limit, TestContext.Current.CancellationToken);

        Assert.Equal("docs/alerts.md#ownershipmachinefailed", (string?)page["annotations"]!["runbook"]);
        Assert.Equal("b", (string?)ticket["labels"]!["activeactive_site"]);
        Assert.False(Received("ticket", "OwnershipMachineFailed").Task.IsCompleted);
    }

    /// <summary>Waits until Prometheus itself has both at 0: what begins at 1 is no rise. That it asked says little, for it may have got no answer in time.</summary>
    private static async Task SeenAtZeroAsync(string prometheus)
    {
        using var client = new HttpClient();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(LastResort.Limit);
        var query = Uri.EscapeDataString($"count({MachineFailures} == 0) + count({Failovers} == 0)");
        while (true)
        {
            try
            {
                var answer = JsonNode.Parse(await client.GetStringAsync($"http://{prometheus}/api/v1/query?query={query}", limit.Token))!;
                if (answer["data"]!["result"]!.AsArray().Count > 0) return;
            }
            catch (HttpRequestException)
            {
                // It has not started yet.
            }

            await Task.Delay(100, limit.Token);
        }
    }

    private TaskCompletionSource<JsonNode> Received(string receiver, string alert) =>
        _received.GetOrAdd((receiver, alert), _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

    /// <summary>The supplied one, with the test's addresses, and looked at more often.</summary>
    private string WriteConfiguration(string alertmanager)
    {
        var supplied = File.ReadAllText(Path.Combine(Deploy, "prometheus", "prometheus.yml"));
        var file = Path.Combine(_folder, "prometheus.yml");
        File.WriteAllText(file, supplied[..supplied.IndexOf("scrape_configs:", StringComparison.Ordinal)]
            .Replace("_interval: 5s", "_interval: 1s", StringComparison.Ordinal)
            .Replace("alerts/", Path.Combine(Deploy, "prometheus", "alerts") + "/", StringComparison.Ordinal)
            .Replace("alertmanager:9093", alertmanager, StringComparison.Ordinal)
            + $"scrape_configs: [{{ job_name: test, static_configs: [{{ targets: ['{_address}'] }}] }}]\n");
        return file;
    }

    private void Start(string program, IEnumerable<string> arguments, Dictionary<string, string> environment)
    {
        // What they say would fill a pipe that nobody reads.
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec \"$0\" \"$@\" > /dev/null 2>&1", program, .. arguments]);
        foreach (var (name, value) in environment) start.Environment[name] = value;
        _processes.Add(Process.Start(start)!);
    }
}
