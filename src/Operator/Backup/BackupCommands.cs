using System.CommandLine;
using System.Globalization;
using System.Runtime.CompilerServices;
using ActiveActive.Arbitration;
using ActiveActive.Client.Commands;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;
using ActiveActive.Operator.Ownership;
using ActiveActive.Operator.Regrouping;
using ActiveActive.Operator.Stores;
using ActiveActive.Store;
using Spectre.Console;

namespace ActiveActive.Operator.Backup;

/// <summary><c>backup</c> and <c>restore</c>.</summary>
/// <param name="common">The options of every command.</param>
/// <param name="access">Finds arbiter and stores.</param>
internal sealed class BackupCommands(CommonOptions common, Func<ParseResult, OwnershipAccess> access)
{
    private static readonly TimeSpan TellEvery = TimeSpan.FromSeconds(5);

    private readonly Option<string?> _site = new("--site")
    { Description = "site whose store to use (default: the backup's, or the first store's)", HelpName = "SITE" };
    private readonly Option<bool> _withoutStrong = new("--without-strong")
    { Description = "skip strong state; no arbiter is needed" };

    public Command[] Build() => [Backup(), Restore()];

    private Command Backup()
    {
        var to = new Option<string?>("--to") { Description = "output file", HelpName = "FILE" };
        var force = new Option<bool>("--force") { Description = "overwrite an existing file" };
        var incomplete = new Option<bool>("--allow-incomplete")
        { Description = "accept a store that has yet to be refilled, or a clustered one whose writes never pause" };
        var command = new Command(
            "backup", "Back up a site's grain state to a file while its silos run, and check the file. Nothing is written to the store.")
        { to, force, incomplete, _site, _withoutStrong, Check() };
        command.SetAction(async (parsed, stop) =>
        {
            var file = parsed.GetValue(to) ?? throw new UsageException(
                "--to FILE is required; to check a backup, use 'backup check FILE'.");
            var (began, screen, found) = (TimeProvider.System.GetTimestamp(), common.Screen(parsed), access(parsed));
            var arbiter = parsed.GetValue(_withoutStrong) ? null : await ConnectAsync(parsed, stop).ConfigureAwait(false);
            using var _ = arbiter as IDisposable;
            var given = await found.LookAsync(arbiter, stop).ConfigureAwait(false);
            var own = await given.RequireAsync(parsed.GetValue(_site), stop).ConfigureAwait(false);
            var backup = new SiteBackup(own, arbiter, TimeProvider.System) { AllowsIncomplete = parsed.GetValue(incomplete) };
            var (header, summary, damaged) = await TellingAsync(
                screen, () => backup.Progress,
                BackupFile.WriteAsync(file, parsed.GetValue(force), stream => backup.SaveAsync(stream, stop))).ConfigureAwait(false);
            var checking = BackupFile.ReadAsync(file, (_, _, _) => Task.FromResult(true), stop);
            await TellingAsync(screen, () => "reading the file back", checking).ConfigureAwait(false);
            if (arbiter is not null && damaged.Count == 0 && !GapsOf(header, summary).Any())
                await RecordAsync(screen, arbiter, header, stop).ConfigureAwait(false);
            Show(screen, file, header, summary, damaged, TimeProvider.System.GetElapsedTime(began));
            return damaged.Count == 0 && (!summary.IsTorn || parsed.GetValue(incomplete)) ? ClientProgram.Ok : ClientProgram.Failed;
        });
        return command;
    }

    private Command Check()
    {
        var file = new Argument<string>("FILE") { Description = "backup file" };
        var affinity = new Option<string?>("--affinity")
        { Description = "also check that 'restore --affinity RULE' would take it", HelpName = "RULE" };
        var command = new Command("check", "Read a whole backup and summarize its contents. Exits 1 if it is unusable.") { file, affinity };
        command.SetAction(async (parsed, stop) =>
        {
            var (began, path) = (TimeProvider.System.GetTimestamp(), parsed.GetValue(file)!);
            var rule = ReadRule(parsed.GetValue(affinity));
            return await BackupFile.ReadAsync(path, async (header, summary, records) =>
            {
                var screen = common.Screen(parsed);
                if (Regroup(header, records, rule) is { } regrouped)
                    await TellingAsync(screen, () => regrouped.Progress, regrouped.PlanAsync(stop)).ConfigureAwait(false);
                Show(screen, path, header, summary, [], TimeProvider.System.GetElapsedTime(began));
                screen.Line(rule is null ? "The file is intact." : $"The file is intact, and can be restored with --affinity {rule}");
                return ClientProgram.Ok;
            }, stop).ConfigureAwait(false);
        });
        return command;
    }

