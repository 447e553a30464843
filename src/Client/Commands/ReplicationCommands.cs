using System.CommandLine;
using System.Globalization;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>replication</c>: its status, and handling of events that could not be applied.</summary>
internal static class ReplicationCommands
{
    public static Command Create(CommonOptions common)
    {
        var root = new Command("replication", "Show replication status; list, replay and drop events that could not be applied.")
        { Status(common), Parked(common) };
        root.Subcommands.Add(
            Act(common, "replay", "Retry parked events. Applied events are unparked. Exits 1 if any remain parked.",
                (admin, act, stop) => admin.ReplayAsync(act, stop)));
        root.Subcommands.Add(
            Act(common, "drop",
                "Discard parked events. This site loses their changes unless they arrive another way, so the sites may diverge.",
                (admin, act, stop) => admin.DropAsync(act, stop)));
        return root;
    }

    private static Command Status(CommonOptions common)
    {
        var command = new Command("status", "Show lag, outbox, parked events and what would be lost if a site died now.");
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var document = await admin.GetReplicationAsync(stop).ConfigureAwait(false);
            common.Screen(parsed).Show(document, console => Show(console, document));
            return ClientProgram.Ok;
        });
    }

    private static Command Parked(CommonOptions common)
    {
        var site = SiteOption("only this site's parked events (default: all sites)");
        var command = new Command("parked", "List events that were received but could not be applied.") { site };
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            string[] sites = parsed.GetValue(site) is { } one ? [one]
                : [.. (await admin.GetReplicationAsync(stop).ConfigureAwait(false)).Sites.Where(s => !s.IsOff).Select(s => s.Site.Value)];
            var parkedAt = new List<ParkedAt>();
            foreach (var name in sites)
                for (string? after = ""; after is not null;)
                {
                    var page = await admin.GetParkedAsync(name, after, stop).ConfigureAwait(false);
                    parkedAt.AddRange(page.Items.Select(e => new ParkedAt(name, e)));
                    after = page.Next;
                }

            common.Screen(parsed).Show(parkedAt, console => Show(console, parkedAt));
            return ClientProgram.Ok;
        });
    }

    private static Command Act(
        CommonOptions common, string name, string description,
        Func<AdminClient, ParkedActRequest, CancellationToken, Task<ParkedResults>> act)
    {
        var site = SiteOption("site that parked them");
        site.Required = true;
        var partition = new Option<int?>("--partition") { Description = "partition of the event", HelpName = "N" };
        var id = new Option<string?>("--id") { Description = "id of the event", HelpName = "ID" };
        var all = new Option<bool>("--all") { Description = "all parked events of the site" };
        partition.BetweenIfGiven(0, DigestPage.Partitions - 1);
        var command = new Command(name, description);
        foreach (var option in new Option[] { site, partition, id, all }) command.Options.Add(option);
        command.Validators.Add(result =>
        {
            var isOne = result.GetValue(partition) is not null && result.GetValue(id) is not null;
            var isPart = result.GetValue(partition) is not null || result.GetValue(id) is not null;
            if (result.GetValue(all) == isOne || (isPart && !isOne))
                result.AddError($"{name} takes either --partition and --id, or --all.");
        });
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var results = new List<ParkedResult>();
            for (string? after = ""; after is not null;)
            {
                var request = new ParkedActRequest(
                    parsed.GetValue(site)!, parsed.GetValue(partition), parsed.GetValue(id), parsed.GetValue(all) ? after : null);
                var answer = await act(admin, request, stop).ConfigureAwait(false);
                results.AddRange(answer.Items);
                after = answer.Next;
            }

            if (!parsed.GetValue(all) && results.TrueForAll(r => r.Fate == ParkedFate.NotFound))
                throw new AdminException(
                    ErrorSlugs.NotFound, CallOutcome.NotApplied,
                    $"no event {parsed.GetValue(id)} is parked in partition {parsed.GetValue(partition)} of site {parsed.GetValue(site)}.");
            common.Screen(parsed).Show(results, console => Show(console, results));
            return results.Exists(r => r.Fate == ParkedFate.Parked) ? ClientProgram.Failed : ClientProgram.Ok;
        });
    }

    private static Option<string?> SiteOption(string description) => new("--site") { Description = description, HelpName = "SITE" };

    private static string Describe(ReplicationStoreFigures store) => store switch
    {
        { Durability: "unknown" } => "durability unknown: see Store:Durability",
        { Durability: "declared-power-loss" } => "declared safe across loss of power",
        { IsPowerSafe: true } => "safe across loss of power",
        _ => "a loss of power may take acknowledged writes besides",
    };

    private static void Show(IAnsiConsole console, ReplicationDocument document)
    {
        if (document.Sites.All(site => site.IsOff))
        {
            console.WriteLine(VerifyCommand.NoReplication);
            return;
        }

        var sites = Tables.New("site", ">grains", ">waiting", ">oldest ms", ">parked", ">tombstones", ">lost if it died now", "store");
        foreach (var site in document.Sites)
        {
            if (site.Report is not { } r)
            {
                sites.AddRow(site.Site, "", "", "", "", "", "", $"unknown: {site.Unknown}");
                continue;
            }

            sites.AddRow(
                r.Site, r.Store.Grains, r.Outbox.Grains, r.Outbox.OldestMilliseconds, r.Parked.Events, r.Tombstones.Grains,
                $"{(r.LostIfDied.IsComplete ? "" : "at least ")}{r.LostIfDied.Total}",
                Describe(r.Store));
        }

        console.Write(sites);
        var lags = Tables.New(
            "direction", "grain type", ">lag p50 ms", ">lag p99 ms", ">applied", ">duplicates", ">conflicts", ">bytes", ">gaps",
            ">state pending");
        foreach (var report in document.Sites.Select(s => s.Report).OfType<ReplicationReport>())
            foreach (var origin in report.Received)
                foreach (var type in origin.Types)
                    lags.AddRow(
                        $"{origin.Origin} to {report.Site}", type.Type, type.LagP50, type.LagP99, type.Applied, type.Duplicates,
                        type.Conflicts, type.Bytes, origin.Gaps, origin.StatePending);
        console.Write(lags);
        foreach (var report in document.Sites.Select(s => s.Report).OfType<ReplicationReport>())
        {
            foreach (var origin in report.Received.Where(o => o.StatePending > 0)) console.WriteLine(Receiving(report.Site, origin));
            if (report.Parked.FullPartitions.Count > 0)
                console.WriteLine(
                    $"site {report.Site}: partitions {string.Join(", ", report.Parked.FullPartitions)} have as many parked events as may "
                    + $"be and wait: replay or drop some");
            if (report.SilentSilos.Count > 0)
                console.WriteLine($"site {report.Site}: {string.Join(", ", report.SilentSilos)} did not answer");
        }
    }

    private static string Receiving(SiteId site, ReceivedFigures origin)
    {
        var (done, left) = (origin.Repair, origin.Repair.GrainsLeft is { } grains
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"about {grains} grains{(origin.Repair.BytesLeft is { } bytes ? $" ({bytes} bytes)" : "")} left")
            : "how much is left is not known yet");
        return string.Create(CultureInfo.InvariantCulture,
            $"site {site} receives from {origin.Origin} what is missing there: {done.GrainsDone} grains ({done.BytesDone} bytes) done, "
            + $"{left}, {origin.StatePending} partitions");
    }

    private static void Show(IAnsiConsole console, List<ParkedAt> events)
    {
        if (events.Count == 0)
        {
            console.WriteLine("nothing is parked");
            return;
        }

        var now = TimeProvider.System.GetUtcNow();
        var table = Tables.New("site", "origin", ">partition", "id", "grain", "state", "reason", ">age s", ">bytes");
        foreach (var (site, e) in events)
            table.AddRow(
                site, e.Origin, e.Partition, e.Id, e.Grain, e.State, e.Reason, (long)Math.Max(0, (now - e.At).TotalSeconds), e.Bytes);
        console.Write(table);
    }

    private static void Show(IAnsiConsole console, List<ParkedResult> results)
    {
        foreach (var result in results)
            console.WriteLine(
                string.Create(CultureInfo.InvariantCulture, $"{result.Partition}/{result.Id}: {Name(result.Fate)} {result.Detail}")
                .TrimEnd());
        if (results.Count == 0) console.WriteLine("nothing is parked");
    }

    private static string Name(ParkedFate fate) => fate switch
    {
        ParkedFate.Applied => "applied",
        ParkedFate.AlreadyApplied => "was applied already",
        ParkedFate.Dropped => "dropped",
        ParkedFate.NotFound => "not parked any more",
        _ => "stays parked,",
    };

    /// <summary>A parked event and its site.</summary>
    private sealed record ParkedAt(string Site, ParkedEntry Event);
}
