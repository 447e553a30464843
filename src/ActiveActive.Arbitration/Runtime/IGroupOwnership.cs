using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Who owns what, as this silo knows it. A service of every silo with strong state; safe for concurrent use, never waits.
/// </summary>
public interface IGroupOwnership
{
    /// <summary>This site.</summary>
    SiteId Site { get; }

    /// <summary>Number of groups of the installation.</summary>
    int Groups { get; }

    /// <summary>The group of a grain.</summary>
    GroupId GroupOf(GrainId grain);

    /// <summary>Everything recorded.</summary>
    OwnershipSnapshot Snapshot();

    /// <summary>One group; null when the arbiter has no such group, or was never heard.</summary>
    GroupOwnership? Find(GroupId group);
}
