using System.Text.Json.Serialization;

namespace ActiveActive.Store;

/// <summary>What a backup says of itself at its beginning.</summary>
public sealed record BackupHeader
{
    /// <summary>Names the backup: no other has the same.</summary>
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
}

/// <summary>What a backup says of itself at its end. Without it the backup is not whole.</summary>
public sealed record BackupSummary
{
    /// <summary>When it ended: nothing written later is in it.</summary>
    public required DateTimeOffset EndedAt { get; init; }

    /// <summary>Number of records of each kind of state.</summary>
    public required IReadOnlyDictionary<BackupPart, long> Records { get; init; }
}

/// <summary>Serializer contract of both.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true,
    RespectNullableAnnotations = true)]
[JsonSerializable(typeof(BackupHeader))]
[JsonSerializable(typeof(BackupSummary))]
internal sealed partial class BackupJson : JsonSerializerContext;
