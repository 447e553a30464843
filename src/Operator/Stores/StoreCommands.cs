using System.CommandLine;
using ActiveActive.Client.Commands;
using ActiveActive.Client.World;
using ActiveActive.Operator.Backup;
using ActiveActive.Operator.Ownership;
using ActiveActive.PostgreSql;
using ActiveActive.Store;
using Spectre.Console;

namespace ActiveActive.Operator.Stores;

/// <summary><c>move-store</c> and <c>schema</c>.</summary>
/// <param name="common">The options of every command.</param>
/// <param name="access">Finds arbiter and stores.</param>
/// <param name="lease">The longest that any silo has.</param>
internal sealed class StoreCommands(CommonOptions common, Func<ParseResult, OwnershipAccess> access, Func<ParseResult, TimeSpan> lease)
{
    public Command[] Build() => [Move(), Schema()];

    private Command Move()
    {
        var site = new Option<string>("--site") { Description = "the site that moves", HelpName = "SITE", Required = true };
        var to = new Option<string?>("--to") { Description = "its new, empty store: CONNECTION, @FILE or $VARIABLE", HelpName = "STORE" };
        var reopen = new Option<bool>("--reopen") { Description = "give a move up, and let silos into the old store again" };
        var drops = new Option<bool>("--drop-later-writes") { Description = "with --reopen: even if silos have run on the new store" };
        var command = new Command(
            "move-store", "Move a site to another store, Redis or PostgreSQL, while the other site serves. Drain it and stop its silos "
            + "first. Rerun it after a failure.") { site, to, reopen, drops };
        command.SetAction(async (parsed, stop) =>
        {
            if (parsed.GetValue(reopen) == (parsed.GetValue(to) is not null))
                throw new UsageException("give either --to STORE or --reopen.");
            if (parsed.GetValue(drops) && !parsed.GetValue(reopen)) throw new UsageException("--drop-later-writes needs --reopen.");
            var (screen, found) = (common.Screen(parsed), access(parsed));
            var arbiter = found.Connect(common.Timeout(parsed));
            using var connected = arbiter as IDisposable;
            var stores = await found.LookAsync(arbiter, stop).ConfigureAwait(false);
            var given = await stores.RequireAsync(parsed.GetValue(site), stop, mayBeEmpty: true).ConfigureAwait(false);
            var (moving, old) = (given.Site, (await given.ReadAsync(arbiter: null, stop).ConfigureAwait(false)).RequireAtRest());
            var move = new StoreMove(moving, old[0], arbiter, lease(parsed), TimeProvider.System);
            if (parsed.GetValue(to) is not { } target)
            {
                await move.ReopenAsync(parsed.GetValue(drops), stop).ConfigureAwait(false);
                screen.Show(new { site = moving.Value }, console => console.Write($"site {moving} may use its old store again\n"));
                return ClientProgram.Ok;
            }

            var next = new SiteStore(found.ConnectionIn(target), stores.ServiceId) { Partitions = old.Partitions };
            await stores.RequireAsync(StoreLabel.NameOf(moving, 0), next, mayBeEmpty: true, stop).ConfigureAwait(false);
            var (records, damaged) = await BackupCommands.TellingAsync(
                screen, () => move.Progress, move.RunAsync(next, stop)).ConfigureAwait(false);
            screen.Show(new { site = moving.Value, records, damaged }, console => console.Write(
                $"{records:N0} records of site {moving} are in the new store"
                + (damaged.Count == 0 ? "" : $", without {damaged.Count:N0} damaged states that the other site will supply")
                + ". Set Store:ConnectionString to it, and start the silos: they get strong state from the other site\n"));
            return ClientProgram.Ok;
        });
        return command;
    }

    private Command Schema()
    {
        var user = new Option<string?>("--for") { Description = "also grant the silos' user what it needs", HelpName = "USER" };
        var from = new Option<int>("--from") { Description = "migrate a schema that has this version", HelpName = "VERSION" };
        var command = new Command("schema", "Print the SQL that prepares a PostgreSQL database, for silos that may not do so.")
        {
            user, from,
        };
        command.SetAction(parsed =>
        {
            if (parsed.GetValue(from) is < 0 or > PostgresSchema.Version)
                throw new UsageException($"--from takes a version from 1 to {PostgresSchema.Version}.");
            var schema = new PostgresSchema(access(parsed).ServiceOr(null));
            var (screen, script) = (common.Screen(parsed), schema.ScriptFor(parsed.GetValue(user), parsed.GetValue(from)));
            screen.Show(new { schema = schema.Name, script }, console => console.Profile.Out.Writer.Write(script));
        });
        return command;
    }
}
