using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;

namespace ActiveActive.Gateway.Application;

/// <summary>Reads <c>Gateway:Application</c>: the application's own web servers in each site.</summary>
internal static class ApplicationSettings
{
    /// <summary>Also bounds the attempts of one request.</summary>
    private const int MostServersInASite = 64;

    /// <returns>The servers of all sites; none if the gateway forwards nothing.</returns>
    public static IReadOnlyList<ServerAddress> Read(
        GatewayOptions gateway, IEnumerable<SiteId> sites, TlsSettings tls, ConfigurationProblems problems)
    {
        var servers = new List<ServerAddress>();
        foreach (var (name, list) in gateway.Application)
        {
            var key = $"Gateway:Application:{name}";
            if (!SiteId.TryParse(name, out var site) || !sites.Contains(site))
            {
                problems.AddWrongKey(key, $"there is no such site: name one of section Clusters ({string.Join(", ", sites)}).");
                continue;
            }

            var texts = list.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            problems.Require(
                texts.Length is > 0 and <= MostServersInASite, key, list,
                $"1 to {MostServersInASite} addresses, separated by commas; leave the key out for a site that has none.");
            var urls = new List<Uri>();
            foreach (var text in texts)
                if (Parse(key, text, gateway, tls, problems) is { } url && problems.Require(
                    !urls.Contains(url) && !servers.Exists(other => other.Url == url), key, text,
                    "is listed twice: name each server once, under the site that it runs in."))
                    urls.Add(url);
            tls.Rule.Check(key, list, urls.Where(url => url.Scheme == Uri.UriSchemeHttp).Select(url => url.Host), false, "use https://");
            servers.AddRange(urls.Select(url => new ServerAddress(site, url)));
        }

        return servers;
    }

    private static Uri? Parse(string key, string text, GatewayOptions gateway, TlsSettings tls, ConfigurationProblems problems)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url)
            || url is not { Scheme: "http" or "https", PathAndQuery: "/", Fragment: "", UserInfo: "", Port: > 0 })
        {
            problems.Add(key, text, "addresses such as https://silo-a-1:8080, without a path, separated by commas.");
            return null;
        }

        problems.Require(
            url.Scheme == Uri.UriSchemeHttp || tls.Own is not null, key, text,
            $"its certificate cannot be verified: {TlsSettings.SetFiles}.");
        problems.Require(
            !IsListener(url, gateway.PublicUrl) && !IsListener(url, gateway.AdminUrl), key, text,
            "is this gateway itself: name the address at which the application listens.");
        return url;
    }

    private static bool IsListener(Uri server, string listener) =>
        Uri.TryCreate(listener, UriKind.Absolute, out var own) && own.Port == server.Port
        && (own.Host == server.Host || (server.IsLoopback && own.Host is "0.0.0.0" or "[::]" or "localhost"));
}

/// <summary>One of the application's web servers: a silo or a front end.</summary>
internal sealed record ServerAddress(SiteId Site, Uri Url);
