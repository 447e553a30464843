using System.Globalization;
using System.Security.Cryptography;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ActiveActive.Tests.Gateway;

/// <summary>Caller tokens, which let traffic rules bind a caller regardless of its own preference.</summary>
[Collection<OnShopGateway>]
public sealed class CallerTokenTests(ShopGateway shop) : IAsyncLifetime
{
    private const string Rule = """{"rules":[{"name":"acme-in-b","match":{"tenant":"acme"},"site":"b"}]}""";

    private readonly RsaSecurityKey _key = new(RSA.Create(2048)) { KeyId = "one" };
    private readonly string _file = Path.GetTempFileName();
    private RunningGateway _gateway = null!;

    public async ValueTask InitializeAsync()
    {
        var shown = JsonWebKeyConverter.ConvertFromRSASecurityKey(
            new RsaSecurityKey(_key.Rsa.ExportParameters(false)) { KeyId = _key.KeyId });
        await File.WriteAllTextAsync(_file, $$"""{"keys":[{"kty":"RSA","use":"sig","kid":"one","n":"{{shown.N}}","e":"{{shown.E}}"}]}""");
        _gateway = await RunningGateway.StartAsync(shop.Sites, null, $"Gateway:TokenKeysFile={_file}", "Gateway:TokenAudience=shop");
        await _gateway.WaitForSitesAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _gateway.DisposeAsync();
        _key.Rsa.Dispose();
        File.Delete(_file);
    }

    [Fact]
    public async Task Rule_OnTheTenant_HoldsForTokensAlone()
    {
        Assert.Equal(200, (await Answer.SendAsync(_gateway.Admin, "PUT", "/admin/traffic", Rule)).Status);

        Assert.Equal((200, "b"), await SiteAsync($"Authorization: Bearer {Token("acme", "shop")}"));
        Assert.Equal((200, "a"), await SiteAsync());
        Assert.Equal((200, "a"), await SiteAsync("Tenant: acme"));
        Assert.Equal((200, "a"), await SiteAsync($"Authorization: Bearer {Token("umbrella", "shop")}", "Tenant: acme"));
        // An invalid token counts as no token.
        Assert.Equal((200, "a"), await SiteAsync($"Authorization: Bearer {Token("acme", "another")}"));
        Assert.Equal((200, "a"), await SiteAsync("Authorization: Bearer nonsense"));
    }

    [Fact]
    public async Task Health_WithoutAToken_IsTold() =>
        Assert.Equal(200, (await Answer.SendAsync(_gateway.Public, "GET", "/healthz")).Status);

    private async Task<(int Status, string? Site)> SiteAsync(params string[] headers)
    {
        var answer = await Answer.SendAsync(_gateway.Public, "GET", "/shop/carts/ann", null, headers);
        return (answer.Status, answer.Header("Site"));
    }

    private string Token(string tenant, string audience) => new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
    {
        Audience = audience,
        Claims = new Dictionary<string, object> { ["tenant"] = tenant },
        Expires = DateTime.Parse("2100-01-01", CultureInfo.InvariantCulture),
        SigningCredentials = new SigningCredentials(_key, SecurityAlgorithms.RsaSha256),
    });
}
