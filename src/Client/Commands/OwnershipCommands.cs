using System.CommandLine;
using System.Globalization;
using ActiveActive.Client.Terminal;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>ownership</c>: who owns which groups of strong state, and planned moves.</summary>
internal static class OwnershipCommands
{
    public static Command Create(CommonOptions common)
    {
        var root = new Command(
            "ownership",
                "Show which site owns each group of strong state, and move groups. To ask the arbiter directly, use 'activeactive show'.");
        root.Subcommands.Add(Show(common));
        root.Subcommands.Add(Move(common));
        return root;
    }

    private static Command Show(CommonOptions common)
    {
        var command = new Command(
            "show", "Show each group's owner, holder, epoch, in-sync set and lease. Exits 1 if a group has no live owner.");
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var document = await admin.GetOwnershipAsync(stop).ConfigureAwait(false);
            common.Screen(parsed).Show(document, console => Print(console, document));
            return document.Groups.All(g => g.IsLive) ? ClientProgram.Ok : ClientProgram.Failed;
        });
    }

    private static Command Move(CommonOptions common)
    {
        var to = new Argument<string?>("SITE") { Description = "destination site", Arity = ArgumentArity.ZeroOrOne };
        var groups = new Option<int[]>("--group")
        { Description = "group to move; repeatable", HelpName = "N", AllowMultipleArgumentsPerToken = true };
        var all = new Option<bool>("--all") { Description = "all groups" };
        var back = new Option<bool>("--back")
        { Description = "instead of SITE: move groups to their preferred sites (default: all groups)" };
        var command = new Command("move", "Hand groups over to a site without failing or repeating calls. Exits 1 if any did not move.")
        { to, groups, all, back };
        command.Validators.Add(result =>
        {
            var (isBack, isAll) = (result.GetValue(back), result.GetValue(all));
            var areNamed = result.GetResult(groups) is { Tokens.Count: > 0 };
            if (isBack == (result.GetValue(to) is not null)) result.AddError("move takes either a SITE or --back.");
            else if (isAll ? areNamed : !areNamed && !isBack)
                result.AddError("move takes either --group or --all.");
        });
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var named = parsed.GetValue(groups) is { Length: > 0 } some ? some : null;
            var moves = await (parsed.GetValue(to) is { } site ? admin.MoveAsync(named, site, stop) : admin.MoveBackAsync(named, stop))
                .ConfigureAwait(false);
            common.Screen(parsed).Show(moves, console =>
            {
                var owner = parsed.GetValue(back) ? "the site they prefer" : $"site {moves.To}";
                console.WriteLine(string.Create(
                    CultureInfo.InvariantCulture, $"{moves.Items.Count(m => m.Moved)} of {moves.Items.Count} groups are owned by {owner}"));
                foreach (var stayed in moves.Items.Where(m => !m.Moved).GroupBy(m => m.Detail, m => m.Group))
                    console.WriteLine($"{(stayed.Count() == 1 ? "group" : "groups")} {string.Join(", ", stayed)} stayed: {stayed.Key}");
            });
            return moves.Items.All(m => m.Moved) ? ClientProgram.Ok : ClientProgram.Failed;
        });
    }

    private static void Print(IAnsiConsole console, OwnershipDocument document)
    {
        var table = Tables.New(">group", "owner", "holder", ">epoch", "in sync", "preferred", ">lease ms");
        foreach (var g in document.Groups)
            table.AddRow(
                g.Group, g.Owner ?? "nobody", g.IsLive ? g.Holder! : $"{g.Holder} (gone)", g.Epoch, string.Join(' ', g.InSync),
                g.PreferredSite, g.LeaseRemainingMs?.ToString(CultureInfo.InvariantCulture) ?? "");
        console.Write(table);
        foreach (var site in document.Groups.Where(g => g.IsLive).GroupBy(g => g.Owner).OrderBy(g => g.Key, StringComparer.Ordinal))
            console.WriteLine(
                string.Create(CultureInfo.InvariantCulture, $"site {site.Key} owns {site.Count()} of {document.Groups.Count} groups"));
        if (document.Groups.Where(g => g.TakeOver is not null).MaxBy(g => g.TakeOver!.At) is { TakeOver: { } forced } last)
            console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"the last forced take-over was of group {last.Group} at epoch {forced.ExpectedEpoch}, by {forced.By} at {forced.At:u}: "
                + $"{forced.Reason}; before it {string.Join(" and ", forced.InSync)} had every acknowledged write"));
        foreach (var line in document.Far is null ? [] : FarCommands.Describe(document.Far)) console.WriteLine(line);
        foreach (var unknown in document.Unknown) console.WriteLine(unknown);
    }
}
