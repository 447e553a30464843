using Newtonsoft.Json;
using Orleans.Storage;

namespace ActiveActive.Tests.Sharing;

/// <summary>A state with a member that the application's converter might encrypt. Only the report sees these classes.</summary>
internal sealed class HiddenCard
{
    [JsonConverter(typeof(Hiding))]
    public string? Number { get; set; }
}

[StateView("cards")]
internal sealed class HiddenCardInView
{
    public HiddenCard? Card { get; set; }
}

internal sealed class TwiceHiddenCard
{
    [JsonConverter(typeof(Hiding))]
    [System.Text.Json.Serialization.JsonConverter(typeof(System.Text.Json.Serialization.JsonStringEnumConverter<DayOfWeek>))]
    public DayOfWeek Due { get; set; }
}

internal sealed class HiddenKey
{
    [System.Text.Json.Serialization.JsonConverter(typeof(HidingKeysInStateClasses))]
    public Guid Key { get; set; }
}

internal sealed class HidingKeysInStateClasses : System.Text.Json.Serialization.JsonConverter<Guid>
{
    public override Guid Read(
        ref System.Text.Json.Utf8JsonReader reader, Type typeToConvert, System.Text.Json.JsonSerializerOptions options) =>
        new(reader.GetBytesFromBase64());

    public override void Write(System.Text.Json.Utf8JsonWriter writer, Guid value, System.Text.Json.JsonSerializerOptions options) =>
        writer.WriteBase64StringValue(value.ToByteArray());
}

internal class Hiding : JsonConverter
{
    public override bool CanConvert(Type objectType) => objectType == typeof(Guid);

    public override object ReadJson(JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer) =>
        throw new NotSupportedException();

    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer) => throw new NotSupportedException();
}

internal sealed class HidingKeys : Hiding;

internal sealed class HidingAll : IGrainStorageSerializer
{
    public BinaryData Serialize<T>(T? input) => throw new NotSupportedException();

    public T Deserialize<T>(BinaryData input) => throw new NotSupportedException();
}
