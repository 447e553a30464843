using ActiveActive.Gateway.Admin.Audit;

namespace ActiveActive.Tests.Gateway;

/// <summary>X4: every change can be found again, however old it is.</summary>
[Collection<OnShopGateway>]
public sealed class AuditHistoryTests(ShopGateway shop)
{
    private readonly string _folder = TestFolder.Create();

    [Fact]
    public void Pages_OfALogThatGrowsAndIsPutAsideMeanwhile_HaveEveryChangeOnceAsItEnded()
    {
        using var log = new AuditLog(Path.Combine(_folder, "audit.jsonl"), bound: 1000);
        log.Append(Change(0) with { Outcome = AuditOutcome.Intended });
        for (var n = 1; n <= 20; n++)
        {
            log.Append(Change(n) with { Outcome = AuditOutcome.Intended });
            log.Append(Change(n));
        }

        var (found, page) = (new List<AuditEntry>(), new AuditHistory([], null));
        do
        {
            page = new AuditSearch(3) { Before = page.Next }.In(log.All(), TestContext.Current.CancellationToken);
            found.AddRange(page.Items);
            log.Append(Change(100 + found.Count));
        }
        while (page.Next is not null);

        Assert.Equal(Enumerable.Range(0, 21).Reverse().Select(n => $"{n}"), found.Select(entry => entry.Id));
        Assert.Equal("0", Assert.Single(found, entry => entry.Outcome == AuditOutcome.Intended).Id);
    }

    [Fact]
    public void Search_ByWordsTimeOrId_FindsWhatMeetsAllOfThem()
    {
        (long, AuditEntry)[] lines =
            [(1, Change(1)), (2, Change(2) with { Actor = "user:ann@::1" }), (3, Change(3) with { Action = "drill.run" })];

        Assert.Equal("1", Ids(new(10) { Words = ["OTTO", "drain"] }));
        Assert.Equal("2", Ids(new(10) { Since = Change(2).At, Until = Change(3).At }));
        Assert.Equal("3", Ids(new(10) { Id = "3" }));

        string Ids(AuditSearch search) => string.Join(' ', search.In(lines, CancellationToken.None).Items.Select(entry => entry.Id));
    }

    [Theory, InlineData("since=yesterday"), InlineData("before=-1"), InlineData("last=1001")]
    public async Task History_AskedWrongly_NamesTheField(string query)
    {
        var answer = await Answer.SendAsync(shop.Running.Admin, "GET", $"/admin/audit/history?{query}");

        Assert.Equal(400, answer.Status);
        Assert.Contains($"{query.Split('=')[0]} must be", answer.Text("detail"), StringComparison.Ordinal);
    }

    private static AuditEntry Change(int n) =>
        new() { Id = $"{n}", At = DateTimeOffset.UnixEpoch.AddDays(n), Gateway = "g", Actor = "key:otto@::1", Action = "site.drain" };
}
