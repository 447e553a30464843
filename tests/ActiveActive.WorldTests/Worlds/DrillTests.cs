using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Commands;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>A drill proves what survived, and leaves the world as it was, whoever dies while it runs.</summary>
[Collection(EmbeddedWorldTests.Name)]
public sealed partial class DrillTests(EmbeddedWorld world) : WorldTests(world)
{
    private const string ThereAndBack = """
        {
          "name": "there-and-back",
          "steps": [
            { "fault": "delay", "target": "link:a-b", "delay": "20ms", "for": "10m" },
            { "shift": "b", "share": [100], "every": "1s", "groups": true, "maxMilliseconds": 60000, "maxLagSeconds": 600, "maxFailedPercent": 100 },
            { "wait": "1s" },
            { "wait": "10m" }
          ]
        }
        """;

    /// <summary>As an operator runs it: a file, the command, its exit code and the report.</summary>
    [Fact]
    public async Task Run_ASiteIsLost_LosesNothingAndSaysSo()
    {
        var file = Path.Combine(World.Launcher.Data, "loss.json");
        await File.WriteAllTextAsync(file, """
            {
              "name": "loss", // as people write it
              "steps": [ { "fault": "kill", "target": "site:{site}", "for": "10s" }, { "until": "served" }, { "restore": true }, { "until": "whole" }, ],
            }
            """);
        var (output, error) = (new StringWriter(), new StringWriter());

        var code = await ClientProgram.RunAsync(
            ["drill", "run", file, "--site", "b", "--force", "--world", World.Launcher.Data], output, error, _ => null,
            TestContext.Current.CancellationToken);

        TestContext.Current.TestOutputHelper?.WriteLine($"{output}{error}");
        Assert.Equal(0, code);
        using var admin = Admin();
        var report = JsonElement.Parse(await admin.GetDrillReportAsync("last", "json", TestContext.Current.CancellationToken));
        Assert.Equal(("loss", "Passed"), (report.GetProperty("drill").GetString(), report.GetProperty("outcome").GetString()));
        Assert.True(report.GetProperty("figures")[0].GetProperty("value").GetDouble() > 100, "hardly anything was written");
        Assert.Equal((13, ""), (report.GetProperty("verdicts").GetArrayLength(), report.GetProperty("left").GetString()));
        Assert.Contains("S18, S19", report.GetProperty("verdicts").GetRawText(), StringComparison.Ordinal);
        await WholeAsync();
        await DashboardsShowWhatThereIsAsync();
    }

