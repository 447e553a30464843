using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive;

/// <summary>Conflicts of all sites, newest first: the body of <c>GET /admin/conflicts</c>.</summary>
/// <param name="Items">The conflicts, each once with the sites that recorded it.</param>
/// <param name="Next">Where the next page begins; null when this is the last.</param>
/// <param name="Unknown">Sites that did not answer, and why.</param>
public sealed record ConflictListing(IReadOnlyList<ListedConflict> Items, string? Next, IReadOnlyList<string> Unknown);

/// <summary>A conflict as operators see it.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Grain">The grain, <c>type/key</c>.</param>
/// <param name="State">Name of the state within the grain.</param>
/// <param name="Path">Field and keys within the state.</param>
/// <param name="At">When a site first recorded it.</param>
/// <param name="Rule">The rule that decided.</param>
/// <param name="Kept">The write that is shown.</param>
/// <param name="Discarded">The write that was discarded, or combined with it.</param>
/// <param name="IsReplayable">Whether the discarded value can be replayed.</param>
/// <param name="RecordedAt">The sites that recorded it.</param>
public sealed record ListedConflict(
    string Id, string Grain, string State, string Path, DateTimeOffset At, string Rule, ConflictSide Kept, ConflictSide Discarded,
    bool IsReplayable, IReadOnlyList<string> RecordedAt)
{
    /// <summary>When the discarded value was last replayed; null if no responding site remembers a replay.</summary>
    public DateTimeOffset? ReplayedAt { get; init; }
}

/// <summary>Serializer contract of the gateways' conflict responses: camel case.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ConflictListing))]
[JsonSerializable(typeof(ConflictReplayed))]
public sealed partial class ConflictJson : JsonSerializerContext;

/// <summary>The result of replaying a conflict.</summary>
[GenerateSerializer]
[JsonConverter(typeof(JsonStringEnumConverter<ConflictReplayFate>))]
public enum ConflictReplayFate
{
    /// <summary>No such conflict is on record.</summary>
    [JsonStringEnumMemberName("not-found")]
    NotFound = 0,

    /// <summary>The discarded value was written again, as a new write, and is shown; the other sites will follow.</summary>
    [JsonStringEnumMemberName("replayed")]
    Replayed = 1,

    /// <summary>The discarded value is already shown; nothing was written.</summary>
    [JsonStringEnumMemberName("already-shown")]
    AlreadyShown = 2,

    /// <summary>There is nothing to replay: the rule lost nothing, or the value was too long to keep.</summary>
    [JsonStringEnumMemberName("not-replayable")]
    NotReplayable = 3,
}

/// <summary>Answer to the replay of a conflict.</summary>
/// <param name="Site">Site that wrote the value again; null when none did.</param>
/// <param name="Fate">The result.</param>
public sealed record ConflictReplayed(string? Site, ConflictReplayFate Fate);
