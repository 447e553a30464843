using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.WebUtilities;

namespace ActiveActive.Tests.Security.Issuers;

/// <summary>An issuer on loopback whose claims, keys and outages a test dictates. It signs without the library that verifies.</summary>
internal sealed class ShapedIssuer : IAsyncDisposable
{
    /// <summary>By name, for all tests: making one is slow.</summary>
    private static readonly ConcurrentDictionary<string, Lazy<RSA>> Keys = new();

    private readonly WebApplication _app = StubServer.Create();
    private readonly string _path;
    private int _fetches;

    private ShapedIssuer(string path)
    {
        _path = path;
        _app.Use((context, next) => Outage is { } answer ? answer(context) : next(context));
        _app.MapGet($"{path.TrimEnd('/')}/.well-known/openid-configuration", () => new
        {
            issuer = Url, jwks_uri = $"{Origin}/keys", authorization_endpoint = $"{Origin}/authorize", token_endpoint = $"{Origin}/token",
            userinfo_endpoint = $"{Origin}/userinfo",
        });
        _app.MapGet("/keys", () =>
        {
            Interlocked.Increment(ref _fetches);
            return new { keys = Published.Select(Describe) };
        });
        // The code carries the request, so nothing is kept.
        _app.MapGet("/authorize", (string redirect_uri, string state, string nonce, string scope) => Results.Redirect(
            QueryHelpers.AddQueryString(
                redirect_uri, new Dictionary<string, string?> { ["code"] = $"{nonce} {scope}", ["state"] = state })));
        _app.MapPost("/token", async (HttpRequest request) => Redeem($"{(await request.ReadFormAsync())["code"]}".Split(' ')));
        _app.MapGet("/userinfo", () => Results.Text(UserInfo, "application/json"));
    }

    public string Origin => _app.Urls.Single();

    public string Url => Origin + _path;

    /// <summary>The names of the keys it publishes. It signs with the first.</summary>
    public string[] Published { get; set; } = ["one"];

    /// <summary>Answers every request in its place.</summary>
    public RequestDelegate? Outage { get; set; }

    /// <summary>How often its keys were asked for.</summary>
    public int Fetches => Volatile.Read(ref _fetches);

    /// <summary>The claims of the ID token of whoever signs in, by the scopes asked for.</summary>
    public Func<string[], string> IdToken { get; set; } = _ => """{"aud":"console","sub":"otto","roles":["operate"]}""";

    /// <summary>The claims of their access token; null for an opaque one.</summary>
    public string? AccessToken { get; set; }

    public string UserInfo { get; set; } = "{}";

    public static async Task<ShapedIssuer> StartAsync(string path = "")
    {
        var issuer = new ShapedIssuer(path);
        await issuer._app.StartAsync();
        return issuer;
    }

    /// <summary>Drops the connection.</summary>
    public static Task Down(HttpContext context)
    {
        context.Abort();
        return Task.CompletedTask;
    }

    /// <summary>Never answers.</summary>
    public static async Task Silent(HttpContext context) =>
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, context.RequestAborted)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Signs claims. Issuer and times are added where they are missing.</summary>
    public string Token(string claims, string? key = null, string? header = null)
    {
        var (payload, now) = (JsonNode.Parse(claims)!, DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        payload["iss"] ??= Url;
        payload["iat"] ??= now;
        payload["exp"] ??= now + 3600;
        key ??= Published[0];
        var signed = $"{Encode(header ?? $$"""{"alg":"RS256","kid":"{{key}}"}""")}.{Encode(payload.ToJsonString())}";
        var signature = Key(key).SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return $"{signed}.{Base64Url.EncodeToString(signature)}";
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private static RSA Key(string name) => Keys.GetOrAdd(name, _ => new(() => RSA.Create(2048))).Value;

    private static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));

    private static object Describe(string name)
    {
        var key = Key(name).ExportParameters(includePrivateParameters: false);
        return new
        {
            kty = "RSA", use = "sig", kid = name, n = Base64Url.EncodeToString(key.Modulus), e = Base64Url.EncodeToString(key.Exponent),
        };
    }

    private object Redeem(string[] code)
    {
        var claims = JsonNode.Parse(IdToken(code[1..]))!;
        claims["nonce"] = code[0];
        return new
        {
            id_token = Token(claims.ToJsonString()), access_token = AccessToken is null ? "opaque" : Token(AccessToken),
            token_type = "Bearer",
        };
    }
}