    /// <summary>
    /// A panel of a figure that nobody exports stays empty without a word. Some have to have happened once, as a drill has now.
    /// </summary>
    private async Task DashboardsShowWhatThereIsAsync()
    {
        var world = await World.Access.Admin.GetWorldAsync(TestContext.Current.CancellationToken);
        var exported = new HashSet<string>(StringComparer.Ordinal);
        foreach (var process in world.Silos.Concat(world.Gateways))
            foreach (var line in (await World.Access.Http.GetStringAsync(
                $"{process.OperationsUrl}/metrics", TestContext.Current.CancellationToken)).Split('\n'))
                if (Metric().Match(line) is { Success: true } metric) exported.Add(metric.Value);

        var files = Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "dashboards"), "*.json");

        Assert.Equal(5, files.Length);
        Assert.All(files, file => Assert.Empty(
            JsonElement.Parse(File.ReadAllText(file)).GetProperty("panels").EnumerateArray()
                .SelectMany(p => p.GetProperty("targets").EnumerateArray())
                .SelectMany(t => Metric().Matches(Labels().Replace(t.GetProperty("expr").GetString()!, "")))
                .Select(m => m.Value).Except(exported)));
    }

    [GeneratedRegex("(activeactive|dotnet)_[a-z_]+")]
    private static partial Regex Metric();

    /// <summary>Where an expression names labels.</summary>
    [GeneratedRegex("by \\([^)]*\\)|\\{[^}]*\\}")]
    private static partial Regex Labels();

    /// <summary>The gateway that runs it dies at each of its steps. When it is back, nothing of the drill is left.</summary>
    [Fact]
    public async Task Runner_DiesAtEachStep_TheWorldIsPutBack()
    {
        var before = await OwnersAsync();
        for (var step = 1; step <= 4; step++)
        {
            using var admin = Admin();
            var (id, gateway) = await AtStepAsync(admin, step);
            await World.Access.Clients.InjectAsync(
                new FaultRequest { Kind = FaultKinds.Kill, Target = gateway }, TestContext.Current.CancellationToken);

            await PutBackAsync(admin, id, before);
        }
    }

    [Fact]
    public async Task Abort_PutsTheWorldBack()
    {
        var before = await OwnersAsync();
        using var admin = Admin();
        var (id, _) = await AtStepAsync(admin, 4);

        // Both gateways name it, for people and for alerts.
        foreach (var url in World.Access.Addresses.Admins.Values)
            await EventuallyAsync($"{url} to name the drill as a cause", async () =>
            {
                using var doctor = await World.Access.SendAsync(HttpMethod.Get, $"{url}/admin/doctor", withKey: true);
                var found = await doctor.Content.ReadAsStringAsync();
                if (!found.Contains("\"drill\":\"there-and-back\"", StringComparison.Ordinal)) return found;
                return (await World.Access.Http.GetStringAsync($"{url}/metrics")).Contains(
                    "\nactiveactive_drill_running{", StringComparison.Ordinal)
                    ? null : "no metric says that it runs";
            });

        // The second drill is told of the first.
        var refused = await Assert.ThrowsAsync<AdminException>(() => BeginOnceAsync(admin));
        await admin.AbortDrillAsync(TestContext.Current.CancellationToken);

        Assert.Equal(ErrorSlugs.Conflict, refused.Slug);
        await PutBackAsync(admin, id, before);
    }

    private AdminClient Admin() => new(
        [.. World.Access.Addresses.Admins.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => new Uri(a.Value))], World.Access.Key,
        TimeSpan.FromSeconds(60));

    /// <summary>Begins the drill, and waits until it is at a step. One that a slow machine has ended before that is begun again.</summary>
    private async Task<(string Id, string Gateway)> AtStepAsync(AdminClient admin, int step)
    {
        (string Id, string Gateway)? begun = null;
        await EventuallyAsync($"step {step}", async () =>
        {
            begun ??= await BeginOnceAsync(admin);
            // While the arbiter elects a new leader nobody knows.
            if (!(await admin.GetDrillsAsync(TestContext.Current.CancellationToken)).TryGetProperty("run", out var run))
                return "nobody knows";
            if (run.GetProperty("id").GetString() == begun.Value.Id && run.GetProperty("phase").GetString() == "Running")
                return run.GetProperty("step").GetInt32() >= step ? null : $"{run}";
            begun = null;
            return $"it ended early: {run}";
        });
        return begun!.Value;
    }

    private static async Task<(string Id, string Gateway)> BeginOnceAsync(AdminClient admin)
    {
        var body = new JsonObject { ["drill"] = JsonNode.Parse(ThereAndBack), ["site"] = "b" };
        var run = await admin.BeginDrillAsync(body.ToJsonString(), TestContext.Current.CancellationToken);
        return (run.GetProperty("id").GetString()!, run.GetProperty("gateway").GetString()!);
    }

    private async Task PutBackAsync(AdminClient admin, string id, IReadOnlyDictionary<int, string?> before)
    {
        await EventuallyAsync("the report", async () =>
        {
            using var report = JsonDocument.Parse(await admin.GetDrillReportAsync(id, "json", TestContext.Current.CancellationToken));
            Assert.Equal("Aborted", report.RootElement.GetProperty("outcome").GetString());
            return null;
        });
        Assert.DoesNotContain(await World.Access.FaultsAsync(), f => f.State == "active");
        await EventuallyAsync("strong state to be where it was", async () =>
        {
            var moved = (await OwnersAsync()).Where(g => before.GetValueOrDefault(g.Key) != g.Value).Select(g => $"{g}").ToArray();
            return moved.Length == 0 ? null : string.Join(", ", moved);
        });
        await EventuallyAsync("traffic to be where it was", async () =>
        {
            var policy = (await admin.GetTrafficAsync(TestContext.Current.CancellationToken)).GetProperty("policy");
            return policy.TryGetProperty("rules", out var rules) ? rules.ToString() : null;
        });
        await WholeAsync();
    }

    private async Task<IReadOnlyDictionary<int, string?>> OwnersAsync() =>
        (await World.Access.Admin.GetOwnershipAsync(TestContext.Current.CancellationToken)).Groups.ToDictionary(g => g.Group, g => g.Owner);
}
