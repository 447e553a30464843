using System.Net;
using Microsoft.AspNetCore.HttpsPolicy;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace ActiveActive.Silo;

/// <summary>
/// Makes the server listen on the application's own addresses. Kestrel ignores <c>urls</c> as soon as one listener is added in code, as a
/// silo's are.
/// </summary>
internal static class OwnAddresses
{
    private const string Urls = "urls";
    private const string HttpPorts = "http_ports";
    private const string HttpsPorts = "https_ports";

    /// <param name="builder">The application.</param>
    /// <param name="otherwise">The address to use if none is configured; null for none.</param>
    public static void Keep(WebApplicationBuilder builder, string? otherwise)
    {
        var addresses = Read(builder.Configuration);
        if (addresses.Count == 0 && otherwise is not null && !builder.Configuration.GetSection("Kestrel:Endpoints").Exists())
            addresses = [BindingAddress.Parse(otherwise)];
        KeepRedirection(builder, addresses);
        if (addresses.Count == 0) return;
        // Otherwise Kestrel would warn that it ignores them.
        foreach (var key in new[] { Urls, HttpPorts, HttpsPorts }) builder.WebHost.UseSetting(key, "");
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            foreach (var address in addresses) Listen(kestrel, address);
        });
    }

    /// <summary>
    /// The port for <c>UseHttpsRedirection</c>. It would otherwise pick the site link's listener, which only sites may use.
    /// </summary>
    public static int RedirectionPort(IConfiguration configuration, IReadOnlyList<BindingAddress> addresses)
    {
        const int Nowhere = -1;
        var endpoints = configuration.GetSection("Kestrel:Endpoints").GetChildren()
            .Select(endpoint => endpoint["Url"]).OfType<string>().Select(BindingAddress.Parse);
        return addresses.Concat(endpoints).FirstOrDefault(address => address.Scheme == "https")?.Port ?? Nowhere;
    }

    private static void KeepRedirection(WebApplicationBuilder builder, IReadOnlyList<BindingAddress> addresses)
    {
        var configuration = builder.Configuration;
        builder.Services.PostConfigure<HttpsRedirectionOptions>(options =>
        {
            if (configuration["https_port"] is null && configuration["ANCM_HTTPS_PORT"] is null)
                options.HttpsPort ??= RedirectionPort(configuration, addresses);
        });
    }

    /// <summary>The addresses, by the server's rules: bare ports apply only if no address is given.</summary>
    public static IReadOnlyList<BindingAddress> Read(IConfiguration configuration)
    {
        var urls = Split(configuration[Urls]);
        if (urls.Length == 0)
            urls =
            [
                .. Split(configuration[HttpPorts]).Select(port => $"http://*:{port}"),
                .. Split(configuration[HttpsPorts]).Select(port => $"https://*:{port}")
            ];
        return [.. urls.Select(BindingAddress.Parse)];
    }

    private static string[] Split(string? text) =>
        text?.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];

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
