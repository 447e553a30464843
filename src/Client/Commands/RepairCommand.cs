using System.CommandLine;
using System.Globalization;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Terminal;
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
        var partition = new Option<int?>("--partition") { Description = "partition to compare (default: all)", HelpName = "N" };
        partition.BetweenIfGiven(0, DigestPage.Partitions - 1);
        var command = new Command(
            "repair", "Compare the sites' replicated state by digest, and exchange the differences. Exits 1 if any remain.");
        command.Options.Add(site);
        command.Options.Add(partition);
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var at = parsed.GetValue(site) ?? (await admin.GetReplicationAsync(stop).ConfigureAwait(false)).Sites[0].Site.Value;
            var (screen, started) = (common.Screen(parsed), TimeProvider.System.GetTimestamp());
            var results = new List<RepairResult>();
            for (int? from = 0; from is not null;)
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
            screen.Show(summary, console => console.WriteLine(Text(summary)));
            return summary.Refused > 0 ? ClientProgram.Failed : ClientProgram.Ok;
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
        string Site, int Partitions, long Differences, long Sent, long Received, long Refused, long Bytes, double ElapsedSeconds);
}
