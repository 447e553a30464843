using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Protocol.Ownership;

/// <summary>The records as bytes: JSON, so that an operator can read them with the arbiter's own tools.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OwnershipRecords
{
    /// <summary>Writes a session.</summary>
    public static byte[] Encode(SessionRecord record) => JsonSerializer.SerializeToUtf8Bytes(record, OwnershipJson.Default.SessionRecord);

    /// <summary>Writes a group.</summary>
    public static byte[] Encode(GroupRecord record) => record is { HasAffinity: true }
        ? JsonSerializer.SerializeToUtf8Bytes(new(record), OwnershipJson.Default.GroupInFormatThree)
        : JsonSerializer.SerializeToUtf8Bytes(record, OwnershipJson.Default.GroupRecord);

    /// <summary>Writes the note of a forced take-over.</summary>
    public static byte[] Encode(ForcedTakeOverNote note) =>
        JsonSerializer.SerializeToUtf8Bytes(note, OwnershipJson.Default.ForcedTakeOverNote);

    /// <summary>Writes the identity of a store.</summary>
    public static byte[] Encode(StoreIdentityRecord record) => record is { IsFormatTwo: true }
        ? JsonSerializer.SerializeToUtf8Bytes(new(record), OwnershipJson.Default.StoreInFormatTwo)
        : JsonSerializer.SerializeToUtf8Bytes(record, OwnershipJson.Default.StoreIdentityRecord);

    /// <summary>Writes whether groups are taken over from other sites.</summary>
    public static byte[] Encode(TakeOverRule rule) => JsonSerializer.SerializeToUtf8Bytes(rule, OwnershipJson.Default.TakeOverRule);

    internal static byte[] Encode(SiteRemoval removal) => JsonSerializer.SerializeToUtf8Bytes(removal, OwnershipJson.Default.SiteRemoval);

    /// <summary>Reads whether groups are taken over from other sites.</summary>
    /// <returns>Null if this version cannot interpret the bytes.</returns>
    public static TakeOverRule? DecodeTakeOvers(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, OwnershipJson.Default.TakeOverRule) is { Lost: not null, Origin: not null } rule
                ? rule : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Reads the identity of a store.</summary>
    /// <exception cref="JsonException">Malformed input.</exception>
    public static StoreIdentityRecord DecodeStore(ReadOnlySpan<byte> bytes)
    {
        var store = JsonSerializer.Deserialize(bytes, OwnershipJson.Default.StoreInFormatTwo)?.Format2 is { } inner
            ? inner with { IsFormatTwo = true } : JsonSerializer.Deserialize(bytes, OwnershipJson.Default.StoreIdentityRecord);
        return store is { Incarnation: not null, RunId: not null }
            ? store : throw new JsonException("the record of a store lacks its incarnation or its run");
    }

    /// <summary>Reads a session.</summary>
    /// <exception cref="JsonException">Malformed input.</exception>
    public static SessionRecord DecodeSession(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, OwnershipJson.Default.SessionRecord) is { Nonce: not null } session
            ? session : throw new JsonException("the record of a session lacks its nonce");

    /// <summary>Reads a group.</summary>
    /// <exception cref="JsonException">Malformed input.</exception>
    public static GroupRecord DecodeGroup(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, OwnershipJson.Default.GroupRecord) is { } group && IsWhole(group) ? group
        : JsonSerializer.Deserialize(bytes, OwnershipJson.Default.GroupInFormatThree)?.Format3 is { } inner && IsWhole(inner)
            ? inner with { HasAffinity = true }
            : throw new JsonException("the record of a group lacks a part of its holder, in-sync set or preferred site");

    /// <summary>Reads the note of a forced take-over.</summary>
    /// <returns>Null if malformed: notes are informational, and nothing depends on them.</returns>
    public static ForcedTakeOverNote? DecodeNote(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return JsonSerializer.Deserialize(
                bytes, OwnershipJson.Default.ForcedTakeOverNote) is { Before: not null, Operator: not null, Reason: not null } note
                && IsWhole(note.Before) ? note : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>The serializer leaves a missing member empty, and a record that is written back without a site cannot be read.</summary>
    private static bool IsWhole(GroupRecord group) =>
        group is { PreferredSite.IsNone: false, InSync: not null, Holder: null or { Site.IsNone: false, Silo: not null, Nonce: not null } }
        && group.InSync.All(member => member is { Site.IsNone: false, StoreIncarnation: not null });
}

/// <summary>Source-generated JSON of the records.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, Converters = [typeof(EpochJsonConverter)])]
[JsonSerializable(typeof(SessionRecord))]
[JsonSerializable(typeof(GroupRecord))]
[JsonSerializable(typeof(ForcedTakeOverNote))]
[JsonSerializable(typeof(StoreIdentityRecord))]
[JsonSerializable(typeof(StoreInFormatTwo))]
[JsonSerializable(typeof(GroupInFormatThree))]
[JsonSerializable(typeof(TakeOverRule))]
[JsonSerializable(typeof(SiteRemoval))]
internal sealed partial class OwnershipJson : JsonSerializerContext;

/// <summary>The stored form of a record with <see cref="StoreIdentityRecord.IsFormatTwo"/>.</summary>
internal sealed record StoreInFormatTwo(StoreIdentityRecord? Format2);

/// <summary>The stored form of a record with <see cref="GroupRecord.HasAffinity"/>.</summary>
internal sealed record GroupInFormatThree(GroupRecord? Format3);

/// <summary>An epoch is a number in JSON.</summary>
internal sealed class EpochJsonConverter : JsonConverter<Epoch>
{
    public override Epoch Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetInt64());

    public override void Write(Utf8JsonWriter writer, Epoch value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Value);
}

