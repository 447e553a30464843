using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace ActiveActive.Gateway.Issuers;

/// <summary>Keeps what an issuer publishes across restarts: it may be lost together with a site. Not for concurrent use.</summary>
internal sealed class IssuerFile(string path)
{
    /// <summary>Null when there is no file.</summary>
    /// <exception cref="JsonException">The file holds something else.</exception>
    public IssuerDocuments? Read() =>
        File.Exists(path) ? JsonSerializer.Deserialize(File.ReadAllBytes(path), IssuerJson.Default.IssuerDocuments) : null;

    /// <summary>A crash leaves the old documents or the new ones.</summary>
    public void Write(IssuerDocuments documents)
    {
        var draft = $"{path}.new";
        using (var file = new FileStream(draft, FileMode.Create, FileAccess.Write))
        {
            JsonSerializer.Serialize(file, documents, IssuerJson.Default.IssuerDocuments);
            file.Flush(flushToDisk: true);
        }

        File.Move(draft, path, overwrite: true);
    }
}

/// <summary>An issuer's two documents, as it sent them.</summary>
/// <param name="Url">The configured address: after that changes, they are somebody else's.</param>
/// <param name="FetchedAt">When.</param>
/// <param name="Metadata">Its discovery document.</param>
/// <param name="Keys">Its key set (JWKS).</param>
internal sealed record IssuerDocuments(string Url, DateTimeOffset FetchedAt, string Metadata, string Keys)
{
    /// <exception cref="FormatException">It is something else.</exception>
    public static OpenIdConnectConfiguration ParseMetadata(string metadata) =>
        Has(metadata, "issuer", JsonValueKind.String) && Has(metadata, "jwks_uri", JsonValueKind.String)
            ? OpenIdConnectConfiguration.Create(metadata)
            : throw new FormatException("the answer is not a discovery document with 'issuer' and 'jwks_uri'");

    /// <summary>An empty list of keys is valid: the issuer has withdrawn them all.</summary>
    /// <exception cref="FormatException">A document is something else.</exception>
    public OpenIdConnectConfiguration Parse()
    {
        var published = ParseMetadata(Metadata);
        if (!Has(Keys, "keys", JsonValueKind.Array)) throw new FormatException("the answer at 'jwks_uri' is not a key set");
        foreach (var key in new JsonWebKeySet(Keys).GetSigningKeys()) published.SigningKeys.Add(key);
        return published;
    }

    private static bool Has(string json, string member, JsonValueKind kind)
    {
        try
        {
            return JsonElement.Parse(json) is { ValueKind: JsonValueKind.Object } root && root.TryGetProperty(member, out var value)
                && value.ValueKind == kind;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}

/// <summary>Serializer contract: camel case.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(IssuerDocuments))]
internal sealed partial class IssuerJson : JsonSerializerContext;
