using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Gateway.Requests;
using ActiveActive.Operations;
using Microsoft.AspNetCore.Http.Features;

namespace ActiveActive.Gateway.Admin.Access;

/// <summary><c>/session</c>: a browser exchanges a key for a cookie, asks who it is, and signs out.</summary>
/// <remarks>The key is sent in <c>Authorization</c>, so it is checked and counted like any other, never appears in a URL, and no
/// cross-origin page can sign a browser in. The route is next to the console, not under <c>/admin</c>, because a cookie is scoped to the
/// path that set it.</remarks>
internal static class SessionEndpoints
{
    /// <summary>Begins the names of the cookies of a single sign-on.</summary>
    public const string SignOnCookies = "aa-session-";

    private const string NameCookie = "aa-name";
    private const int LongestName = 40;

    /// <summary>Whether a cookie is one of the console's.</summary>
    public static bool IsOperatorCookie(string name) =>
        name is OperationsKey.CookieName or NameCookie || name.StartsWith(SignOnCookies, StringComparison.Ordinal);

    public static void MapSession(this IEndpointRouteBuilder endpoints, OperatorAccess access)
    {
        endpoints.MapGet("/session", (HttpContext context) => Results.Json(
            new SessionDocument(NameOf(context), $"{Who(context).Role}".ToLowerInvariant()), SessionJson.Default.SessionDocument));
        endpoints.MapPost("/session", (HttpRequest request) => SignInAsync(request, access));
        endpoints.MapDelete("/session", (HttpResponse response) =>
        {
            foreach (var cookie in (string[])[OperationsKey.CookieName, NameCookie])
                response.Cookies.Delete(cookie, OperationsKeyMiddleware.CookieOptionsFor(response.HttpContext.Request));
            return Results.NoContent();
        });
    }

    /// <summary>
    /// Who sent a request, as the audit log names them. The admin key is anonymous, so its holder may supply a name. That name is
    /// unverified and cannot pass for a verified one, which starts with <c>key:</c> or <c>user:</c>.
    /// </summary>
    public static string NameOf(HttpContext context) => (Who(context).Name, context.Request.Cookies[NameCookie]) switch
    {
        (OperatorKey.SharedInBrowser, { Length: > 0 } said) when IsName(said) => $"{OperatorKey.SharedInBrowser}:{said}",
        (var name, _) => name,
    };

    private static async Task<IResult> SignInAsync(HttpRequest request, OperatorAccess access)
    {
        // The cookie of the key presented: a key being retired must not obtain its successor's cookie.
        if (OperationsKeyMiddleware.BearerOf(request) is not { } key || !access.Keys.Any(known => known.Key.Matches(key)))
            throw new InvalidRequestException("Authorization", "signing in requires a key, not a token.");
        var name = await JsonBody.ReadAsync(request, fields => fields.Has("name") ? fields.String("name").Trim() : "");
        if (!IsName(name)) throw new InvalidRequestException("name", $"a name is up to {LongestName} letters, digits, spaces and . - _ '");
        var (cookies, options) = (request.HttpContext.Response.Cookies, OperationsKeyMiddleware.CookieOptionsFor(request));
        cookies.Append(OperationsKey.CookieName, OperationsKey.Parse(key).CookieValue, options);
        cookies.Append(NameCookie, name, options);
        return Results.NoContent();
    }

    private static OperatorIdentity Who(HttpContext context) => context.Features.GetRequiredFeature<OperatorIdentity>();

    private static bool IsName(string text) =>
        text.Length <= LongestName && text.All(c => char.IsLetterOrDigit(c) || c is ' ' or '.' or '-' or '_' or '\'');
}

/// <summary>Body of <c>GET /session</c>.</summary>
/// <param name="Name">As the audit log has it.</param>
/// <param name="Role"><c>look</c>, <c>operate</c> or <c>break</c>.</param>
internal sealed record SessionDocument(string Name, string Role);

/// <summary>Serializer contract: camel case.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(SessionDocument))]
internal sealed partial class SessionJson : JsonSerializerContext;