/// <summary>A silo's heartbeat at the arbiter, written only by that silo, except for the tombstone.</summary>
/// <param name="Nonce">Of the incarnation it belongs to.</param>
/// <param name="Renewals">Number of the attempt that wrote it, so that the incarnation knows which of its transactions was applied.</param>
/// <param name="IsTombstone">Ended, by a challenger or by itself: this incarnation can never renew again.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SessionRecord(string Nonce, long Renewals, bool IsTombstone)
{
    /// <summary>Whether the silo is stopping, and so is handed no groups. Older code neither says nor heeds this.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsLeaving { get; set; }

    /// <summary>Whether its stop has begun, so that it gets a group only from a silo that can keep it no longer.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsStopping { get; set; }

    /// <summary>The silo's address in its Orleans cluster; null for older code, which is not waited for.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Address { get; set; }

    /// <summary>Whether the silo is not ready yet, and so gets a group only if no other can take it.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsStarting { get; set; }

    /// <summary>Whether its stores fail, so that the end of its renewals is no stall.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsGivingUp { get; set; }

    /// <summary>The sites whose stores must confirm its heartbeats; null for older code, which neither writes nor reads any.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<SiteId>? HeartbeatSites { get; set; }

    /// <summary>Whether a fence in that site's store ends whatever lease the silo has from heartbeats.</summary>
    internal bool NoticesFenceAt(SiteId site) => HeartbeatSites?.Contains(site) != false;

    /// <summary>Whether the silo agrees to format 2 of strong state.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool TakesFormatTwo { get; set; }

    /// <summary>Whether other silos of its site can run the grains of its groups.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool HasSubleases { get; set; }

    /// <summary>One bit for each store of its site that the silo can use; null for store 0 alone.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal int? Stores { get; set; }

    /// <summary>The sites that the silo's settings name; null for one or two, if the arbiter knows no others.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<SiteId>? Sites { get; set; }

    /// <summary>The home site that its settings name; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal SiteId? HomeSite { get; set; }
}

