using System.ComponentModel;
using ActiveActive.Gateway.Clusters;
using ActiveActive.Gateway.Issuers.Core;
using ActiveActive.Operations;
using ActiveActive.Security;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActiveActive.Gateway.Hosting;

/// <summary>A trusted OpenID Connect issuer, for callers or for operators.</summary>
/// <param name="Use"><c>callers</c> or <c>operators</c>.</param>
/// <param name="Url">Its address, under which it publishes its metadata and keys.</param>
/// <param name="Audiences">Tokens must have one of them.</param>
/// <param name="AudienceClaim">Where; null for <c>aud</c>.</param>
/// <param name="Authority">Its certificate's CA; null for the machine's own.</param>
/// <param name="KeyRefresh">How often its keys are fetched.</param>
/// <param name="Timeout">How long it may take to answer.</param>
/// <param name="ClockSkew">How far its clock may be from this one.</param>
internal sealed record TokenIssuer(
    string Use, string Url, IReadOnlyList<string> Audiences, ClaimPaths? AudienceClaim, WatchedFiles<TlsCredentials>? Authority,
    TimeSpan KeyRefresh, TimeSpan Timeout, TimeSpan ClockSkew)
{
    public static readonly TimeSpan LargestClockSkew = TimeSpan.FromMinutes(5);

    /// <returns>Null if none is set, or it is invalid.</returns>
    public static TokenIssuer? Read(string section, IssuerOptions options, string audience, ConfigurationProblems problems)
    {
        var (url, authorityFile, second) = (options.Issuer, options.AuthorityFile, TimeSpan.FromSeconds(1));
        ClusterSettings.ValidateDuration($"{section}:KeyRefresh", options.KeyRefresh, second, TimeSpan.FromDays(1), problems);
        ClusterSettings.ValidateDuration($"{section}:IssuerTimeout", options.IssuerTimeout, second, 60 * second, problems);
        ClusterSettings.ValidateDuration($"{section}:ClockSkew", options.ClockSkew, TimeSpan.Zero, LargestClockSkew, problems);
        if (url.Length == 0)
        {
            problems.Require(
                audience.Length == 0, $"{section}:Issuer", url, "no token can be checked without its issuer: name its address.");
            return null;
        }

        problems.Require(IsSafe(url), $"{section}:Issuer", url, "the https address of an OpenID Connect issuer; http only on loopback.");
        var audiences = ClaimPaths.Split(audience);
        problems.Require(
            audiences.Length > 0, $"{section}:Audience", audience,
            "name it, or the issuer's tokens for any other application would be accepted here.");
        var authority = authorityFile.Length == 0 ? null : TlsSettings.Open(
            $"{section}:AuthorityFile", authorityFile, problems, () => TlsCredentials.Follow(null, null, authorityFile));
        return new TokenIssuer(
            section.ToLowerInvariant(), url, audiences, options.AudienceClaim == "aud" ? null : new ClaimPaths(options.AudienceClaim),
            authority, options.KeyRefresh, options.IssuerTimeout, options.ClockSkew);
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

    /// <summary>Whether keys may come from an address that its metadata names.</summary>
    public bool MayFetch(string address) => IsSafe(address) && (!IsTls || new Uri(address).Scheme == Uri.UriSchemeHttps);

    /// <summary>Whether a token is for this gateway. As in the framework, a slash at the end makes no difference.</summary>
    public bool IsAudience(IEnumerable<string> given) =>
        given.Any(one => Audiences.Any(ours => one == ours || one == $"{ours}/" || $"{one}/" == ours));

    /// <summary>Reaches the issuer.</summary>
    public SocketsHttpHandler Connections()
    {
        // Connections end, so that an issuer that has moved to its other site is looked up again.
        var handler = new SocketsHttpHandler { UseProxy = IsTls && Authority is null, PooledConnectionLifetime = TimeSpan.FromMinutes(1) };
        handler.ActivityHeadersPropagator = null; // keys are fetched in the background
        if (Authority is not null) handler.DialWith(Authority);
        return handler;
    }

    /// <summary>Plain text is never allowed: an attacker who swaps the issuer's keys in transit could impersonate anybody.</summary>
    private static bool IsSafe(string address) => Uri.TryCreate(address, UriKind.Absolute, out var url)
        && (url.Scheme == Uri.UriSchemeHttps || (url.Scheme == Uri.UriSchemeHttp && HostNames.IsLoopback(url.Host)));

    /// <summary>Where the framework looks for settings of schemes; an application may have some of its own.</summary>
    private sealed class FrameworkSettings(IConfiguration configuration) : IAuthenticationConfigurationProvider
    {
        public IConfiguration AuthenticationConfiguration => configuration.GetSection("Authentication");
    }
}

/// <summary>The settings of an issuer, in section <c>Callers</c> or <c>Operators</c>.</summary>
internal abstract class IssuerOptions
{
    [Description("address of the OpenID Connect issuer of their tokens")]
    public string Issuer { get; set; } = "";

    [Description("PEM file of the CA of the issuer's certificate; default: the machine's trust store")]
    public string AuthorityFile { get; set; } = "";

    [Description("claim with a token's audience, e.g. client_id")]
    public string AudienceClaim { get; set; } = "aud";

    [Description("how often the issuer's keys are fetched; a withdrawn key works that long")]
    public TimeSpan KeyRefresh { get; set; } = TimeSpan.FromMinutes(5);

    [Description("how long the issuer may take to answer")]
    public TimeSpan IssuerTimeout { get; set; } = TimeSpan.FromSeconds(10);

    [Description("how long after its expiry, or before its start, a token is accepted")]
    public TimeSpan ClockSkew { get; set; } = TimeSpan.FromSeconds(30);
}
