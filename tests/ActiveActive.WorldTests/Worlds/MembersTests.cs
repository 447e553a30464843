using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Operator;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>What a world consists of, with the servers of each profile: its processes, its arbiter, its groups.</summary>
public abstract class MembersTests(WorldFixture world) : WorldTests(world)
{
    [Fact]
    public async Task World_ControlEndpointAndGateways_NameTheSameProcesses()
    {
        using var control = await World.Access.SendAsync(HttpMethod.Get, $"{World.Access.Control}/world", withKey: true);
        var told = JsonSerializer.Deserialize(await control.Content.ReadAsStringAsync(), WorldJson.Default.WorldDocument)!;
        var gateway = await World.Access.Admin.GetWorldAsync(TestContext.Current.CancellationToken);

        Assert.Equal(World.Profile, told.Profile);
        Assert.Equal(["a", "b"], told.Sites.Select(s => s.Site));
        Assert.Equal(Names(told), Names(gateway));
        Assert.Equal(6, told.Silos.Count);
        Assert.All(told.Silos.Concat(told.Gateways).Concat(told.Stores).Concat(told.Arbiters),
            p => Assert.True(p.Pid is > 0 && Directory.Exists($"/proc/{p.Pid}"), $"{p.Name} has pid {p.Pid}"));

        static IEnumerable<(string, int?)> Names(WorldDocument w) =>
            w.Silos.Concat(w.Gateways).Concat(w.Stores).Select(p => (p.Name, p.Pid)).Order();
    }

    [Fact]
    public async Task Arbiter_IsThreeMembersOfWhichOneBelongsToNoSite()
    {
        var members = (await World.Access.Admin.GetWorldAsync(TestContext.Current.CancellationToken)).Arbiters;

        Assert.Equal([("arbiter-a", "a"), ("arbiter-b", "b"), ("arbiter-w", "")], members.Select(m => (m.Name, m.Site)));
        Assert.All(members, m => Assert.Equal((WorldStatus.Up, World.Profile == "embedded" ? "arbiter" : "etcd"), (m.Status, m.Kind)));
        using var arbiter = WorldArbiter.Connect(World.Access);
        await Until.HoldsAsync(
            "the arbiter to answer",
            async () => (await arbiter.ReadAsync(["contract/none"], TestContext.Current.CancellationToken)) is { IsAvailable: false } read
            ? read.Reason : null);
    }

    /// <summary>S2: groups are there before the first silo, with both stores as they were at that time.</summary>
    [Fact]
    public async Task Groups_AreCreatedByTheLauncherAndStayAsTheyAreWhenCreatedAgain()
    {
        var before = await OperatorAsync("show");
        var again = await OperatorAsync("create");
        var other = await OperatorAsync("create", "--groups", "65");

        var groups = JsonNode.Parse(before.Output)!["groups"]!.AsArray();
        Assert.Equal((0, 64), (before.Code, groups.Count));
        Assert.All(groups, g => Assert.False((bool)g!["closed"]!));
        Assert.Equal((0, 0), (again.Code, (int)JsonNode.Parse(again.Output)!["created"]!));
        Assert.Equal(1, other.Code);
        Assert.Contains("there are 64 groups, not 65", other.Error, StringComparison.Ordinal);
    }

    /// <summary>
    /// S6: any one place may be lost. A member that is halted is the hard case: its connections stay open and say nothing.
    /// </summary>
    [Theory]
    [InlineData(FaultKinds.Pause, "arbiter-a")]
    [InlineData(FaultKinds.Pause, "arbiter-w")]
    [InlineData(FaultKinds.Kill, "arbiter-b")]
    public async Task Arbiter_AMemberSuffersAFault_TheOthersGoOnCommitting(string kind, string target)
    {
        using var arbiter = WorldArbiter.Connect(World.Access);
        var key = $"contract/{kind}-{target}";
        var before = await arbiter.PutAsync(key, "before");

        var fault = await World.Access.Clients.InjectAsync(
            new FaultRequest { Kind = kind, Target = target, DurationSeconds = 600 }, TestContext.Current.CancellationToken);
        var after = await arbiter.PutAsync(key, "after");
        if (kind == FaultKinds.Pause) Assert.Equal("active", (await World.Access.FaultsAsync()).Single(f => f.Id == fault.Id).State);
        await World.Access.HealAsync(target);

        Assert.True(after.Value > before.Value, $"revision {after} after {before}");
        await Until.HoldsAsync($"{target} to be up", async () =>
            (await World.Access.Admin.GetWorldAsync(default)).Arbiters.Single(m => m.Name == target).Status is var status
            && status == WorldStatus.Up ? null : $"it is {status}");
    }

    private async Task<(int Code, string Output, string Error)> OperatorAsync(params string[] line)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        World.Require();
        var code = await OperatorProgram.RunAsync(
            [.. line, "--world", World.Launcher.Data, "--json"], output, error, _ => null, TestContext.Current.CancellationToken);
        return (code, output.ToString(), error.ToString());
    }
}

[Collection(EmbeddedWorldTests.Name)]
public sealed class EmbeddedMembersTests(EmbeddedWorld world) : MembersTests(world);

[Collection(ServicesWorldTests.Name)]
public sealed class ServicesMembersTests(ServicesWorld world) : MembersTests(world);
