using System.Net;
using System.Text.Json.Nodes;
using ActiveActive.Client.Commands;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>X5 in a local world, where the admin key also opens the arbiter and the launcher.</summary>
[Collection(EmbeddedWorldTests.Name)]
public sealed class RotationTests(SmallWorld world) : IClassFixture<SmallWorld>
{
    [Fact]
    public async Task Keys_AreRotatedUnderLoad_NoCallFailsTheOldOneIsRefusedAndNoneIsLogged()
    {
        var before = Keys();
        var rotating = ClientAsync("secrets", "rotate", "--overlap", "4");
        while (!rotating.IsCompleted) await ShopAsync();
        await rotating;

        await Until.HoldsAsync("the old key's end", async () =>
        {
            using var answer = await world.Access.SendAsync(
                HttpMethod.Get, $"{world.Access.World.Gateways[0].OperationsUrl}/", withKey: true);
            return answer.StatusCode == HttpStatusCode.Unauthorized ? null : "it holds";
        });
        // Ownership moves through the arbiter, and the launcher is asked what runs.
        await ClientAsync("ownership", "move", "b", "--all");
        await ClientAsync("status");
        await ShopAsync();
        var logs = string.Concat(Directory.GetFiles(Path.Combine(world.Launcher.Data, "logs")).Select(File.ReadAllText));
        Assert.All(before.Union(Keys()), key => Assert.DoesNotContain(key, logs, StringComparison.Ordinal));
    }

    private string[] Keys() => [.. Directory.GetFiles(world.Launcher.Data, "*.key").Select(file => File.ReadLines(file).First())];

    private async Task ShopAsync()
    {
        var summary = await ClientAsync("load", "--rate", "20", "--duration", "3", "--products", "4", "--json");
        Assert.True((int)JsonNode.Parse(summary)!["failed"]! == 0, summary);
    }

    private async Task<string> ClientAsync(params string[] command)
    {
        using var text = new StringWriter();
        var code = await ClientProgram.RunAsync(
            [.. command, "--world", world.Launcher.Data, "--timeout", "120"], text, text, _ => null, TestContext.Current.CancellationToken);
        Assert.True(code == 0, $"{command[0]}: {text}");
        return text.ToString();
    }
}
