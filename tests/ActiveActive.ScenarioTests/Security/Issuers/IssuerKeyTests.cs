using System.Diagnostics;
using ActiveActive.Gateway.Issuers;
using ActiveActive.Tests.Gateway;
using static ActiveActive.Tests.Security.Issuers.IssuerCalls;

namespace ActiveActive.Tests.Security.Issuers;

/// <summary>X3, X4: tokens are checked through an issuer's outages and changes of keys.</summary>
[Collection<OnShopGateway>]
public sealed class IssuerKeyTests(ShopGateway shop) : IAsyncLifetime
{
    private readonly string _folder = TestFolder.Create();
    private ShapedIssuer _issuer = null!;

    public async ValueTask InitializeAsync() => _issuer = await ShapedIssuer.StartAsync();

    public ValueTask DisposeAsync() => _issuer.DisposeAsync();

    [Fact]
    public async Task Issuer_IsLostBeforeAnyTokenAndOverARestart_LocksNobodyOut()
    {
        await using (var first = await StartAsync())
        {
            _issuer.Outage = ShapedIssuer.Down;
            Assert.Equal((200, 200), await BothAsync(first));
        }

        await using var gateway = await StartAsync();

        Assert.Equal((200, 200), await BothAsync(gateway));
        // Nobody can say whether that key is the issuer's.
        Assert.Equal((503, 503), await BothAsync(gateway, "two"));
        Assert.Equal(401, (await Answer.SendAsync(gateway.Public, "GET", $"{gateway.Admin.BaseAddress}")).Status);
    }

    [Fact]
    public async Task Issuer_WasNeverReached_TokensGet503UntilItIsBack()
    {
        _issuer.Outage = ShapedIssuer.Down;
        await using var gateway = await StartAsync();
        var log = gateway.Listen();
        // A request that waited for the issuer now would not be answered before the fetch is given up.
        var (isAsked, wasGivenUp, released) = (false, false, new TaskCompletionSource());
        _issuer.Outage = async context =>
        {
            isAsked = true;
            wasGivenUp |= await Task.WhenAny(released.Task, ShapedIssuer.Silent(context)) != released.Task;
            context.Abort();
        };
        var token = _issuer.Token(Ann);
        Assert.Equal(503, (await gateway.CartAsync(token)).Status);
        await Until.TrueAsync("the next fetch", () => isAsked);

        Answer[] answers =
        [
            await gateway.CartAsync(token), await gateway.SessionAsync(_issuer.Token(Otto)),
            await Answer.SendAsync(gateway.Public, "GET", "/shop/products", null, GuardedGateway.Bearer(token)),
        ];

        Assert.False(wasGivenUp);
        Assert.All(answers, answer => Assert.Equal(
            (503, "site-unavailable", "not-applied", "1"),
            (answer.Status, answer.Text("type"), answer.Text("outcome"), answer.Header("Retry-After"))));
        Assert.Contains(log.Lines, line => line.Contains("no-keys", StringComparison.Ordinal));
        Assert.Equal(200, (await Answer.SendAsync(gateway.Public, "GET", "/shop/products")).Status);
        Assert.Equal(200, (await Answer.SendAsync(gateway.Public, "GET", "/readyz", null, GuardedGateway.Bearer(token))).Status);
        Assert.Equal(200, (await Answer.SendAsync(gateway.Admin, "GET", "/session")).Status);
        await DoctorSaysAsync(gateway, $"has no keys of {_issuer.Url}, so it answers tokens of callers with 503", "TokensRejected");
        _issuer.Outage = null;
        released.SetResult();
        await Until.AnswerAsync("the keys", () => BothAsync(gateway), both => both == (200, 200));
    }

    [Fact]
    public async Task Issuer_IsSilent_TheGatewayStartsWithoutIt()
    {
        _issuer.Outage = ShapedIssuer.Silent;

        await using var gateway = await StartAsync("Callers:IssuerTimeout=1s", "Operators:IssuerTimeout=1s");

        Assert.Equal((503, 503), await BothAsync(gateway));
    }

    [Fact]
    public async Task StoredKeys_OfAnotherIssuerOrDamaged_AreNotUsed()
    {
        await (await StartAsync()).DisposeAsync();
        _issuer.Outage = ShapedIssuer.Down;
        var stored = Assert.Single(Directory.GetFiles(_folder, "issuer-operators.json", SearchOption.AllDirectories));
        await File.WriteAllTextAsync(stored, (await File.ReadAllTextAsync(stored))[..200]);

        await using var gateway = await StartAsync($"Callers:Issuer={_issuer.Url}/another");

        Assert.Equal((503, 503), await BothAsync(gateway));
    }

    [Fact]
    public async Task SigningKey_ThatIsNew_WorksAtItsFirstRequest()
    {
        await using var gateway = await StartAsync();
        Assert.Equal((200, 200), await BothAsync(gateway));

        _issuer.Published = ["two", "one"];
        Assert.Equal((200, 200), await BothAsync(gateway));
        _issuer.Published = ["three"];
        Assert.Equal(200, (await gateway.CartAsync(_issuer.Token(Ann))).Status);
        using var browser = Browser(gateway.Admin.BaseAddress);
        Assert.Equal("user:otto operate", await browser.SignInAsync());
    }

