using System.Net;
using System.Text.RegularExpressions;

namespace ActiveActive.Tests.Gateway;

/// <summary>Operators reach the console through a proxy that serves it below a path and tells the gateway nothing of that.</summary>
[Collection<OnShopGateway>]
public sealed partial class ConsoleBehindProxyTests(ShopGateway gateway)
{
    [Fact]
    public async Task Console_BelowAPath_SignsInAndReachesEverythingItAsksFor()
    {
        await using var proxy = await PathProxy.StartAsync("/ops", gateway.Running.Admin.BaseAddress!);
        var cookies = new CookieContainer();
        using var browser = new HttpClient(new SocketsHttpHandler { CookieContainer = cookies }) { BaseAddress = proxy.Address };

        using var page = await browser.GetAsync($"ops/?key={gateway.Running.Key.Text}", TestContext.Current.CancellationToken);
        var script = await page.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);

        Assert.Equal((200, $"{proxy.Address}ops/"), ((int)page.StatusCode, page.RequestMessage!.RequestUri!.ToString()));
        // Other applications on the proxy's host must not receive the operators' cookie.
        Assert.Empty(cookies.GetCookies(proxy.Address));
        Assert.NotEmpty(cookies.GetCookies(new Uri(proxy.Address, "ops/admin/world")));
        var asked = Asked().Matches(script).Select(m => m.Groups[1].Value).Distinct().ToArray();
        Assert.Contains("admin/world", asked);
        foreach (var path in asked.Where(p => !p.StartsWith("admin/faults", StringComparison.Ordinal)))
        {
            using var answer = await browser.GetAsync(
                new Uri(page.RequestMessage.RequestUri!, path), TestContext.Current.CancellationToken);
            Assert.True(answer.IsSuccessStatusCode, $"{path} answered {answer.StatusCode}");
        }
    }

    [Theory]
    [InlineData("same-origin", 200)]
    [InlineData("same-site", 401)]
    [InlineData("cross-site", 401)]
    public async Task Change_OfAPageBehindAProxyThatHidesItsName_IsToldByWhatTheBrowserSays(string fetchSite, int status)
    {
        await using var proxy = await PathProxy.StartAsync("/ops", gateway.Running.Admin.BaseAddress!);
        using var browser = new HttpClient(new SocketsHttpHandler { UseCookies = false }) { BaseAddress = proxy.Address };

        var answer = await Answer.SendAsync(
            browser, "POST", "/ops/admin/sites/a/undrain", null, $"Cookie: aa-key={gateway.Running.Key.CookieValue}",
            "Origin: https://ops.example", $"Sec-Fetch-Site: {fetchSite}");

        Assert.Equal(status, answer.Status);
    }

    [Theory, InlineData("X-Forwarded-Proto: https", true), InlineData("Accept: */*", false)]
    public async Task Cookie_BehindAProxyThatEndsTls_IsSecure(string header, bool isSecure)
    {
        var answer = await Answer.SendAsync(
            gateway.Running.Admin, "GET", $"/?key={gateway.Running.Key.Text}", null, header, "Authorization: ");

        Assert.Equal(isSecure, answer.Header("Set-Cookie")?.Contains("; secure", StringComparison.OrdinalIgnoreCase));
    }

    [GeneratedRegex("call\\('GET', '([^'?]+)")]
    private static partial Regex Asked();

    /// <summary>Strips its path and calls the gateway by the gateway's own name, as proxies do unless they are told otherwise.</summary>
    private sealed class PathProxy(WebApplication app) : IAsyncDisposable
    {
        public Uri Address => new(app.Urls.Single());

        public static async Task<PathProxy> StartAsync(string path, Uri upstream)
        {
            var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
            builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
            var app = builder.Build();
            var http = new HttpClient(new SocketsHttpHandler { UseCookies = false, AllowAutoRedirect = false });
            app.Lifetime.ApplicationStopped.Register(http.Dispose);
            app.Run(async context =>
            {
                if (!context.Request.Path.StartsWithSegments(path, out var rest))
                {
                    context.Response.StatusCode = 404;
                    return;
                }

                using var request = new HttpRequestMessage(
                    new HttpMethod(context.Request.Method), new Uri(upstream, $"{rest}{context.Request.QueryString}"));
                foreach (var (name, values) in context.Request.Headers)
                    if (name is not ("Host" or "Connection" or "Content-Length"))
                        request.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values);
                using var response = await http.SendAsync(request, context.RequestAborted);
                context.Response.StatusCode = (int)response.StatusCode;
                foreach (var (name, values) in response.Headers.Concat(response.Content.Headers))
                    if (name is not ("Transfer-Encoding" or "Connection")) context.Response.Headers[name] = values.ToArray();
                await response.Content.CopyToAsync(context.Response.Body, context.RequestAborted);
            });
            await app.StartAsync(TestContext.Current.CancellationToken);
            return new PathProxy(app);
        }

        public async ValueTask DisposeAsync() => await app.DisposeAsync();
    }
}
