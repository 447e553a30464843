using ActiveActive.Client.Shop;
using Microsoft.AspNetCore.Http;
using Shop.Contracts;

namespace ActiveActive.Tests.Client;

/// <summary>S5 from the caller's side: retried only where that is safe, with one key, and honest about what is not known.</summary>
public sealed class ShopHttpClientTests
{
    private static readonly Uri Dead = new("http://127.0.0.1:1/");

    [Fact]
    public async Task Call_Answered_SaysWhoServedItAndWhy()
    {
        await using var stub = await StubShop.StartAsync();
        using var shop = Client(new GatewayAddress(stub.Url));

        var answer = await shop.PutProductAsync("sku 1?&ö", new ProductDetails("Thing", 250));

        Assert.Equal(("sku 1?&ö", 250L), (answer.Value.Sku, answer.Value.PriceCents));
        Assert.Equal(("a", "home", stub.Url, 1), (answer.Served.Site, answer.Served.Reason, answer.Served.Gateway, answer.Served.Attempts));
    }

    [Fact]
    public async Task Write_GatewayUnreachable_GoesToTheNextWithTheSameKey()
    {
        await using var stub = await StubShop.StartAsync();
        using var shop = Client(new GatewayAddress(Dead), new GatewayAddress(stub.Url));

        var answer = await shop.AddToCartAsync("c", new CartLine("s", 2));

        Assert.Equal(2, answer.Served.Attempts);
        Assert.Equal(2, Assert.Single(answer.Value.Items).Quantity);
        Assert.Equal(1, (await shop.GetCartAsync("c")).Served.Attempts);
    }

    [Fact]
    public async Task Write_EveryGatewayUnreachable_IsNotApplied()
    {
        using var shop = Client(new GatewayAddress(Dead));

        var failure = await Assert.ThrowsAsync<ShopCallException>(() => shop.AddViewAsync("s"));

        Assert.Equal((CallOutcome.NotApplied, ErrorSlugs.SiteUnavailable), (failure.Outcome, failure.Slug));
    }

    [Fact]
    public async Task Read_LastGatewayUnreachable_SaysWhatAnotherAnswered()
    {
        await using var stub = await StubShop.StartAsync();
        stub.Before = async (http, _) =>
        {
            await StubShop.ProblemAsync(http, 503, ErrorSlugs.SiteUnavailable, "not-applied");
            return true;
        };
        using var shop = Client(new GatewayAddress(stub.Url), new GatewayAddress(Dead));

        var failure = await Assert.ThrowsAsync<ShopCallException>(() => shop.GetCartAsync("c"));

        Assert.Matches("cannot be reached: .* An earlier sending was answered: .", failure.Message);
    }

    [Fact]
    public async Task Write_AnswerLost_IsRepeatedWithItsKeyAtItsSiteAndTakesEffectOnce()
    {
        await using var stub = await StubShop.StartAsync();
        stub.LoseAnswer = (_, number) => number == 1;
        using var shop = Client(new GatewayAddress(stub.Url, "a"));

        var answer = await shop.AddToCartAsync("c", new CartLine("s", 2));

        Assert.Equal(2, Assert.Single(answer.Value.Items).Quantity);
        Assert.Equal(2, answer.Served.Attempts);
        var requests = stub.Requests.ToArray();
        Assert.NotNull(requests[0].Key);
        Assert.Equal(requests[0].Key, requests[1].Key);
        Assert.Equal([null, "a"], requests.Select(r => r.Prefer));
    }

    [Theory]
    [InlineData(false, "false")]
    [InlineData(true, "true")]
    public async Task Write_Repeated_IsBoundToItsSiteUnlessItMayBeADuplicate(bool allowed, string said)
    {
        await using var stub = await StubShop.StartAsync();
        stub.LoseAnswer = (_, number) => number is 1 or 3;
        using var shop = Client(new GatewayAddress(stub.Url, "a"));

        await shop.AddToCartAsync("c", new CartLine("s", 2), new ShopCallOptions { AllowDuplicate = allowed });
        await shop.SetStockAsync("s", 5);

        Assert.Equal([allowed ? said : null, said, null, null], stub.Requests.Select(r => r.Duplicate));
    }

