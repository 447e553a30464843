using System.Globalization;
using System.Text.RegularExpressions;

namespace ActiveActive.WorldTests.SiteCuts;

/// <summary>The leases of silos, from what they log at level Trace, and whether any two overlap (S4).</summary>
/// <remarks>A silo that is killed may take its last line with it: then its lease is known up to the renewal before.</remarks>
internal static partial class LeaseLog
{
    /// <summary>Reads the log of one silo, over all its runs.</summary>
    public static IReadOnlyList<Lease> Read(string silo, IEnumerable<string> lines)
    {
        var leases = new Dictionary<(int Group, long Epoch), Lease>();
        foreach (var line in lines)
        {
            if (Answering().Match(line) is { Success: true } renewed)
            {
                var (group, epoch, from, until) = ((int)Number(renewed, 1), Number(renewed, 2), Number(renewed, 3), Number(renewed, 4));
                leases[(group, epoch)] = new(
                    silo, group, epoch, leases.TryGetValue((group, epoch), out var known) ? known.From : from, until);
            }
            else if (Silent().Match(line) is { Success: true } ended && ((int)Number(ended, 1), Number(ended, 2)) is var hold
                && leases.TryGetValue(hold, out var lease))
            {
                leases[hold] = lease with { Until = Math.Min(lease.Until, Number(ended, 3)) };
            }
        }

        return [.. leases.Values];
    }

    /// <summary>Every lease that begins before another one of its group has ended; empty when there is none.</summary>
    public static IReadOnlyList<string> Overlaps(IEnumerable<Lease> leases)
    {
        var wrong = new List<string>();
        // A hold that is ready only after its deadline is traced, but never serves.
        foreach (var group in leases.Where(l => l.From < l.Until).GroupBy(l => l.Group))
        {
            Lease? longest = null;
            foreach (var lease in group.OrderBy(l => l.From))
            {
                if (longest is not null && lease.From < longest.Until) wrong.Add($"{lease} began before {longest} had ended");
                if (longest is null || lease.Until > longest.Until) longest = lease;
            }
        }

        return wrong;
    }

    private static long Number(Match match, int group) => long.Parse(match.Groups[group].ValueSpan, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"group (\d+): may be answered for under e(\d+) from (\d+) until (\d+)")]
    private static partial Regex Answering();

    [GeneratedRegex(@"group (\d+): not answered for any more under e(\d+) since (\d+)")]
    private static partial Regex Silent();
}
