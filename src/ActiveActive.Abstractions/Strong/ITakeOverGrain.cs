using Orleans;

namespace ActiveActive;

/// <summary>
/// Controls whether silos may take over groups of strong state from another site. Stored at the arbiter; answered by whichever silo the
/// call reaches. Key 0.
/// </summary>
[Alias("aa.ITakeOverGrain")]
public interface ITakeOverGrain : IGrainWithIntegerKey
{
    /// <summary>Sets the rule, unless a newer one exists. Every silo applies it within two seconds.</summary>
    /// <exception cref="ArbiterUnreachableException">The arbiter does not answer; nothing changed.</exception>
    /// <exception cref="OutcomeUnknownException">Outcome at the arbiter unknown; retry.</exception>
    /// <exception cref="ConflictException">Another rule was set concurrently; retry.</exception>
    [Alias("Set")]
    Task SetAsync(TakeOverRule rule);
}

/// <summary>
/// Whether silos take over groups from another site. Takeovers within a site are always allowed, and any silo may accept a handover.
/// </summary>
/// <param name="IsAutomatic">Whether they do so automatically once the holder's session has ended.</param>
/// <param name="Lost">Sites declared lost, from which they may take over regardless.</param>
/// <param name="Counter">Orders rules: the higher one wins.</param>
/// <param name="Origin">Tie-breaker: the ordinally greater origin wins.</param>
[GenerateSerializer, Immutable, Alias("aa.TakeOverRule")]
public sealed record TakeOverRule(
    [property: Id(0)] bool IsAutomatic, [property: Id(1)] IReadOnlyList<SiteId> Lost, [property: Id(2)] long Counter,
    [property: Id(3)] string Origin)
{
    /// <summary>The default rule, until one is set.</summary>
    public static TakeOverRule Initial { get; } = new(true, [], 0, string.Empty);

    /// <summary>Whether groups may be taken from an unresponsive silo of that site.</summary>
    public bool Allows(SiteId site) => IsAutomatic || Lost.Contains(site);

    /// <summary>Whether both are equal, ignoring origin and counter.</summary>
    public bool IsLike(TakeOverRule other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return IsAutomatic == other.IsAutomatic && Lost.Order().SequenceEqual(other.Lost.Order());
    }

    /// <summary>Whether this one replaces the other.</summary>
    public bool IsNewerThan(TakeOverRule other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return Counter != other.Counter ? Counter > other.Counter : string.CompareOrdinal(Origin, other.Origin) > 0;
    }
}
