using System.Net;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.HttpsPolicy;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Options;

namespace ActiveActive.Silo;

/// <summary>
/// Makes the server listen on the application's own addresses: those of <c>urls</c> and the like, <c>app.Urls</c> or <c>app.Run(url)</c>.
/// Kestrel ignores them as soon as one listener is added in code, as a silo's are.
/// </summary>
/// <param name="configuration">The application's.</param>
/// <param name="otherwise">The address to use if it has none; null for none.</param>
internal sealed class OwnAddresses(IConfiguration configuration, string? otherwise) : IStartupFilter
{
    private BindingAddress[] _addresses = [];

    public static void Keep(WebApplicationBuilder builder, string? otherwise)
    {
        var (configuration, own) = (builder.Configuration, new OwnAddresses(builder.Configuration, otherwise));
        builder.Services.AddSingleton<IStartupFilter>(own).PostConfigure<HttpsRedirectionOptions>(options =>
        {
            if (configuration["https_port"] is null && configuration["ANCM_HTTPS_PORT"] is null)
                options.HttpsPort ??= RedirectionPort(configuration, own._addresses);
        });
    }

    /// <summary>
    /// The port for <c>UseHttpsRedirection</c>. It would otherwise pick the site link's listener, which only sites may use.
    /// </summary>
    public static int RedirectionPort(IConfiguration configuration, IReadOnlyList<BindingAddress> addresses)
    {
        const int Nowhere = -1;
        return addresses.Concat(EndpointsOf(configuration)).FirstOrDefault(address => address.Scheme == "https")?.Port ?? Nowhere;
    }

    /// <summary>Runs when the host has gathered the addresses, just before the server starts.</summary>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        var urls = app.ServerFeatures.Get<IServerAddressesFeature>()?.Addresses ?? [];
        var endpoints = EndpointsOf(configuration);
        string[] wanted = urls.Count == 0 && endpoints is [] && otherwise is not null ? [otherwise] : [.. urls];
        // An endpoint has the first claim to its port, as in any application.
        _addresses = [.. wanted.Select(BindingAddress.Parse).Where(one => one.Port == 0 || endpoints.All(other => other.Port != one.Port))];
        var kestrel = app.ApplicationServices.GetRequiredService<IOptions<KestrelServerOptions>>().Value;
        foreach (var address in _addresses) Listen(kestrel, address);
        // Otherwise Kestrel would warn that it ignores them.
        urls.Clear();
        next(app);
    };

    private static BindingAddress[] EndpointsOf(IConfiguration configuration) =>
    [
        .. configuration.GetSection("Kestrel:Endpoints").GetChildren()
            .Select(endpoint => endpoint["Url"]).OfType<string>().Select(BindingAddress.Parse),
    ];

    private static void Listen(KestrelServerOptions kestrel, BindingAddress address)
    {
        if (address.IsUnixPipe) kestrel.ListenUnixSocket(address.UnixPipePath, SetUp);
        else if (address.Host == "localhost") kestrel.ListenLocalhost(address.Port, SetUp);
        else if (IPAddress.TryParse(address.Host.Trim('[', ']'), out var ip)) kestrel.Listen(ip, address.Port, SetUp);
        else kestrel.ListenAnyIP(address.Port, SetUp);

        void SetUp(ListenOptions listen)
        {
            if (address.Scheme == "https") listen.UseHttps();
        }
    }
}
