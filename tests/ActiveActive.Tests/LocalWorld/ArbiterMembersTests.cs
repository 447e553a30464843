using System.Net;
using System.Net.Sockets;
using ActiveActive.LocalWorld.Arbiters;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Ports;

namespace ActiveActive.Tests.LocalWorld;

public sealed class ArbiterMembersTests
{
    private readonly string _folder = TestFolder.Create();

    [Fact]
    public async Task Members_SecondStart_KnowEachOtherByTheSameAddresses()
    {
        var first = await PlanAsync();
        var second = await PlanAsync();

        Assert.Equal(["a", "b", "w"], first.Select(m => m.Name));
        Assert.Equal(["a", "b", ""], first.Select(m => m.Site));
        Assert.Equal(first.Select(m => m.Peer), second.Select(m => m.Peer));
        Assert.Equal(3, first.Select(m => m.Peer.Port).Distinct().Count());
        Assert.All(first, m => Assert.Equal(IPAddress.Loopback, m.Peer.Address));
    }

    [Fact]
    public async Task Members_AnotherProgramHasOneOfTheirPorts_AreRefusedWithThatPort()
    {
        var peer = (await PlanAsync())[1].Peer;
        using var other = new TcpListener(peer);
        other.Start();

        var refusal = await Assert.ThrowsAsync<WorldException>(PlanAsync);

        Assert.Contains($"needs port {peer.Port}", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Members_ThreeSites_NeedNoWitnessAndAreRemembered()
    {
        var first = await PlanAsync(["c", "a", "b"]);
        var refusal = await Assert.ThrowsAsync<WorldException>(() => PlanAsync(["a", "b"]));

        Assert.Equal(["a", "b", "c"], first.Select(m => m.Site));
        Assert.Equal(first.Select(m => m.Peer), (await PlanAsync()).Select(m => m.Peer));
        Assert.Contains("belongs to the sites a, b, c", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Members_SiteIsAdded_StayAsTheyAre()
    {
        var before = await PlanAsync();

        Assert.Equal(before.Select(m => (m.Name, m.Peer)), (await PlanAsync(["a", "b", "c"])).Select(m => (m.Name, m.Peer)));
    }

    [Theory]
    [InlineData("{", "members.json")]
    [InlineData("{\"a\": \"127.64.0.1:1\"}", "does not name the members a, b, w")]
    [InlineData("{\"a\": \"here\"}", "Restore it")]
    public async Task Members_RecordIsUnusable_SaysSoInsteadOfDrawingOthers(string record, string expected)
    {
        Directory.CreateDirectory(Path.Combine(_folder, "arbiter", "embedded"));
        await File.WriteAllTextAsync(
            Path.Combine(_folder, "arbiter", "embedded", "members.json"), record, TestContext.Current.CancellationToken);

        var error = await Assert.ThrowsAsync<WorldException>(PlanAsync);

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    private Task<IReadOnlyList<ArbiterMembers.Member>> PlanAsync() => PlanAsync(sites: null);

    private async Task<IReadOnlyList<ArbiterMembers.Member>> PlanAsync(string[]? sites)
    {
        using var folder = await WorldFolder.OpenAsync(_folder, TimeSpan.Zero, TimeProvider.System);
        using var ports = PortBlock.Reserve(null, Path.GetRandomFileName());
        return ArbiterMembers.Of(new WorldPlan(new WorldOptions { Sites = sites }, folder, ports, "run"), ArbiterPlan.Embedded).All;
    }
}
