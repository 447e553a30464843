using System.Text.Json;
using System.Text.Json.Serialization;
using Orleans;
using Orleans.Runtime;

namespace ActiveActive.Store;

/// <summary>Grain references, stored by grain id. The member's type determines the interface.</summary>
internal sealed class GrainReferenceConverters(Func<IGrainFactory>? grains) : JsonConverterFactory
{
    /// <inheritdoc/>
    public override bool CanConvert(Type typeToConvert) =>
        typeToConvert.IsInterface && typeof(IAddressable).IsAssignableFrom(typeToConvert);

    /// <inheritdoc/>
    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options)
    {
        if (typeToConvert.Assembly == typeof(IGrain).Assembly)
            return RefusedTypes.Converter(
                typeToConvert, $"an {typeToConvert.Name} may be any grain. Declare the member as the grain's own interface.");
        if (grains is null)
            return RefusedTypes.Converter(
                typeToConvert, "references to grains need the silo's grain factory, which is not there. Keep the grain's key instead.");
        return (JsonConverter)Activator.CreateInstance(typeof(GrainReferenceConverter<>).MakeGenericType(typeToConvert), grains)!;
    }
}

/// <summary>References of one interface.</summary>
internal sealed class GrainReferenceConverter<T>(Func<IGrainFactory> grains) : JsonConverter<T> where T : IAddressable
{
    /// <inheritdoc/>
    public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.String) return grains().GetGrain<T>(GrainId.Parse(reader.GetString()!));
        reader.Skip(); // older code wrote an object with nothing in it
        return default;
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.GetGrainId().ToString());
}
