using System.Net.Http.Json;
using System.Text.Json;
using ActiveActive.Replication;

namespace ActiveActive.Tests.Replication;

/// <summary>G6 on two sites: a value that a merge discards is recorded in both, and can be replayed.</summary>
public sealed class ConflictLedgerTests
{
    [Fact]
    public async Task Notes_WrittenInBothSitesWhileNothingCrosses_AreOneConflictInBothLedgers_AndTheLostOneComesBack()
    {
        await using var sites = await ReplicatedSites.StartAsync(hasGateways: true);
        await sites.A.KillHubAsync();
        await sites.B.KillHubAsync();
        await Note(sites.A).Write("at a");
        await Note(sites.B).Write("at b");
        await sites.A.StartHubAsync();
        await sites.B.StartHubAsync();
        await sites.UntilIdenticalAsync();

        await ReplicatedSites.UntilAsync(
            "site a counts it", async () => (await sites.A.Operations.GetReportAsync()).Received is [{ Types: [{ Conflicts: 1 }] }]);
        var (a, b) = (Assert.Single((await Ledger(sites.A).ListAsync(new ConflictQuery())).Items),
            Assert.Single((await Ledger(sites.B).ListAsync(new ConflictQuery())).Items));
        Assert.Equal((a.Id, a.Kept, a.Discarded), (b.Id, b.Kept, b.Discarded));
        Assert.Equal(("test.note/both", "note", "latest-wins", true), (a.Grain, a.State, a.Rule, a.IsReplayable));
        Assert.Equal(a.Kept.Value, await Note(sites.A).Read());
        Assert.Equal(["at a", "at b"], new[] { a.Kept.Value, a.Discarded.Value }.Order(StringComparer.Ordinal));

        Assert.Equal(ConflictReplayFate.Replayed, await Ledger(sites.B).ReplayAsync(a.Grain, a.State, a.Id));
        Assert.Equal(ConflictReplayFate.AlreadyShown, await Ledger(sites.B).ReplayAsync(a.Grain, a.State, a.Id));
        await ReplicatedSites.UntilAsync("the lost note is shown in both sites", async () =>
            await Note(sites.A).Read() == a.Discarded.Value && await Note(sites.B).Read() == a.Discarded.Value);
        Assert.Equal(ConflictReplayFate.NotFound, await Ledger(sites.A).ReplayAsync(a.Grain, a.State, "0123"));
    }

    [Fact]
    public async Task Page_OfConflictsInOnePartition_IsFull()
    {
        await using var sites = await ReplicatedSites.StartAsync();
        await sites.A.KillHubAsync();
        await sites.B.KillHubAsync();
        var keys = Enumerable.Range(0, int.MaxValue).Select(i => $"{i}").Where(key => ReplicatedKeys.PartitionOf($"test.note/{key}") == 0);
        foreach (var key in keys.Take(40))
        {
            await sites.A.Grains.GetGrain<INoteGrain>(key).Write("at a");
            await sites.B.Grains.GetGrain<INoteGrain>(key).Write("at b");
        }

        await sites.A.StartHubAsync();
        await sites.B.StartHubAsync();
        await sites.UntilIdenticalAsync();

        Assert.Equal(40, (await Ledger(sites.A).ListAsync(new ConflictQuery())).Items.Count);
    }

    [Fact]
    public async Task Conflicts_ListedShownAndReplayedByCommand_OnRecord()
    {
        await using var sites = await ReplicatedSites.StartAsync(hasGateways: true);
        await using var gateway = await sites.StartGatewayAsync();
        await sites.A.KillHubAsync();
        await sites.B.KillHubAsync();
        for (var i = 0; i < 5; i++)
        {
            await sites.A.Grains.GetGrain<INoteGrain>($"{i}").Write($"a{i}");
            await sites.B.Grains.GetGrain<INoteGrain>($"{i}").Write($"b{i}");
        }

        await sites.A.StartHubAsync();
        await sites.B.StartHubAsync();
        await sites.UntilIdenticalAsync();

        // Each once, although both sites have it; in pages, and newest first.
        var items = new List<ListedConflict>();
        for (string? after = ""; after is not null;)
        {
            var page = (await gateway.Http.GetFromJsonAsync(
                $"/admin/conflicts?type=test.note&most=2&after={Uri.EscapeDataString(after)}", ConflictJson.Default.ConflictListing))!;
            Assert.InRange(page.Items.Count, 0, 2);
            items.AddRange(page.Items);
            after = page.Next;
        }

        Assert.Equal(["0", "1", "2", "3", "4"], items.Select(c => c.Grain[^1..]).Distinct().Order(StringComparer.Ordinal));
        Assert.Empty((await gateway.Http.GetFromJsonAsync(
            "/admin/conflicts?type=test.words", ConflictJson.Default.ConflictListing))!.Items);

        var listed = await gateway.RunAsync("conflicts", "list", "--grain", "test.note/3");
        Assert.Equal(0, listed.Code);
        var id = items.First(c => c.Grain == "test.note/3").Id;
        Assert.Contains(id[..8], listed.Output, StringComparison.Ordinal);
        var shown = await gateway.RunAsync("conflicts", "show", id);
        Assert.Contains("recorded", shown.Output, StringComparison.Ordinal);
        var replayed = await gateway.RunAsync("conflicts", "replay", id[..8], "--json");
        Assert.Equal((0, "replayed"), (replayed.Code, JsonElement.Parse(replayed.Output).GetProperty("fate").GetString()));
        Assert.Equal(1, (await gateway.RunAsync("conflicts", "replay", "ffffffff")).Code);
        Assert.DoesNotContain("replayed", listed.Output + shown.Output, StringComparison.Ordinal);
        Assert.Single((await gateway.RunAsync("conflicts", "list", "--since", "1h")).Output.Split('\n'), l =>
            l.Contains("replayed", StringComparison.Ordinal));
        Assert.Contains("was replayed", (await gateway.RunAsync("conflicts", "show", id)).Output, StringComparison.Ordinal);

        var audit = (await gateway.Http.GetFromJsonAsync<JsonElement>("/admin/audit")).GetProperty("items").EnumerateArray()
            .Select(e => $"{e.GetProperty("action")} {e.GetProperty("target")}");
        Assert.Equal([$"conflict.replay test.note/3/note/{id}"], audit);
    }

    private static INoteGrain Note(ReplicatedSites.Site site) => site.Grains.GetGrain<INoteGrain>("both");

    private static IConflictGrain Ledger(ReplicatedSites.Site site) => site.Grains.GetGrain<IConflictGrain>(0);
}
