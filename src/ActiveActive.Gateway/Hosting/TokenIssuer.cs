using ActiveActive.Operations;
using ActiveActive.Security;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.JwtBearer;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActiveActive.Gateway.Hosting;

/// <summary>A trusted OpenID Connect issuer, for callers or for operators.</summary>
/// <param name="Url">Its address, under which it publishes its metadata and keys.</param>
/// <param name="Audience">The audience tokens must have.</param>
/// <param name="Authority">Its certificate's CA; null for the machine's own.</param>
internal sealed record TokenIssuer(string Url, string Audience, WatchedFiles<TlsCredentials>? Authority)
{
    /// <summary>How long the issuer may take to answer; requests wait for its keys the first time.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <returns>Null if none is set, or it is invalid.</returns>
    public static TokenIssuer? Read(string section, string url, string audience, string authorityFile, ConfigurationProblems problems)
    {
        if (url.Length == 0)
        {
            problems.Require(
                audience.Length == 0, $"{section}:Issuer", url, "no token can be checked without its issuer: name its address.");
            return null;
        }

        // Plain text is never allowed here: an attacker who swaps the issuer's keys in transit could impersonate anybody.
        problems.Require(
            Uri.TryCreate(url, UriKind.Absolute, out var parsed)
            && (parsed.Scheme == Uri.UriSchemeHttps || (parsed.Scheme == Uri.UriSchemeHttp && PlainTextRule.IsLoopback(parsed.Host))),
            $"{section}:Issuer", url, "the https address of an OpenID Connect issuer; http only on loopback.");
        problems.Require(
            audience.Length > 0, $"{section}:Audience", audience,
            "name it, or the issuer's tokens for any other application would be accepted here.");
        return new TokenIssuer(url, audience, authorityFile.Length == 0 ? null : TlsSettings.Open(
            $"{section}:AuthorityFile", authorityFile, problems, () => TlsCredentials.Follow(null, null, authorityFile)));
    }

    /// <summary>Whether its keys must come over TLS.</summary>
    public bool IsTls => new Uri(Url).Scheme == Uri.UriSchemeHttps;

    /// <summary>Adds authentication without the usual data protection, which would write keys into the home folder.</summary>
    public static AuthenticationBuilder AddAuthentication(IServiceCollection services)
    {
        services.AddAuthenticationCore().AddWebEncoders();
        services.TryAddSingleton<IAuthenticationConfigurationProvider, FrameworkSettings>();
        return new AuthenticationBuilder(services);
    }

    /// <summary>Has the framework's handler check signature, issuer, audience and lifetime.</summary>
    public void Apply(JwtBearerOptions options)
    {
        (options.Authority, options.Audience, options.RequireHttpsMetadata) = (Url, Audience, IsTls);
        (options.BackchannelHttpHandler, options.BackchannelTimeout) = (Connections(), Patience);
        (options.MapInboundClaims, options.SaveToken) = (false, false);
    }

    /// <summary>Reaches the issuer.</summary>
    public SocketsHttpHandler Connections()
    {
        var handler = new SocketsHttpHandler { UseProxy = IsTls && Authority is null };
        if (Authority is not null) handler.DialWith(Authority);
        return handler;
    }

    /// <summary>Where the framework looks for settings of schemes; an application may have some of its own.</summary>
    private sealed class FrameworkSettings(IConfiguration configuration) : IAuthenticationConfigurationProvider
    {
        public IConfiguration AuthenticationConfiguration => configuration.GetSection("Authentication");
    }
}
