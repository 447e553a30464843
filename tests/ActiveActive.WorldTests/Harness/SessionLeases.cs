using System.Text.RegularExpressions;

namespace ActiveActive.WorldTests.Harness;

/// <summary>The leases that a world's silos have from the arbiter, as their metrics show them.</summary>
internal static partial class SessionLeases
{
    /// <returns>The name of a silo whose lease is not as asked; null if all are.</returns>
    public static async Task<string?> FindUnlessAsync(WorldAccess access, bool hasLapsed)
    {
        foreach (var silo in access.World.Silos)
            if (Lapsed().IsMatch(await access.Http.GetStringAsync($"{silo.OperationsUrl}/metrics")) != hasLapsed) return silo.Name;
        return null;
    }

    [GeneratedRegex(@"^activeactive_strong_lease_remaining_seconds\S* 0( |$)", RegexOptions.Multiline)]
    private static partial Regex Lapsed();
}
