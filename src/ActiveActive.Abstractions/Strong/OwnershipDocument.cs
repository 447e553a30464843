using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive;

/// <summary>Group ownership as reported by a gateway.</summary>
/// <param name="At">When it was asked for.</param>
/// <param name="Groups">Every group, by number; empty when none was created.</param>
/// <param name="Unknown">Sites that did not answer, each with the reason.</param>
public sealed record OwnershipDocument(DateTimeOffset At, IReadOnlyList<OwnershipEntry> Groups, IReadOnlyList<string> Unknown)
{
    /// <summary>The far site; null if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FarSiteReport? Far { get; init; }
}

/// <summary>One group of an <see cref="OwnershipDocument"/>.</summary>
/// <param name="Group">Its number.</param>
/// <param name="Owner">Site that owns it; null when nobody does.</param>
/// <param name="Holder">Silo that holds it; null when none does.</param>
/// <param name="Epoch">Number of the holder's term.</param>
/// <param name="InSync">Sites whose stores have every acknowledged write.</param>
/// <param name="PreferredSite">Site that should own it.</param>
/// <param name="IsLive">Whether the holder's session was seen to renew within its lease.</param>
/// <param name="LeaseRemainingMs">How much longer the holder may serve it without another renewal, in milliseconds; null when the holder
/// did not say.</param>
/// <param name="TakeOver">The last forced take-over; null when there was none.</param>
public sealed record OwnershipEntry(
    int Group, string? Owner, string? Holder, long Epoch, IReadOnlyList<string> InSync, string PreferredSite, bool IsLive,
    long? LeaseRemainingMs, TakeOverReport? TakeOver = null)
{
    /// <inheritdoc cref="GroupOwnership.FullState"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? FullState { get; init; }
}

/// <summary>Serializer contract of the gateways' ownership responses: camel case.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(OwnershipDocument))]
[JsonSerializable(typeof(OwnershipMoves))]
[JsonSerializable(typeof(TakeOverReport))]
public sealed partial class OwnershipJson : JsonSerializerContext;

/// <summary>Answer to a planned move of groups.</summary>
/// <param name="To">The target site; empty if each group was to return to its preferred site.</param>
/// <param name="Items">What became of each.</param>
public sealed record OwnershipMoves(string To, IReadOnlyList<OwnershipMove> Items);

/// <summary>The result of moving one group.</summary>
/// <param name="Group">Its number.</param>
/// <param name="Moved">Whether the site owns it now, even if it did before.</param>
/// <param name="Detail">Why not; null when it does.</param>
public sealed record OwnershipMove(int Group, bool Moved, string? Detail);
