using System.Text.RegularExpressions;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>An operator at the command line of a world that runs.</summary>
[Collection(EmbeddedWorldTests.Name)]
public sealed partial class OperatorDeskTests(EmbeddedWorld world) : WorldTests(world)
{
    private const PosixSignal Abort = (PosixSignal)6;

    [Fact]
    public async Task Store_GivenUp_IsToldByTheDoctor_AndStartedByCommand()
    {
        try
        {
            // One that aborts is started again at once, and so is soon given up.
            await EventuallyAsync("the store to be given up", async () =>
            {
                using var answer = await World.Access.SendAsync(HttpMethod.Get, $"{World.Access.Control}/ended", withKey: true);
                if ((await answer.Content.ReadAsStringAsync()).Contains("\"isGivenUp\":true", StringComparison.Ordinal)) return null;
                if ((await StoreAsync()).Pid is { } pid) ProcessIdentity.Of(pid)?.Signal(Abort);
                return "it is started again";
            });
            await EventuallyAsync("the doctor to say so", async () =>
            {
                var (_, text) = await RunAsync(["doctor"]);
                Assert.DoesNotContain("Exception", string.Concat(
                    text.Split('\n').Where(l => !l.StartsWith("  log:", StringComparison.Ordinal))), StringComparison.Ordinal);
                return GivenUp().IsMatch(text.ReplaceLineEndings(" ")) ? null : text;
            });
        }
        finally
        {
            await EventuallyAsync("the store to be started", async () =>
                (await RunAsync(["start", "store-b"])).Text is var text && (await StoreAsync()).Status == WorldStatus.Down ? text : null);
        }

        await WholeAsync();
        Assert.Contains("process.start", (await RunAsync(["audit", "list"])).Text, StringComparison.Ordinal);
    }

    private async Task<WorldProcess> StoreAsync()
    {
        using var answer = await World.Access.SendAsync(HttpMethod.Get, $"{World.Access.Control}/world", withKey: true);
        return System.Text.Json.JsonSerializer.Deserialize(await answer.Content.ReadAsStringAsync(), WorldJson.Default.WorldDocument)!
            .Stores.Single(s => s.Name == "store-b");
    }

    private Task<(int Code, string Text)> RunAsync(string[] args) => World.Launcher.ClientAsync(args);

    [GeneratedRegex(
        @"site b's store does not answer: store-b is down \(given up: .*\(for\s+\d+\s+(s|min)\).*activeactive\s+start\s+store-b")]
    private static partial Regex GivenUp();
}
