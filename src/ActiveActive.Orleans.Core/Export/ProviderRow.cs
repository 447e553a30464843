using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using Orleans.Storage;

namespace ActiveActive.Silo.Export;

/// <summary>A state as plain Orleans stores it.</summary>
/// <param name="Provider">The provider's name.</param>
/// <param name="Storage">The provider.</param>
/// <param name="Name">The state's name there.</param>
/// <param name="Type">Its class.</param>
/// <param name="Forms">Serializes as the provider does, if that is known.</param>
/// <param name="Table">Where it is; null if each grain class has a table of its own, as far as is known.</param>
internal sealed record ProviderRow(string Provider, IGrainStorage Storage, string Name, Type Type, StorageForms Forms, StateTable? Table)
{
    public string Place => $"the provider '{Provider}'";

    public StateTable TableOf(GrainType type) => Table ?? new($"{Provider}\n{Name}\n{type}", static grain => $"{grain.Key}");
}

/// <summary>A row and the state that needs it, as digests: the command holds those of all states.</summary>
internal readonly record struct RowClaim(ulong Row, ulong State)
{
    public static RowClaim Of(StateTable table, ProviderRow row, GrainId grain) =>
        new(DigestOf($"{table.Id}\n{table.KeyOf(grain)}"), DigestOf($"{row.Provider}\n{row.Name}\n{grain}"));

    private static ulong DigestOf(string name) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
}
