using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// The consistent cut that the far store has, as recorded at the far arbiter. The store may have more of some logs, and may not have
/// applied all of this yet, but it needs nothing from the city to do so (S22). Stored: do not change names or types.
/// </summary>
/// <param name="Incarnation">The far store's.</param>
/// <param name="Epoch">The follower's epoch at that store.</param>
/// <param name="Nonce">The follower's nonce.</param>
internal sealed record FarCut(string Incarnation, Epoch Epoch, string Nonce)
{
    /// <summary>Where each group's log is cut, by number; none while the store has no consistent copy.</summary>
    public IReadOnlyList<CutGroup> Groups { get; init; } = [];

    /// <summary>It has every write that was acknowledged before this time, by the far site's clock.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>Whether the cut is wherever the store's logs end, as after a return. <see cref="Groups"/> then only counts them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAtEnds { get; init; }

    /// <exception cref="JsonException">Malformed input.</exception>
    public static FarCut Decode(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, FarJson.Default.FarCut) is { Incarnation: not null, Nonce: not null, Groups: not null } cut
        && cut.Groups.All(group => group is { Term: not null, Copy: null or { Id: not null, Term: not null } })
            ? cut : throw new JsonException("the record of the far site's cut is incomplete");

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, FarJson.Default.FarCut);
}

/// <summary>One group of a <see cref="FarCut"/>.</summary>
/// <param name="Place">The last position that belongs to the cut.</param>
/// <param name="Term">The term there.</param>
/// <param name="Copy">A copy of cells that has to be installed beneath the received entries first; null for none.</param>
internal sealed record CutGroup(long Place, string Term, WaitingCopy? Copy = null);

/// <summary>A complete <see cref="StagedCopy"/>.</summary>
/// <param name="Id">Its name.</param>
/// <param name="Attempt">The join under which the later entries were received.</param>
/// <param name="Base">Its cells are those of this position.</param>
/// <param name="Term">The term there.</param>
internal sealed record WaitingCopy(string Id, long Attempt, long Base, string Term);
