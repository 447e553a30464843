using ActiveActive.Protocol.Ownership;
using Orleans.Metadata;

namespace ActiveActive.Arbitration;

/// <summary>What follows from a grain's id and type for its strong state. Thread-safe.</summary>
internal sealed class StrongGrains(IOwnership engine, GrainPropertiesResolver types)
{
    /// <summary>Whether a grain is known to have strong state.</summary>
    public bool IsStrong(GrainId grain) => types.TryGetGrainProperties(grain.Type, out var type) && type.HasStrongState();

    /// <summary>For a cell that another silo has named: one that has never read the arbiter may have another affinity rule (S32).</summary>
    public void RequireIn(GroupId group, string cell)
    {
        if (cell.StartsWith("aa.", StringComparison.Ordinal) || !StateRecord.TryParseCell(cell, out var grain, out _)) return;
        if (engine.GroupOf(grain) != group)
            throw new InvalidRequestException(nameof(cell), $"{grain} is not in group {group}: give all silos the same Strong:Affinity.");
    }

    /// <summary>The refusal of a call that has not begun, marked if its caller should wait for the next owner.</summary>
    public ActiveActiveException BeforeCall(GrainId grain, ActiveActiveException refusal) =>
        refusal is OwnerUnreachableException or ArbiterUnreachableException
        && types.TryGetGrainProperties(grain.Type, out var type) && type.Properties.ContainsKey(StrongGroups.AwaitsOwnerProperty)
        && engine.Locator.Locate(engine.GroupOf(grain)).Whereabouts != GroupWhereabouts.NotCreated
            ? refusal.Awaiting(grain)
            : refusal;
}