    [Fact]
    public async Task Write_AnswerLostAndAnotherSiteAnswers_SaysItMayBeDoubled()
    {
        await using var a = await StubShop.StartAsync("a");
        await using var b = await StubShop.StartAsync("b");
        a.LoseAnswer = (_, _) => true;
        using var shop = Client(new GatewayAddress(a.Url, "a"), new GatewayAddress(b.Url, "b"));

        Assert.True((await shop.AddToCartAsync("c", new CartLine("s", 2))).Served.MayBeDuplicate);
        Assert.False((await shop.SetStockAsync("s", 5)).Served.MayBeDuplicate);
    }

    /// <summary>While site a is drained, its gateway sends writes to site b; the lost response was the only one to say so.</summary>
    [Fact]
    public async Task Write_AnswerLostAndTheGatewaysOwnSiteAnswers_SaysItMayBeDoubled()
    {
        await using var stub = await StubShop.StartAsync();
        stub.LoseAnswer = (_, number) => number == 1;
        using var shop = Client(new GatewayAddress(stub.Url, "a"));

        Assert.True((await shop.AddToCartAsync("c", new CartLine("s", 2))).Served.MayBeDuplicate);
    }

    [Theory]
    [InlineData("a", "a", false)]
    [InlineData("b", "a", true)]
    [InlineData("a", "b", true)]
    public async Task Write_InDoubtAtNamedSites_MayBeDoubledIfOneIsNotTheAnsweringSite(string first, string second, bool mayBeDoubled)
    {
        await using var stub = await StubShop.StartAsync("a");
        stub.Before = async (http, number) =>
        {
            if (number > 2) return false;
            http.Response.Headers["Site"] = number == 1 ? first : second;
            await StubShop.ProblemAsync(http, 504, ErrorSlugs.OutcomeUnknown, "unknown");
            return true;
        };
        using var shop = Client(new GatewayAddress(stub.Url, "a"));

        var answer = await shop.AddToCartAsync("c", new CartLine("s", 2), new ShopCallOptions { AllowDuplicate = true });

        Assert.Equal((3, mayBeDoubled), (answer.Served.Attempts, answer.Served.MayBeDuplicate));
    }

    [Theory]
    [InlineData(0, null)]
    [InlineData(1, "a")]
    public async Task Write_AnswerLostAtAGatewayOfUnknownSite_GoesWhereThatServedBeforeAndSaysItMayBeDoubled(int before, string? site)
    {
        await using var a = await StubShop.StartAsync("a");
        await using var b = await StubShop.StartAsync("b");
        a.LoseAnswer = (_, number) => number > before;
        using var shop = Client(new GatewayAddress(a.Url), new GatewayAddress(b.Url));
        if (before > 0) await shop.GetCartAsync("c");

        var served = (await shop.AddToCartAsync("c", new CartLine("s", 2))).Served;

        Assert.Equal((site, true), (Assert.Single(b.Requests).Prefer, served.MayBeDuplicate));
    }

    [Fact]
    public async Task Write_AnswersAlwaysLost_IsUnknown()
    {
        await using var stub = await StubShop.StartAsync();
        stub.LoseAnswer = (_, _) => true;
        using var shop = Client(new GatewayAddress(stub.Url));

        var failure = await Assert.ThrowsAsync<ShopCallException>(() => shop.AddViewAsync("s"));

        Assert.Equal((CallOutcome.Unknown, ErrorSlugs.OutcomeUnknown, 4), (failure.Outcome, failure.Slug, failure.Attempts));
    }

