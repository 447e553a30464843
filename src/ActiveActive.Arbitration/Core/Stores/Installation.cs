using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Protocol.Ownership;

/// <summary>Whose an arbiter is (O7). Its stores have the same id. Stored: do not change names or types.</summary>
internal sealed record Installation(string Id, string Service)
{
    /// <exception cref="JsonException">It is none.</exception>
    public static Installation Decode(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, InstallationJson.Default.Installation) is { Id: not null, Service: not null } found
            ? found : throw new JsonException("the record of the installation lacks its id or its service");

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, InstallationJson.Default.Installation);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(Installation))]
internal sealed partial class InstallationJson : JsonSerializerContext;
