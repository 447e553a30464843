using System.CommandLine;
using System.Globalization;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>far status</c>: how far behind the far site is.</summary>
internal static class FarCommands
{
    public static Command Status(CommonOptions common)
    {
        var status = new Command(
            "status", "Show what strong state would be lost if the city died now. Exits 1 unless a far site follows the city.");
        return common.WithAdmin(status, async (parsed, admin, stop) =>
        {
            var document = await admin.GetOwnershipAsync(stop).ConfigureAwait(false);
            common.Screen(parsed).Show(new { far = document.Far, document.Unknown }, console =>
            {
                foreach (var line in Describe(document.Far).Concat(DescribeReplicated(document.Far)).Concat(document.Unknown))
                    console.WriteLine(line);
            });
            return document.Far is { IsPromoted: false, BehindMs: not null, Trouble: null } ? ClientProgram.Ok : ClientProgram.Failed;
        });
    }

    /// <summary>The report in words.</summary>
    public static IEnumerable<string> Describe(FarSiteReport? far)
    {
        if (far is null)
        {
            yield return "no silo that answers knows a far site: see FarSite:Site";
            yield break;
        }

        if (far.IsPromoted)
        {
            yield return $"the far site {far.Site} is promoted; once the city runs again, use 'activeactive far return'";
            if (far.Fenced.Count > 0) yield return $"until then {string.Join(" and ", far.Fenced)} get no copy of strong state";
            yield break;
        }

        yield return far.BehindMs is { } behind
            ? $"the far site {far.Site} has a consistent copy of strong state from {Seconds(behind)} ago"
            : $"the far site {far.Site} is not known to have a consistent copy of strong state";
        if (far.Trouble is { } trouble) yield return $"it does not follow now: {trouble}";
        yield return "if the city died now, " + far switch
        {
            { IsComplete: true, LostWrites: 0 } => "no strong write would be lost",
            { IsComplete: true } => $"at most {far.LostWrites} strong writes would be lost, all of the last {Seconds(far.LostMs)}",
            { LostWrites: 0 } => "every later strong write would be lost; how many there are is not known",
            _ => $"every later strong write would be lost; the owners that answer know of {far.LostWrites}",
        };
        if (far is { Trouble: not null, BehindMs: not null }) yield return $"if the city is lost: activeactive far promote {far.Site}";
    }

    private static IEnumerable<string> DescribeReplicated(FarSiteReport? far) => far is not { IsPromoted: false } ? []
        : far.ReplicatedMs is { } age ? [$"of replicated state, it may lack the writes of the last {Seconds(age)}"]
        : ["what it lacks of replicated state is unknown"];

    private static string Seconds(long milliseconds) => string.Create(CultureInfo.InvariantCulture, $"{milliseconds / 1000.0:0.0} s");
}