    private Command Restore()
    {
        var from = new Option<string>("--from") { Description = "backup file", HelpName = "FILE", Required = true };
        var affinity = new Option<string?>("--affinity")
        { Description = $"regroup the grains for another Strong:Affinity: {AffinityRule.Forms}", HelpName = "RULE" };
        var command = new Command(
            "restore", "Restore a backup into an empty installation: no silo is running, and the arbiter and all stores are empty. The "
                + "other site gets its copy once the silos start. Rerun it after a failure.") { from, _site, _withoutStrong, affinity };
        command.SetAction(async (parsed, stop) =>
        {
            var (began, screen, found) = (TimeProvider.System.GetTimestamp(), common.Screen(parsed), access(parsed));
            var rule = ReadRule(parsed.GetValue(affinity));
            return await BackupFile.ReadAsync(parsed.GetValue(from)!, async (header, summary, records) =>
            {
                var arbiter = parsed.GetValue(_withoutStrong) || header.Groups == 0
                    ? null : await ConnectAsync(parsed, stop).ConfigureAwait(false);
                using var connected = arbiter as IDisposable;
                if (rule is not null && arbiter is null)
                    throw new UsageException("--affinity regroups strong state, and this restore has none: leave it out.");
                var given = await found.LookAsync(arbiter, stop, header.ServiceId).ConfigureAwait(false);
                if (parsed.GetValue(_site) is null && given.All.All(set => set.Site.Value != header.Site))
                    throw new UsageException(
                        $"it is a backup of site {header.Site}: add --store {header.Site}=CONNECTION, or give it to another with --site.");
                var own = given.Of(parsed.GetValue(_site) ?? header.Site);
                // Without strong state, the other site may already have been restored from its own backup.
                IReadOnlyList<StoreSet> stores = parsed.GetValue(_withoutStrong) ? [own] : given.All;
                foreach (var gap in GapsOf(header, summary)) screen.Line(gap);
                if (Regroup(header, records, rule) is { } regrouped)
                {
                    header = await TellingAsync(screen, () => regrouped.Progress, regrouped.PlanAsync(stop)).ConfigureAwait(false);
                    records = regrouped.ReadAsync;
                }

                var restore = new SiteRestore(own.Site, stores, arbiter, TimeProvider.System);
                var states = await TellingAsync(screen, () => restore.Progress, restore.RunAsync(header, records(stop), stop))
                    .ConfigureAwait(false);
                if ((rule?.Text ?? header.Affinity) is { } needed) screen.Line($"the silos need Strong:Affinity={needed}");
                var (took, incomplete) = (TimeProvider.System.GetElapsedTime(began), GapsOf(header, summary).Any());
                screen.Show(
                    new { backup = header.Id, site = own.Site.Value, records = states, seconds = took.TotalSeconds, incomplete },
                    console => console.Write(
                        $"{states:N0} states are in the store of site {own.Site} again, after {took.TotalSeconds:0.0} s: "
                        + "start the silos, unless another site's backup follows\n"));
                return ClientProgram.Ok;
            }, stop).ConfigureAwait(false);
        });
        return command;
    }

    /// <summary>The backup is good without this, which only the doctor reads.</summary>
    private static async Task RecordAsync(Screen screen, IArbiter arbiter, BackupHeader header, CancellationToken stop)
    {
        try
        {
            await new DataNotes(arbiter).RecordBackupAsync(header.Site, header.BeganAt, stop).ConfigureAwait(false);
        }
        catch (ActiveActiveException error)
        {
            screen.Line($"'doctor' will not know of this backup: {error.Message}");
        }
    }

    /// <returns>Null if the groups stay as they are.</returns>
    private static RegroupedBackup? Regroup(
        BackupHeader header, Func<CancellationToken, IAsyncEnumerable<BackupRecord>> records, AffinityRule? rule) =>
        rule is null ? null
        : header.Groups == 0 ? throw new UsageException("--affinity regroups strong state, and this backup has none: leave it out.")
        : rule.Text == (header.Affinity ?? AffinityRule.None.Text) ? null : new(header, records, rule);

    /// <summary>An empty one is more likely an unset variable than the wish to drop the rule.</summary>
    private static AffinityRule? ReadRule(string? text) => text is null ? null
        : (text is "" ? $"use {AffinityRule.Forms}." : AffinityRule.FindProblem(text)) is { } problem
            ? throw new UsageException($"--affinity is '{text}': {problem}")
            : AffinityRule.Parse(text);

