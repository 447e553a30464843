using System.Text.RegularExpressions;
using ActiveActive.Client.Commands;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.Tests.Architecture;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>An operator at the command line of a world that runs.</summary>
[Collection(EmbeddedWorldTests.Name)]
public sealed partial class OperatorDeskTests(EmbeddedWorld world) : WorldTests(world)
{
    private const PosixSignal Abort = (PosixSignal)6;

    /// <summary>
    /// Runs each command as printed, in order, and retries failures as a reader would while a silo restarts. The drill is aborted once it
    /// has begun: <see cref="DrillTests"/> covers losing a site.
    /// </summary>
    [Fact]
    public async Task Readme_ItsCommands_WorkAsPrinted()
    {
        var lines = File.ReadLines(Path.Combine(Repository.Root, "README.md")).Where(l =>
            l.StartsWith("./client ", StringComparison.Ordinal)).ToArray();
        Assert.NotEmpty(lines);
        foreach (var line in lines)
        {
            string[] args = [.. Word().Matches(line.Split(" #")[0]).Skip(1).Select(word => word.Value.Trim('"'))];
            await EventuallyAsync(line, async () =>
            {
                var (code, text) = await RunAsync(args, leaveAt: args[0] == "drill" ? " s  wait" : null);
                Assert.True(code != ClientProgram.Usage, $"{line}: {text}");
                // Both sites share the processors with whatever else runs here.
                if (text.Contains("use --force", StringComparison.Ordinal)) args = [.. args, "--force"];
                var isDone = args[0] switch
                {
                    "drill" => code == ClientProgram.Ok || text.Contains("the drill goes on", StringComparison.Ordinal),
                    "doctor" => code == ClientProgram.Ok || text.Contains("  do: ", StringComparison.Ordinal), // of earlier tests
                    _ => code == ClientProgram.Ok,
                };
                return isDone ? null : text;
            });
            if (args[0] == "drill") await AbortDrillAsync();
        }
    }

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

    private async Task AbortDrillAsync()
    {
        await EventuallyAsync("the drill to be aborted", async () =>
            await RunAsync(["drill", "abort"]) is (not ClientProgram.Ok, var text)
                && !text.Contains("no drill runs", StringComparison.Ordinal)
                ? text : null);
        await EventuallyAsync("its report", async () =>
            (await RunAsync(["drill", "watch"])).Text is var text
                && text.Contains("client drill report", StringComparison.Ordinal) ? null : text);
    }

    /// <param name="args">The command line.</param>
    /// <param name="leaveAt">What is answered with Ctrl-C when it is shown; null for nothing.</param>
    private async Task<(int Code, string Text)> RunAsync(string[] args, string? leaveAt = null)
    {
        using var leave = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        using var screen = new Watched(leaveAt, leave);
        var code = await ClientProgram.RunAsync(
            args, screen, screen, name =>
                name switch { "ACTIVEACTIVE_WORLD" => World.Launcher.Data, "COLUMNS" => "80", _ => null }, leave.Token);
        TestContext.Current.TestOutputHelper?.WriteLine($"client {string.Join(' ', args)} (exit code {code})\n{screen}");
        return (code, screen.ToString());
    }

    [GeneratedRegex("\"[^\"]*\"|\\S+")]
    private static partial Regex Word();

    [GeneratedRegex(@"site b's store does not answer: store-b is down \(given up: .*\(for\s+\d+\s+(s|min)\).*client\s+start\s+store-b")]
    private static partial Regex GivenUp();

    private sealed class Watched(string? words, CancellationTokenSource seen) : StringWriter
    {
        public override void Write(string? value)
        {
            base.Write(value);
            if (words is not null && ToString().Contains(words, StringComparison.Ordinal)) seen.Cancel();
        }
    }
}
