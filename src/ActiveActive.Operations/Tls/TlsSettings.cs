using System.ComponentModel;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActiveActive.Security;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Configuration;

namespace ActiveActive.Operations;

/// <summary>Section <c>Tls</c>, with its files read.</summary>
/// <param name="Own">The certificate this process presents to silos, gateways and operators; null if none.</param>
/// <param name="Rule">Where plain text is allowed.</param>
internal sealed record TlsSettings(WatchedFiles<TlsCredentials>? Own, PlainTextRule Rule)
{
    /// <summary>What to do about an Orleans connection in plain text.</summary>
    public const string SetFiles = "set Tls:CertificateFile, Tls:PrivateKeyFile and Tls:AuthorityFile";

    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    /// <summary>Lines of <c>--help</c>.</summary>
    public static IReadOnlyList<OptionHelp> Help => OptionsSection.Describe<TlsSection>("Tls");

    /// <param name="configuration">The root.</param>
    /// <param name="role">The process's role, which its certificate must state.</param>
    /// <param name="problems">Receives what is wrong, also from <see cref="Rule"/>.</param>
    public static TlsSettings Read(IConfiguration configuration, ServiceRoles role, ConfigurationProblems problems)
    {
        var section = OptionsSection.Bind<TlsSection>(configuration, "Tls", problems);
        var hasFiles = section is not { CertificateFile: "", PrivateKeyFile: "", AuthorityFile: "" };
        var rule = new PlainTextRule(section.AllowPlainText, problems);
        var isWhole = hasFiles
            && problems.Require(section.CertificateFile.Length > 0, "Tls:CertificateFile", null, "specify this process's PEM certificate.")
            && problems.Require(section.AuthorityFile.Length > 0, "Tls:AuthorityFile", null, "specify the PEM file of its CA.");
        return new TlsSettings(
            isWhole ? Open("Tls:CertificateFile", section.CertificateFile, problems, () => TlsCredentials.Follow(
                section.CertificateFile, section.PrivateKeyFile, section.AuthorityFile, read => Check(read, role))) : null,
            rule);
    }

    /// <summary>Opens what a setting names; null, and a problem, when its files cannot be used.</summary>
    public static T? Open<T>(string key, string file, ConfigurationProblems problems, Func<T> open) where T : class
    {
        try
        {
            return open();
        }
        catch (Exception error) when (WatchedFiles.IsUnusable(error))
        {
            // The message for a missing file repeats its name, which may be a secret in the wrong place.
            problems.Add(key, file, error is IOException or UnauthorizedAccessException
                ? "this file, or a related one, is missing or not readable by this process."
                : $"cannot be used: {error.Message}");
            return null;
        }
    }

    /// <summary>Enables TLS on a listener.</summary>
    /// <param name="listen">The listener.</param>
    /// <param name="credentials">Looked up for each connection.</param>
    /// <param name="clients">Who may show a certificate. Callers without one are let through: the endpoint asks them for a key.</param>
    public static void Secure(ListenOptions listen, WatchedFiles<TlsCredentials> credentials, ServiceRoles clients = ServiceRoles.None) =>
        listen.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = _ => new(credentials.Current.Apply(new SslServerAuthenticationOptions
            {
                ClientCertificateRequired = clients != ServiceRoles.None,
                RemoteCertificateValidationCallback = (_, shown, _, errors) =>
                    shown is null || TlsCredentials.Admits(shown, errors, clients),
            })),
        });

    /// <summary>Rejects here, with a reason, what every peer would reject without giving one.</summary>
    private static void Check(TlsCredentials read, ServiceRoles role)
    {
        var (own, isClient) = (read.Own!.TargetCertificate, role == ServiceRoles.Client);
        if (!own.HasRole(isClient ? ServiceRoles.Any : role))
            throw new FormatException(
                $"it lacks the alternative name {CertificateNames.RolePrefix}{role.ToString().ToLowerInvariant()} (a URI). "
                + "deploy/make-secrets issues such certificates.");
        using var chain = new X509Chain { ChainPolicy = read.Trust()! };
        chain.ChainPolicy.ExtraStore.AddRange(read.Own.IntermediateCertificates.ToArray());
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ClientAuthentication));
        if (!isClient) chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ServerAuthentication));
        if (!chain.Build(own))
            throw new FormatException(
                $"{string.Join(", ", chain.ChainStatus.Select(status => status.Status).Distinct())}. It must be valid now, allow server "
                + "and client authentication, and chain to Tls:AuthorityFile.");
    }

    private sealed class TlsSection
    {
        [Description("PEM file of this process's certificate; enables mutual TLS on Orleans' ports, and is used by https listeners")]
        public string CertificateFile { get; set; } = "";

        [Description("PEM file of its private key, unless that is in the same file")]
        public string PrivateKeyFile { get; set; } = "";

        [Description("PEM file of the CAs that silos and gateways trust")]
        public string AuthorityFile { get; set; } = "";

        [Description("comma-separated settings that may use plain text beyond loopback, e.g. Dns:Url; true for all")]
        public string AllowPlainText { get; set; } = "";
    }
}
