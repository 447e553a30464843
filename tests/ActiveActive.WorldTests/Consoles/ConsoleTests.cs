using System.Diagnostics;
using ActiveActive.Tests;
using ActiveActive.Tests.Architecture;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Consoles;

/// <summary>A small world of the shop, for the console's buttons to move and break.</summary>
public sealed class ConsoleWorld() : SmallWorld("Silo")
{
    protected override string[] GatewaySettings => [$"Drills:Folder={Path.Combine(ConsoleTests.Folder, "drills")}"];
}

/// <summary>The real page in Chromium. Each <c>Browser/*.test.mjs</c> is one case, and finds the world whole.</summary>
[Collection(AloneTests.Name)]
public sealed class ConsoleTests(ConsoleWorld world) : IClassFixture<ConsoleWorld>
{
    internal static readonly string Folder = Path.Combine(Repository.Root, "tests", "ActiveActive.WorldTests", "Consoles", "Browser");

    public static TheoryData<string> Files => [.. Directory.GetFiles(Folder, "*.test.mjs").Select(file => Path.GetFileName(file)).Order()];

    [Theory, MemberData(nameof(Files))]
    public async Task Console_InChromium_DoesWhatTheFileExpects(string file)
    {
        Tool.Require("node", "nodejs");
        Tool.Require("chromium", "chromium");
        if (!Directory.Exists(Path.Combine(Folder, "node_modules"))) Assert.Skip($"the driver is not installed: npm ci --prefix {Folder}");
        await world.Access.HealAsync();
        await Until.HoldsAsync("the world to be whole", world.Access.MissingAsync);

        // No deadline here: each wait of the file has its own, and says what it waited for.
        using var node = Process.Start(new ProcessStartInfo("node", ["--test-reporter=spec", file])
        {
            WorkingDirectory = Folder, RedirectStandardOutput = true, RedirectStandardError = true,
            Environment = { ["WORLD_FOLDER"] = world.Launcher.Data },
        })!;
        using var ending = TestContext.Current.CancellationToken.Register(() => node.Kill(entireProcessTree: true));
        var said = string.Concat(await Task.WhenAll(node.StandardOutput.ReadToEndAsync(), node.StandardError.ReadToEndAsync()));
        await node.WaitForExitAsync();

        TestContext.Current.TestOutputHelper?.WriteLine(said);
        Assert.True(node.ExitCode == 0, said[Math.Max(0, said.IndexOf("failing tests", StringComparison.Ordinal))..]);
    }
}
