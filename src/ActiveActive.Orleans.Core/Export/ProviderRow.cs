using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.Arbitration;
using Orleans.Storage;

namespace ActiveActive.Silo.Export;

/// <summary>A state as plain Orleans stores it.</summary>
/// <param name="Provider">The provider's name.</param>
/// <param name="Storage">The provider.</param>
/// <param name="Name">The state's name there.</param>
/// <param name="Type">Its class.</param>
/// <param name="Forms">Serializes as the provider does, if that is known.</param>
/// <param name="RowOf">Names a grain's row; null if each state has its own, as far as is known.</param>
internal sealed record ProviderRow(
    string Provider, IGrainStorage Storage, string Name, Type Type, StorageForms Forms, Func<GrainId, string>? RowOf)
{
    public string Place => $"the provider '{Provider}'";

    public RowClaim ClaimOf(GrainId grain)
    {
        var state = DigestOf($"{Provider}\n{Name}\n{grain}");
        return new(RowOf is null ? state : DigestOf(RowOf(grain)), state);
    }

    private static ulong DigestOf(string name) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
}

/// <summary>A row and the state that needs it, as digests: the command holds those of all states.</summary>
internal readonly record struct RowClaim(ulong Row, ulong State);
