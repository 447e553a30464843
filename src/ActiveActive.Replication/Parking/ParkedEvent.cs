using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Replication;

/// <summary>An event that could not be applied, as it is kept.</summary>
public sealed record ParkedEvent
{
    /// <summary>Site that shipped it.</summary>
    public required string Origin { get; init; }

    /// <summary>Why it could not be applied: a <see cref="MergeAnswer"/> or <see cref="EnvelopeStatus"/> in words.</summary>
    public required string Reason { get; init; }

    /// <summary>The grain it is for, <c>type/key</c>; empty when the event could not be read.</summary>
    public string Grain { get; init; } = "";

    /// <summary>Name of the state within the grain.</summary>
    public string State { get; init; } = "";

    /// <summary>Where it was in the hub.</summary>
    public long Offset { get; init; }

    /// <summary>When it was parked.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>The event's bytes as they were in the hub.</summary>
    public required byte[] Event { get; init; }

    /// <summary>Name under which an event is kept: the same for the same bytes.</summary>
    public static string IdOf(ReadOnlySpan<byte> content) => Convert.ToHexStringLower(SHA256.HashData(content).AsSpan(0, 12));

    /// <summary>The stored form.</summary>
    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, ParkedEventJson.Default.ParkedEvent);

    /// <summary>Reads the stored form; null if it is invalid.</summary>
    public static ParkedEvent? Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, ParkedEventJson.Default.ParkedEvent)
                is { Origin: not null, Reason: not null, Event: not null } parked
                ? parked with { Grain = parked.Grain ?? "", State = parked.State ?? "" } : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <summary>Serializer contract of <see cref="ParkedEvent"/>.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ParkedEvent))]
internal sealed partial class ParkedEventJson : JsonSerializerContext;
