using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Tests;

/// <summary>Web servers that stand in for another program.</summary>
internal static class StubServer
{
    /// <summary>A server without routes or logging. Once started, it listens on a free loopback port: see its <c>Urls</c>.</summary>
    public static WebApplication Create()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        return app;
    }
}
