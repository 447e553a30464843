using System.Text.Json;
using Orleans.Storage;

namespace ActiveActive.Tests.Formats;

/// <summary>An application's own serializer, whose bytes no other can read.</summary>
internal sealed class Backwards : IGrainStorageSerializer
{
    public BinaryData Serialize<T>(T? input) => new(Enumerable.Reverse(JsonSerializer.SerializeToUtf8Bytes(input)).ToArray());

    public T? Deserialize<T>(BinaryData input) => JsonSerializer.Deserialize<T>(Enumerable.Reverse(input.ToArray()).ToArray());
}
