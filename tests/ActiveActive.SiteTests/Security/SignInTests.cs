using System.Net;
using System.Net.Http.Json;
using ActiveActive.Tests.Gateway;
using static ActiveActive.Tests.Security.GuardedGateway;

namespace ActiveActive.Tests.Security;

/// <summary>X4: the sign-in page grants the same access as a key in the URL, and no more.</summary>
[Collection<OnShopGateway>]
public sealed class SignInTests(GuardedGateway guarded) : IClassFixture<GuardedGateway>
{
    private const string SameOrigin = "Sec-Fetch-Site: same-origin";

    private string AdminKey => Bearer(guarded.Gateway.Key.Text);

    [Theory]
    [InlineData("/?sign-in", "text/html")]
    [InlineData("/?key=wrong-wrong-wrong-wrong", "text/html")]
    [InlineData("/admin/traffic", "application/problem+json")]
    public async Task Browser_WithoutAKey_IsRefusedAndAskedForItAtTheConsoleOnly(string path, string type)
    {
        using var browser = Browser();
        browser.DefaultRequestHeaders.Add("Accept", "text/html,*/*");

        using var answer = await browser.GetAsync(path, TestContext.Current.CancellationToken);

        Assert.Equal((HttpStatusCode.Unauthorized, type), (answer.StatusCode, answer.Content.Headers.ContentType?.MediaType));
        Assert.StartsWith("default-src 'none'", answer.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Key_OfAPerson_GivesItsOwnNameAndRoleWhateverNameIsSaid()
    {
        using var browser = Browser();

        Assert.Equal(204, (await Answer.SendAsync(browser, "POST", "/session", """{"name":"Ann"}""", Key("operate"))).Status);

        var session = await Answer.SendAsync(browser, "GET", "/session");
        Assert.Equal(("key:otto", "operate"), (session.Text("name"), session.Text("role")));
        Assert.Equal(401, (await Answer.SendAsync(browser, "DELETE", "/session", null, "Sec-Fetch-Site: same-site")).Status);
        Assert.Equal(204, (await Answer.SendAsync(browser, "DELETE", "/session", null, SameOrigin)).Status);
        Assert.Equal(401, (await Answer.SendAsync(browser, "GET", "/session")).Status);
    }

    [Theory]
    [InlineData("Ann", "console:Ann")]
    [InlineData("", "console")]
    [InlineData("x%4010.0.0.1%0Akey%3Aotto", "console")]
    public async Task Name_BesideTheAdminKey_CountsWhenItIsOne(string cookie, string name)
    {
        var session = await Answer.SendAsync(guarded.Gateway.Public, "GET", $"{guarded.Gateway.Admin.BaseAddress}session", null,
            $"Cookie: aa-key={guarded.Gateway.Key.CookieValue}; aa-name={cookie}");

        Assert.Equal(name, session.Text("name"));
    }

    [Fact]
    public async Task Cookie_OfSigningIn_IsKeptAsThatOfAKeyInTheAddress()
    {
        using var browser = Browser();
        using var request = new HttpRequestMessage(HttpMethod.Post, "/session") { Content = JsonContent.Create(new { }) };
        request.Headers.Authorization = new("Bearer", guarded.Gateway.Key.Text);
        request.Headers.Add("X-Forwarded-Proto", "https");

        using var answer = await browser.SendAsync(request, TestContext.Current.CancellationToken);

        Assert.Equal(
            [$"aa-key={guarded.Gateway.Key.CookieValue}; secure; samesite=strict; httponly",
                "aa-name=; secure; samesite=strict; httponly"],
            answer.Headers.GetValues("Set-Cookie"));
    }

    [Fact]
    public async Task SignIn_WithAnythingButAKey_GivesNoCookie()
    {
        using var browser = Browser();
        var token = Bearer(guarded.Issuer.Token("bob", "console", roles: "break"));

        Assert.Equal(401, (await Answer.SendAsync(browser, "POST", "/session", "{}", Bearer("wrong-wrong-wrong-wrong"))).Status);
        Assert.Equal(400, (await Answer.SendAsync(browser, "POST", "/session", "{}", token)).Status);
        Assert.Equal(400, (await Answer.SendAsync(browser, "POST", "/session", """{"name":"key:otto"}""", AdminKey)).Status);

        Assert.Equal(401, (await Answer.SendAsync(browser, "GET", "/session")).Status);
    }

    private HttpClient Browser() =>
        new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false }) { BaseAddress = guarded.Gateway.Admin.BaseAddress };
}
