using System.Security.Cryptography;
using System.Text;

namespace ActiveActive.Operations.Web.Core;

/// <summary>Encrypts a key ring for stores and backups. Who lacks the secret can neither read a key nor add one. Pure.</summary>
/// <remarks>AES-256-GCM, with a key from HKDF-SHA256. The bytes are <see cref="Format"/>, the nonce, the tag and the text.</remarks>
internal static class RingSeal
{
    public const byte Format = 1;
    public const int NonceBytes = 12;

    private const int TagBytes = 16;
    private const int KeyBytes = 32;
    private const int HeadBytes = 1 + NonceBytes + TagBytes;

    /// <param name="text">The ring.</param>
    /// <param name="secret">The secret.</param>
    /// <param name="nonce">Random.</param>
    public static byte[] Seal(string text, string secret, ReadOnlySpan<byte> nonce)
    {
        var plain = Encoding.UTF8.GetBytes(text);
        byte[] bytes = [Format, .. nonce, .. new byte[TagBytes + plain.Length]];
        using var cipher = CipherOf(secret);
        cipher.Encrypt(nonce, plain, bytes.AsSpan(HeadBytes), bytes.AsSpan(1 + NonceBytes, TagBytes));
        return bytes;
    }

    /// <returns>Null if another secret has sealed it, or it was changed.</returns>
    /// <exception cref="FormatException">It is not of this format.</exception>
    public static string? TryOpen(ReadOnlySpan<byte> bytes, string secret)
    {
        if (bytes.Length < HeadBytes || bytes[0] != Format)
            throw new FormatException("the key ring has a format that this version does not know.");
        var plain = new byte[bytes.Length - HeadBytes];
        using var cipher = CipherOf(secret);
        try
        {
            cipher.Decrypt(bytes.Slice(1, NonceBytes), bytes[HeadBytes..], bytes.Slice(1 + NonceBytes, TagBytes), plain);
            return Encoding.UTF8.GetString(plain);
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    private static AesGcm CipherOf(string secret) =>
        new(HKDF.DeriveKey(HashAlgorithmName.SHA256, Encoding.UTF8.GetBytes(secret), KeyBytes, info: [.. "aa.web-keys"u8]), TagBytes);
}
