using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Mvc;

namespace Desk;

/// <summary>Signing in, and a basket that is kept in the session. Each item also counts in the user's grain.</summary>
internal static class Forms
{
    private const string Release = "release 1";

    public static void MapForms(this WebApplication app, string scheme)
    {
        app.MapGet("/login", (HttpContext http) => Page(http, "Who are you?", "/login"));
        app.MapPost("/login", async (HttpContext http, [FromForm] string text) =>
        {
            await http.SignInAsync(new(new ClaimsIdentity([new(ClaimTypes.Name, text), new(ClaimTypes.NameIdentifier, text)], scheme)));
            return Results.Redirect("/");
        });
        app.MapGet("/", (HttpContext http) => Page(http, $"{http.User.Identity!.Name} has{http.Session.GetString("basket")}", "/basket"))
            .RequireAuthorization();
        app.MapPost("/basket", async (HttpContext http, IGrainFactory grains, [FromForm] string text) =>
        {
            http.Session.SetString("basket", $"{http.Session.GetString("basket")} {text}");
            await grains.GetGrain<ITally>(http.User.Identity!.Name!).AddAsync();
            return Results.Redirect("/");
        }).RequireAuthorization();
    }

    private static IResult Page(HttpContext http, string heading, string action)
    {
        var tokens = http.RequestServices.GetRequiredService<IAntiforgery>().GetAndStoreTokens(http);
        return Results.Content(
            $"""
            <!DOCTYPE html><title>{Release}</title><h1>{WebUtility.HtmlEncode(heading)}</h1>
            <form method="post" action="{action}">
              <input type="hidden" name="{tokens.FormFieldName}" value="{tokens.RequestToken}"><input name="text"><button>Send</button>
            </form>
            """,
            "text/html");
    }
}
