using Orleans;
using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>How the far site stands, and what strong state would be lost if the city died now.</summary>
/// <param name="Site">The far site.</param>
public sealed record FarSiteReport(string Site)
{
    /// <summary>Whether it was promoted. It then counts as near, and the other members say nothing.</summary>
    public bool IsPromoted { get; init; }

    /// <summary>After a promotion: the sites whose stores get no copy until their lost writes are listed.</summary>
    public IReadOnlyList<string> Fenced { get; init; } = [];

    /// <summary>The age of its consistent copy, in milliseconds; null if it has none, or does not answer.</summary>
    public long? BehindMs { get; init; }

    /// <summary>
    /// At most so many acknowledged writes are not in that copy. Writes to one state that were committed together count once.
    /// </summary>
    public long LostWrites { get; init; }

    /// <summary>None of them is older than this, in milliseconds.</summary>
    public long LostMs { get; init; }

    /// <summary>False if there may be more: a holder did not answer, or has not heard from the far site.</summary>
    public bool IsComplete { get; init; }

    /// <summary>It has every replicated write of the city that is older than this, in milliseconds; null if that is not known.</summary>
    public long? ReplicatedMs { get; init; }

    /// <summary>Why it does not follow; null while it does.</summary>
    public string? Trouble { get; init; }
}

/// <summary>What only the city has of one group.</summary>
/// <param name="Writes">Committed entries that the far site is not known to have.</param>
/// <param name="Age">None of them is older.</param>
/// <param name="IsComplete">False if the far site has not asked this holder, so that it may lack earlier ones too.</param>
[GenerateSerializer, Immutable, Alias("aa.CityLoss")]
internal sealed record CityLoss([property: Id(0)] long Writes, [property: Id(1)] TimeSpan Age, [property: Id(2)] bool IsComplete);

/// <summary>The far site as a silo knows it.</summary>
/// <param name="Site">The site.</param>
/// <param name="IsPromoted">Whether its arbiter decides.</param>
/// <param name="Fenced">See <see cref="FarSiteReport.Fenced"/>.</param>
[GenerateSerializer, Immutable, Alias("aa.FarSiteRole")]
internal sealed record FarSiteRole([property: Id(0)] SiteId Site, [property: Id(1)] bool IsPromoted, [property: Id(2)] SiteId[] Fenced);

/// <summary>How far the follower has come.</summary>
/// <param name="Age">Of its consistent copy; null if it has none.</param>
/// <param name="Trouble">Why it does not follow; null while it does.</param>
[GenerateSerializer, Immutable, Alias("aa.FarStanding")]
internal sealed record FarStanding([property: Id(0)] TimeSpan? Age, [property: Id(1)] string? Trouble);

/// <summary>The follower of strong state, in the far site's cluster. Key 0.</summary>
[Alias("aa.IFarSiteGrain")]
internal interface IFarSiteGrain : IGrainWithIntegerKey
{
    [ReadOnly, Alias("Get")]
    Task<FarStanding> GetAsync();

    /// <summary>Reads cells of one group as of one cut.</summary>
    /// <returns>Null if that is older than the bound, or cannot be read now.</returns>
    [ReadOnly, Alias("Read")]
    Task<byte[][]?> ReadAsync(GroupId group, string[] cells, TimeSpan bound);
}
