using ActiveActive.Gateway.Admin.Audit;
using ActiveActive.Tests.Gateway;

namespace ActiveActive.Tests.Security;

/// <summary>X4: the audit log cannot be flushed, and an edit shows.</summary>
[Collection<OnShopGateway>]
public sealed class AuditChainTests(ShopGateway shop)
{
    private readonly string _folder = TestFolder.Create();

    private string Log => Path.Combine(_folder, "audit.jsonl");

    [Fact]
    public void Drain_FollowedByManyChangesAndARestart_IsStillThere()
    {
        var head = Fill(1, target: "the-drain");
        Fill(65, bound: 1000);
        Fill(65, bound: 1000);

        Assert.Contains("the-drain", File.ReadAllText($"{Log}.1"), StringComparison.Ordinal);
        Assert.Equal((131, null), (Verify(head).Lines, Verify(head).Problem));
    }

    [Theory]
    [InlineData("changed", "line 4")]
    [InlineData("removed", "line 3")]
    [InlineData("added", "line 4")]
    [InlineData("first removed", "is gone")]
    [InlineData("last removed", "does not end")]
    [InlineData("last changed", "does not end")]
    public void Line_IsTamperedWith_TheCheckSaysWhere(string how, string told)
    {
        Fill(5);
        using var log = new AuditLog(Log);
        var lines = File.ReadAllLines(Log).ToList();
        var at = how[..4] switch { "firs" => 0, "last" => 4, _ => 2 };
        if (how == "added") lines.Insert(at, "{}");
        else if (how.EndsWith("removed", StringComparison.Ordinal)) lines.RemoveAt(at);
        else lines[at] = lines[at].Replace("ann", "bob", StringComparison.Ordinal);
        File.WriteAllLines(Log, lines);

        Assert.Contains(told, log.Verify(null).Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Log_IsRewrittenWhileNoGatewayRuns_OnlyAnEarlierHeadShowsIt()
    {
        var head = Fill(3);
        File.Delete(Log);
        Fill(3, target: "harmless");

        Assert.Null(Verify(null).Problem);
        Assert.Contains("rewritten", Verify(head).Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void OldFile_IsArchived_TheRestHoldsOnlyFromWhereThatEnded()
    {
        var head = Fill(20, bound: 1000);
        File.Delete($"{Log}.1");

        var from = AuditChain.PreviousOf(File.ReadLines($"{Log}.2").First())!;
        Assert.Contains($"--from {from}", Verify(head).Problem, StringComparison.Ordinal);
        Assert.Null(Verify(head, from).Problem);
        File.Delete($"{Log}.2");
        Assert.NotNull(Verify(head, from).Problem);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(100)]
    public void Lines_OfAnEarlierReleaseAndTornByACrash_AreCoveredToo(int left)
    {
        File.WriteAllText($"{Log}.1", """{"at":"2026-01-01T00:00:00+00:00","gateway":"g","actor":"a","action":"site.drain"}""" + "\n");
        Fill(1);
        File.WriteAllText(Log, File.ReadAllText(Log)[..left]);
        Fill(1);
        Assert.Equal((3, null), (Verify(null).Lines, Verify(null).Problem));

        File.WriteAllText($"{Log}.1", "{}\n");

        Assert.NotNull(Verify(null).Problem);
    }

    [Fact]
    public async Task Command_BeforeAndAfterAnEdit_ExitsWith0And1()
    {
        await using var gateway = await RunningGateway.StartAsync(shop.Sites, _folder);
        await gateway.WaitForSitesAsync();
        await Answer.SendAsync(gateway.Admin, "POST", "/admin/sites/b/drain");
        string[] verify = ["audit", "verify", "--admin", $"{gateway.Admin.BaseAddress}", "--key-file", $"{_folder}/admin.key"];
        var head = (await TestSecrets.ClientAsync(verify)).Text.Trim()[^64..];
        Assert.Equal(0, (await TestSecrets.ClientAsync([.. verify, "--head", head])).Code);

        var file = $"{_folder}/data-a/audit.jsonl";
        await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file)).Replace("bearer", "nobody", StringComparison.Ordinal));

        var (code, text) = await TestSecrets.ClientAsync(verify);
        Assert.True(code == 1 && text.Contains("BROKEN: line 2", StringComparison.Ordinal), text);
    }

    private string Fill(int lines, long bound = AuditLog.MaxFileBytes, string target = "a")
    {
        using var log = new AuditLog(Log, bound);
        var entry = new AuditEntry { At = DateTimeOffset.UnixEpoch, Gateway = "g", Actor = "ann", Action = "site.drain", Target = target };
        return Enumerable.Repeat(entry, lines).Select(log.Append).ToArray()[^1];
    }

    private AuditVerdict Verify(string? head, string? from = null)
    {
        using var log = new AuditLog(Log);
        return log.Verify(head, from);
    }
}
