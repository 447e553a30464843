using System.Text.Json;

namespace ActiveActive.Tests.Client;

/// <summary><c>client doctor</c> says what the gateway found, and exits 1 when that is something.</summary>
public sealed class DoctorCommandTests : ClientTests
{
    [Fact]
    public async Task SomethingIsWrong_IsSaidWithWhatToDo()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        admin.Findings =
            """[{"what":"store-b is down","since":"2026-12-21T00:00:00Z","remedy":"start it again","follows":["site b does not serve"]}]""";

        var (code, text, _) = await RunAsync("doctor", "--world", Folder);
        var (_, json, _) = await RunAsync("doctor", "--world", Folder, "--json");

        Assert.Equal(1, code);
        Assert.Equal(
            ["store-b is down (for 30 s)", "  do: start it again", "  so: site b does not serve"],
            text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => l.TrimEnd()));
        Assert.Equal(1, JsonElement.Parse(json).GetProperty("findings").GetArrayLength());
    }

    [Fact]
    public async Task Notes_AreSaid_AndDoNotChangeTheExitCode()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        admin.Notes = """[{"what":"a-2 died, and was replaced","remedy":"its log says why"}]""";

        Assert.Equal(
            ["all is well", "note: a-2 died, and was replaced", "  do: its log says why"],
            (await OkAsync("doctor", "--world", Folder)).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => l.TrimEnd()));
    }

    [Theory]
    [InlineData("safe", "", 0)]
    [InlineData("unknown", "\"b is silent\"", 1)]
    public async Task LossOfASite_IsToldAndDecidesTheExitCode(string loss, string reasons, int expected)
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        admin.Outlook = $$"""
            "sites":[{"site":"a","loss":"{{loss}}","reasons":[{{reasons}}]}],"firstCertificate":{"of":"a-1","at":"2027-06-01T00:00:00Z"},
            "backup":{"isKnown":true,"last":"2026-12-20T21:00:30Z"},
            """;

        var (code, text, _) = await RunAsync("doctor", "--world", Folder);

        Assert.Equal(expected, code);
        Assert.Equal(
            [
                $"losing site a now: {loss}{(expected == 0 ? "" : ", since b is silent")}",
                "first certificate to end: that of a-1, at 2027-06-01 00:00:00Z", "last good backup: 3 h ago",
            ],
            text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Skip(1).Select(l => l.TrimEnd()));
    }

    [Fact]
    public async Task AllIsWell_IsSaidInALine()
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);

        Assert.Equal("all is well", (await OkAsync("doctor", "--world", Folder)).Trim());
    }
}
