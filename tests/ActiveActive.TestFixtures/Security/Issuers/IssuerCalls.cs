using ActiveActive.Tests.Gateway;

namespace ActiveActive.Tests.Security.Issuers;

/// <summary>What callers, operators and their browsers do at a gateway that has an issuer.</summary>
internal static class IssuerCalls
{
    public const string Ann = """{"aud":"shop","sub":"ann","scope":"shop.buy"}""";

    public const string Otto = """{"aud":"console","sub":"otto","roles":["operate"]}""";

    /// <summary>Only a test may cut a fetch short, never a slow machine.</summary>
    public static readonly string[] Patient = ["Callers:IssuerTimeout=1m", "Operators:IssuerTimeout=1m"];

    /// <summary>Starts a gateway with an issuer for both callers and operators. Later settings replace earlier ones.</summary>
    public static async Task<RunningGateway> TrustingAsync(this ShopGateway shop, string issuer, string? folder, params string[] settings)
    {
        var gateway = await RunningGateway.StartAsync(shop.Sites, folder,
        [
            $"Callers:Issuer={issuer}", "Callers:Audience=shop", $"Operators:Issuer={issuer}", "Operators:ClientId=console",
            "Logging:LogLevel:ActiveActive=Warning", "Logging:Console:LogLevel:Default=None", .. Patient, .. settings,
        ]);
        await gateway.WaitForSitesAsync();
        return gateway;
    }

    /// <summary>The warnings from now on.</summary>
    public static TestLog Listen(this RunningGateway gateway)
    {
        var log = new TestLog();
        gateway.Host.Public.Services.GetRequiredService<ILoggerFactory>().AddProvider(log);
        return log;
    }

    public static Task<Answer> CartAsync(this RunningGateway gateway, string token, string cart = "ann") =>
        Answer.SendAsync(gateway.Public, "GET", $"/shop/carts/{Uri.EscapeDataString(cart)}", null, GuardedGateway.Bearer(token));

    public static Task<Answer> SessionAsync(this RunningGateway gateway, string token) =>
        Answer.SendAsync(gateway.Admin, "GET", "/session", null, GuardedGateway.Bearer(token));

    /// <summary>Keeps cookies and follows redirects.</summary>
    public static HttpClient Browser(Uri? console) => new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = console };

    /// <summary>Opens the console; returns name and role, or the refusal.</summary>
    public static async Task<string> SignInAsync(this HttpClient browser) =>
        await Answer.SendAsync(browser, "GET", "/") is { Status: not 200 } refused ? $"{refused}" : await browser.WhoAsync();

    public static async Task<string> WhoAsync(this HttpClient browser) => (await Answer.SendAsync(browser, "GET", "/session")).Who();

    public static string Who(this Answer session) =>
        session.Status == 200 ? $"{session.Text("name")} {session.Text("role")}" : $"{session}";
}
