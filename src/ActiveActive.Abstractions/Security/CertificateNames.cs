using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace ActiveActive.Security;

/// <summary>The roles of a certificate's holder, given by alternative names such as <c>urn:activeactive:role:silo</c>.</summary>
[Flags]
internal enum ServiceRoles
{
    None = 0,
    Silo = 1,
    Gateway = 2,

    /// <summary>An application that calls grains.</summary>
    Client = 4,

    Any = Silo | Gateway | Client,
}

/// <summary>Reads the alternative names of a certificate. Says nothing about whether to trust it.</summary>
internal static class CertificateNames
{
    /// <summary>Prefix of role names.</summary>
    public const string RolePrefix = "urn:activeactive:role:";

    private const string SubjectAlternativeNameOid = "2.5.29.17";
    private static readonly Asn1Tag UriTag = new(TagClass.ContextSpecific, 6);

    /// <summary>Whether the certificate names one of these roles.</summary>
    public static bool HasRole(this X509Certificate2 certificate, ServiceRoles roles)
    {
        try
        {
            return UrisOf(certificate).Any(uri => (RoleOf(uri) & roles) != ServiceRoles.None);
        }
        catch (AsnContentException)
        {
            return false;
        }
    }

    /// <exception cref="AsnContentException">The names cannot be read.</exception>
    public static IEnumerable<string> UrisOf(X509Certificate2 certificate)
    {
        foreach (var extension in certificate.Extensions.Where(extension => extension.Oid?.Value == SubjectAlternativeNameOid))
        {
            var names = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
            while (names.HasData)
            {
                if (!names.PeekTag().HasSameClassAndValue(UriTag)) names.ReadEncodedValue();
                else yield return names.ReadCharacterString(UniversalTagNumber.IA5String, UriTag);
            }
        }
    }

    private static ServiceRoles RoleOf(string uri) => uri switch
    {
        RolePrefix + "silo" => ServiceRoles.Silo,
        RolePrefix + "gateway" => ServiceRoles.Gateway,
        RolePrefix + "client" => ServiceRoles.Client,
        _ => ServiceRoles.None,
    };
}
