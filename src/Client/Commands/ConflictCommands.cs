using System.CommandLine;
using System.Globalization;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Terminal;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>conflicts</c>: shows what merges discarded or combined, and restores discarded values.</summary>
internal static class ConflictCommands
{
    /// <summary>Characters of an id needed to tell it apart.</summary>
    private const int ShownId = 8;

    public static Command Create(CommonOptions common)
    {
        return new Command("conflicts", "List what merges discarded or combined, and restore discarded values.")
        { List(common), Show(common), Replay(common) };
    }

    private static Command List(CommonOptions common)
    {
        var filter = new Filter();
        var limit = new Option<int>("--limit")
        { Description = "maximum number of conflicts to list", HelpName = "N", DefaultValueFactory = _ => 50 };
        limit.Between(1, 100_000);
        var command = new Command("list", "List the conflicts of all sites, newest first.");
        filter.AddTo(command);
        command.Options.Add(limit);
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var unknown = new List<string>();
            var conflicts = await ReadAsync(admin, filter.Query(parsed), unknown, stop).Take(parsed.GetValue(limit)).ToListAsync(stop)
                .ConfigureAwait(false);
            if (unknown.Count > 0 && (await admin.GetReplicationAsync(stop).ConfigureAwait(false)).Sites.All(site => site.IsOff))
                unknown.Clear();
            common.Screen(parsed).Show(new { items = conflicts, unknown }, console => Print(console, conflicts, unknown));
            return unknown.Count == 0 ? ClientProgram.Ok : ClientProgram.Failed;
        });
    }

    private static Command Show(CommonOptions common)
    {
        var (filter, id) = (new Filter(), IdArgument());
        var command = new Command("show", "Show the details of one conflict.") { id };
        filter.AddTo(command);
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var conflict = await FindAsync(admin, filter.Query(parsed), parsed.GetValue(id)!, stop).ConfigureAwait(false);
            common.Screen(parsed).Show(conflict, console => Print(console, conflict));
            return ClientProgram.Ok;
        });
    }

    private static Command Replay(CommonOptions common)
    {
        var (filter, id) = (new Filter(), IdArgument());
        var command = new Command(
            "replay", "Restore a conflict's discarded value as a new write, replacing the current value in all sites. "
                + "Recorded in the audit log.");
        command.Arguments.Add(id);
        filter.AddTo(command);
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var conflict = await FindAsync(admin, filter.Query(parsed), parsed.GetValue(id)!, stop).ConfigureAwait(false);
            var replayed = await admin.ReplayConflictAsync(new ConflictReplayRequest(conflict.Grain, conflict.State, conflict.Id), stop)
                .ConfigureAwait(false);
            common.Screen(parsed).Show(replayed, console => console.WriteLine(replayed.Fate switch
            {
                ConflictReplayFate.Replayed => $"{Place(conflict)} is '{conflict.Discarded.Value}' again, written at site {replayed.Site}",
                ConflictReplayFate.AlreadyShown => $"{Place(conflict)} is '{conflict.Discarded.Value}' already",
                ConflictReplayFate.NotReplayable =>
                    "there is nothing to write again: the rule lost nothing, or the value was too long to be kept",
                _ => "the conflict is not on record any more",
            }));
            return replayed.Fate is ConflictReplayFate.Replayed or ConflictReplayFate.AlreadyShown
                ? ClientProgram.Ok : ClientProgram.Failed;
        });
    }

    private static Argument<string> IdArgument()
    {
        var id = new Argument<string>("ID")
        { Description = $"conflict id, or its first {ShownId} characters as shown by 'conflicts list'" };
        id.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<string>() is not { Length: >= ShownId })
                result.AddError($"an id has at least {ShownId} characters; 'conflicts list' shows them.");
        });
        return id;
    }

    /// <summary>Conflicts, fetched lazily page by page.</summary>
    private static async IAsyncEnumerable<ListedConflict> ReadAsync(
        AdminClient admin, ConflictQuery query, List<string> unknown,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken stop)
    {
        for (string? after = ""; after is not null;)
        {
            var page = await admin.GetConflictsAsync(query with { After = after }, stop).ConfigureAwait(false);
            foreach (var site in page.Unknown.Except(unknown)) unknown.Add(site);
            foreach (var conflict in page.Items) yield return conflict;
            after = page.Next;
        }
    }

    private static async Task<ListedConflict> FindAsync(AdminClient admin, ConflictQuery query, string id, CancellationToken stop)
    {
        var unknown = new List<string>();
        var conflict = await ReadAsync(admin, query, unknown, stop).FirstOrDefaultAsync(
            c => c.Id.StartsWith(id, StringComparison.Ordinal), stop).ConfigureAwait(false);
        return conflict ?? throw new AdminException(
            ErrorSlugs.NotFound, CallOutcome.NotApplied,
            $"no conflict {id} is on record{(unknown.Count > 0 ? $" where it could be looked for ({string.Join("; ", unknown)})" : "")}.");
    }

    private static void Print(IAnsiConsole console, List<ListedConflict> conflicts, List<string> unknown)
    {
        if (conflicts.Count == 0) console.WriteLine("no conflicts are on record");
        var table = Tables.New("time", "id", "grain", "what", "shown", "discarded or combined", "rule");
        foreach (var c in conflicts)
            table.AddRow(
                c.At.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture), c.Id[..ShownId], c.Grain,
                c.Path.Length > 0 ? c.Path : c.State, Short(c.Kept), Short(c.Discarded),
                c.ReplayedAt is null ? c.Rule : $"{c.Rule}, replayed");
        if (conflicts.Count > 0) console.Write(table);
        foreach (var site in unknown) console.WriteLine(site);
    }

    private static void Print(IAnsiConsole console, ListedConflict conflict)
    {
        console.WriteLine($"{Place(conflict)}: {conflict.Rule}, id {conflict.Id}");
        console.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"recorded {conflict.At:O} at site {string.Join(", ", conflict.RecordedAt)}"));
        foreach (var (name, side) in new[] { ("shown", conflict.Kept), ("discarded", conflict.Discarded) })
            console.WriteLine($"{name}: '{side.Value}'{Origin(side)}");
        if (conflict.ReplayedAt is { } replayed)
            console.WriteLine(
                string.Create(CultureInfo.InvariantCulture, $"it was replayed {replayed:O}: the discarded value was written again"));
        console.WriteLine(
            conflict.IsReplayable ? $"'conflicts replay {conflict.Id[..ShownId]}' brings the discarded value back" : "nothing to replay");
    }

    private static string Place(ListedConflict conflict) =>
        conflict.Path.Length > 0 ? $"{conflict.Path} of {conflict.Grain}" : $"{conflict.State} of {conflict.Grain}";

    /// <summary>A removal names no site.</summary>
    private static string Origin(ConflictSide side) => side.Site is "" ? "" : string.Create(
        CultureInfo.InvariantCulture, $" of site {side.Site}{(side.At is { } at ? $", {at:O}" : "")}, write {side.Write}");

    private static string Short(ConflictSide side) =>
        $"{(side.Site is "" ? "" : $"{side.Site}: ")}{(side.Value.Length > 30 ? $"{side.Value[..29]}…" : side.Value)}";

    /// <summary>The options that select conflicts.</summary>
    private sealed class Filter
    {
        private readonly Option<string?> _grain = new("--grain") { Description = "only this grain", HelpName = "TYPE/KEY" };
        private readonly Option<string?> _type = new("--type") { Description = "only grains of this type", HelpName = "TYPE" };
        private readonly Option<DateTimeOffset?> _since = Moment("--since", "recorded at or after this time");
        private readonly Option<DateTimeOffset?> _until = Moment("--until", "recorded at or before this time");

        public void AddTo(Command command)
        {
            foreach (var option in new Option[] { _grain, _type, _since, _until }) command.Options.Add(option);
        }

        public ConflictQuery Query(ParseResult parsed) =>
            new(parsed.GetValue(_grain) ?? "", parsed.GetValue(_type) ?? "", parsed.GetValue(_since), parsed.GetValue(_until));

        private static Option<DateTimeOffset?> Moment(string name, string description) => new(name)
        {
            Description = $"{description}: a timestamp, or an age such as 10m", HelpName = "TIME",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                // Only with a unit: 12:00 is a time of day.
                if (text.Any(char.IsAsciiLetter) && DurationText.TryParse(text, out var ago) && ago.TotalDays < 36_500)
                    return TimeProvider.System.GetUtcNow() - ago;
                if (DateTimeOffset.TryParse(text, CultureInfo.CurrentCulture, out var moment)) return moment;
                result.AddError($"{name} takes a timestamp such as 2026-01-31T12:00Z, or an age such as 10m; got '{text}'.");
                return null;
            },
        };
    }
}
