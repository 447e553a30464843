using ActiveActive.Client.Admin;

namespace ActiveActive.WorldTests.Harness;

/// <summary>Puts groups where a test needs them. Where they begin depends on which site was ready first.</summary>
internal static class GroupMoves
{
    /// <summary>Hands groups to a site, and waits until it serves them with both stores in sync.</summary>
    /// <param name="admin">A gateway.</param>
    /// <param name="groups">Null for all.</param>
    /// <param name="to">The site.</param>
    /// <param name="troubles">Explains a wait that fails.</param>
    public static async Task PlaceAsync(this AdminClient admin, int[]? groups, string to, Func<string>? troubles = null)
    {
        var stop = TestContext.Current.CancellationToken;
        // A store that is catching up cannot have them yet.
        await Until.HoldsAsync($"the groups to be with site {to}", async () =>
            (await admin.MoveAsync(groups, to, stop)).Items.FirstOrDefault(m => !m.Moved)?.Detail, troubles);
        await Until.HoldsAsync("a gateway to tell so", async () => (await admin.GetOwnershipAsync(stop)).Groups.FirstOrDefault(
            g => (groups is null || groups.Contains(g.Group))
                && (g.Owner != to || !g.IsLive || g.LeaseRemainingMs is null or <= 0 || g.InSync.Count != 2))?.ToString(), troubles);
    }
}
