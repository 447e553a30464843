using System.Text.Json;
using System.Text.Json.Serialization;
using Orleans.Serialization;

namespace ActiveActive.Store;

/// <summary>
/// The handles and tokens that Orleans gives out. Their classes are internal or a provider's, so no state class can list them. Each is
/// stored as Orleans sends it in a call, in Base64.
/// </summary>
internal sealed class HandleConverters(Func<Serializer>? orleans) : JsonConverterFactory
{
    /// <summary>By name, since an application need not have their packages.</summary>
    private static readonly HashSet<string?> Handles =
    [
        "Orleans.Runtime.IGrainReminder", "Orleans.Streams.IAsyncStream`1", "Orleans.Streams.StreamSequenceToken",
        "Orleans.Streams.StreamSubscriptionHandle`1",
    ];

    /// <inheritdoc/>
    public override bool CanConvert(Type typeToConvert) =>
        Handles.Contains((typeToConvert.IsGenericType ? typeToConvert.GetGenericTypeDefinition() : typeToConvert).FullName);

    /// <inheritdoc/>
    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) => orleans is null
        ? RefusedTypes.Converter(
            typeToConvert,
            $"Orleans' {StateTypeCheck.NameOf(typeToConvert)} means something in one site only. Keep it in a [StrongState], or in a "
            + "[PersistentState] that is [SiteLocal].")
        : (JsonConverter)Activator.CreateInstance(typeof(HandleConverter<>).MakeGenericType(typeToConvert), orleans)!;
}

/// <summary>Handles of one type.</summary>
internal sealed class HandleConverter<T>(Func<Serializer> orleans) : JsonConverter<T> where T : class
{
    /// <inheritdoc/>
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var bytes = reader.GetBytesFromBase64();
        try
        {
            return orleans().Deserialize<object>(bytes) as T ?? throw new FormatException("the bytes hold something else.");
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw new JsonException($"a stored {StateTypeCheck.NameOf(typeof(T))} cannot be read: {error.Message}", error);
        }
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
        writer.WriteBase64StringValue(orleans().SerializeToArray<object>(value));
}
