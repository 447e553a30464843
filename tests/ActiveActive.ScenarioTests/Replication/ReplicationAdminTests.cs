using System.Net.Http.Json;
using System.Text.Json;
using ActiveActive.Replication;
using static ActiveActive.Tests.Replication.ReplicatedSite;

namespace ActiveActive.Tests.Replication;

/// <summary>The operators' endpoints and commands on two sites, through a gateway (G2, G4).</summary>
public sealed class ReplicationAdminTests
{
    [Fact]
    public async Task Verify_WhileNothingCrosses_ListsWhatDiffers_AndAfterwardsTheSitesAreIdentical()
    {
        await using var sites = await ReplicatedSites.StartAsync(hasGateways: true);
        await using var gateway = await sites.StartGatewayAsync();
        for (var i = 0; i < 20; i++) await Words(sites.A, $"shared/{i}").Add("word", default, Ack.Local);
        await sites.UntilIdenticalAsync();
        Assert.Equal((0, 20L), await gateway.VerifyAsync("10"));

        await sites.A.KillHubAsync();
        await sites.B.KillHubAsync();
        sites.A.CutLink();
        sites.B.CutLink();
        await Words(sites.A, "shared/3").Add("at a", default, Ack.Local);
        await Words(sites.B, "shared/3").Add("at b", default, Ack.Local);
        await Words(sites.A, "only-a").Add("at a", default, Ack.Local);

        var (code, output) = await gateway.RunAsync("verify", "--wait", "0", "--json");
        var result = JsonElement.Parse(output);
        Assert.Equal((1, 21L, 2L), (code, result.GetProperty("states").GetInt64(), result.GetProperty("differing").GetInt64()));
        Assert.Equal(
            ["test.words/only-a lacking b", "test.words/shared/3 lacking "],
            result.GetProperty("differences").EnumerateArray().Select(
                d => $"{d.GetProperty("grain")} lacking "
                + $"{string.Join(',', d.GetProperty("lacking").EnumerateArray())}").Order(StringComparer.Ordinal));
        await ReplicatedSites.UntilAsync("what waits would be lost", async () =>
            await gateway.ReportAsync() is [{ Report.LostIfDied: { OutboxGrains: 2 } }, { Report.LostIfDied: { OutboxGrains: 1 } }]);

        sites.A.HealLink();
        sites.B.HealLink();
        await sites.A.StartHubAsync();
        await sites.B.StartHubAsync();
        Assert.Equal((0, 21L), await gateway.VerifyAsync("120"));
        await ReplicatedSites.UntilAsync(
            "nothing would be lost",
            async () => (await gateway.ReportAsync()).All(s => s.Report is { LostIfDied: { Total: 0, IsComplete: true } }));
    }

    [Fact]
    public async Task Report_OfASiteThatIsAway_IsUnknown_AndTheOtherOnesNumberGrows()
    {
        await using var sites = await ReplicatedSites.StartAsync(hasGateways: true);
        await using var gateway = await sites.StartGatewayAsync();
        await sites.B.StopSiloAsync(0);
        await Words(sites.A, "alone").Add("word", default, Ack.Local);

        await ReplicatedSites.UntilAsync("the other site is unknown, and what it lacks counts", async () =>
            await gateway.ReportAsync() is [{ Report.LostIfDied: { UnconfirmedEvents: 1, OutboxGrains: 0 } },
            { Report: null, Unknown.Length: > 0 }]);
        var (code, output) = await gateway.RunAsync("replication", "status");
        Assert.Equal(0, code);
        Assert.Contains("unknown:", output, StringComparison.Ordinal);
        Assert.Equal(1, (await gateway.RunAsync("verify", "--wait", "0")).Code);
    }

