using System.CommandLine;
using System.Globalization;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.Verify;
using ActiveActive.Client.World;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>verify</c>: whether the sites hold the same replicated and strong state.</summary>
internal static class VerifyCommand
{
    public const string NoReplication = "there is no replicated state: the sites run without replication";

    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromSeconds(1);

    public static Command Create(CommonOptions common)
    {
        var sites = new Option<string?>("--sites")
        { Description = "sites to compare (default: all that the gateway knows)", HelpName = "SITE,SITE" };
        var wait = Durations.Option(
            "--wait", "how long to recheck differences, since replication lags briefly under writes",
            ("0s", "24h"), "10s");
        var command = new Command(
            "verify", "Compare the sites' replicated and strong state. Exits 0 if identical, 1 if anything differs "
                + "or a site does not respond.");
        command.Options.Add(sites);
        command.Options.Add(wait);
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var replication = await admin.GetReplicationAsync(stop).ConfigureAwait(false);
            var named = parsed.GetValue(sites) is { } given
                ? given.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                : [.. replication.Sites.Select(s => s.Site.Value)];
            if (named.Distinct(StringComparer.Ordinal).Count() < 2)
                throw new UsageException("only one site to compare: specify two with --sites A,B.");
            // Without replicated state nothing else would notice, and the check of that site's store would be left out.
            if (replication.IsOff && named.Except(replication.Sites.Select(s => s.Site.Value)).FirstOrDefault() is { } stranger)
                throw new UsageException($"there is no site '{stranger}': use {string.Join(", ", replication.Sites.Select(s => s.Site))}.");
            var screen = common.Screen(parsed);
            using var progress = new ProgressLines(screen);
            var result = replication.IsOff ? new(named, 0, 0, [], 0, 0) : await new StateVerifier(admin, named, TimeProvider.System)
                .RunAsync(parsed.Time(wait), progress.Tell, stop).ConfigureAwait(false);
            progress.Dispose();
            var strong = await new StrongCheck(admin, screen) { Sites = named }.RunAsync(parsed.Time(wait), stop).ConfigureAwait(false);
            var identical = result.Identical && !strong.HasFailed && !(replication.IsOff && strong.Skipped is not null);
            screen.Show(
                new
                {
                    result.Sites, result.States, result.Differing, result.Differences, result.Passes, result.ElapsedSeconds, identical,
                    strong, result.Busy, replicated = !replication.IsOff,
                },
                console =>
                {
                    // Bad news first.
                    if (!strong.HasFailed) Show(console, replication.IsOff ? null : result);
                    StrongCheck.Show(console, strong);
                    if (strong.Differing > 0) console.WriteLine("  'activeactive repair' mends what has a good copy");
                    if (strong.HasFailed) Show(console, replication.IsOff ? null : result);
                });
            return identical ? ClientProgram.Ok : ClientProgram.Failed;
        });
    }

    private static void Show(IAnsiConsole console, VerifyResult? result)
    {
        if (result is null)
        {
            console.WriteLine(NoReplication);
            return;
        }

        if (result.Busy > 0) console.WriteLine($"not compared: {result.Busy} grains that are written all the time; replication keeps up");
        var names = string.Join(" and ", result.Sites);
        if (result.Identical)
        {
            console.WriteLine(
                string.Create(CultureInfo.InvariantCulture,
                    $"identical: {result.States - result.Busy} grains at {names} have the same replicated state "
                    + $"({result.ElapsedSeconds:0.0} s)"));
            return;
        }

        console.WriteLine(
            string.Create(CultureInfo.InvariantCulture,
                $"DIFFERENT: {result.Differing} of {result.States} grains are not the same at {names} ({result.ElapsedSeconds:0.0} s)"));
        var table = Tables.New("grain", "state", ">partition", "how");
        foreach (var difference in result.Differences)
            table.AddRow(
                difference.Grain, difference.State, difference.Partition,
                difference.Lacking.Count > 0 ? $"site {string.Join(", ", difference.Lacking)} lacks it" : "differs");
        console.Write(table);
        if (result.Differing > result.Differences.Count)
            console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"and {result.Differing - result.Differences.Count} more"));
    }

    /// <summary>Prints one line per second; none if it finishes within the first.</summary>
    private sealed class ProgressLines : IDisposable
    {
        private readonly Lock _gate = new();
        private readonly Screen _screen;
        private readonly ITimer _timer;
        private VerifyProgress? _last;

        public ProgressLines(Screen screen)
        {
            _screen = screen;
            _timer = TimeProvider.System.CreateTimer(_ => Print(), null, ProgressPeriod, ProgressPeriod);
        }

        public void Tell(VerifyProgress progress)
        {
            lock (_gate) _last = progress;
        }

        public void Dispose()
        {
            _timer.Dispose();
            lock (_gate) _last = null;
        }

        private void Print()
        {
            lock (_gate)
                if (_last is { } p)
                    _screen.Line(string.Create(
                        CultureInfo.InvariantCulture,
                        $"pass {p.Pass}: {p.Partitions} of {p.Of} partitions, {p.States} grains, {p.Differing} differing"));
        }
    }
}
