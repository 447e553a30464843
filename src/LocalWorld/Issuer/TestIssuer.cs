using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ActiveActive.LocalWorld.Issuer;

/// <summary>
/// An OpenID Connect issuer for experiments. It gives anyone any token, so it listens on loopback only, and its key dies with it.
/// </summary>
internal sealed class TestIssuer : IAsyncDisposable
{
    private static readonly TimeSpan TokenLife = TimeSpan.FromHours(1);

    private readonly RsaSecurityKey _key = new(RSA.Create(2048)) { KeyId = Guid.NewGuid().ToString("N") };
    private readonly MemoryCache _codes = new(new MemoryCacheOptions { SizeLimit = 1000 });
    private readonly WebApplication _app;

    /// <param name="port">0 takes a free one.</param>
    public TestIssuer(int port)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port));
        _app = builder.Build();
        _app.MapGet("/.well-known/openid-configuration", () => Results.Json(new
        {
            issuer = Url, jwks_uri = $"{Url}/keys", authorization_endpoint = $"{Url}/authorize", token_endpoint = $"{Url}/token",
        }));
        var shown = JsonWebKeyConverter.ConvertFromRSASecurityKey(_key);
        _app.MapGet("/keys", () => Results.Json(new { keys = new[] { new { shown.Kty, shown.Kid, shown.N, shown.E, use = "sig" } } }));
        _app.MapGet("/token", (string? sub, string? aud, string? scope, string? roles) => sub is null || aud is null
            ? Results.Text(
                "sub and aud are required: /token?sub=ann&aud=shop&scope=shop.buy\n", statusCode: StatusCodes.Status400BadRequest)
            : Results.Text(Token(sub, aud, scope, roles)));
        _app.MapGet("/authorize", (HttpRequest request) => Authorize(request.Query));
        _app.MapPost("/token", async (HttpRequest request) =>
            Redeem(request.HasFormContentType ? await request.ReadFormAsync() : FormCollection.Empty));
    }

    /// <summary>Its address, once it has started.</summary>
    public string Url => _app.Urls.Single();

    /// <summary>Cancelled when the process is told to end.</summary>
    public CancellationToken Stopping => _app.Lifetime.ApplicationStopping;

    public Task StartAsync(CancellationToken cancellationToken) => _app.StartAsync(cancellationToken);

    /// <summary>Signs a token; scopes and roles are separated by spaces.</summary>
    public string Token(
        string subject, string audience, string? scope = null, string? roles = null, Action<SecurityTokenDescriptor>? change = null)
    {
        var token = new SecurityTokenDescriptor
        {
            Issuer = Url, Audience = audience, Expires = TimeProvider.System.GetUtcNow().UtcDateTime + TokenLife,
            SigningCredentials = new SigningCredentials(_key, SecurityAlgorithms.RsaSha256),
            Claims = new Dictionary<string, object> { ["sub"] = subject, ["scope"] = scope ?? "", ["roles"] = roles?.Split(' ') ?? [] },
        };
        change?.Invoke(token);
        return new JsonWebTokenHandler().CreateToken(token);
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _codes.Dispose();
        _key.Rsa.Dispose();
    }

    /// <summary>Asks who the user wants to be, then redirects back with a code.</summary>
    private IResult Authorize(IQueryCollection asked)
    {
        if (!Uri.TryCreate(asked["redirect_uri"], UriKind.Absolute, out var back) || asked["code_challenge_method"] != "S256")
            return Results.Text(
                "start from the console: only the code flow with PKCE is supported.\n", statusCode: StatusCodes.Status400BadRequest);
        if (asked["sub"] is not [{ Length: > 0 } subject]) return Results.Text(Form(asked), "text/html", Encoding.UTF8);
        var code = RandomNumberGenerator.GetHexString(32);
        var token = Token(
            subject, $"{asked["client_id"]}", roles: asked["roles"], change: made => made.Claims["nonce"] = $"{asked["nonce"]}");
        _codes.Set(
            code, new Grant($"{asked["code_challenge"]}", back.OriginalString, token),
            new MemoryCacheEntryOptions { Size = 1, AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(10) });
        return Results.Redirect(
            QueryHelpers.AddQueryString(back.AbsoluteUri, new Dictionary<string, string?> { ["code"] = code, ["state"] = asked["state"] }));
    }

    private IResult Redeem(IFormCollection form)
    {
        var code = $"{form["code"]}";
        var grant = _codes.Get<Grant>(code);
        _codes.Remove(code);
        var challenge = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes($"{form["code_verifier"]}")));
        return grant is not null && grant.Challenge == challenge && grant.Redirect == form["redirect_uri"]
            ? Results.Json(new { id_token = grant.Token, access_token = grant.Token, token_type = "Bearer" })
            : Results.BadRequest(new { error = "invalid_grant" });
    }

    private static string Form(IQueryCollection asked) => $"""
        <!doctype html>
        <html lang="en"><meta name="viewport" content="width=device-width, initial-scale=1"><title>Test issuer</title>
        <h1>Test issuer</h1>
        <p>It believes whatever you say.</p>
        <form>{string.Concat(asked.Select(field => Hidden(field.Key, field.Value)))}
        <label>Name <input name="sub" value="ann" required></label>
        <label>Role <select name="roles"><option>look<option>operate<option>break</select></label>
        <button>Sign in</button></form></html>
        """;

    private static string Hidden(string name, string? value) =>
        $"""<input type="hidden" name="{WebUtility.HtmlEncode(name)}" value="{WebUtility.HtmlEncode(value)}">""";

    private sealed record Grant(string Challenge, string Redirect, string Token);
}
