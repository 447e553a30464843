using System.Text.RegularExpressions;
using ActiveActive.Tests.Architecture;
using ActiveActive.Tests.Gateway;

namespace ActiveActive.Tests.Security.Issuers;

/// <summary>
/// X3, X4: the settings in <c>docs/reference/issuers.md</c>, with tokens whose claims are as each service documents them. No such service
/// runs here: the issuer's host is replaced by a stand-in on loopback.
/// </summary>
[Collection<OnShopGateway>]
public sealed partial class IssuerRecipeTests(ShopGateway shop) : IAsyncDisposable
{
    private readonly List<IAsyncDisposable> _running = [];
    private ShapedIssuer _issuer = null!;
    private ShapedIssuer _operators = null!;
    private RunningGateway _gateway = null!;

    [Fact]
    public async Task Keycloak_ByItsRecipe_AdmitsByClientRoles()
    {
        await StartAsync("Keycloak");
        _operators.IdToken = _ => """{"aud":"console","azp":"console","sub":"f3a1","typ":"ID","preferred_username":"otto"}""";
        _operators.AccessToken = """
            {"aud":"account","azp":"console","sub":"f3a1","typ":"Bearer","realm_access":{"roles":["offline_access"]},
             "resource_access":{"console":{"roles":["operate"]},"account":{"roles":["break"]}}}
            """;

        Assert.Equal("own cart", await MayAsync("ann", """
            {"aud":["shop","account"],"azp":"web","sub":"ann","scope":"openid profile shop.manage",
             "resource_access":{"shop":{"roles":["shop.buy"]},"other":{"roles":["shop.manage"]}}}
            """));
        Assert.Equal("any cart", await MayAsync("s1", """
            {"aud":"shop","azp":"job","sub":"s1","scope":"profile","resource_access":{"shop":{"roles":["shop.manage"]}}}
            """));
        Assert.Equal("401", await MayAsync("ann", """{"aud":"account","azp":"web","sub":"ann","scope":"shop.buy"}"""));
        Assert.Equal("user:otto operate", await SignInAsync());
        Assert.Equal("user:service-account-job look", await OperatorAsync("""
            {"aud":"console","sub":"s1","preferred_username":"service-account-job","resource_access":{"console":{"roles":["look"]}}}
            """));
    }

    [Fact]
    public async Task Entra_ByItsRecipe_AdmitsUsersByScopeAndApplicationsByRole()
    {
        await StartAsync("Entra ID");
        _operators.IdToken = _ =>
            """{"aud":"CONSOLE_CLIENT_ID","sub":"AAx","ver":"2.0","preferred_username":"otto@example.com","roles":["operate"]}""";

        Assert.Equal("own cart", await MayAsync("AAy", """{"aud":"SHOP_CLIENT_ID","sub":"AAy","ver":"2.0","scp":"other shop.buy"}"""));
        Assert.Equal("any cart", await MayAsync("0b1", """{"aud":"SHOP_CLIENT_ID","sub":"0b1","ver":"2.0","roles":["shop.manage"]}"""));
        Assert.Equal("403", await MayAsync("0b1", """{"aud":"SHOP_CLIENT_ID","sub":"0b1","ver":"2.0"}"""));
        Assert.Equal("401", await MayAsync("AAy", $$"""
            {"iss":"{{_issuer.Origin}}/TENANT_ID/","aud":"api://SHOP_CLIENT_ID","sub":"AAy","ver":"1.0","scp":"shop.buy"}
            """));
        Assert.Equal("user:otto@example.com operate", await SignInAsync());
        Assert.Equal("user:0b1 look", await OperatorAsync("""{"aud":"CONSOLE_CLIENT_ID","sub":"0b1","roles":["look"]}"""));
    }

    [Fact]
    public async Task Okta_ByItsRecipe_AsksForGroups()
    {
        await StartAsync("Okta");
        _operators.IdToken = scopes =>
        {
            _operators.UserInfo = scopes.Contains("groups")
                ? """{"sub":"00u1","groups":["Everyone","Shop Operators"]}""" : """{"sub":"00u1"}""";
            return """{"aud":"CONSOLE_CLIENT_ID","sub":"00u1","preferred_username":"otto@example.com"}""";
        };

        Assert.Equal("own cart", await MayAsync("ann@example.com", """
            {"aud":"api://shop","sub":"ann@example.com","uid":"00u2","cid":"0oa1","scp":["openid","shop.buy"]}
            """));
        Assert.Equal("any cart", await MayAsync("0oa2", """{"aud":"api://shop","sub":"0oa2","cid":"0oa2","scp":["shop.manage"]}"""));
        Assert.Equal("user:otto@example.com operate", await SignInAsync());
    }

