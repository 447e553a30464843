using System.Diagnostics;
using ActiveActive.Tests.Architecture;
using ActiveActive.Tests.Gateway;

namespace ActiveActive.Tests.Security.Issuers;

/// <summary>X3, X4: callers and operators with npm's <c>oidc-provider</c>, an issuer that shares no code with ours.</summary>
[Collection<OnShopGateway>]
public sealed class IndependentIssuerTests(ShopGateway shop)
{
    private const string Listening = "listening at ";

    [Fact]
    public async Task OidcProvider_WithClientCredentialsAndRolesAtUserInfoOnly_AdmitsCallersAndOperators()
    {
        var folder = Path.Combine(Repository.Root, "tests", "ActiveActive.ToolTests", "Security", "Issuers", "Provider");
        Tool.Require("node", "nodejs");
        if (!Directory.Exists(Path.Combine(folder, "node_modules"))) Assert.Skip($"the issuer is not installed: npm ci --prefix {folder}");
        var console = $"http://127.0.0.1:{FreePorts.Take()}";
        using var provider = Process.Start(new ProcessStartInfo("node", ["issuer.mjs", console])
        {
            WorkingDirectory = folder, RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
        })!;
        try
        {
            await AdmitsAsync(await AddressAsync(provider).WaitAsync(LastResort.Limit), console);
        }
        finally
        {
            provider.Kill();
        }
    }

    private static async Task<string> AddressAsync(Process provider)
    {
        var errors = provider.StandardError.ReadToEndAsync();
        while (await provider.StandardOutput.ReadLineAsync() is { } line)
            if (line.StartsWith(Listening, StringComparison.Ordinal)) return line[Listening.Length..];
        throw new InvalidOperationException($"oidc-provider ended: {await errors}");
    }

    private static async Task<string> TokenAsync(string issuer, string resource, string scope = "shop.manage")
    {
        using var http = IssuerCalls.Browser(new Uri(issuer));
        using var request = new HttpRequestMessage(HttpMethod.Post, "/token");
        request.Headers.Authorization = new("Basic", Convert.ToBase64String("job:job-secret"u8));
        request.Content = new FormUrlEncodedContent(
            new Dictionary<string, string> { ["grant_type"] = "client_credentials", ["scope"] = scope, ["resource"] = resource });
        var answer = await Answer.SendAsync(http, request);
        return answer.Text("access_token") ?? throw new InvalidOperationException($"no token for {resource}: {answer}");
    }

    private async Task AdmitsAsync(string issuer, string console)
    {
        var folder = TestFolder.Create();
        await File.WriteAllTextAsync($"{folder}/console.secret", "console-secret\n");
        await using var gateway = await shop.TrustingAsync(
            issuer, folder, $"Gateway:AdminUrl={console}", $"Operators:ClientSecretFile={folder}/console.secret",
            "Operators:Scopes=profile groups", "Operators:RolesFrom=UserInfo", "Operators:RoleClaim=groups",
            "Operators:NameClaim=preferred_username");

        foreach (var alg in (string[])["RS256", "PS256", "ES256"])
            Assert.Equal((alg, 200), (alg, (await gateway.CartAsync(await TokenAsync(issuer, $"urn:shop:{alg}"))).Status));
        Assert.Equal(403, (await gateway.CartAsync(await TokenAsync(issuer, "urn:shop:RS256", "shop.buy"))).Status);
        foreach (var (resource, words) in new[] { ("urn:shop:EdDSA", "EdDSA"), ("urn:shop:opaque", "JWT"), ("urn:bank:RS256", "bank") })
            Assert.Matches($"^401 .*{words}", $"{await gateway.CartAsync(await TokenAsync(issuer, resource))}");
        using var browser = IssuerCalls.Browser(gateway.Admin.BaseAddress);
        Assert.Equal("user:otto operate", await browser.SignInAsync());
    }
}
