using System.Security.Claims;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;
using ActiveActive.Tests.Gateway;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.Extensions.Options;
using static ActiveActive.Tests.Security.Issuers.IssuerCalls;

namespace ActiveActive.Tests.Security.Issuers;

/// <summary>X4: single sign-on at two gateways behind a proxy that sends each request to the other one.</summary>
[Collection<OnShopGateway>]
public sealed class BalancedSignOnTests(ShopGateway shop) : IAsyncLifetime
{
    private const string SignedIn = "user:otto operate";

    private readonly WebApplication _proxy = StubServer.Create();
    private readonly List<RunningGateway> _gateways = [];
    private readonly string _folder = TestFolder.Create();
    private ShapedIssuer _issuer = null!;
    private int _turn;

    private Uri Console => new(_proxy.Urls.Single());

    public async ValueTask InitializeAsync()
    {
        _issuer = await ShapedIssuer.StartAsync();
        await File.WriteAllTextAsync($"{_folder}/console.secret", "the secret");
        _gateways.AddRange([await StartAsync("first"), await StartAsync("second")]);
        _proxy.Run(ForwardAsync);
        await _proxy.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        foreach (var gateway in _gateways) await gateway.DisposeAsync();
        await _issuer.DisposeAsync();
    }

    [Fact]
    public async Task Session_BegunAtOneGateway_HoldsAtBothThroughARotationOfTheAdminKey()
    {
        using HttpClient browser = Browser(Console), idle = Browser(Console);
        var (old, next) = (_gateways[0].Key.Text, OperationsKey.Generate().Text);
        Assert.Equal((SignedIn, SignedIn), (await browser.SignInAsync(), await idle.SignInAsync()));

        foreach (var keys in (string[][])[[old, next], [next, old], [next]])
        {
            await File.WriteAllTextAsync($"{_folder}/new.key", string.Join(keys[0] == old ? "\n# next\n" : "\n# last\n", keys));
            File.Move($"{_folder}/new.key", $"{_folder}/admin.key", overwrite: true);
            await Until.TrueAsync("both gateways to read the file", () => _gateways.All(gateway => KeysOf(gateway).SequenceEqual(keys)));

            Assert.Equal((SignedIn, SignedIn), (await browser.WhoAsync(), await browser.WhoAsync()));
        }

        // What only the dropped key sealed opens nothing.
        Assert.StartsWith("401", await idle.WhoAsync(), StringComparison.Ordinal);
        Assert.Equal(SignedIn, await idle.SignInAsync());
    }

    [Fact]
    public async Task Session_AtAGatewayWithAnotherSecretOrOtherRoles_OpensNothing()
    {
        using var browser = Browser(Console);
        Assert.Equal(SignedIn, await browser.SignInAsync());
        await File.WriteAllTextAsync($"{_folder}/other.secret", "another secret");

        foreach (var setting in (string[])
            [$"Gateway:AdminKeyFile={_folder}/other.key", $"Operators:ClientSecretFile={_folder}/other.secret", "Operators:Operate=ops"])
        {
            await using var other = await StartAsync("other", setting);
            Assert.Equal((setting, 401), (setting, (await Answer.SendAsync(browser, "GET", $"{other.Admin.BaseAddress}session")).Status));
        }
    }

    [Fact]
    public async Task Session_ThatIsSealedAnew_KeepsItsEndWhichIsWithinAnHour()
    {
        var gateway = _gateways[0];
        var cookies = gateway.Host.Admin.Services.GetRequiredService<IOptionsMonitor<CookieAuthenticationOptions>>().Get("session");
        var end = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1800);

        var renewed = (await PresentAsync(end)).Header("Set-Cookie")!.Split('=', ';');

        Assert.Equal($"aa-session-{shop.Sites[0].Site}", renewed[0]);
        Assert.Equal(end, cookies.TicketDataFormat.Unprotect(renewed[1])!.Properties.ExpiresUtc);
        Assert.Equal((401, 401), ((await PresentAsync(end.AddHours(-1))).Status, (await PresentAsync(end.AddHours(1))).Status));

        // It does not say which key sealed it, so it counts as another's.
        Task<Answer> PresentAsync(DateTimeOffset until)
        {
            var ticket = new AuthenticationTicket(
                new(new ClaimsIdentity([new("name", "user:otto"), new("role", "Look")], "issuer")),
                new AuthenticationProperties { ExpiresUtc = until }, "session");
            return Answer.SendAsync(
                gateway.Public, "GET", $"{gateway.Admin.BaseAddress}session", null,
                $"Cookie: {cookies.Cookie.Name}={cookies.TicketDataFormat.Protect(ticket)}");
        }
    }

    private static IEnumerable<string> KeysOf(RunningGateway gateway) =>
        gateway.Host.Public.Services.GetRequiredService<GatewayFiles>().Key.Accepted.Select(key => key.Text);

    private Task<RunningGateway> StartAsync(string name, params string[] settings) => shop.TrustingAsync(_issuer.Url, _folder,
    [
        $"Gateway:Name={name}", $"Gateway:DataFolder={_folder}/{name}", $"Operators:ClientSecretFile={_folder}/console.secret",
        .. settings,
    ]);

    private async Task ForwardAsync(HttpContext context)
    {
        var gateway = _gateways[Interlocked.Increment(ref _turn) % 2];
        using var request = new HttpRequestMessage(
            HttpMethod.Get, new Uri(gateway.Admin.BaseAddress!, $"{context.Request.Path}{context.Request.QueryString}"));
        foreach (var (name, values) in context.Request.Headers) request.Headers.TryAddWithoutValidation(name, [.. values]);
        // The client of the public listener adds no key, and keeps no cookies.
        using var answer = await gateway.Public.SendAsync(request);
        context.Response.StatusCode = (int)answer.StatusCode;
        foreach (var (name, values) in answer.Headers.Concat(answer.Content.Headers).Where(header => header.Key != "Transfer-Encoding"))
            context.Response.Headers[name] = values.ToArray();
        await answer.Content.CopyToAsync(context.Response.Body);
    }
}
