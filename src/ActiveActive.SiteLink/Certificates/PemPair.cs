using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActiveActive.SiteLink;

/// <summary>Reads a certificate with its key. They do not match while a renewal has replaced only one of them.</summary>
internal static class PemPair
{
    /// <inheritdoc cref="Parse"/>
    public static X509Certificate2 Read(string certificateFile, string keyFile) =>
        Parse(File.ReadAllText(certificateFile), File.ReadAllText(keyFile));

    /// <exception cref="CryptographicException">They are not a certificate and its key.</exception>
    public static X509Certificate2 Parse(string certificate, string key)
    {
        try
        {
            return X509Certificate2.CreateFromPem(certificate, key);
        }
        catch (ArgumentException mismatch)
        {
            // .NET documents the other exception, and throws this one for elliptic curves.
            throw new CryptographicException(mismatch.Message, mismatch);
        }
    }
}
