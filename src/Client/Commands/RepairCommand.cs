using System.CommandLine;
using System.Globalization;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Terminal;
using ActiveActive.Drills.Verify;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>repair</c>: compares the sites' replicated state now, and exchanges the differences.</summary>
internal static class RepairCommand
{
    public static Command Create(CommonOptions common)
    {
        var site = new Option<string?>(
            "--site")
        {
            Description = "site to compare with the others (default: the first); differences are repaired on both sides", HelpName = "SITE"
        };
        var partition = new Option<int?>("--partition") { Description = "only this partition of replicated state", HelpName = "N" };
        partition.BetweenIfGiven(0, DigestPage.Partitions - 1);
        var command = new Command(
            "repair", "Compare the sites' replicated and strong state, and mend the differences. Exits 1 if any remain.");
        var keep = new Option<string?>("--keep")
        {
            Description = "where it is unclear which copy of a strong state is good, overwrite the others with this site's",
            HelpName = "SITE",
        };
        command.Options.Add(keep);
        command.Options.Add(site);
        command.Options.Add(partition);
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var replication = await admin.GetReplicationAsync(stop).ConfigureAwait(false);
            var at = parsed.GetValue(site) ?? replication.Sites[0].Site.Value;
            var (screen, started) = (common.Screen(parsed), TimeProvider.System.GetTimestamp());
            var results = new List<RepairResult>();
            for (int? from = replication.IsOff ? null : 0; from is not null;)
            {
                var answer = await admin.RepairAsync(
                    new RepairRequest(at, parsed.GetValue(partition), parsed.GetValue(partition) is null ? from : null), stop)
                    .ConfigureAwait(false);
                results.AddRange(answer.Items);
                from = answer.Next;
                if (from is not null)
                    screen.Line(string.Create(
                        CultureInfo.InvariantCulture,
                        $"{from} of {DigestPage.Partitions} partitions, {results.Sum(r => r.Differences)} grains differed"));
            }

            var summary = new RepairSummary(
                at, results.Select(r => r.Partition).Distinct().Count(), results.Sum(r => r.Differences), results.Sum(r => r.Sent),
                results.Sum(r => r.Received), results.Sum(r => r.Refused),
                results.Sum(r => r.Bytes), Math.Round(TimeProvider.System.GetElapsedTime(started).TotalSeconds, 3));
            var strong = parsed.GetValue(partition) is not null ? null
                : await new StrongCheck(admin, screen) { Repairs = true, Keep = parsed.GetValue(keep) }
                    .RunAsync(common.Timeout(parsed), stop).ConfigureAwait(false);
            screen.Show(summary with { Strong = strong }, console =>
            {
                console.WriteLine(replication.IsOff ? VerifyCommand.NoReplication : Text(summary));
                StrongCheck.Show(console, strong);
            });
            return summary.Refused > 0 || strong?.HasFailed == true ? ClientProgram.Failed : ClientProgram.Ok;
        });
    }

    private static string Text(RepairSummary s) => s.Differences == 0
        ? string.Create(
            CultureInfo.InvariantCulture,
            $"equal: {s.Partitions} partitions of site {s.Site} and the other sites ({s.Bytes} bytes, {s.ElapsedSeconds:0.0} s)")
        : string.Create(
            CultureInfo.InvariantCulture,
            $"repaired: {s.Differences} grains differed in {s.Partitions} partitions; site {s.Site} sent {s.Sent} states and received "
            + $"{s.Received} ({s.Bytes} bytes, {s.ElapsedSeconds:0.0} s)")
            + (s.Refused == 0
                ? "" : string.Create(
                    CultureInfo.InvariantCulture,
                    $"; {s.Refused} states were refused, and differ still: 'replication status' and the silos' logs say more"));

    /// <summary>What a repair found and fixed.</summary>
    private sealed record RepairSummary(
        string Site, int Partitions, long Differences, long Sent, long Received, long Refused, long Bytes, double ElapsedSeconds,
        StrongResult? Strong = null);
}
