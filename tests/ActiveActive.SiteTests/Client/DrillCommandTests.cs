using System.Text.Json;
using ActiveActive.Client.Commands;
using ActiveActive.Tests.Gateway;

namespace ActiveActive.Tests.Client;

/// <summary>
/// <c>client drill</c> and <c>client traffic shift</c> where something is not as they would like it, against a real gateway.
/// </summary>
[Collection<OnShopGateway>]
public sealed class DrillCommandTests(ShopGateway shop) : ClientTests
{
    [Fact]
    public async Task Run_AFileThatCannotWork_NamesItsLine()
    {
        var file = Path.Combine(Folder, "drill.json");
        await File.WriteAllTextAsync(file, """
            {
              "name": "mine",
              "steps": [
                { "wait": "1s" },
                { "until": "happy" }
              ]
            }
            """, TestContext.Current.CancellationToken);

        Assert.Contains($"{file}:5: steps[1].until: 'happy' is no condition",
            await FailAsync(ClientProgram.Failed, ["drill", "run", file, .. At()]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_AFileThatCanWork_SaysItsStepsAndBeginsNothing()
    {
        var file = Write(
            """{ "name": "mine", "steps": [ { "wait": "90s" }, { "shift": "{other}", "maxLatency": "2s", "maxLag": "1m" } ] }""");

        var text = await OkAsync(["drill", "check", file, "--site", "b", .. At()]);

        Assert.Equal(["mine can be run:", "  1. wait 90 s", "  2. shift 100 % of the traffic to site a"], text.TrimEnd().Split('\n'));
    }

    [Theory]
    [InlineData("check", """{ "name": "site-loss", "steps": [ { "wait": "1s" } ] }""", "name: 'site-loss' is the name of a supplied drill")]
    [InlineData("run", """{ "name": "Site-Loss", "steps": [ { "wait": "1s" } ] }""", "name: 'Site-Loss' is the name of a supplied drill")]
    [InlineData("check", """{ "name": "x", "steps": [ { "wiat": "1s" } ] }""", "Did you mean wait instead of 'wiat'?")]
    [InlineData("check", """{ "name": "x", "step": [] }""", "Did you mean steps instead of 'step'?")]
    [InlineData("check", """{ "nmae": "x" }""", "name is missing. Did you mean name instead of 'nmae'?")]
    [InlineData("check", """{ "name": "x", "steps": [ { "until": "whole", "witin": "1m" } ] }""",
        "steps[0].witin: unknown member. Did you mean within?")]
    [InlineData("check", """{ "name": "x", "steps": [ { "wait": 30 } ] }""", "such as 30s or 5m, from 0s to 4h.")]
    [InlineData("check", """{ "name": "x", "steps": [ { "fault": "kill", "target": "a-1" } ] }""",
        "steps[0].target: faults cannot be injected here")]
    public async Task File_ThatCannotWork_IsRefusedInItsOwnWords(string command, string drill, string expected) => Assert.Contains(
        expected, await FailAsync(ClientProgram.Failed, ["drill", command, Write(drill), .. At()]), StringComparison.Ordinal);

    [Fact]
    public async Task Check_ADrillThatOnlyWaits_IsWarnedOf() => Assert.Contains(
        "warning: it injects no fault",
        await OkAsync(["drill", "check", Write("""{ "name": "x", "steps": [ { "wait": "1s" } ] }"""), .. At()]), StringComparison.Ordinal);

    [Fact]
    public async Task Run_ADrillThatIsNotThere_NamesThoseThatAre() => Assert.Contains(
        "there is no drill 'site-los'. Did you mean site-loss? There are arbiter-loss", await FailAsync(
            ClientProgram.Failed, ["drill", "run", "site-los", .. At()]),
        StringComparison.Ordinal);

    /// <summary>The sites of this test have no arbiter, by which one drill runs at a time.</summary>
    [Fact]
    public async Task List_WithoutAnArbiter_ShowsTheDrillsAndSaysSo()
    {
        var text = await OkAsync(["drill", "list", .. At()]);

        Assert.Contains("site-loss", text, StringComparison.Ordinal);
        Assert.Contains("arbiter, which is unreachable", text, StringComparison.Ordinal);
        Assert.Contains(
            "arbiter, which is unreachable", await FailAsync(ClientProgram.Failed, ["drill", "watch", .. At()]), StringComparison.Ordinal);
    }

    /// <summary>A gateway that has just come back knows of no shift, or of one before, and says nothing of how this one goes.</summary>
    [Theory]
    [InlineData(6, false)]
    [InlineData(7, true)]
    [InlineData(8, true)]
    public void Watch_OfAShift_GoesByGatewaysThatKnowIt(int counter, bool knows) =>
        Assert.Equal(knows, ShiftCommands.Knows(Traffic(counter), Traffic(7)));

    private static JsonElement Traffic(int counter) =>
        JsonSerializer.SerializeToElement(new { policy = new { version = new { counter } } });

    private string Write(string drill)
    {
        var file = Path.Combine(Folder, "drill.json");
        File.WriteAllText(file, drill);
        return file;
    }

    private string[] At() => ["--admin", $"{shop.Running.Admin.BaseAddress}", "--key-file", Path.Combine(shop.Running.Folder, "admin.key")];
}
