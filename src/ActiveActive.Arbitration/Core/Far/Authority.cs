using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// Which arbiter decides about strong state: the city's, or the far site's. Operators change it at the far one, and silos copy it to the
/// city's. Stored: do not change names or types.
/// </summary>
/// <param name="Generation">Rises with every change of <paramref name="State"/>.</param>
/// <param name="State">Who decides.</param>
internal sealed record Authority(long Generation, AuthorityState State)
{
    /// <summary>What holds while neither arbiter has a record.</summary>
    public static Authority Initial { get; } = new(0, AuthorityState.City);

    /// <summary>The site that was promoted.</summary>
    public string Site { get; init; } = "";

    /// <summary>The epoch that the promotion fences with; 0 until the far store has the whole cut.</summary>
    public Epoch Epoch { get; init; }

    /// <summary>Sites whose stores may have writes that the promotion lacked. They get no copy until those are listed (S24).</summary>
    public IReadOnlyList<SiteId> Fenced { get; init; } = [];

    public string Operator { get; init; } = "";

    public string Reason { get; init; } = "";

    /// <summary>Whether this is the copy at the city's arbiter.</summary>
    public bool IsCopy { get; init; }

    /// <summary>Whether the arbiter that has this record is the city's, and no longer decides.</summary>
    [JsonIgnore]
    public bool IsAtReplacedArbiter => IsCopy && State != AuthorityState.City;

    /// <exception cref="JsonException">Malformed input.</exception>
    public static Authority In(ArbiterEntry entry) => entry.Exists ? Decode(entry.Value.Span) : Initial;

    /// <exception cref="JsonException">Malformed input.</exception>
    public static Authority Decode(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, FarJson.Default.Authority)
            is { Generation: >= 0, Site: not null, Fenced: not null, Operator: not null, Reason: not null } found
        && Enum.IsDefined(found.State) && !found.Fenced.Any(site => site.IsNone)
            ? found : throw new JsonException("the record of which arbiter decides is incomplete");

    /// <summary>What a silo goes by after one look at both arbiters (S23).</summary>
    /// <param name="known">What it went by before; null if nothing yet.</param>
    /// <param name="atFar">The far arbiter's record; null if it did not answer.</param>
    /// <param name="atCity">The same for the city's.</param>
    /// <param name="cityRuns">Whether silos of the city are renewing their sessions there, so that it has not been stopped.</param>
    /// <returns>Null while it cannot know: a city that starts may have been replaced while it was down.</returns>
    public static Authority? Choose(Authority? known, Authority? atFar, Authority? atCity, bool cityRuns)
    {
        var newest = new[] { atFar, atCity, known }.OfType<Authority>().MaxBy(each => each.Generation);
        var isVouchedFor = known is not null || newest is { State: not AuthorityState.City }
            || (atCity is not null && (atFar is not null || cityRuns));
        return isVouchedFor ? newest : null;
    }

    public Authority Next(AuthorityState state) => this with { Generation = Generation + 1, State = state };

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, FarJson.Default.Authority);
}

/// <summary>Stored as numbers; never renumber them.</summary>
internal enum AuthorityState
{
    /// <summary>The city's arbiter decides, and the far site follows.</summary>
    City = 0,

    /// <summary>Neither does: the city's leases are running out.</summary>
    Promoting = 1,

    /// <summary>The far site's arbiter decides, and no site is far.</summary>
    Far = 2,

    /// <summary>Neither does: the leases of the far arbiter are running out.</summary>
    Returning = 3,
}

/// <summary>Source-generated JSON of the far site's records.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, Converters = [typeof(EpochJsonConverter)])]
[JsonSerializable(typeof(Authority))]
[JsonSerializable(typeof(FarCut))]
internal sealed partial class FarJson : JsonSerializerContext;
