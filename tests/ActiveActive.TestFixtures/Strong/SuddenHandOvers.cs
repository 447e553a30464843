using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Strong;

internal static class SuddenHandOvers
{
    /// <summary>Begins a handover without deactivating any grain.</summary>
    public static bool HandOver(this OwnershipEngine engine, GroupId group, SiteId to)
    {
        var hasBegun = false;
        engine.Step(silo => hasBegun = silo.Machine.HandOver(group, to, silo.Now));
        return hasBegun;
    }
}