    [Fact]
    public async Task Parked_ListedReplayedAndDroppedByCommand_OnRecord()
    {
        await using var sites = await ReplicatedSites.StartAsync(hasGateways: true);
        await using var gateway = await sites.StartGatewayAsync();
        for (byte i = 0; i < 2; i++) sites.A.Publish(i, [9, i]);

        await ReplicatedSites.UntilAsync("both are parked", async () => await sites.B.ParkedAsync() == 2);
        var listed = await gateway.RunAsync("replication", "parked");
        Assert.Equal((0, 2), (listed.Code, listed.Output.Split("Malformed").Length - 1));

        Assert.Equal(1, (await gateway.RunAsync("replication", "replay", "--site", "b", "--all")).Code);
        Assert.Equal(2, await sites.B.ParkedAsync());
        var id = ParkedEvent.IdOf([9, 0]);
        Assert.Equal(0, (await gateway.RunAsync("replication", "drop", "--site", "b", "--partition", "0", "--id", id)).Code);
        Assert.Equal(0, (await gateway.RunAsync("replication", "drop", "--site", "b", "--all")).Code);
        Assert.Equal(0, await sites.B.ParkedAsync());

        var audit = (await gateway.Http.GetFromJsonAsync<JsonElement>("/admin/audit")).GetProperty("items").EnumerateArray()
            .Select(e => $"{e.GetProperty("action")} {e.GetProperty("target")}");
        Assert.Equal(["replication.drop b", $"replication.drop b/0/{id}", "replication.replay b"], audit);
    }

    [Fact]
    public async Task Repair_ByCommand_MendsWhatDiffersAndIsOnRecord()
    {
        await using var sites = await ReplicatedSites.StartAsync(
            hasGateways: true, settings: new() { ["Replication:ComparePeriod"] = "1.00:00:00" });
        await using var gateway = await sites.StartGatewayAsync();
        await Words(sites.A, "shipped").Add("word", default, Ack.Local);
        await sites.UntilIdenticalAsync();
        var partition = await AntiEntropyTests.PlantAsync(sites.B, "shipped", "silent");

        var (code, output) = await gateway.RunAsync("repair", "--site", "a", "--partition", $"{partition}", "--json");
        Assert.Equal(0, code);
        var repaired = JsonElement.Parse(output);
        Assert.Equal((1, 0, 1),
            (repaired.GetProperty("partitions").GetInt32(), repaired.GetProperty("sent").GetInt32(),
                repaired.GetProperty("received").GetInt32()));
        Assert.Equal((0, 2), await gateway.VerifyAsync("10"));
        Assert.Contains("equal: 64 partitions", (await gateway.RunAsync("repair")).Output, StringComparison.Ordinal);

        var audit = (await gateway.Http.GetFromJsonAsync<JsonElement>("/admin/audit")).GetProperty("items").EnumerateArray()
            .Select(e => $"{e.GetProperty("action")} {e.GetProperty("target")}").ToArray();
        Assert.Equal($"replication.repair a/{partition}", audit[^1]);
    }

    [Fact]
    public async Task Metrics_OfASilo_HaveWhatTheAlertsNeed()
    {
        await using var sites = await ReplicatedSites.StartAsync(hasGateways: true);
        using var http = new HttpClient();
        var text = "";

        // Values are not checked: both sites run in this process, and the exporter merges meters of the same name.
        await ReplicatedSites.UntilAsync("the silo has counted what waits", async () =>
            (text = await http.GetStringAsync(new Uri($"{sites.A.OperationsUrl}/metrics"))).Contains(
                "\nactiveactive_replication_store_durability{", StringComparison.Ordinal));

        // Every series that an alert uses exists already, or appears with the first event.
        string[] later =
            ["activeactive_replication_lag_milliseconds_bucket", "activeactive_replication_state_pending"];
        var named = System.Text.RegularExpressions.Regex.Matches(
            File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "replication.alerts.yml")), "activeactive_replication_[a-z_]+")
            .Select(m => m.Value).Distinct();
        Assert.All(named.Except(later), series => Assert.Contains($"\n{series}{{", text, StringComparison.Ordinal));
    }
}
