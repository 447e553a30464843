using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActiveActive.Store;

/// <summary>
/// Types that cannot be stored. They still get a contract, so that the offending member can be named; it rejects every value.
/// </summary>
internal static class RefusedTypes
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, string> Reasons = [];

    /// <summary>Why a type is refused; null when it is not.</summary>
    public static string? ReasonOf(JsonTypeInfo info) =>
        info.Converter is IRefused refused ? refused.Reason : Reasons.TryGetValue(info, out var reason) ? reason : null;

    /// <summary>Wraps a modifier, refusing the types it cannot complete.</summary>
    public static Action<JsonTypeInfo> Or(Action<JsonTypeInfo> complete) => info =>
    {
        try
        {
            complete(info);
        }
        catch (NotSupportedException error)
        {
            Reasons.AddOrUpdate(info, error.Message);
            if (info.Kind == JsonTypeInfoKind.Object) info.Properties.Clear();
            info.OnSerializing = _ => throw new NotSupportedException(error.Message);
        }
    };

    /// <summary>A converter that refuses.</summary>
    public static JsonConverter Converter(Type type, string reason) =>
        (JsonConverter)Activator.CreateInstance(typeof(Refusing<>).MakeGenericType(type), reason)!;

    private interface IRefused
    {
        string Reason { get; }
    }

    private sealed class Refusing<T>(string reason) : JsonConverter<T>, IRefused
    {
        public string Reason => reason;

        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException(reason);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            throw new NotSupportedException(reason);
    }
}
