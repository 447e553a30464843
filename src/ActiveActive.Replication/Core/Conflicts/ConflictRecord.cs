using System.ComponentModel;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Crdts;

namespace ActiveActive.Protocol.Replication;

/// <summary>One conflict in the ledger. Readable without the code that wrote it, except for the replay data.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ConflictRecord
{
    private const int IdLength = 24;

    /// <summary>The conflict's id; the same in every site.</summary>
    [JsonIgnore]
    public string Id { get; init; } = "";

    /// <summary>When the merge was made here.</summary>
    public required DateTimeOffset At { get; init; }

    /// <summary>The rule that decided: <c>latest-wins</c>, <c>keeps-all</c>, <c>adds-up</c>, <c>add-wins</c>.</summary>
    public required string Rule { get; init; }

    /// <summary>Field and keys within the state; empty if it has only one value.</summary>
    public required string Path { get; init; }

    /// <summary>The visible write.</summary>
    public required ConflictSide Kept { get; init; }

    /// <summary>The write that was discarded, or combined with it.</summary>
    public required ConflictSide Discarded { get; init; }

    /// <summary>Schema of <see cref="Replay"/>.</summary>
    public int Schema { get; init; }

    /// <summary>Data to replay the discarded value; null if there is none.</summary>
    public byte[]? Replay { get; init; }

    /// <summary>Name of a rule in records and metrics.</summary>
    public static string NameOf(MergeRule rule) => rule switch
    {
        MergeRule.LatestWins => "latest-wins",
        MergeRule.KeepsAll => "keeps-all",
        MergeRule.AddsUp => "adds-up",
        _ => "add-wins",
    };

    /// <summary>Describes a conflict.</summary>
    /// <param name="conflict">The conflict.</param>
    /// <param name="id">Its id.</param>
    /// <param name="schema">Schema of the state.</param>
    /// <param name="isOneField">Whether the state has one field only, which needs no name.</param>
    /// <param name="rules">Names and limits.</param>
    /// <param name="now">Wall time now.</param>
    public static ConflictRecord Of(MergeConflict conflict, string id, int schema, bool isOneField, ConflictRules rules, DateTimeOffset now)
    {
        var replay = conflict.Replay;
        return new ConflictRecord
        {
            Id = id, Schema = schema, At = now, Rule = NameOf(conflict.Rule), Path = PathOf(conflict, isOneField, rules.FieldNames),
            Kept = SideOf(conflict.Kept), Discarded = SideOf(conflict.Other),
            Replay = replay.IsEmpty || replay.Length > rules.MaxValueBytes ? null : replay.ToArray(),
        };
    }

    /// <summary>The stored form: the id, by which a later conflict finds it, and the rest as JSON.</summary>
    public byte[] Encode() =>
        [.. Encoding.ASCII.GetBytes(Id), .. JsonSerializer.SerializeToUtf8Bytes(this, ConflictRecordJson.Default.ConflictRecord)];

    /// <summary>The id in a stored form; null if it is invalid.</summary>
    public static string? IdOf(ReadOnlySpan<byte> bytes) => bytes.Length > IdLength ? Encoding.ASCII.GetString(bytes[..IdLength]) : null;

    /// <summary>Reads a stored form; null if it is invalid.</summary>
    public static ConflictRecord? Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return IdOf(bytes) is { } id
                && JsonSerializer.Deserialize(bytes[IdLength..], ConflictRecordJson.Default.ConflictRecord) is { } record
                && record is { Rule: not null, Path: not null } && IsWhole(record.Kept) && IsWhole(record.Discarded)
                ? record with { Id = id } : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>The time of a stored form in ms of Unix time, which stands first in it; 0 if it is invalid.</summary>
    internal static long TimeOf(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var json = new Utf8JsonReader(bytes[Math.Min(IdLength, bytes.Length)..]);
            return json.Read() && json.Read() && json.ValueTextEquals("at"u8) && json.Read() && json.TryGetDateTimeOffset(out var at)
                ? at.ToUnixTimeMilliseconds() : 0;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return 0;
        }
    }

    private static bool IsWhole(ConflictSide? side) => side is { Site: not null, Write: not null, Value: not null };

    private static string PathOf(MergeConflict conflict, bool isOneField, IReadOnlyList<string> names)
    {
        var field = conflict.Field < names.Count
            ? names[conflict.Field] : isOneField ? "" : string.Create(CultureInfo.InvariantCulture, $"field {conflict.Field + 1}");
        return field.Length == 0 ? string.Join('/', conflict.Keys) : field + string.Concat(conflict.Keys.Select(key => $"[{key}]"));
    }

    private static ConflictSide SideOf(ConflictingWrite write) => write.Dot == default ? new("", "", null, write.Value) : new(
        write.Dot.Life.Site.Value, write.Dot.ToString(),
        write.Stamp == default
        ? null : DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Min(write.Stamp.Milliseconds, 253_402_300_799_999)),
        write.Value);
}

/// <summary>Serializer contract of <see cref="ConflictRecord"/>.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ConflictRecord))]
internal sealed partial class ConflictRecordJson : JsonSerializerContext;