    /// <summary>Fails before any work is done if the arbiter does not answer.</summary>
    private async Task<IArbiter> ConnectAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var arbiter = access(parsed).Connect(common.Timeout(parsed));
        await new OwnershipRegister(arbiter).ListAsync(cancellationToken).ConfigureAwait(false);
        return arbiter;
    }

    private static void Show(
        Screen screen, string file, BackupHeader header, BackupSummary summary, IReadOnlyList<string> damaged, TimeSpan took) =>
        screen.Show(
        new
        {
            file, backup = header.Id, header.ServiceId, header.Site, header.BeganAt, summary.EndedAt, header.Groups,
            records = summary.Records, bytes = new FileInfo(file).Length, damaged, seconds = took.TotalSeconds,
            unfilled = header.Unfilled ?? 0, skipped = summary.Skipped ?? 0, torn = summary.IsTorn, header.Affinity,
        },
        console =>
        {
            console.Write(string.Create(
                CultureInfo.InvariantCulture,
                $"{file}: service '{header.ServiceId}', site {header.Site}, of {summary.EndedAt:u}, "
                + $"{new FileInfo(file).Length / 1e6:N1} MB\n"));
            foreach (var (part, count) in summary.Records) console.Write($"  {count:N0} records of {NameOf(part)}\n");
            if (header.Affinity is { } rule) console.Write(new Text($"  grouped by Strong:Affinity={rule}\n"));
            foreach (var gap in GapsOf(header, summary)) console.Write($"  {gap}\n");
            foreach (var state in damaged)
                console.Write($"  NOT in it, because the store has damaged it: {state}. Run 'activeactive repair', and back up again\n");
            console.Write($"  {took.TotalSeconds:0.0} s\n");
        });

    private static IEnumerable<string> GapsOf(BackupHeader header, BackupSummary summary)
    {
        if (header.Unfilled is { } unfilled) yield return $"INCOMPLETE: {unfilled} partitions had not been refilled from the other site";
        if (summary.Skipped is { } skipped) yield return $"INCOMPLETE: {skipped} damaged states were left out";
        if (summary.IsTorn)
            yield return "INCOMPLETE: writes to the clustered store never paused, so it may have a part of a transaction. "
                + "Back up at a quieter time";
    }

    private static string NameOf(BackupPart part) => part switch
    {
        BackupPart.Replicated => "replicated state",
        BackupPart.Strong => "strong state",
        _ => "state of the site alone",
    };

    /// <summary>Reports progress periodically.</summary>
    public static async Task<T> TellingAsync<T>(Screen screen, Func<string> progress, Task<T> work)
    {
        while (await Task.WhenAny(work, Task.Delay(TellEvery, TimeProvider.System, CancellationToken.None)).ConfigureAwait(false) != work)
            screen.Line(progress());
        return await work.ConfigureAwait(false);
    }
}

/// <summary>A backup on disk: it gets its name only when complete, and only its owner can read it.</summary>
internal static class BackupFile
{
    /// <summary>Writes one.</summary>
    /// <exception cref="UsageException">It already exists, or cannot be written.</exception>
    public static async Task<T> WriteAsync<T>(string path, bool replaces, Func<Stream, Task<T>> write)
    {
        if (File.Exists(path) && !replaces)
            throw new UsageException($"'{path}' already exists: choose another name, or overwrite it with --force.");
        try
        {
            using var file = new WholeFile(path);
            var result = await write(file.Stream).ConfigureAwait(false);
            file.Finish(replaces);
            return result;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"'{path}' cannot be written: {error.Message}");
        }
    }

    /// <summary>Reads the whole backup before acting on it, so nothing is started with an incomplete one.</summary>
    /// <exception cref="UsageException">It cannot be read.</exception>
    /// <exception cref="BackupException">It cannot be used.</exception>
    public static async Task<T> ReadAsync<T>(
        string path, Func<BackupHeader, BackupSummary, Func<CancellationToken, IAsyncEnumerable<BackupRecord>>, Task<T>> act,
        CancellationToken cancellationToken)
    {
        try
        {
            await using var stream = File.OpenRead(path);
            using var whole = await BackupReader.OpenAsync(stream, cancellationToken).ConfigureAwait(false);
            await foreach (var _ in whole.ReadAsync(cancellationToken).ConfigureAwait(false))
            {
                // Each block is verified against its checksum.
            }

            return await act(whole.Header, whole.Summary!, stop => ReadAgainAsync(stream, stop)).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"'{path}' cannot be read: {error.Message}");
        }
    }

    private static async IAsyncEnumerable<BackupRecord> ReadAgainAsync(
        Stream stream, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        stream.Position = 0;
        using var reader = await BackupReader.OpenAsync(stream, cancellationToken).ConfigureAwait(false);
        await foreach (var record in reader.ReadAsync(cancellationToken).ConfigureAwait(false)) yield return record;
    }
}
