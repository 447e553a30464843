using System.Diagnostics.CodeAnalysis;
using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using ActiveActive.Security;

namespace ActiveActive.SiteLink;

/// <summary>
/// A certificate identifies its holder's site by one URI subject alternative name, <c>urn:activeactive:site:{site}</c>. Host names are not
/// the identity, so a link works through a load balancer and survives address changes. Anyone with the authority's certificate for site
/// <c>b</c> can act as site <c>b</c>.
/// </summary>
public static class SiteIdentity
{
    /// <summary>The URI prefix; the rest is the site id.</summary>
    public const string UriPrefix = "urn:activeactive:site:";

    /// <summary>The URI that names <paramref name="site"/> in a certificate.</summary>
    public static Uri UriOf(SiteId site) => new(UriPrefix + site.Value);

    /// <summary>
    /// Reads the site from a certificate; false when it names none, more than one, or something that is not a site id. Says nothing about
    /// whether the certificate is to be trusted.
    /// </summary>
    public static bool TryRead(X509Certificate2 certificate, out SiteId site, [NotNullWhen(false)] out string? problem)
    {
        site = default;
        problem = null;
        try
        {
            foreach (var uri in CertificateNames.UrisOf(certificate))
            {
                if (!uri.StartsWith(UriPrefix, StringComparison.Ordinal)) continue;
                if (!site.IsNone) return Fail(out site, out problem, "names more than one site");
                if (!SiteId.TryParse(uri[UriPrefix.Length..], out site))
                    return Fail(out site, out problem, "names an invalid site id");
            }
        }
        catch (AsnContentException)
        {
            return Fail(out site, out problem, "has alternative names that cannot be read");
        }

        return !site.IsNone || Fail(out site, out problem, $"names no site ({UriPrefix}…)");
    }

    private static bool Fail(out SiteId site, out string problem, string what)
    {
        site = default;
        problem = what;
        return false;
    }
}
