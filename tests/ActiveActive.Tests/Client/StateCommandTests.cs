using System.Text.Json;
using ActiveActive.Client.Commands;
using ActiveActive.World;

namespace ActiveActive.Tests.Client;

/// <summary>What operators see and do of replicated and of strong state.</summary>
public sealed class StateCommandTests : ClientTests
{
    [Fact]
    public async Task Ownership_ShownAndMoved_SaysWhatStayedAndFailsForIt()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        admin.Ownership = new(DateTimeOffset.UnixEpoch,
            [new OwnershipEntry(0, "a", "a-2", 7, ["a", "b"], "a", true, 4_200),
                new OwnershipEntry(
                    1, "b", "b-1", 3, ["b"], "a", true, null,
                    new TakeOverReport(1001, DateTimeOffset.UnixEpoch, "kim", "site a burnt down", 1, ["a/life"]))],
                    ["site c does not answer"]);

        var shown = await OkAsync("ownership", "show", "--world", Folder);
        Assert.Matches("0.*a.*a-2.*7.*a b.*a.*4200", shown);
        Assert.Contains("site b owns 1 of 2 groups", shown, StringComparison.Ordinal);
        Assert.Contains("site c does not answer", shown, StringComparison.Ordinal);
        Assert.Matches("group 1 at epoch 1, by kim at 1970-01-01 .*: site a burnt down; before it a/life had",
            shown.ReplaceLineEndings(" "));
        Assert.Contains(
            "2 of 2 groups are owned by site b", await OkAsync("ownership", "move", "b", "--all", "--world", Folder),
            StringComparison.Ordinal);
        admin.Stays = "its silo is alone";
        var (code, output, _) = await RunAsync("ownership", "move", "b", "--group", "0", "--group", "1", "--world", Folder);
        Assert.Equal(1, code);
        Assert.Contains("group 1 stayed: its silo is alone", output, StringComparison.Ordinal);
        Assert.Equal(2, admin.Moves.Count);
        Assert.Contains("\"all\":true", admin.Moves[0], StringComparison.Ordinal);
        Assert.Contains("[0,1]", admin.Moves[1], StringComparison.Ordinal);

        admin.Ownership = admin.Ownership with { Groups = [new OwnershipEntry(0, "a", "a-2", 7, ["a"], "a", false, null)] };
        var (lost, table, _) = await RunAsync("ownership", "show", "--world", Folder);
        Assert.Equal(1, lost);
        Assert.Contains("(gone)", table, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, 0, null, "no strong write would be lost")]
    [InlineData(true, 8, null, "at most 8 strong writes would be lost, all of the last 0.5 s")]
    [InlineData(false, 8, null, "the owners that answer know of 8")]
    [InlineData(false, 0, "no link", "how many there are is not known\nif the city is lost: activeactive far promote c")]
    public void FarStatus_Described_GivesANumberOnlyIfOneIsKnown(bool isComplete, long lost, string? trouble, string end)
    {
        var far = new FarSiteReport("c") { BehindMs = 300, LostWrites = lost, LostMs = 500, IsComplete = isComplete, Trouble = trouble };

        Assert.EndsWith(end, string.Join('\n', FarCommands.Describe(far)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sites_ListedAndRemoved_ShowWhatEachSiteKnows()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        var (a, b) = (SiteId.Parse("a"), SiteId.Parse("b"));
        RegisteredSite[] known =
            [new(a, true, DateTimeOffset.UnixEpoch, "a-1", "configured"), new(b, true, DateTimeOffset.UnixEpoch, "a-1", "configured")];
        admin.Sites = new SitesDocument([new SiteRegister(a, known, null), new SiteRegister(b, known, null)]);

        Assert.Matches("a.*b.*registered.*1970-01-01 00:00:00Z.*a-1.*configured", await OkAsync("sites", "list", "--world", Folder));
        admin.Sites = new SitesDocument(
            [new SiteRegister(a, [known[0], known[1] with { IsRegistered = false, Reason = "gone" }], null),
                new SiteRegister(b, null, "no answer")]);
        var (code, output, _) = await RunAsync("sites", "remove", "b", "--reason", "gone", "--world", Folder);

        Assert.Equal(1, code);
        Assert.Matches("b.*removed.*gone", output);
        Assert.Contains("site b: no answer", output, StringComparison.Ordinal);
        Assert.Equal(["""remove {"site":"b","reason":"gone"}"""], admin.SiteActs);
    }

    [Fact]
    public async Task Replication_ParkedEvents_AreListedReplayedAndDropped()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        admin.Parked.AddRange(
            Enumerable.Range(0, 3).Select(
                i => new ParkedEntry(i, $"id{i}", "a", $"cart/{i}", "cart", "SchemaTooNew", DateTimeOffset.UnixEpoch, i, 100)));

        var listed = await OkAsync("replication", "parked", "--site", "b", "--world", Folder);
        Assert.Matches("b.*a.*0.*id0.*cart/0.*cart.*SchemaTooNew", listed);
        var (stays, replayed, _) = await RunAsync("replication", "replay", "--site", "b", "--all", "--world", Folder);
        Assert.Equal(1, stays);
        Assert.Equal(3, replayed.Split("stays parked").Length - 1);
        Assert.Contains(
            "dropped", await OkAsync("replication", "drop", "--site", "b", "--partition", "1", "--id", "id1", "--world", Folder),
            StringComparison.Ordinal);
        Assert.Equal(["id0", "id2"], admin.Parked.Select(p => p.Id));
        var (missing, _, error) = await RunAsync(
            "replication", "drop", "--site", "b", "--partition", "1", "--id", "id1", "--world", Folder);
        Assert.Equal((1, "not-found: no event id1 is parked in partition 1 of site b."), (missing, error.Trim()));
    }
}
