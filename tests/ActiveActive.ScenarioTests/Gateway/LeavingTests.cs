namespace ActiveActive.Tests.Gateway;

/// <summary>A stopping gateway gives load balancers time to notice.</summary>
[Collection<OnShopGateway>]
public sealed class LeavingTests(ShopGateway shop)
{
    [Fact]
    public async Task Stop_WithATimeToLeave_SaysNotReadyAndServesOn()
    {
        await using var gateway = await RunningGateway.StartAsync(
            shop.Sites, null, "Gateway:LeaveTime=00:05:00", "Gateway:ShutdownTimeout=00:05:00");
        await gateway.WaitForSitesAsync();
        Assert.Equal(200, (await Answer.SendAsync(gateway.Public, "GET", "/readyz")).Status);
        using var enough = new CancellationTokenSource();

        var stopping = gateway.Host.Public.StopAsync(enough.Token);

        var ready = await Answer.SendAsync(gateway.Public, "GET", "/readyz");
        var call = await Answer.SendAsync(gateway.Public, "GET", "/shop/carts/ann");
        Assert.Equal(503, ready.Status);
        Assert.Contains("about to stop", ready.Body.ToString(), StringComparison.Ordinal);
        Assert.Equal((200, "close"), (call.Status, call.Headers.Connection.ToString()));
        Assert.Equal(503, (await Answer.SendAsync(gateway.Admin, "GET", "/readyz")).Status);
        await enough.CancelAsync();
        await Task.WhenAny(stopping);
    }
}
