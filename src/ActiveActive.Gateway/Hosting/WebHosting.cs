using ActiveActive.Gateway.Requests;
using ActiveActive.Operations;
using ActiveActive.Security;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace ActiveActive.Gateway.Hosting;

/// <summary>What all listeners share: limits, and the owning listener's services.</summary>
internal static class WebHosting
{
    private const int MaxHeaderCount = 64;
    private const int MaxHeaderBytes = 32 * 1024;
    private const int MaxRequestLineBytes = 8 * 1024;
    private static readonly TimeSpan HeadersTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Listens on one address, with the gateway's limits.</summary>
    /// <remarks>If a request's head exceeds a limit, the server itself responds, without a body: 400, 408, 414 or 431.</remarks>
    public static void ListenOn(
        this WebApplicationBuilder builder, Listener listener, int maxConnections, WatchedFiles<TlsCredentials>? certificate,
        ServiceRoles clients = ServiceRoles.None, bool offersHttp2 = false) => builder.WebHost.ConfigureKestrel(kestrel =>
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxRequestBodySize = JsonBody.MaxBytes;
        kestrel.Limits.MaxRequestHeaderCount = MaxHeaderCount;
        kestrel.Limits.MaxRequestHeadersTotalSize = MaxHeaderBytes;
        kestrel.Limits.MaxRequestLineSize = MaxRequestLineBytes;
        kestrel.Limits.MaxConcurrentConnections = maxConnections;
        kestrel.Limits.RequestHeadersTimeout = HeadersTimeout;
        kestrel.ConfigureEndpointDefaults(endpoint => endpoint.Protocols = HttpProtocols.Http1);
        listener.ListenOn(kestrel, listen =>
        {
            // Without TLS, one port cannot offer both.
            if (listener.IsTls && offersHttp2) listen.Protocols = HttpProtocols.Http1AndHttp2;
            if (listener.IsTls) TlsSettings.Secure(listen, certificate!, clients);
        });
    });

    /// <summary>A builder for a listener that borrows its owner's logging and stops with it.</summary>
    public static WebApplicationBuilder CreateBorrower(IServiceProvider owner)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRoutingCore();
        UntracedRequests.AddForAll(builder.Services);
        builder.Services.AddSingleton(owner.GetRequiredService<ILoggerFactory>());
        builder.Services.AddSingleton<IHostLifetime, BorrowedLifetime>();
        builder.Services.Borrow<TimeProvider>(owner);
        return builder;
    }

    /// <summary>Registers a service that the owner's container disposes.</summary>
    public static IServiceCollection Borrow<T>(this IServiceCollection services, IServiceProvider owner) where T : class =>
        services.AddSingleton(owner.GetRequiredService<T>());

    /// <summary>The owner handles process signals.</summary>
    private sealed class BorrowedLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
