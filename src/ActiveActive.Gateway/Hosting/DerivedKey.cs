using System.Security.Cryptography;
using System.Text;

namespace ActiveActive.Gateway.Hosting;

/// <summary>A key for one purpose, from the admin key that the gateways share.</summary>
internal static class DerivedKey
{
    /// <summary>Length of generated keys; people choose shorter ones.</summary>
    private const int CannotBeGuessed = 43;

    private const int Rounds = 600_000;

    /// <summary>Anybody can get what it signs or seals, and guess a weak key offline, so each guess has to be expensive.</summary>
    public static byte[] Of(string secret, ReadOnlySpan<byte> purpose) => secret.Length >= CannotBeGuessed
        ? HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), purpose)
        : Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(secret), purpose, Rounds, HashAlgorithmName.SHA256, HMACSHA256.HashSizeInBytes);
}
