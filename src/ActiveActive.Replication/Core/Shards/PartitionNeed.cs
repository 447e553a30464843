using ActiveActive.Store;

namespace ActiveActive.Protocol.Replication;

/// <summary>What a call needs of its partition. All but the first wait for some phase of a move to end (G10).</summary>
internal enum PartitionNeed
{
    /// <summary>Single grains, and what the new store can do without.</summary>
    Nothing,

    /// <summary>It changes retired lives or parked events, which are copied while the partition is leaving.</summary>
    Notes,

    /// <summary>It lists or sums up, so the store must have all grains.</summary>
    AllGrains,

    /// <summary>It removes a grain, which would come back from the old store.</summary>
    OnlyCopy,
}

/// <summary>Decides which calls a partition takes. Pure.</summary>
internal static class PartitionNeeds
{
    public static bool IsMetIn(this PartitionNeed need, MovePhase phase) => need switch
    {
        PartitionNeed.Notes => phase != MovePhase.Leaving,
        PartitionNeed.AllGrains => phase != MovePhase.Filling,
        PartitionNeed.OnlyCopy => phase is MovePhase.None or MovePhase.Comparing,
        _ => true,
    };
}
