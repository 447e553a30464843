using ActiveActive.LocalWorld.Launch;
using ActiveActive.Operator;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>What <c>operator far</c> refuses while the city runs. The drill <c>city-loss</c> covers what it does.</summary>
[Collection(AloneTests.Name)]
public sealed class FarOperatorTests : IDisposable
{
    private readonly string _folder = TestFolder.CreateForWorld();

    private string World => Path.Combine(_folder, "world");

    [Fact]
    public async Task FarCommands_WhileTheCityRuns_AreRefusedAndPromoteNothing()
    {
        await using var launcher = LauncherProcess.Start(
            World, ["--profile", WorldOptions.Services, "--sites", "a,b,c:far", "--silos", "1", .. WorldFixture.Patience]);
        using var access = await WorldAccess.OpenAsync(launcher);
        await Until.HoldsAsync("site c to record a cut", async () => await RunAsync("promote", "c") is (not 0, var told) ? told : null);
        var lostWrites = Path.Combine(_folder, "lost.jsonl");

        await ExpectAsync(1, "site a is not the far site", "promote", "a", "--city-is-stopped", "--reason", "flood");
        await ExpectAsync(2, "--reason TEXT is required", "promote", "c", "--city-is-stopped");
        await ExpectAsync(1, "the city is running, with the silos", "promote", "c", "--city-is-stopped", "--reason", "flood");
        await ExpectAsync(0, "nothing has been changed", "promote", "c");
        await ExpectAsync(1, "the far site is not promoted", "return", "--lost-writes", lostWrites);

        Assert.False(File.Exists(lostWrites));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task ExpectAsync(int code, string words, params string[] command)
    {
        var (ended, told) = await RunAsync(command);
        Assert.True(ended == code && told.Contains(words, StringComparison.Ordinal), $"expected {code}, '{words}'; got {ended}, {told}");
    }

    private async Task<(int Code, string Told)> RunAsync(params string[] command)
    {
        using var told = new StringWriter();
        var code = await OperatorProgram.RunAsync(
            ["far", .. command, "--world", World, "--timeout", "180"], told, told, _ => null, TestContext.Current.CancellationToken);
        return (code, told.ToString().ReplaceLineEndings(" "));
    }
}
