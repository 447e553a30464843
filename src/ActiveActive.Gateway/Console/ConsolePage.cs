using System.Security.Cryptography;
using System.Text;

namespace ActiveActive.Gateway.Console;

/// <summary>The console: one self-contained page that shows the admin endpoints live, and one that asks for a key.</summary>
/// <remarks>Style and script are inlined and listed by digest in the page's security policy, so nothing else can run, whatever is injected
/// into the text. The page holds no data; it fetches everything with the operator's cookie.</remarks>
internal sealed class ConsolePage : IResult
{
    private static readonly string[] Styles =
    [
        "console.css",
        "console.cards.css",
        "uPlot.min.css",
        "console.charts.css",
    ];

    /// <summary>Concatenated in this order into one script with one scope.</summary>
    private static readonly string[] Scripts =
    [
        "console.theme.js",
        "console.elements.js",
        "console.words.js",
        "console.state.js",
        "console.questions.js",
        "console.glance.js",
        "console.underway.js",
        "console.sites.js",
        "console.traffic.js",
        "console.failover.js",
        "console.ownership.js",
        "console.replication.js",
        "console.conflicts.js",
        "console.drills.js",
        "console.faults.js",
        "console.audit.js",
        "console.js",
        "uPlot.iife.min.js",
        "console.charts.js",
    ];

    private readonly string _text;
    private readonly string _policy;
    private readonly int _status;

    private ConsolePage(string html, string[] styles, string[] scripts, int status)
    {
        var (style, script) = (string.Concat(styles.Select(Read)), string.Concat(scripts.Select(Read)));
        _text = Read(html).Replace("/*style*/", style, StringComparison.Ordinal).Replace("/*script*/", script, StringComparison.Ordinal);
        _policy = $"default-src 'none'; style-src '{Digest(style)}'; script-src '{Digest(script)}'; connect-src 'self'; img-src data:; "
            + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
        _status = status;
    }

    /// <summary>For signed-in users.</summary>
    public static ConsolePage Front { get; } = new("console.html", Styles, Scripts, StatusCodes.Status200OK);

    /// <summary>For everybody else: it reveals nothing about the installation.</summary>
    public static ConsolePage SignIn { get; } =
        new("console.sign-in.html", ["console.css"], ["console.theme.js", "console.sign-in.js"], StatusCodes.Status401Unauthorized);

    /// <inheritdoc/>
    public Task ExecuteAsync(HttpContext httpContext)
    {
        httpContext.Response.Headers.ContentSecurityPolicy = _policy;
        return Results.Text(_text, "text/html", Encoding.UTF8, _status).ExecuteAsync(httpContext);
    }

    private static string Digest(string text) => $"sha256-{Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(text)))}";

    private static string Read(string name)
    {
        using var stream = typeof(ConsolePage).Assembly.GetManifestResourceStream($"Console.{name}")!;
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }
}
