using System.Text;

namespace ActiveActive.Gateway.FrontPage;

/// <summary>The page that a browser gets at the public address: what is served here, with links.</summary>
internal static class FrontPage
{
    /// <summary>Serves the page at <c>/</c>.</summary>
    public static void MapFrontPage(this IEndpointRouteBuilder endpoints, SiteId home)
    {
        // Relative links, so they work when a proxy serves the shop under a path.
        var page = $"""
            <!doctype html>
            <html lang="en">
            <head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1"><title>Shop</title></head>
            <body>
            <h1>Shop</h1>
            <p>This address is for programs: a gateway of site {home}, which serves the shop over all sites.</p>
            <ul>
            <li><a href="openapi/v1.json">Every call there is</a>, as an OpenAPI document</li>
            <li><a href="shop/products">The products</a></li>
            <li><a href="healthz">Whether this gateway runs</a>, and <a href="readyz">whether a site answers</a></li>
            </ul>
            <p>The operators' console has an address of its own: <code>Gateway:AdminUrl</code> in the gateway's configuration.</p>
            </body>
            </html>

            """;
        endpoints.MapGet("/", (HttpContext context) =>
        {
            context.Response.Headers.ContentSecurityPolicy = "default-src 'none'; frame-ancestors 'none'";
            return Results.Text(page, "text/html", Encoding.UTF8);
        }).ExcludeFromDescription();
    }
}
