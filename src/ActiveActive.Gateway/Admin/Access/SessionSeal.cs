using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;
using Microsoft.AspNetCore.DataProtection;

namespace ActiveActive.Gateway.Admin.Access;

/// <summary>
/// Seals sessions and sign-ins under way so that every gateway of a site can open them: with the admin key in use, and opened with either
/// key of a rotation. The framework's own key ring would need storage that the gateways share.
/// </summary>
/// <param name="admin">The admin key.</param>
/// <param name="terms">What else must be equal where a seal is opened; it may be secret, and may change.</param>
internal sealed class SessionSeal(OperationsKey admin, Func<string> terms) : IDataProtectionProvider
{
    private const int KeyBytes = 32;
    private const int SaltBytes = 32;
    private const int TagBytes = 16;

    /// <summary>Each message has a key of its own, from its salt, so the nonce need not vary.</summary>
    private static readonly byte[] Nonce = new byte[12];

    private readonly ConditionalWeakTable<OperationsKey.Secret, Lazy<byte[]>> _roots = [];

    /// <summary>Tells the admin key in use from others.</summary>
    public string KeyId => Convert.ToHexString(HKDF.Expand(HashAlgorithmName.SHA256, RootOf(admin.Accepted[0]), 8, "id"u8.ToArray()));

    public IDataProtector CreateProtector(string purpose) => new Protector(this, purpose);

    private byte[] RootOf(OperationsKey.Secret secret) =>
        _roots.GetValue(secret, static known => new(() => DerivedKey.Of(known.Text, "activeactive sign-on v1"u8))).Value;

    private AesGcm CipherOf(OperationsKey.Secret secret, byte[] salt, string purpose) => new(
        HKDF.DeriveKey(HashAlgorithmName.SHA256, RootOf(secret), KeyBytes, salt,
            SHA256.HashData(Encoding.UTF8.GetBytes($"{purpose}\0\0{terms()}"))),
        TagBytes);

    private byte[] Seal(byte[] plain, string purpose)
    {
        var (salt, tag, hidden) = (RandomNumberGenerator.GetBytes(SaltBytes), new byte[TagBytes], new byte[plain.Length]);
        using var cipher = CipherOf(admin.Accepted[0], salt, purpose);
        cipher.Encrypt(Nonce, plain, hidden, tag);
        return [.. salt, .. tag, .. hidden];
    }

    private byte[] Open(byte[] message, string purpose)
    {
        if (message.Length < SaltBytes + TagBytes) throw new CryptographicException("it is too short to be sealed.");
        var plain = new byte[message.Length - SaltBytes - TagBytes];
        foreach (var secret in admin.Accepted)
        {
            using var cipher = CipherOf(secret, message[..SaltBytes], purpose);
            try
            {
                cipher.Decrypt(Nonce, message.AsSpan(SaltBytes + TagBytes), message.AsSpan(SaltBytes, TagBytes), plain);
                return plain;
            }
            catch (AuthenticationTagMismatchException)
            {
                // It may be the other key's.
            }
        }

        throw new CryptographicException("it was sealed with another admin key or other settings.");
    }

    private sealed class Protector(SessionSeal seal, string purposes) : IDataProtector
    {
        public IDataProtector CreateProtector(string purpose) => new Protector(seal, $"{purposes}\0{purpose}");

        public byte[] Protect(byte[] plaintext) => seal.Seal(plaintext, purposes);

        public byte[] Unprotect(byte[] protectedData) => seal.Open(protectedData, purposes);
    }
}
