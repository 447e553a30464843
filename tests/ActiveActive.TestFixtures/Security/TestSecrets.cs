using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActiveActive.Client.Commands;
using ActiveActive.Security;

namespace ActiveActive.Tests.Security;

/// <summary>
/// A folder with a certificate authority, and the certificates and keys that a test requests. They are issued through an intermediate.
/// </summary>
internal sealed class TestSecrets : IDisposable
{
    private readonly X509Certificate2 _root;
    private readonly X509Certificate2 _intermediate;

    public TestSecrets()
    {
        _root = Make($"root {Guid.NewGuid()}", null, 400, new X509BasicConstraintsExtension(true, false, 0, true));
        _intermediate = Make($"intermediate {Guid.NewGuid()}", _root, 399, new X509BasicConstraintsExtension(true, false, 0, true));
        Authority = Write("authority.pem", _root.ExportCertificatePem() + "\n");
    }

    public string Folder { get; } = TestFolder.Create();

    public string Authority { get; }

    /// <summary>Runs the command line.</summary>
    public static async Task<(int Code, string Text)> ClientAsync(params string[] arguments)
    {
        using var text = new StringWriter();
        var code = await ClientProgram.RunAsync(
            [.. arguments, "--timeout", "300"], text, text, _ => null, TestContext.Current.CancellationToken);
        return (code, text.ToString());
    }

    /// <summary>Issues a certificate for 127.0.0.1, in one file with its key. The same name again replaces it.</summary>
    public string Issue(string role, int days = 90, string? name = null)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new Uri(CertificateNames.RolePrefix + role));
        names.AddIpAddress(IPAddress.Loopback);
        using var made = Make(role, _intermediate, days, names.Build());
        using var key = made.GetECDsaPrivateKey()!;
        return Write(
            $"{name ?? role}.pem",
            $"{key.ExportPkcs8PrivateKeyPem()}\n{made.ExportCertificatePem()}\n{_intermediate.ExportCertificatePem()}\n");
    }

    /// <summary>Section <c>Tls</c> of a service.</summary>
    public string[] Settings(string role) => [$"Tls:CertificateFile={Issue(role)}", $"Tls:AuthorityFile={Authority}"];

    /// <summary>Trusts the authority, and shows a certificate, if any.</summary>
    public SslClientAuthenticationOptions Trusting(string? certificate = null) =>
        TlsCredentials.Follow(certificate, null, Authority).Current.Apply(new SslClientAuthenticationOptions { TargetHost = "127.0.0.1" });

    public HttpClient Http(string url, string? certificate = null) =>
        new(new SocketsHttpHandler { SslOptions = Trusting(certificate), UseProxy = false }) { BaseAddress = new Uri(url) };

    /// <summary>Replaces a file in one step.</summary>
    public string Write(string name, string text)
    {
        var file = Path.Combine(Folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText($"{file}.new", text);
        File.Move($"{file}.new", file, overwrite: true);
        return file;
    }

    public void Dispose()
    {
        _root.Dispose();
        _intermediate.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    private static X509Certificate2 Make(string name, X509Certificate2? issuer, int days, X509Extension extension)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256) { CertificateExtensions = { extension } };
        var (from, until) = (DateTimeOffset.UtcNow.AddDays(-10), DateTimeOffset.UtcNow.AddDays(days));
        if (issuer is null) return request.CreateSelfSigned(from, until);
        using var made = request.Create(issuer, issuer.NotBefore, until, RandomNumberGenerator.GetBytes(8));
        return made.CopyWithPrivateKey(key);
    }
}
