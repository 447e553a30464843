using Orleans;

namespace ActiveActive;

/// <summary>
/// Ownership of strong state for gateways and operators: answered by whichever silo the call reaches, from what it knows. Key 0.
/// </summary>
[Alias("aa.IStrongOwnershipGrain")]
public interface IStrongOwnershipGrain : IGrainWithIntegerKey
{
    /// <summary>Every group as the answering silo knows it: at most seconds stale while it can reach the arbiter.</summary>
    [Alias("Get")]
    Task<OwnershipSnapshot> GetAsync();

    /// <summary>
    /// Creates the groups of a new installation; an operator does this once. Neither store may contain strong state; existing groups are
    /// left unchanged.
    /// </summary>
    /// <param name="preferredSites">Preferred sites, assigned to the groups round-robin; not empty.</param>
    /// <returns>How many groups exist afterwards.</returns>
    /// <exception cref="ConflictException">A store has strong state the arbiter does not know of; nothing was recorded for such
    /// groups.</exception>
    /// <exception cref="OutcomeUnknownException">Outcome at the arbiter unknown; retry.</exception>
    [Alias("Create")]
    Task<int> CreateGroupsAsync(IReadOnlyList<SiteId> preferredSites);
}

/// <summary>Ownership of all groups as one silo knows it.</summary>
/// <param name="Site">The answering silo's site.</param>
/// <param name="Silo">The answering silo by name.</param>
/// <param name="Groups">Every group recorded at the arbiter, by number; empty when none was created or the arbiter was never heard.</param>
/// <param name="Age">Time since the silo last heard from the arbiter; readers stop trusting a stale snapshot.</param>
[GenerateSerializer, Immutable, Alias("aa.OwnershipSnapshot")]
public sealed record OwnershipSnapshot(
    [property: Id(0)] SiteId Site, [property: Id(1)] string Silo, [property: Id(2)] IReadOnlyList<GroupOwnership> Groups,
    [property: Id(3)] TimeSpan Age)
{
    /// <summary>
    /// Sites where at least one silo was seen to renew its arbiter session within its lease; null if an older silo answers.
    /// </summary>
    [Id(4)]
    public IReadOnlyList<SiteId>? LiveSites { get; init; }

    /// <summary>Sites with any silo known to the arbiter, live or not; null if an older silo answers.</summary>
    [Id(5)]
    public IReadOnlyList<SiteId>? KnownSites { get; init; }

    /// <summary>Whether groups are taken over from other sites; null when an older silo answers, which always does.</summary>
    [Id(6)]
    public TakeOverRule? TakeOvers { get; init; }

    /// <summary>Null if no site is declared far.</summary>
    [Id(7)]
    internal FarSiteRole? Far { get; init; }
}
