using System.Text;
using ActiveActive.Client.Commands;
using ActiveActive.Client.Files;
using ActiveActive.Client.World;
using ActiveActive.Tests.Gateway;

namespace ActiveActive.Tests.Client;

/// <summary><c>client traffic</c> against a real gateway.</summary>
[Collection<OnShopGateway>]
public sealed class TrafficCommandTests(ShopGateway shop) : ClientTests
{
    private const string Policy = """
        {
          // who is where
          "rules": [
            { "name": "acme", "match": { "tenant": "acme" }, "site": "b" },
            {
              "name": "vips",
              "match": { "keyFrom": "v", "keyTo": "u" },
              "site": "b",
            },
          ],
        }
        """;

    [Theory]
    [InlineData("rules[0].site", 4)]
    [InlineData("rules[1].match.keyTo", 7)]
    [InlineData("rules[1].nothing", 5)]
    [InlineData("drained", 1)]
    public void Line_OfAValue_IsFound(string path, int line) => Assert.Equal(line, JsonLines.LineOf(Encoding.UTF8.GetBytes(Policy), path));

    [Theory]
    [InlineData("30s", 30)]
    [InlineData("5m", 300)]
    [InlineData("1.5h", 5400)]
    [InlineData("250ms", 0.25)]
    [InlineData("00:01:00", 60)]
    [InlineData("10", 10)]
    public void Time_AsPeopleWriteIt_IsRead(string text, double seconds) =>
        Assert.Equal(seconds, Durations.Read("--every", text).TotalSeconds);

    [Theory]
    [InlineData("soon")]
    [InlineData("-5s")]
    [InlineData("")]
    public void Time_ThatIsNone_IsRefused(string text) => Assert.Throws<UsageException>(() => Durations.Read("--every", text));

    [Fact]
    public async Task Policy_CheckedAppliedExplainedAndShown()
    {
        await using var gateway = await RunningGateway.StartAsync(shop.Sites);
        await gateway.WaitForSitesAsync();
        string[] at = ["--admin", $"{gateway.Admin.BaseAddress}", "--key-file", Path.Combine(gateway.Folder, "admin.key")];
        var file = Path.Combine(Folder, "policy.json");
        await File.WriteAllTextAsync(file, Policy, Encoding.Unicode, TestContext.Current.CancellationToken);

        var refused = await FailAsync(ClientProgram.Failed, ["traffic", "check", file, .. at]);
        Assert.Contains(
            $"{file}:7: rules[1].match.keyTo: rule 'vips': the key range from 'v' to 'u' is empty", refused, StringComparison.Ordinal);
        await File.WriteAllTextAsync(
            file, Policy.Replace("\"u\"", "\"w\"", StringComparison.Ordinal), TestContext.Current.CancellationToken);
        await OkAsync(["traffic", "check", file, .. at]);
        Assert.Empty(gateway.Traffic.Policy.Rules);
        await OkAsync(["traffic", "apply", file, .. at]);
        var shown = await OkAsync(["traffic", "show", .. at]);
        var explained = await OkAsync(["traffic", "explain", "--cart", "ann", "--header", "Tenant: acme", .. at]);

        Assert.Contains("keyFrom v", shown, StringComparison.Ordinal);
        Assert.Contains("site b: rule 'acme' gives this call to site b", explained, StringComparison.Ordinal);
        Assert.Contains("exactly one", await FailAsync(ClientProgram.Usage, ["traffic", "explain", .. at]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Edit_OpensTheEditorAndAppliesWhatItSaves()
    {
        await using var gateway = await RunningGateway.StartAsync(shop.Sites);
        await gateway.WaitForSitesAsync();
        Variables["EDITOR"] = "sed -i s/.rules.:.*/'\"rules\":[{\"name\":\"x\",\"site\":\"b\"}'/";
        string[] at = ["--admin", $"{gateway.Admin.BaseAddress}", "--key-file", Path.Combine(gateway.Folder, "admin.key")];

        await OkAsync(["traffic", "edit", .. at]);
        Assert.Equal("x", Assert.Single(gateway.Traffic.Policy.Rules).Name);
        Variables["EDITOR"] = "true";
        Assert.Contains("nothing was changed", await OkAsync(["traffic", "edit", .. at]), StringComparison.Ordinal);
        var seen = Path.Combine(gateway.Folder, "seen");
        Variables["EDITOR"] = $"sh -c 'echo \"$0\" > {seen}; exit 1'";
        Assert.Contains("with code 1", await FailAsync(ClientProgram.Usage, ["traffic", "edit", .. at]), StringComparison.Ordinal);
        var draft = (await File.ReadAllTextAsync(seen, TestContext.Current.CancellationToken)).Trim();
        Assert.EndsWith(".json", draft, StringComparison.Ordinal);
        Assert.False(File.Exists(draft), $"{draft} is left, and nothing was typed into it");
    }
}
