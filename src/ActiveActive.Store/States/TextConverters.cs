using System.Collections.Frozen;
using System.Globalization;
using System.Net;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Orleans.Runtime;

namespace ActiveActive.Store;

/// <summary>Types fully represented by a string.</summary>
internal sealed class TextConverters : JsonConverterFactory
{
    private static readonly FrozenDictionary<Type, JsonConverter> Known = new JsonConverter[]
    {
        // Older code wrote an object, but never read it back.
        new TextConverter<OperationId>(id => id.Value, text => text.Length == 0 ? default : OperationId.Parse(text), member: "value"),
        new TextConverter<SiteId>(site => site.Value, text => text.Length == 0 ? default : SiteId.Parse(text)),
        new TextConverter<GrainId>(id => id.IsDefault ? "" : id.ToString(), text => text.Length == 0 ? default : GrainId.Parse(text)),
        new TextConverter<BigInteger>(
            number => number.ToString(CultureInfo.InvariantCulture), text => BigInteger.Parse(text, CultureInfo.InvariantCulture)),
        new TextConverter<Rune>(rune => rune.ToString(), text => Rune.GetRuneAt(text, 0)),
        new TextConverter<IPAddress>(address => address.ToString(), IPAddress.Parse),
        new TextConverter<IPEndPoint>(point => point.ToString(), IPEndPoint.Parse),
        new TextConverter<CultureInfo>(culture => culture.Name, CultureInfo.GetCultureInfo),
    }.ToFrozenDictionary(converter => converter.Type!);

    /// <inheritdoc/>
    public override bool CanConvert(Type typeToConvert) => Known.ContainsKey(typeToConvert);

    /// <inheritdoc/>
    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) => Known[typeToConvert];
}

/// <summary>One of them.</summary>
/// <param name="write">To text.</param>
/// <param name="read">From it; throws <see cref="FormatException"/>.</param>
/// <param name="member">The member that held the text in the object older code wrote; null if none did.</param>
internal sealed class TextConverter<T>(Func<T, string> write, Func<string, T> read, string? member = null) : JsonConverter<T>
{
    /// <inheritdoc/>
    public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType != JsonTokenType.StartObject) return Parse(reader.GetString());
        using var old = JsonDocument.ParseValue(ref reader);
        return member is not null && old.RootElement.TryGetProperty(member, out var text) ? Parse(text.GetString()) : default;
    }

    /// <inheritdoc/>
    public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        read(reader.GetString()!);

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteStringValue(write(value));

    /// <inheritdoc/>
    public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        writer.WritePropertyName(write(value!));

    private T Parse(string? text) => read(text ?? throw new JsonException($"null is not a valid {typeof(T).Name}."));
}
