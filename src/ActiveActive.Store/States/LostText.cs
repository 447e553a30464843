using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Store;

/// <summary>An unpaired surrogate is invalid text: the writer silently substitutes a replacement character.</summary>
internal static class LostText
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Strict = [];

    /// <summary>Whether the output has such a character. Rare, and it may be the application's own.</summary>
    public static bool IsIn(ReadOnlySpan<byte> json) => json.IndexOf("\uFFFD"u8) >= 0 || json.IndexOf("\\uFFFD"u8) >= 0;

    /// <exception cref="NotSupportedException">A text is lost.</exception>
    public static void Require<T>(
        T value, JsonSerializerOptions json) => JsonSerializer.Serialize(Stream.Null, value, Strict.GetValue(json, static json =>
    {
        var strict = new JsonSerializerOptions(json);
        strict.Converters.Insert(0, new Text());
        return strict;
    }));

    private sealed class Text : JsonConverter<string>
    {
        public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString();

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WriteStringValue(Whole(value));

        public override void WriteAsPropertyName(Utf8JsonWriter writer, string value, JsonSerializerOptions options) =>
            writer.WritePropertyName(Whole(value));

        private static string Whole(string value)
        {
            for (var i = 0; i < value.Length; i++)
            {
                if (!char.IsSurrogate(value[i])) continue;
                if (i + 1 == value.Length || !char.IsSurrogatePair(value[i], value[i + 1]))
                    throw new NotSupportedException(
                        $"character {i} of a text is half of a surrogate pair: cut texts between characters, or keep bytes.");
                i++;
            }

            return value;
        }
    }
}
