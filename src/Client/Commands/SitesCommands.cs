using System.CommandLine;
using System.Globalization;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Terminal;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>sites</c>: which sites take part in replicated state.</summary>
internal static class SitesCommands
{
    public static Command Create(CommonOptions common)
    {
        var root = new Command(
            "sites", "List, register or remove the sites that take part. Each has a copy of all shared state, and tombstones are deleted "
                + "once all have confirmed them.");
        root.Subcommands.Add(List(common));
        root.Subcommands.Add(
            Act(common, "register",
                "Register a previously removed site, and compare all state with it. Exits 1 if a site did not apply "
                + "the change; rerun it then.", remove: false));
        root.Subcommands.Add(Act(
            common, "remove",
            "Remove a site, so that nothing waits for it and the others can delete tombstones. Its writes to grains they have deleted are "
            + "lost. Refused while it owns strong state, or has the only copy. Exits 1 if a site did not apply the change; rerun it then.",
            remove: true));
        return root;
    }

    private static Command List(CommonOptions common)
    {
        var command = new Command("list", "Show each site's list of sites. Exits 1 if the lists differ or a site does not respond.");
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var document = await admin.GetSitesAsync(stop).ConfigureAwait(false);
            common.Screen(parsed).Show(document, console => Show(console, document));
            return document.Sites.All(s => s.Known is not null)
                && document.Sites.Select(s => string.Join(' ', s.Known!.Where(k => k.IsRegistered).Select(k => k.Site))).Distinct()
                .Count() <= 1
                ? ClientProgram.Ok
                : ClientProgram.Failed;
        });
    }

    private static Command Act(CommonOptions common, string name, string description, bool remove)
    {
        var site = new Argument<string>("SITE") { Description = $"site to {name}" };
        var reason = new Option<string>("--reason") { Description = "why; recorded", HelpName = "TEXT", Required = true };
        var command = new Command(name, description);
        command.Arguments.Add(site);
        command.Options.Add(reason);
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var document = await admin.ChangeSiteAsync(parsed.GetValue(site)!, remove, parsed.GetValue(reason)!, stop)
                .ConfigureAwait(false);
            common.Screen(parsed).Show(document, console => Show(console, document));
            return document.Sites.All(s => s.Known is not null) ? ClientProgram.Ok : ClientProgram.Failed;
        });
    }

    private static void Show(IAnsiConsole console, SitesDocument document)
    {
        var table = Tables.New("at site", "site", "is", "since", "by", "reason");
        foreach (var at in document.Sites)
            foreach (var known in at.Known ?? [])
                table.AddRow(
                    at.At, known.Site, known.IsRegistered ? "registered" : "removed",
                    known.At == default ? "" : known.At.ToString("u", CultureInfo.InvariantCulture), known.By, known.Reason);
        console.Write(table);
        foreach (var at in document.Sites.Where(s => s.Problem is not null)) console.WriteLine($"site {at.At}: {at.Problem}");
    }
}
