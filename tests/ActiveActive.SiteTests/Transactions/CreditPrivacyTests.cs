using ActiveActive.Arbitration;
using ActiveActive.Tests.Gateway;
using Shop.Contracts;

namespace ActiveActive.Tests.Transactions;

/// <summary>X3, in a shop whose callers need a credential: a customer neither learns of nor disturbs another's credit.</summary>
public sealed class CreditPrivacyTests(CreditPrivacyTests.ClosedShop shop) : IClassFixture<CreditPrivacyTests.ClosedShop>
{
    private const string Transfers = "/shop/credit/transfers";

    private readonly string _id = $"{Guid.NewGuid():N}";

    [Theory]
    [InlineData(0, 409)]
    [InlineData(100, 201)]
    public async Task Transfer_ToARichAndToAPoorCustomer_IsAnsweredAlike(long own, int status)
    {
        await SetAsync("zed", own);
        await SetAsync("ann", ShopLimits.CreditCents);
        await SetAsync("bob", 1);

        var (rich, poor) = (await SendAsync("zed", "ann", $"{_id}-1"), await SendAsync("zed", "bob", $"{_id}-2"));

        Assert.Equal((status, status, poor.Text("detail")), (rich.Status, poor.Status, rich.Text("detail")));
    }

    [Fact]
    public async Task Id_OfAnotherCustomersTransfer_IsLikeAnUnusedOne()
    {
        await SetAsync("ann", 100);
        await SetAsync("zed", 100);
        Assert.Equal(201, (await SendAsync("ann", "bob", _id)).Status);

        Assert.Equal(404, (await shop.AsAsync("zed", "GET", $"{Transfers}/{_id}")).Status);
        Assert.Equal(404, (await shop.AsAsync("zed", "GET", $"{Transfers}/{_id}?from=key:ann")).Status);
        Assert.Equal((201, 200), ((await SendAsync("zed", "bob", _id)).Status, (await SendAsync("zed", "bob", _id)).Status));

        Assert.Equal("key:zed", (await shop.AsAsync("zed", "GET", $"{Transfers}/{_id}")).Text("from"));
        Assert.Equal("key:ann", (await shop.AsAsync("bob", "GET", $"{Transfers}/{_id}")).Text("from"));
        Assert.Equal("key:zed", (await shop.AsAsync("bob", "GET", $"{Transfers}/{_id}?from=key:zed")).Text("from"));
        Assert.Equal("key:ann", (await shop.AsAsync("staff", "GET", $"{Transfers}/{_id}")).Text("from"));
        Assert.Equal(200, (await SendAsync("zed", "bob", _id, by: "staff")).Status);
        Assert.Equal(("90", "90"), (await CentsAsync("ann"), await CentsAsync("zed")));
    }

    [Fact]
    public async Task Refusal_OfACustomer_DoesNotAbortAnotherTransferWithThatId()
    {
        await SetAsync("zed", 0);
        var (begun, refused) = (new TaskCompletionSource(), new TaskCompletionSource());
        var other = shop.Site.Services.GetRequiredService<IStrongTransactions>().RunAsync(
            async () =>
            {
                begun.TrySetResult();
                await refused.Task;
                return 1;
            },
            OperationId.Parse("shop.transfer").Step(_id), TestContext.Current.CancellationToken);
        await begun.Task;

        Assert.Equal(409, (await SendAsync("zed", "bob", _id)).Status);

        refused.SetResult();
        Assert.Equal(1, await other);
    }

    /// <summary>A call without a subject stores the transfer under its id alone, as earlier releases did.</summary>
    [Fact]
    public async Task Transfer_ThatAnEarlierReleaseMadeOrRetries_HappensOnce()
    {
        var earlier = shop.Site.Grains.GetGrain<ICreditTransfersGrain>(0);
        await SetAsync("ann", 20);
        await earlier.Transfer(_id, "key:ann", "key:bob", 10, TestContext.Current.CancellationToken);

        var withCredit = await SendAsync("ann", "bob", _id);
        var made = await SendAsync("ann", "bob", $"{_id}-new");
        var withoutCredit = await SendAsync("ann", "bob", _id);
        var retried = await earlier.Transfer($"{_id}-new", "key:ann", "key:bob", 10, TestContext.Current.CancellationToken);

        Assert.Equal((200, 201, 200, false), (withCredit.Status, made.Status, withoutCredit.Status, retried.IsNew));
        Assert.Equal(200, (await shop.AsAsync("ann", "GET", $"{Transfers}/{_id}")).Status);
        Assert.Equal(409, (await SendAsync("ann", "zed", _id)).Status);
    }

    [Theory]
    [InlineData("PUT", "/test/strong/x", """{"value":1}""")]
    [InlineData("GET", "/test/replicated/counter/x", null)]
    [InlineData("POST", "/test/transaction", "{}")]
    public async Task TestRoutes_WhereCallersNeedACredential_NeedOneOrTheAdminKey(string method, string path, string? body)
    {
        var anonymous = await Answer.SendAsync(shop.Gateway.Public, method, path, body);
        var unknown = await shop.AsAsync("nobody", method, path, body);
        var admin = await Answer.SendAsync(shop.Gateway.Public, method, path, body, $"Authorization: Bearer {shop.Gateway.Key.Text}");
        var caller = await shop.AsAsync("staff", method, path, body);

        Assert.Equal((401, 401, 200, 200), (anonymous.Status, unknown.Status, admin.Status, caller.Status));
    }

    private async Task<string?> CentsAsync(string name) => (await shop.AsAsync(name, "GET", $"/shop/credit/key:{name}")).Text("cents");

    private Task<Answer> SetAsync(string name, long cents) =>
        shop.AsAsync("staff", "PUT", $"/shop/credit/key:{name}", $$"""{"cents":{{cents}}}""");

    private Task<Answer> SendAsync(string from, string to, string id, string? by = null) =>
        shop.AsAsync(by ?? from, "POST", Transfers, $$"""{"transferId":"{{id}}","from":"key:{{from}}","to":"key:{{to}}","cents":10}""");

    public sealed class ClosedShop : IAsyncLifetime
    {
        internal ShopSite Site { get; } = new("a", new VolatileArbiter()) { OwnsStrongState = true };

        internal RunningGateway Gateway { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            var (folder, settings) = (TestFolder.Create(), new List<string> { "Testing:Enabled=true" });
            foreach (var name in (string[])["ann", "bob", "zed", "staff"])
            {
                await File.WriteAllTextAsync($"{folder}/{name}", new string(name[0], 32));
                settings.Add($"Callers:Keys:{name}:File={folder}/{name}");
                settings.Add($"Callers:Keys:{name}:Scopes={(name == "staff" ? "shop.manage" : "shop.buy")}");
            }

            await Site.StartAsync();
            Gateway = await RunningGateway.StartAsync([Site], folder, [.. settings]);
            await Gateway.WaitForSitesAsync();
        }

        public async ValueTask DisposeAsync()
        {
            await Gateway.DisposeAsync();
            await Site.DisposeAsync();
        }

        internal Task<Answer> AsAsync(string name, string method, string path, string? body = null) =>
            Answer.SendAsync(Gateway.Public, method, path, body, $"Authorization: Bearer {new string(name[0], 32)}");
    }
}
