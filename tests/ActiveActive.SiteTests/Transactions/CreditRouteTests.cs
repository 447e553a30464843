using ActiveActive.Tests.Gateway;

namespace ActiveActive.Tests.Transactions;

/// <summary>The routes of store credit, and <c>/test/transaction</c>, on a site with real strong state.</summary>
public sealed class CreditRouteTests(CreditRouteTests.Shop shop) : IClassFixture<CreditRouteTests.Shop>
{
    private const string Transfers = "/shop/credit/transfers";

    [Fact]
    public async Task Transfer_MadeRepeatedAndAskedFor_HappensOnce()
    {
        const string Body = """{"transferId":"t 1","from":"zoe","to":"ann","cents":70}""";
        const string Made = """{"transferId":"t 1","from":"zoe","to":"ann","cents":70,"fromCredit":"""
            + """{"cents":30,"version":2},"toCredit":{"cents":70,"version":1}}""";
        Assert.Equal(404, (await SendAsync("GET", "/shop/credit/zoe")).Status);
        Assert.Equal((200, """{"cents":100,"version":1}"""), Told(await SendAsync("PUT", "/shop/credit/zoe", """{"cents":100}""")));
        Assert.Equal(404, (await SendAsync("GET", $"{Transfers}/t%201")).Status);

        var first = await SendAsync("POST", Transfers, Body);

        Assert.Equal((201, Made), Told(first));
        Assert.Equal((200, Made), Told(await SendAsync("POST", Transfers, Body)));
        Assert.Equal((200, Made), Told(await SendAsync("GET", first.Header("Location")!)));
        Assert.Equal(409, (await SendAsync("POST", Transfers, Body.Replace("70", "1", StringComparison.Ordinal))).Status);
        // The receiver is locked first, and has been credited by the time the sender turns out to have too little.
        var refused = await SendAsync("POST", Transfers, Body.Replace("t 1", "t 2", StringComparison.Ordinal));
        Assert.Equal((409, "not-applied"), (refused.Status, refused.Text("outcome")));
        Assert.Equal((200, """{"cents":70,"version":1}"""), Told(await SendAsync("GET", "/shop/credit/ann")));
    }

    [Theory]
    [InlineData("PUT", "/shop/credit/x", """{"cents":-1}""", "cents")]
    [InlineData("POST", Transfers, """{"transferId":"t","from":"x","to":"x","cents":1}""", "to")]
    [InlineData("POST", Transfers, """{"transferId":"t","from":"x","to":"y","cents":0}""", "cents")]
    [InlineData("POST", Transfers, """{"from":"x","to":"y","cents":1}""", "transferId")]
    [InlineData("POST", "/test/transaction", """{"reads":"x"}""", "reads")]
    [InlineData("POST", "/test/transaction", """{"reads":[""]}""", "reads")]
    [InlineData("POST", "/test/transaction", """{"writes":{"x":1.5}}""", "x")]
    [InlineData("POST", "/test/transaction", """{"writes":{"x":1,"x":2}}""", "x")]
    [InlineData("POST", "/test/transaction", """{"writes":{"x":1},"adds":{"x":1}}""", "adds")]
    public async Task Body_ThatIsWrong_IsRefusedWithItsField(string method, string path, string body, string field)
    {
        var answer = await SendAsync(method, path, body);

        Assert.Equal((400, field), (answer.Status, answer.Text("field")));
    }

    [Fact]
    public async Task Transaction_OverRegisters_ReadsBeforeItWritesAndHappensOnce()
    {
        const string Body = """{"reads":["a","b"],"writes":{"a":2},"adds":{"c":-3}}""";
        await SendAsync("PUT", "/test/strong/a", """{"value":1}""");

        for (var time = 0; time < 2; time++)
            Assert.Equal(
                (200, """{"values":{"a":1,"b":null}}"""), Told(await SendAsync("POST", "/test/transaction", Body, "Idempotency-Key: k")));

        Assert.Equal("2", (await SendAsync("GET", "/test/strong/a")).Text("value"));
        Assert.Equal("-3", (await SendAsync("GET", "/test/strong/c")).Text("value"));
        Assert.Equal((200, """{"values":{}}"""), Told(await SendAsync("POST", "/test/transaction", "{}")));
    }

    /// <summary>S5, S13.</summary>
    [Fact]
    public async Task Register_DeletedAndWrittenAgain_SurvivesARetryOfTheDeletion()
    {
        await SendAsync("PUT", "/test/strong/d", """{"value":1}""");

        Assert.Equal(204, (await SendAsync("DELETE", "/test/strong/d", null, "Idempotency-Key: gone")).Status);
        Assert.Equal("1", (await SendAsync("POST", "/test/strong/d/cas", """{"from":null,"to":2}""")).Text("version"));
        Assert.Equal(204, (await SendAsync("DELETE", "/test/strong/d", null, "Idempotency-Key: gone")).Status);

        Assert.Equal("2", (await SendAsync("GET", "/test/strong/d")).Text("value"));
    }

    /// <summary>X3.</summary>
    [Fact]
    public async Task Transfer_OfCustomers_ShowsEachTheirOwnCreditAlone()
    {
        var folder = TestFolder.Create();
        string[] names = ["eve", "max", "kim"];
        foreach (var name in names)
            await File.WriteAllTextAsync($"{folder}/{name}", new string(name[0], 32), TestContext.Current.CancellationToken);
        await using (var closed = await RunningGateway.StartAsync(
            [shop.Site], folder, [.. names.SelectMany(
                name => new[] { $"Callers:Keys:{name}:File={folder}/{name}", $"Callers:Keys:{name}:Scopes=shop.buy" })]))
        {
            await closed.WaitForSitesAsync();
            await SendAsync("PUT", "/shop/credit/key:eve", """{"cents":5}""");
            const string Body = """{"transferId":"gift","from":"key:eve","to":"key:max","cents":1}""";

            Assert.Equal(403, (await AsAsync("max", "POST", Transfers, Body)).Status);
            Assert.Equal((true, false), Shown(await AsAsync("eve", "POST", Transfers, Body)));
            Assert.Equal((false, true), Shown(await AsAsync("max", "GET", $"{Transfers}/gift")));
            Assert.Equal(404, (await AsAsync("kim", "GET", $"{Transfers}/gift")).Status);

            Task<Answer> AsAsync(string name, string method, string path, string? body = null) =>
                Answer.SendAsync(closed.Public, method, path, body, $"Authorization: Bearer {new string(name[0], 32)}");
        }

        Directory.Delete(folder, recursive: true);

        static (bool, bool) Shown(Answer answer) =>
            (answer.Text("fromCredit") is { Length: > 0 }, answer.Text("toCredit") is { Length: > 0 });
    }

    private static (int, string) Told(Answer answer) => (answer.Status, answer.Body.GetRawText());

    private Task<Answer> SendAsync(string method, string path, string? body = null, params string[] headers) =>
        Answer.SendAsync(shop.Gateway.Public, method, path, body, headers);

    public sealed class Shop : IAsyncLifetime
    {
        internal ShopSite Site { get; } = new("a", new ActiveActive.Arbitration.VolatileArbiter()) { OwnsStrongState = true };

        internal RunningGateway Gateway { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            await Site.StartAsync();
            Gateway = await RunningGateway.StartAsync([Site], null, "Testing:Enabled=true");
            await Gateway.WaitForSitesAsync();
        }

        public async ValueTask DisposeAsync()
        {
            await Gateway.DisposeAsync();
            await Site.DisposeAsync();
        }
    }
}
