using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Plans;
using ActiveActive.LocalWorld.Demo;
using ActiveActive.LocalWorld.Demo.Load;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.Tests.Client;

namespace ActiveActive.Tests.Chaos;

/// <summary>G3, S5: the tour's check of carts fails when an acknowledged write is lost or counts twice.</summary>
public sealed class CartCheckTests
{
    [Theory]
    [InlineData(RecordedOutcome.Applied, 1, true)]
    [InlineData(RecordedOutcome.Applied, 0, false)]
    [InlineData(RecordedOutcome.Applied, 2, false)]
    [InlineData(RecordedOutcome.Unknown, 0, true)]
    [InlineData(RecordedOutcome.Unknown, 1, false)] // applied without its id, so the retry doubles it
    public async Task RequireAll_OneWrite_HoldsOnlyIfItCountsOnce(RecordedOutcome outcome, long held, bool holds)
    {
        var failure = await FailureAsync(
            held, shopper => CartCheck.RequireAllAsync(
                [Write(outcome)], new Dictionary<string, Shopper> { ["a"] = shopper },
                new Polling(TimeProvider.System, TimeSpan.Zero, TimeSpan.Zero), TestContext.Current.CancellationToken));

        Assert.Equal(holds ? null : typeof(StepFailedException), failure?.GetType());
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public async Task RequireAll_WriteSentToTwoSites_HoldsIfItCountsInOneOrBoth(long held, bool holds)
    {
        var write = Write(RecordedOutcome.Applied);

        var failure = await FailureAsync(
            held, shopper => CartCheck.RequireAllAsync(
                [write, write with { Site = "b" }], new Dictionary<string, Shopper> { ["a"] = shopper },
                new Polling(TimeProvider.System, TimeSpan.Zero, TimeSpan.Zero), TestContext.Current.CancellationToken));

        Assert.Equal(holds ? null : typeof(StepFailedException), failure?.GetType());
    }

    [Theory]
    [InlineData(RecordedOutcome.Applied, 1, true)]
    [InlineData(RecordedOutcome.Applied, 0, false)]
    [InlineData(RecordedOutcome.Unknown, 0, true)]
    public async Task RequireOwn_OneWrite_HoldsUnlessItWasAcknowledgedAndIsLost(RecordedOutcome outcome, long held, bool holds)
    {
        var failure = await FailureAsync(
            held, shopper => CartCheck.RequireOwnAsync([Write(outcome)], shopper, TestContext.Current.CancellationToken));

        Assert.Equal(holds ? null : typeof(StepFailedException), failure?.GetType());
    }

    [Fact]
    public async Task AtHome_WriteLosesItsResponse_IsPinnedFromTheFirstAttempt()
    {
        await using var stub = await StubShop.StartAsync();
        stub.LoseAnswer = (_, number) => number == 1;
        using var world = WorldOf(stub);
        using var shopper = new Shopper(world, "a", TimeProvider.System);

        var cart = await shopper.AtHomeAsync(
            (shop, call) => shop.AddToCartAsync("cart", CartLoad.Line, call), TestContext.Current.CancellationToken, "write");

        Assert.Equal(CartLoad.Line, Assert.Single(cart.Items));
        Assert.All(stub.Requests, r => Assert.Equal(("write", "a", "false"), (r.Key, r.Prefer, r.Duplicate)));
    }

    [Fact]
    public async Task AtHome_AnotherSiteSaysNotFound_AsksAgain()
    {
        await using var stub = await StubShop.StartAsync();
        stub.Before = async (http, number) =>
        {
            if (number > 1) return false;
            http.Response.Headers["Site"] = "b";
            await StubShop.ProblemAsync(http, 404, ErrorSlugs.NotFound, "not-applied");
            return true;
        };
        using var world = WorldOf(stub);
        using var shopper = new Shopper(world, "a", TimeProvider.System);

        await shopper.AtHomeAsync((shop, call) => shop.GetCartAsync("cart", call), TestContext.Current.CancellationToken);

        Assert.Equal(2, stub.Requests.Count);
    }

    private static async Task<Exception?> FailureAsync(long held, Func<Shopper, Task> check)
    {
        var state = new StubShop.State();
        state.Carts["cart"] = held == 0 ? [] : new() { [CartLoad.Line.Sku] = held };
        await using var stub = await StubShop.StartAsync("a", state);
        using var world = WorldOf(stub);
        using var shopper = new Shopper(world, "a", TimeProvider.System);
        return await Record.ExceptionAsync(() => check(shopper));
    }

    private static WorldClients WorldOf(StubShop stub)
    {
        var urls = new Dictionary<string, string> { ["a"] = stub.Url.AbsoluteUri };
        return new WorldClients(new WorldAddresses(urls, urls, "key"), TimeProvider.System);
    }

    private static ReplicatedOperation Write(RecordedOutcome outcome) => new()
    {
        Client = "a", Site = "a", Key = "cart", Action = ReplicatedAction.AddNumber, Delta = 1, Operation = "write", Outcome = outcome,
        InvokedAt = 0, ReturnedAt = 0,
    };
}
