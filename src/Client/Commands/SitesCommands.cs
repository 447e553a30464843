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
            "sites", "Show which sites take part in replicated state; register or remove one. What was removed in one site is forgotten "
                + "when all registered ones have confirmed it.");
        root.Subcommands.Add(List(common));
        root.Subcommands.Add(
            Act(common, "register",
                "Register a site, new or back after it was removed. Everything is compared with it. Exit code 1 when a "
                + "site did not do it: repeat.", remove: false));
        root.Subcommands.Add(Act(
            common, "remove",
            "Remove a site that will not come back soon, so that the others forget without it. What it writes to grains they have "
            + "forgotten is lost. Exit code 1 when a site did not do it: repeat.",
            remove: true));
        return root;
    }

    private static Command List(CommonOptions common)
    {
        var command = new Command("list", "Show what each site knows. Exit code 1 when they differ or one does not answer.");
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
                    known.At.ToString("u", CultureInfo.InvariantCulture), known.By, known.Reason);
        console.Write(table);
        foreach (var at in document.Sites.Where(s => s.Problem is not null)) console.WriteLine($"site {at.At}: {at.Problem}");
    }
}
