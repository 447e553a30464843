using System.Text.Json.Nodes;
using ActiveActive.Operator;
using ActiveActive.WorldTests.Harness;
using ActiveActive.WorldTests.Versions;

namespace ActiveActive.WorldTests.Stores;

/// <summary>G10, S20: a team empties a store as <c>docs/reference/shards.md</c> says, while callers of both sites work.</summary>
[Collection(AloneTests.Name)]
public sealed class SpreadTests : IDisposable
{
    private readonly string _folder = TestFolder.CreateForWorld();

    [Fact]
    public async Task Spread_UnderLoad_FailsNoCallAndLosesNothing()
    {
        if (WorldFixture.MissingServices() is { } missing) Assert.Skip(missing);
        await using var world = LauncherProcess.Start($"{_folder}/world", [
            "--profile", "services", "--silos", "1", "--stores", "2", "--store", "a=postgres,b=redis",
            "--gateway-setting", "Gateway:BusyLimit=1", .. WorldFixture.Patience]);
        using var access = await WorldAccess.OpenAsync(world);
        Assert.Contains("from 0 to 15", await SpreadAsync(2, "--over", "0,16"), StringComparison.Ordinal);
        Assert.Contains("each once", await SpreadAsync(2, "--over", "0,0"), StringComparison.Ordinal);
        Assert.Equal([32, 32], await SharesAsync("partitions"));
        using var enough = new CancellationTokenSource();
        await using var a = RollingUpdateTests.Shoppers(access, "a", "b");
        await using var b = RollingUpdateTests.Shoppers(access, "b", "a");
        await Task.WhenAll(a.PrepareAsync(enough.Token), b.PrepareAsync(enough.Token));
        var shopping = Task.WhenAll(a.RunAsync(enough.Token), b.RunAsync(enough.Token));
        try
        {
            await RollingUpdateTests.AnsweredAsync([a, b]);
            Assert.Contains("moves left: 8", await SpreadAsync(0, "--over", "0"), StringComparison.Ordinal);
            await RollingUpdateTests.AnsweredAsync([a, b]);
        }
        finally
        {
            await enough.CancelAsync();
        }

        foreach (var summary in await shopping) RollingUpdateTests.Judge(summary);
        Assert.Equal([64], await SharesAsync("partitions"));
        Assert.Equal([64], await SharesAsync("groups"));
        var (code, verdict) = await world.ClientAsync("verify", "--wait", "120");
        Assert.True(code == 0, verdict);

        async Task<List<int>> SharesAsync(string of) =>
            [.. JsonNode.Parse(await SpreadAsync(0, "--json"))!["stores"]!.AsArray().Select(store => store![of]!.AsArray().Count)];

        async Task<string> SpreadAsync(int expected, params string[] options)
        {
            using var told = new StringWriter();
            using var limit = new CancellationTokenSource(3 * LastResort.Limit);
            string[] command = ["spread", "--world", world.Data, "--site", "a", .. options];
            Assert.True(await OperatorProgram.RunAsync(command, told, told, _ => null, limit.Token) == expected, told.ToString());
            return told.ToString();
        }
    }

    public void Dispose()
    {
        if (Environment.GetEnvironmentVariable("KEEP_WORLDS") is null) Directory.Delete(_folder, recursive: true);
    }
}