    [Fact]
    public async Task Auth0_ByItsRecipe_AdmitsByPermissionsAndAClaimThatIsAUrl()
    {
        await StartAsync("Auth0");
        _operators.IdToken = _ =>
            """{"aud":"CONSOLE_CLIENT_ID","sub":"auth0|7","email":"otto@example.com","https://shop.example/roles":["operate"]}""";

        Assert.Equal("own cart", await MayAsync("auth0|42", $$"""
            {"aud":["https://shop.example/api","{{_issuer.Url}}userinfo"],"sub":"auth0|42","scope":"openid shop.manage",
             "permissions":["shop.buy"]}
            """));
        Assert.Equal("any cart", await MayAsync("j@clients", """
            {"aud":"https://shop.example/api","sub":"j@clients","gty":"client-credentials","permissions":["shop.manage"]}
            """));
        Assert.Equal("user:auth0|7 operate", await SignInAsync());
    }

    [Fact]
    public async Task Cognito_ByItsRecipe_AdmitsByClientIdAndTheServersScopes()
    {
        await StartAsync("Cognito");
        _operators.IdToken = _ =>
            """{"aud":"CONSOLE_CLIENT_ID","sub":"c1","token_use":"id","cognito:username":"otto","cognito:groups":["operate"]}""";

        Assert.Equal("own cart", await MayAsync("c2", """
            {"client_id":"WEB_CLIENT_ID","sub":"c2","token_use":"access","scope":"openid shop/shop.buy other/shop.manage shop.manage"}
            """));
        Assert.Equal("any cart", await MayAsync("JOB_CLIENT_ID", """
            {"client_id":"JOB_CLIENT_ID","sub":"JOB_CLIENT_ID","token_use":"access","scope":"shop/shop.manage"}
            """));
        Assert.Equal("401", await MayAsync("c2", """{"client_id":"another","sub":"c2","token_use":"access","scope":"shop/shop.buy"}"""));
        Assert.Equal("401", await MayAsync("c2", """{"aud":"WEB_CLIENT_ID","sub":"c2","token_use":"id","scope":"shop/shop.buy"}"""));
        Assert.Equal("user:otto operate", await SignInAsync());
        Assert.Equal("user:lena look", await OperatorAsync("""
            {"client_id":"CONSOLE_CLIENT_ID","sub":"c3","token_use":"access","username":"lena","cognito:groups":["look"]}
            """));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var running in Enumerable.Reverse(_running)) await running.DisposeAsync();
    }

    [GeneratedRegex("(?<=:Issuer=)https://[^/]+(?<path>.*)")]
    private static partial Regex IssuerAddress();

    private async Task StartAsync(string heading)
    {
        var page = await File.ReadAllLinesAsync(Path.Combine(Repository.Root, "docs/reference/issuers.md"));
        var settings = page.SkipWhile(line => line != $"### {heading}").SkipWhile(line => line != "```").Skip(1)
            .TakeWhile(line => line != "```").ToArray();
        var paths = settings.Select(line => IssuerAddress().Match(line)).Where(found => found.Success)
            .Select(found => found.Groups["path"].Value).ToArray();
        _running.Add(_issuer = await ShapedIssuer.StartAsync(paths[0]));
        _running.Add(_operators = await ShapedIssuer.StartAsync(paths[1]));
        var folder = TestFolder.Create();
        await File.WriteAllTextAsync(Path.Combine(folder, "console.secret"), "the secret");
        settings =
        [
            .. settings.Where(line => !IssuerAddress().IsMatch(line))
                .Select(line => line.Replace("=/secrets/", $"={folder}/", StringComparison.Ordinal)),
            $"Callers:Issuer={_issuer.Url}", $"Operators:Issuer={_operators.Url}", .. IssuerCalls.Patient,
        ];
        _running.Add(_gateway = await RunningGateway.StartAsync(shop.Sites, folder, settings));
        await _gateway.WaitForSitesAsync();
    }

    private async Task<string> MayAsync(string subject, string claims)
    {
        var token = _issuer.Token(claims);
        return ((await _gateway.CartAsync(token, subject)).Status, (await _gateway.CartAsync(token, "bob")).Status) switch
        {
            (200, 200) => "any cart",
            (200, 403) => "own cart",
            var (own, _) => $"{own}",
        };
    }

    private async Task<string> OperatorAsync(string claims) => (await _gateway.SessionAsync(_operators.Token(claims))).Who();

    private async Task<string> SignInAsync()
    {
        using var browser = IssuerCalls.Browser(_gateway.Admin.BaseAddress);
        return await browser.SignInAsync();
    }
}
