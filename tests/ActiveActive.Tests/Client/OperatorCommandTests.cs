using System.Text.Json;
using ActiveActive.Client.Commands;
using ActiveActive.World;

namespace ActiveActive.Tests.Client;

/// <summary>Status, faults on command and drains, and how an admin listener is found.</summary>
public sealed class OperatorCommandTests : ClientTests
{
    [Fact]
    public async Task Status_OfAWorldFolder_ShowsSitesAndFaults()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);

        var text = await OkAsync("status", "--world", Folder);
        var json = JsonElement.Parse(await OkAsync("status", "--world", Folder, "--json"));

        Assert.Contains("gateway-a", text, StringComparison.Ordinal);
        Assert.Contains("no fault is active", text, StringComparison.Ordinal);
        Assert.Contains("12 through gateway-a", text.ReplaceLineEndings(" "), StringComparison.Ordinal);
        Assert.Equal("a", json.GetProperty("world").GetProperty("sites")[0].GetProperty("site").GetString());
    }

    [Theory]
    [InlineData("kill a-1", "kill", "a-1", null)]
    [InlineData("kill site:a --for 5", "kill", "site:a", 5.0)]
    [InlineData("erase store-b", "erase", "store-b", null)]
    [InlineData("fill store-b --for 4", "fill", "store-b", 4.0)]
    [InlineData("unfit site:a", "abort", "site:a", null)]
    [InlineData("unfit a-1 --hold", "hold", "a-1", null)]
    [InlineData("pause a-2 --for 2.5", "pause", "a-2", 2.5)]
    [InlineData("partition a-1", "stall", "a-1", null)]
    [InlineData("partition a-1 --mode refuse", "refuse", "a-1", null)]
    [InlineData("partition link:a-b", "cut", "link:a-b", null)]
    [InlineData("partition link:a>b --for 9", "cut", "link:a>b", 9.0)]
    public async Task Fault_OnCommand_IsPosted(string line, string kind, string target, double? seconds)
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);

        await OkAsync([.. line.Split(' '), "--world", Folder]);

        var posted = Assert.Single(admin.Started);
        Assert.Equal((kind, target, seconds), (posted.Kind, posted.Target, posted.DurationSeconds));
    }

    [Theory]
    [InlineData("kill site:a")]
    [InlineData("kill gateway-a")]
    [InlineData("pause site:a")]
    public async Task Fault_ThatTakesAnAdminListenerDown_IsAskedOfAnotherSites(string line)
    {
        await using var a = await StubAdmin.StartAsync();
        await using var b = await StubAdmin.StartAsync();
        Publish(a, b);

        await OkAsync([.. line.Split(' '), "--world", Folder]);
        await OkAsync("kill", "b-1", "--world", Folder);

        Assert.Single(b.Started);
        Assert.Single(a.Started);
    }

    [Fact]
    public async Task Fault_InANamedWorld_AdvisesToHealThatWorld()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);

        var said = await OkAsync("pause", "a-1", "--world", Folder);

        Assert.Contains($"activeactive heal f1 --world \"{Folder}\"", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Fault_AtANamedListener_AdvisesToHealThere()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        var key = Path.Combine(Folder, "admin.key");

        var said = await OkAsync("pause", "a-1", "--admin", admin.Url, "--key-file", key);

        Assert.Contains($"activeactive heal f1 --admin \"{admin.Url}\" --key-file \"{key}\"", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Heal_ByTargetOrAll_EndsTheActiveOnes()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        await OkAsync("pause", "a-1", "--world", Folder);
        await OkAsync("partition", "a-2", "--world", Folder);
        await OkAsync("partition", "a-3", "--world", Folder);

        await OkAsync("resume", "a-1", "--world", Folder);
        Assert.Equal(["f1"], admin.Ended);
        await OkAsync("heal", "a-2", "--world", Folder);
        await OkAsync("heal", "--world", Folder);

        Assert.Equal(["f1", "f2", "f3"], admin.Ended);
        var (code, _, error) = await RunAsync("resume", "a-1", "--world", Folder);
        Assert.Equal(1, code);
        Assert.Contains("a-1 is not paused; active are: none", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Drain_AndUndrain_ReachTheAdminListener()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);

        await OkAsync("drain", "a", "--world", Folder);
        await OkAsync("undrain", "a", "--world", Folder);

        Assert.Equal(["a drain", "a undrain"], admin.Drains);
    }

    [Fact]
    public async Task Admin_WrongKey_SaysWhichOptionNamesTheRightOne()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        File.WriteAllText(Path.Combine(Folder, "admin.key"), "wrong");

        var (code, _, error) = await RunAsync("status", "--world", Folder);

        Assert.Equal(1, code);
        Assert.Contains("--key-file", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Admin_NoKeyFile_SaysWhichFileIsMissing()
    {
        await using var admin = await StubAdmin.StartAsync();

        var (code, _, error) = await RunAsync("status", "--admin", admin.Url, "--key-file", Path.Combine(Folder, "none.key"));

        Assert.Equal(2, code);
        Assert.Contains("none.key", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Admin_FirstListenerIsDead_TheNextIsAsked()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);

        await OkAsync("drain", "a", "--admin", $"http://127.0.0.1:1,{admin.Url}", "--key-file", Path.Combine(Folder, "admin.key"));

        Assert.Single(admin.Drains);
    }
}
