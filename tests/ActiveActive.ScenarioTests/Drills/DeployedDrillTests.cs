using System.Text.Json;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Sharing;
using ActiveActive.Tests.Strong;
using Shop.Contracts;

namespace ActiveActive.Tests.Drills;

/// <summary>O3, F27: drills where there is no launcher and no shop, with the faults made by the operator's command.</summary>
[System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
public sealed class DeployedDrillTests
{
    private const string LongPause = """{ "fault": "pause", "target": "hub:b", "for": "10m" }, { "wait": "10m" }""";

    [Fact]
    public async Task SiteLoss_WithoutReplication_VerifiesTheApplicationsDataAndLeavesNothing()
    {
        await using var world = new Deployed(isReplicated: false);
        await world.StartAsync();
        await IncrementAsync(world, "quiet");
        await Until.HoldsAsync(
            "the doctor to find nothing", async () => await world.RunAsync(["doctor"]) is (not 0, var text) ? text : null);
        foreach (var command in (string[])["status", "verify", "repair"]) Assert.Equal(0, (await world.RunAsync([command])).Code);
        Assert.Equal(2, (await world.RunAsync(["verify", "--sites", "a,c"])).Code);

        var drill = world.DrillAsync(
            """{ "fault": "kill", "target": "site:b", "for": "10m" }, { "until": "served" }, { "restore": true }, { "until": "whole" }""");
        await world.ToldAsync(
            drill, "begin kill site:b 600", () => Task.WhenAll(world.Sites["b"].KillAsync(), world.StopGatewayAsync("b")));
        await world.ToldAsync(
            drill, "end kill site:b 600", () => Task.WhenAll(world.Sites["b"].StartAsync(), world.StartGatewayAsync("b")));
        while (!drill.IsCompleted)
            await Task.WhenAll(IncrementAsync(world, "busy"), Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System));

        var (code, said) = await drill;
        Assert.Equal((0, 2), (code, world.Told.Length));
        Assert.Contains("all strong state is the same in all stores? identical at a and b", said, StringComparison.Ordinal);
        Assert.Contains("not checked: replicated state", said, StringComparison.Ordinal);
        Assert.Contains("all 6 checks", said, StringComparison.Ordinal);
        await RemovedAsync(world, "Passed");

        await world.Sites["b"].DamageAsync("quiet", _ => []);
        (code, said) = await world.DrillAsync("""{ "wait": "0s" }""");
        Assert.Equal(1, code);
        Assert.Matches("DIFFERENT in 1 record\n.*quiet.*site b lacks it", said);
    }

    [Fact]
    public async Task Drill_IsInterruptedOrLosesItsGateway_EndsItsFaultsAndRemovesItsState()
    {
        await using var world = new Deployed(isReplicated: true);
        await world.StartAsync();

        var (code, said) = await world.DrillAsync("""{ "wait": "1s" }""");
        Assert.Equal(0, code);
        Assert.Contains("all replicated state is the same in all sites? identical", said, StringComparison.Ordinal);
        Assert.Contains("--html FILE --admin ", said, StringComparison.Ordinal);
        await RemovedAsync(world, "Passed", isReplicated: true);

        using var interrupt = new CancellationTokenSource();
        var drill = world.DrillAsync(LongPause, interrupt.Token);
        await world.ToldAsync(drill, "begin pause hub:b 600", interrupt.CancelAsync);
        await world.ToldAsync(drill, "end pause hub:b 600");
        Assert.Equal(1, (await drill).Code);
        Assert.Contains("NOT VERIFIED", (await world.RunAsync(["drill", "watch"])).Text, StringComparison.Ordinal);
        await RemovedAsync(world, "Aborted", isReplicated: true);

        drill = world.DrillAsync(LongPause);
        await world.ToldAsync(drill, "begin pause hub:b 600");
        await Until.HoldsAsync("the second step", async () => await world.RunAsync(["drill", "list", "--json"]) is var (_, text)
            && JsonElement.Parse(text).TryGetProperty("run", out var run) && run.GetProperty("step").GetInt32() == 2
                ? null : "the first");
        await world.StopGatewayAsync("b");
        await world.StartGatewayAsync("b");
        await world.ToldAsync(drill, "end pause hub:b 600");
        Assert.Contains("gateway-b, which ran it, was lost", (await drill).Text, StringComparison.Ordinal);
        await RemovedAsync(world, "Aborted", isReplicated: true);
    }

    private static async Task RemovedAsync(Deployed world, string outcome, bool isReplicated = false)
    {
        var report = await world.ReportAsync();
        var id = report.GetProperty("id").GetString()!;
        Assert.Equal((outcome, ""), (report.GetProperty("outcome").GetString(), report.GetProperty("left").GetString()));
        await world.GoneAsync(id);
        if (!isReplicated) return;
        var grains = world.Sites["b"].Grains;
        var sets = await Task.WhenAll(Enumerable.Range(0, 4).Select(n => grains.GetGrain<IReplicatedSetGrain>($"drill-{id}-s0-{n}").Get()));
        var counters = await Task.WhenAll(
            Enumerable.Range(0, 2).Select(n => grains.GetGrain<IReplicatedCounterGrain>($"drill-{id}-c0-{n}").Get()));
        Assert.NotEqual(0, sets.Sum(set => set.Version) + counters.Sum(counter => counter.Version));
        Assert.All(sets, set => Assert.Empty(set.Items));
        Assert.All(counters, counter => Assert.Equal(0, counter.Value));
    }

    /// <summary>A write of the application. One that a handover refuses is of no concern here.</summary>
    private static async Task IncrementAsync(Deployed world, string key)
    {
        var grain = world.Sites["a"].Grains.GetGrain<IScripted>(GrainId.Create($"test.{nameof(InStore)}", key));
        await ((Task)grain.RunAsync(GrainScripts.Add<InStore, int>(own => own.IncrementAsync())))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }
}
