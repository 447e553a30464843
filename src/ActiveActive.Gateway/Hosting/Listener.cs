using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace ActiveActive.Gateway.Hosting;

/// <summary>One address to listen on.</summary>
/// <param name="Address">IP address; null for <c>localhost</c>, which is loopback of both families.</param>
/// <param name="Port">Port; 0 takes a free one.</param>
/// <param name="IsTls">Whether it is <c>https</c>.</param>
internal sealed record Listener(IPAddress? Address, int Port, bool IsTls = false)
{
    /// <summary>The valid form, for error messages.</summary>
    public const string Expected =
        "http://HOST:PORT or https://HOST:PORT with an IP address or 'localhost' and no path, e.g. http://127.0.0.1:8080.";

    /// <summary>Whether only this machine reaches it.</summary>
    public bool IsLoopback => Address is null || IPAddress.IsLoopback(Address);

    /// <summary>Parses an address; false if it is invalid.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out Listener? listener)
    {
        listener = null;
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url)
            || url is not { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "" })
            return false;
        var isTls = url.Scheme == Uri.UriSchemeHttps;
        if (IPAddress.TryParse(url.Host.Trim('[', ']'), out var address)) listener = new Listener(address, url.Port, isTls);
        // Kestrel cannot pick a free port for two addresses at once.
        else if (url.Host == "localhost") listener = new Listener(url.Port == 0 ? IPAddress.Loopback : null, url.Port, isTls);
        return listener is not null;
    }

    /// <summary>Whether both would take the same port.</summary>
    public bool Collides(Listener other) => Port != 0 && Port == other.Port;

    /// <summary>Listens.</summary>
    public void ListenOn(KestrelServerOptions kestrel, Action<ListenOptions> setUp)
    {
        if (Address is null) kestrel.ListenLocalhost(Port, setUp);
        else kestrel.Listen(Address, Port, setUp);
    }
}