    [Fact]
    public async Task Write_UnknownThenNotApplied_StaysUnknown()
    {
        await using var stub = await StubShop.StartAsync();
        stub.LoseAnswer = (_, number) => number == 1;
        stub.Before = async (http, number) =>
        {
            if (number == 1) return false;
            await StubShop.ProblemAsync(http, 503, ErrorSlugs.SiteUnavailable, "not-applied");
            return true;
        };
        using var shop = Client(new GatewayAddress(stub.Url));

        var failure = await Assert.ThrowsAsync<ShopCallException>(() => shop.AddViewAsync("s"));

        Assert.Equal((CallOutcome.Unknown, ErrorSlugs.OutcomeUnknown), (failure.Outcome, failure.Slug));
    }

    [Fact]
    public async Task Read_AnswerLost_IsSimplyRepeated()
    {
        await using var stub = await StubShop.StartAsync();
        stub.LoseAnswer = (_, number) => number == 1;
        using var shop = Client(new GatewayAddress(stub.Url, "a"));

        Assert.Equal(2, (await shop.GetCartAsync("c")).Served.Attempts);
        Assert.All(stub.Requests, r => Assert.Null(r.Prefer));
        Assert.All(stub.Requests, r => Assert.Null(r.Key));
    }

    [Theory]
    [InlineData(400, ErrorSlugs.InvalidRequest, CallOutcome.NotApplied)]
    [InlineData(404, ErrorSlugs.NotFound, CallOutcome.NotApplied)]
    [InlineData(409, ErrorSlugs.Conflict, CallOutcome.NotApplied)]
    [InlineData(500, ErrorSlugs.Internal, CallOutcome.Unknown)]
    [InlineData(501, ErrorSlugs.NotYetAvailable, CallOutcome.NotApplied)]
    public async Task Write_Refused_IsFinal(int status, string slug, CallOutcome outcome)
    {
        await using var stub = await StubShop.StartAsync();
        stub.Before = async (http, _) =>
        {
            await StubShop.ProblemAsync(http, status, slug, outcome == CallOutcome.Unknown ? "unknown" : "not-applied");
            return true;
        };
        using var shop = Client(new GatewayAddress(stub.Url));

        var failure = await Assert.ThrowsAsync<ShopCallException>(() => shop.AddViewAsync("s"));

        Assert.Equal((slug, outcome, status, 1), (failure.Slug, failure.Outcome, failure.Status, failure.Attempts));
    }

    [Fact]
    public async Task Session_TokenOfTheLastAnswer_IsSentBack()
    {
        await using var stub = await StubShop.StartAsync();
        using var shop = Client(new GatewayAddress(stub.Url));

        await shop.GetCartAsync("c");
        await shop.GetCartAsync("c");

        Assert.Equal([null, "session-1"], stub.Requests.Select(r => r.Session));
        Assert.Equal("session-2", shop.Session);
    }

    /// <summary>S5: a gateway that takes no connection in time was not sent anything.</summary>
    [Fact]
    public async Task Write_NoConnectionInTime_IsKnownNotApplied()
    {
        using var handler = new SocketsHttpHandler
        {
            ConnectTimeout = TimeSpan.FromMilliseconds(50),
            ConnectCallback = async (_, giveUp) =>
            {
                await Task.Delay(Timeout.Infinite, giveUp);
                throw new InvalidOperationException("nobody connects here");
            },
        };
        using var shop = new ShopHttpClient(
            new ShopHttpClientOptions
            {
                Gateways = [new GatewayAddress(new Uri("http://127.0.0.1:1/"))], MaxAttempts = 1,
                Timeout = LastResort.Limit, AttemptTimeout = LastResort.Limit
            }, handler);

        var failed = await Assert.ThrowsAsync<ShopCallException>(() => shop.AddViewAsync("s"));

        Assert.Equal((ErrorSlugs.SiteUnavailable, CallOutcome.NotApplied), (failed.Slug, failed.Outcome));
    }