/// <summary>Who holds a group, and whose stores have all of it.</summary>
/// <param name="Epoch">Rises with every change of holder.</param>
/// <param name="Holder">The silo incarnation that holds it; null when nobody does.</param>
/// <param name="InSync">The stores that have every acknowledged write. Never empty. Only a silo of one of these sites may take
/// over.</param>
/// <param name="InSyncVersion">Rises with every change of the set.</param>
/// <param name="PreferredSite">Where the group should be; advisory.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupRecord(
    Epoch Epoch, SiloIncarnation? Holder, IReadOnlyList<InSyncMember> InSync, long InSyncVersion, SiteId PreferredSite)
{
    /// <summary>Fields written by newer code; preserved by every change, not for use.</summary>
    [JsonExtensionData]
    public IDictionary<string, JsonElement>? Newer { get; set; }

    /// <summary>The home site, once the group has been there; else null.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal SiteId? HomeSite { get; set; }

    /// <summary>Where a failback takes it. <see cref="PreferredSite"/> is kept for the day that there is no home site any more.</summary>
    internal SiteId BelongsIn => HomeSite ?? PreferredSite;

    /// <summary>Whether a rule chooses its grains. Earlier releases, which would look for them elsewhere, cannot read it then.</summary>
    internal bool HasAffinity { get; init; }

    /// <summary>Whether this very store is in the set.</summary>
    public bool Has(InSyncMember member) => InSync.Contains(member);

    /// <summary>The same record with another set, its version raised.</summary>
    public GroupRecord With(IReadOnlyList<InSyncMember> inSync) =>
        this with { InSync = [.. inSync.OrderBy(m => m.Site)], InSyncVersion = InSyncVersion + 1 };

    /// <inheritdoc/>
    public override string ToString() => $"{Epoch} {Holder?.ToString() ?? "nobody"} [{string.Join(' ', InSync)}] v{InSyncVersion}";
}

/// <summary>What a forced take-over leaves at the arbiter, in the same transaction.</summary>
/// <param name="Operator">Who did it.</param>
/// <param name="Reason">Why, in the operator's words.</param>
/// <param name="Before">The record it replaced: the writes acknowledged by its set and absent from the new holder's store may be
/// lost.</param>
/// <param name="At">When, by the operator's clock. Older code did not record it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ForcedTakeOverNote(string Operator, string Reason, GroupRecord Before, DateTimeOffset? At = null);

/// <summary>A store that has every acknowledged write of a group.</summary>
/// <param name="Site">The site whose store it is.</param>
/// <param name="StoreIncarnation">The store's incarnation: a store that lost data returns with a new one and is no longer this
/// member.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InSyncMember(SiteId Site, string StoreIncarnation)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Site}/{StoreIncarnation}";
}

/// <summary>
/// One run of one silo. Runs never share a nonce, so a paused run that wakes after its successor started can be told apart.
/// </summary>
/// <param name="Site">Its site.</param>
/// <param name="Silo">Its name, unique in the installation; the same for all its runs.</param>
/// <param name="Nonce">Chosen at random at start.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SiloIncarnation(SiteId Site, string Silo, string Nonce)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Silo}#{Nonce}";
}

/// <summary>Counts the holders of one group. Rises with every change of holder, restarts included; 0 before the first.</summary>
/// <param name="Value">Below 2^53, because stores compare it as a floating-point number.</param>
public readonly record struct Epoch(long Value) : IComparable<Epoch>
{
    /// <summary>The one after this.</summary>
    public Epoch Next => new(Value + 1);

    /// <summary>Whether one is older.</summary>
    public static bool operator <(Epoch left, Epoch right) => left.Value < right.Value;

    /// <summary>Whether one is newer.</summary>
    public static bool operator >(Epoch left, Epoch right) => left.Value > right.Value;

    /// <summary>Whether one is not newer.</summary>
    public static bool operator <=(Epoch left, Epoch right) => left.Value <= right.Value;

    /// <summary>Whether one is not older.</summary>
    public static bool operator >=(Epoch left, Epoch right) => left.Value >= right.Value;

    /// <inheritdoc/>
    public int CompareTo(Epoch other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override string ToString() => $"e{Value}";
}
