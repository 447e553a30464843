using System.Text.Json.Nodes;
using ActiveActive.Tests.Gateway;
using static ActiveActive.Tests.Security.Issuers.IssuerCalls;

namespace ActiveActive.Tests.Security.Issuers;

/// <summary>X3, X4: a rejected token has a reason, in the answer, the log and a counter.</summary>
[Collection<OnShopGateway>]
public sealed class RejectedTokenTests(ShopGateway shop) : IAsyncLifetime
{
    private ShapedIssuer _issuer = null!;
    private RunningGateway _gateway = null!;

    public async ValueTask InitializeAsync()
    {
        _issuer = await ShapedIssuer.StartAsync();
        _gateway = await shop.TrustingAsync(_issuer.Url, null);
    }

    public async ValueTask DisposeAsync()
    {
        await _gateway.DisposeAsync();
        await _issuer.DisposeAsync();
    }

    [Fact]
    public async Task Token_WithOneFault_IsToldWhichAsCallerAndAsOperator()
    {
        var (log, now) = (_gateway.Listen(), DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        (string Reason, string Words, Func<string, string> Make)[] faults =
        [
            ("issuer", "issuer is 'urn:another'", claims => _issuer.Token(With(claims, "iss", "urn:another"))),
            ("audience", "'aud' is 'account'", claims => _issuer.Token(With(claims, "aud", "account"))),
            ("expired", "expired at", claims => _issuer.Token(With(claims, "exp", now - 60))),
            ("not-yet-valid", "not valid before", claims => _issuer.Token(With(claims, "nbf", now + 1800))),
            ("algorithm", "'EdDSA'", claims => _issuer.Token(claims, header: """{"alg":"EdDSA","kid":"one"}""")),
            ("signature", "signature", claims => _issuer.Token(claims, "two", """{"alg":"RS256","kid":"one"}""")),
            ("unknown-key", "key 'two'", claims => _issuer.Token(claims, "two")),
            ("malformed", "not a signed JWT", _ => "a.secret.perhaps"),
        ];

        foreach (var (reason, words, make) in faults)
            foreach (var answer in await Task.WhenAll(_gateway.CartAsync(make(Ann)), _gateway.SessionAsync(make(Otto))))
            {
                Assert.True(
                    answer.Status == 401 && answer.Text("detail")!.Contains(words, StringComparison.Ordinal), $"{reason}: {answer}");
                Assert.Equal(
                    $"Bearer error=\"invalid_token\", error_description=\"{answer.Text("detail")}\"", answer.Header("WWW-Authenticate"));
                Assert.Equal(2, log.Lines.Count(line => line.Contains(words, StringComparison.Ordinal)));
            }

        Assert.DoesNotContain("a.secret", $"{log}", StringComparison.Ordinal);
        var metrics = await _gateway.Admin.GetStringAsync("/metrics");
        foreach (var use in (string[])["callers", "operators"])
            Assert.All(
                faults,
                fault => Assert.Matches($"activeactive_tokens_rejected_total{{.*reason=\"{fault.Reason}\",use=\"{use}\"}}", metrics));
    }

    [Fact]
    public async Task Text_FromAToken_StaysOneShortLineAndCannotFloodTheLog()
    {
        var log = _gateway.Listen();
        var token = _issuer.Token(With(Ann, "iss", $"x\", error=\"none\\\r\nSet-Cookie: a=b\u001b[2J\u202eé{new string('y', 9000)}"));
        var began = TimeProvider.System.GetTimestamp();

        var answers = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => _gateway.CartAsync(token)));

        Assert.All(answers, answer => Assert.Matches(
            """^Bearer error="invalid_token", error_description="[ !#-\[\]-~]{20,400}"$""", answer.Header("WWW-Authenticate")));
        var lines = log.Lines.Where(line => line.Contains("Set-Cookie", StringComparison.Ordinal)).ToArray();
        Assert.InRange(lines.Length, 1, 1 + TimeProvider.System.GetElapsedTime(began).TotalMinutes);
        Assert.Matches("^[ -~]{20,600}$", lines[0]);
    }

    [Fact]
    public async Task Token_WithClaimsOfTheWrongTypeOrNoSignature_Gets401()
    {
        string[] odd =
        [
            .. from name in (string[])["iss", "aud", "exp", "nbf"]
               from value in (string[])["{}", "[[1]]", "true", "1e99", "\"x\""]
               select _issuer.Token(With(Ann, name, JsonNode.Parse(value)!), "two", """{"alg":"RS256","kid":"one"}"""),
            .. ((string[])["[]", "{}", "x", """{"alg":7}""", """{"alg":"HS256","kid":"one"}""", """{"alg":"\ud800","kid":{}}"""])
                .Select(header => _issuer.Token(Ann, header: header)),
            .. ((string[])[Ann, Otto]).Select(claims => _issuer.Token(claims, header: """{"alg":"none"}"""))
                .Select(token => token[..(token.LastIndexOf('.') + 1)]),
            "..", "e30.e30.", "e30.e30.e30.e30.e30",
        ];

        foreach (var token in odd)
            Assert.Equal(
                (token, 401, 401), (token, (await _gateway.CartAsync(token)).Status, (await _gateway.SessionAsync(token)).Status));
    }

    [Fact]
    public async Task SignIn_WithoutARole_SaysWhereItLookedAndWorksOnceOneIsGranted()
    {
        using var browser = Browser(_gateway.Admin.BaseAddress);
        _issuer.IdToken = _ => """{"aud":"console","sub":"otto"}""";

        Assert.Matches("^403 .*Operators:RoleClaim.*Operators:RolesFrom", await browser.SignInAsync());
        Assert.Matches("^403 .*user:otto", await browser.WhoAsync());
        Assert.Matches("^403 .*Operators:RoleClaim", (await _gateway.SessionAsync(_issuer.Token(_issuer.IdToken([])))).Who());

        _issuer.IdToken = _ => Otto;
        Assert.Equal("user:otto operate", await browser.SignInAsync());
    }

    [Fact]
    public async Task SignIn_ThatComesBackWithAnError_IsLoggedAsOneShortLine()
    {
        var log = _gateway.Listen();

        var answer = await Answer.SendAsync(
            _gateway.Admin, "GET", $"/signin-oidc?error=invalid_scope&error_description=a%0Ab{new string('c', 5000)}");

        Assert.Equal(401, answer.Status);
        Assert.Matches("^[ -~]{20,600}$", Assert.Single(log.Lines, line => line.Contains("invalid_scope", StringComparison.Ordinal)));
    }

    private static string With(string claims, string name, JsonNode value)
    {
        var changed = JsonNode.Parse(claims)!;
        changed[name] = value;
        return changed.ToJsonString();
    }
}
