using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Replication;

/// <summary>A request from one site to another about a partition's tombstones.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Grains">Hashes of the grains; at most <see cref="MaxGrains"/>. Empty when retiring lives without knowing which grains
/// remember them.</param>
/// <param name="Lives">Encoded lives to be retired; empty when the grains are to be buried.</param>
internal sealed record TombstoneMessage(int Partition, IReadOnlyList<string> Grains, byte[] Lives)
{
    /// <summary>Maximum grains per message.</summary>
    public const int MaxGrains = 256;

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, TombstoneJson.Default.TombstoneMessage);

    /// <exception cref="InvalidRequestException">The bytes are invalid.</exception>
    public static TombstoneMessage Decode(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            if (JsonSerializer.Deserialize(
                bytes.Span, TombstoneJson.Default.TombstoneMessage) is { Grains.Count: <= MaxGrains, Lives: not null } message
                && (uint)message.Partition < ReplicatedKeys.MostPartitions
                    && message.Grains.All(grain => grain is not null)) return message;
        }
        catch (JsonException)
        {
            // Rejected below, like oversized input.
        }

        throw new InvalidRequestException("request", "invalid tombstone request.");
    }

    /// <summary>Writes the burial results.</summary>
    public static void Answer(IBufferWriter<byte> response, BuriedGrain[] buried)
    {
        using var writer = new Utf8JsonWriter(response);
        JsonSerializer.Serialize(writer, buried, TombstoneJson.Default.BuriedGrainArray);
    }

    /// <summary>Reads the burial results.</summary>
    /// <exception cref="FormatException">The answer is damaged.</exception>
    public static BuriedGrain[] ReadAnswer(ReadOnlySpan<byte> answer)
    {
        try
        {
            return JsonSerializer.Deserialize(answer, TombstoneJson.Default.BuriedGrainArray) is { } buried
                && Array.TrueForAll(buried, grain => grain is { Lives: not null })
                ? buried : throw new FormatException("the other site's answer is empty, or a part of it is.");
        }
        catch (JsonException error)
        {
            throw new FormatException("the other site's answer is damaged.", error);
        }
    }
}

/// <summary>Serializer contract of what sites tell each other of tombstones.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(TombstoneMessage))]
[JsonSerializable(typeof(BuriedGrain[]))]
internal sealed partial class TombstoneJson : JsonSerializerContext;
