using System.ComponentModel;
using System.Text.Json.Serialization;

namespace ActiveActive.Store;

/// <summary>Metadata at the start of a backup.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BackupHeader
{
    /// <summary>The backup's unique id.</summary>
    public required string Id { get; init; }

    /// <summary>Service id of the installation, which is part of all its keys.</summary>
    public required string ServiceId { get; init; }

    /// <summary>The site whose store was read.</summary>
    public required string Site { get; init; }

    /// <summary>When it began: every write acknowledged before is in it.</summary>
    public required DateTimeOffset BeganAt { get; init; }

    /// <summary>Number of groups of strong state; 0 when it holds none.</summary>
    public int Groups { get; init; }

    /// <summary>The highest epoch of any group when the backup began.</summary>
    public long Epoch { get; init; }

    /// <summary>Number of partitions of replicated state; null for 64.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal int? Partitions { get; set; }

    /// <summary>How many of them may lack data that their store had lost; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal int? Unfilled { get; set; }

    /// <summary>The notes on which kind each state has and had; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal Dictionary<string, string>? Kinds { get; set; }

    /// <summary>The sites that were removed; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string[]? Removed { get; set; }

    /// <summary>Whether an export had begun, so that the application's providers may have copies of its data.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool WasExported { get; set; }

    /// <summary>The rule by which its strong state is grouped; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Affinity { get; set; }

    /// <summary>The parts of the traffic policy, as the arbiter has them; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal byte[][]? Policy { get; set; }

    /// <summary>The arbiter's rule on takeovers, which follows from that policy; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal byte[]? TakeOvers { get; set; }
}

/// <summary>Metadata at the end of a backup. Without it the backup is incomplete.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BackupSummary
{
    /// <summary>When it ended: nothing written later is in it.</summary>
    public required DateTimeOffset EndedAt { get; init; }

    /// <summary>Number of records of each kind of state.</summary>
    public required IReadOnlyDictionary<BackupPart, long> Records { get; init; }

    /// <summary>How many states were left out because the store had damaged them; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal int? Skipped { get; set; }

    /// <summary>Whether its groups of strong state are from different moments, so that it may have a part of a transaction.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsTorn { get; set; }
}

/// <summary>Serializer contract of both.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true,
    RespectNullableAnnotations = true)]
[JsonSerializable(typeof(BackupHeader))]
[JsonSerializable(typeof(BackupSummary))]
internal sealed partial class BackupJson : JsonSerializerContext;

/// <summary>One item in a backup: a hash from the store, or data derived from one. The same for every kind of state.</summary>
/// <param name="Part">The kind of state.</param>
/// <param name="Section">Partition or group; 0 where there is none.</param>
/// <param name="Name">Name within the section.</param>
/// <param name="Fields">Fields and their values.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BackupRecord(BackupPart Part, int Section, string Name, IReadOnlyList<BackupField> Fields)
{
    /// <summary>The value of a field; null when there is none.</summary>
    public ReadOnlyMemory<byte>? Find(string name)
    {
        foreach (var field in Fields)
            if (field.Name == name) return field.Value;
        return null;
    }
}

/// <summary>A field of a record.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Value">Its value.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct BackupField(string Name, ReadOnlyMemory<byte> Value);

/// <summary>The kinds of state in a backup. The numbers are part of the format.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum BackupPart
{
    /// <summary>None; no record has it.</summary>
    None = 0,

    /// <summary>Replicated state, by partition.</summary>
    Replicated = 1,

    /// <summary>Strong state, by group.</summary>
    Strong = 2,

    /// <summary>Data of Orleans' own storage provider; local to one site.</summary>
    Site = 3,
}