    [Fact]
    public async Task Call_CallerGivesUp_IsCancelled()
    {
        await using var stub = await StubShop.StartAsync();
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        stub.Before = async (http, _) =>
        {
            entered.TrySetResult();
            await Task.Delay(Timeout.Infinite, http.RequestAborted).ContinueWith(_ => { }, TaskScheduler.Default);
            return true;
        };
        using var shop = Client(new GatewayAddress(stub.Url));
        using var cancel = new CancellationTokenSource();
        var call = shop.AddViewAsync("s", cancellationToken: cancel.Token);
        await entered.Task.WaitAsync(LastResort.Limit);

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.WaitAsync(LastResort.Limit));
    }

    [Theory]
    [InlineData("a/b", "a%2Fb")]
    [InlineData("a%2Fb", "a%252Fb")]
    [InlineData("..", "%2E%2E")]
    [InlineData("a b?c#d", "a%20b%3Fc%23d")]
    [InlineData("ö", "%C3%B6")]
    public async Task Key_AnyCharacters_TravelsAsItIs(string key, string expected)
    {
        using var recorder = new Recorder();
        using var shop = new ShopHttpClient(
            new ShopHttpClientOptions { Gateways = [new(new Uri("http://gateway/"))], MaxAttempts = 1 }, recorder);

        await Assert.ThrowsAsync<ShopCallException>(() => shop.GetCartAsync(key));

        Assert.Equal($"http://gateway/shop/carts/{expected}", recorder.Target);
    }

    [Theory]
    [InlineData(503, null, 1, 0)]
    [InlineData(503, null, 2, 50)]
    [InlineData(503, null, 4, 100)]
    [InlineData(429, 3.0, 1, 3000)]
    [InlineData(504, null, 1, 0)]
    public void Rules_Transient_SayHowLongToWait(int status, double? retryAfter, int attempts, double expected)
    {
        var rules = new RetryRules(2, 10, TimeSpan.FromMilliseconds(50));
        var failed = new AttemptResult(
            "x", CallOutcome.NotApplied, status, "", RetryAfter: retryAfter is { } s ? TimeSpan.FromSeconds(s) : null);

        Assert.Equal(expected, rules.Next(failed, attempts)!.Value.Wait.TotalMilliseconds);
    }

    /// <summary>An order is answered so, at once, for as long as its stock is changing silos.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(8)]
    public void Rules_OutcomeStaysUnknown_OutlastALeaseWithAnyNumberOfGateways(int gateways)
    {
        var defaults = new ShopHttpClientOptions { Gateways = [] };
        var rules = new RetryRules(gateways, defaults.MaxAttempts, defaults.RetryPause);
        var unknown = new AttemptResult(ErrorSlugs.OutcomeUnknown, CallOutcome.Unknown, 504, "");

        var waited = Enumerable.Range(1, defaults.MaxAttempts).Sum(attempts => rules.Next(unknown, attempts)?.Wait.TotalSeconds ?? 0);

        Assert.InRange(waited, 6, defaults.Timeout.TotalSeconds);
    }

    [Fact]
    public void Rules_LastAttempt_IsFinal() =>
        Assert.Null(new RetryRules(1, 3, TimeSpan.Zero).Next(new AttemptResult("x", CallOutcome.NotApplied, 503, ""), 3));

    private static ShopHttpClient Client(params GatewayAddress[] gateways) =>
        new(new ShopHttpClientOptions
        {
            Gateways = gateways, MaxAttempts = 4, RetryPause = TimeSpan.FromMilliseconds(1),
            // What a stub withholds is lost for good; nothing else ends a call here.
            Timeout = LastResort.Limit, AttemptTimeout = LastResort.Limit,
        }, new SocketsHttpHandler { ConnectTimeout = LastResort.Limit, UseCookies = false, AllowAutoRedirect = false });

    private sealed class Recorder : HttpMessageHandler
    {
        public string? Target { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Target = request.RequestUri!.AbsoluteUri;
            return Task.FromResult(new HttpResponseMessage(System.Net.HttpStatusCode.NotFound));
        }
    }
}