    [Fact]
    public async Task SigningKey_ThatIsWithdrawn_EndsWithTheNextRefreshAndStaysSoOverARestart()
    {
        await using (var first = await StartAsync("Callers:KeyRefresh=1s", "Operators:KeyRefresh=1s"))
        {
            Assert.Equal((200, 200), await BothAsync(first, "one"));

            _issuer.Published = ["two"];

            await Until.AnswerAsync("the end of the key", () => BothAsync(first, "one"), both => both == (401, 401));
        }

        _issuer.Outage = ShapedIssuer.Down;
        await using var gateway = await StartAsync();
        Assert.Equal(((503, 503), (200, 200)), (await BothAsync(gateway, "one"), await BothAsync(gateway, "two")));
    }

    [Fact]
    public async Task UnknownKeys_InManyTokens_AskTheIssuerOnceASecond()
    {
        await using var gateway = await StartAsync();
        var tokens = Enumerable.Range(0, 50).Select(i => _issuer.Token(Ann, header: $$"""{"alg":"RS256","kid":"{{i}}"}""", key: "two"));
        var (before, began) = (_issuer.Fetches, Stopwatch.GetTimestamp());

        var answers = await Task.WhenAll(tokens.Select(token => gateway.CartAsync(token)));

        Assert.All(answers, answer => Assert.Equal(401, answer.Status));
        Assert.InRange(_issuer.Fetches - before, 1, 1 + Stopwatch.GetElapsedTime(began).TotalSeconds);
    }

    [Fact]
    public async Task Report_ThroughEachWayOfFailing_SaysWhyAndWhetherKeysRemain()
    {
        await using var gateway = await StartAsync("Callers:KeyRefresh=1s");
        var issuers = gateway.Host.Public.Services.GetRequiredService<TokenIssuers>();
        Assert.Equal(
            [("callers", _issuer.Url, true, null), ("operators", _issuer.Url, true, null)],
            issuers.Report().Select(status => (status.Use, status.Url, status.HasKeys, status.LastError)));
        // An address that is no place for keys, and that nothing could connect to.
        const string Unsafe = """{"issuer":"x","jwks_uri":"urn:keys"}""";

        var failing = await FailsAsync(Results.StatusCode(502).ExecuteAsync, "status 502");
        await FailsAsync(Results.Text("<html>").ExecuteAsync, "not a discovery document");
        await FailsAsync(Results.Text(Unsafe).ExecuteAsync, "over https");
        var last = await FailsAsync(Results.Json(new { issuer = "x", jwks_uri = _issuer.Url }).ExecuteAsync, "not a key set");

        Assert.Equal((true, failing.FailingSince, failing.KeysFetchedAt), (last.HasKeys, last.FailingSince, last.KeysFetchedAt));
        Assert.Equal(200, (await gateway.CartAsync(_issuer.Token(Ann))).Status);
        await DoctorSaysAsync(gateway, "IssuerAway", "not a key set");
        _issuer.Published = [];
        Assert.False((await FailsAsync(null, "no RSA or EC signing key")).HasKeys);
        Assert.Equal(503, (await gateway.CartAsync(_issuer.Token(Ann, "one"))).Status);
        _issuer.Published = ["one"];
        var back = await Until.AnswerAsync("the keys", () => Task.FromResult(issuers.Report()[0]), status => status.HasKeys);
        Assert.Equal((null, null), (back.FailingSince, back.LastError));
        Assert.Equal([("no-keys", 1L)], back.Rejections.Select(recent => (recent.Reason, recent.Count)));

        Task<IssuerStatus> FailsAsync(RequestDelegate? outage, string words)
        {
            _issuer.Outage = outage;
            return Until.AnswerAsync(
                words, () => Task.FromResult(issuers.Report()[0]),
                status => $"{status.LastError}".Contains(words, StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Keys_ThatCannotBeStored_WorkAndAreReported()
    {
        Directory.CreateDirectory(Path.Combine(_folder, "data", "issuer-callers.json"));

        await using var gateway = await StartAsync($"Gateway:DataFolder={_folder}/data");

        Assert.Equal((200, 200), await BothAsync(gateway));
        var report = gateway.Host.Public.Services.GetRequiredService<TokenIssuers>().Report();
        Assert.Equal([true, false], report.Select(status => status.SaveError is not null));
        await DoctorSaysAsync(gateway, "IssuerKeysUnsaved");
    }

    private static async Task DoctorSaysAsync(RunningGateway gateway, params string[] words)
    {
        var said = await gateway.Admin.GetStringAsync("/admin/doctor", TestContext.Current.CancellationToken);
        Assert.All(words, word => Assert.Contains(word, said, StringComparison.Ordinal));
    }

    private Task<RunningGateway> StartAsync(params string[] settings) => shop.TrustingAsync(_issuer.Url, _folder, settings);

    /// <summary>The status for a caller and for an operator.</summary>
    private async Task<(int, int)> BothAsync(RunningGateway gateway, string? key = null)
    {
        var (caller, @operator) = (gateway.CartAsync(_issuer.Token(Ann, key)), gateway.SessionAsync(_issuer.Token(Otto, key)));
        return ((await caller).Status, (await @operator).Status);
    }
}
