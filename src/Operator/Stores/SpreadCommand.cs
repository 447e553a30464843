using System.CommandLine;
using ActiveActive.Arbitration;
using ActiveActive.Client.Commands;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;
using ActiveActive.Operator.Ownership;
using ActiveActive.Store;
using Spectre.Console;

namespace ActiveActive.Operator.Stores;

/// <summary><c>spread</c>: tells a site's silos which stores to use, and follows their work.</summary>
/// <param name="common">The options of every command.</param>
/// <param name="access">Finds the arbiter.</param>
internal sealed class SpreadCommand(CommonOptions common, Func<ParseResult, OwnershipAccess> access)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);

    public Command Build()
    {
        var site = new Option<string>("--site") { Description = "the site", HelpName = "SITE", Required = true };
        var over = new Option<string?>("--over")
        {
            Description = "numbers of the stores to use, e.g. 0,1; without it, the command only shows what each has", HelpName = "N,N",
        };
        var detaches = new Option<bool>("--no-wait") { Description = "with --over: return at once" };
        var command = new Command(
            "spread", "Spread a site's partitions and groups evenly over its stores, while callers work. The silos do it, and go on "
            + "if this command is interrupted.") { site, over, detaches };
        command.SetAction(async (parsed, stop) =>
        {
            if (!SiteId.TryParse(parsed.GetValue(site), out var id))
                throw new UsageException($"'{parsed.GetValue(site)}' is not a site id.");
            var (screen, wanted) = (common.Screen(parsed), NumbersIn(parsed.GetValue(over)));
            var arbiter = access(parsed).Connect(common.Timeout(parsed));
            using var connected = arbiter as IDisposable;
            var record = new LayoutRecord(arbiter, id);
            var layout = await record.ChangeAsync(
                found => found is null || wanted is null ? null : Spreading.Aim(found, wanted) with { Version = found.Version + 1 })
                .ConfigureAwait(false) ?? throw new NotFoundException(
                    $"no silo of site {id} has run with several stores: check --site, or give them Store:Shards:1:ConnectionString.");
            if (wanted is not null && !parsed.GetValue(detaches))
                layout = await FollowAsync(screen, record, layout, stop).ConfigureAwait(false);
            Show(screen, id, layout);
            return ClientProgram.Ok;
        });
        return command;
    }

    private static int[]? NumbersIn(string? text)
    {
        if (text?.Split(',', StringSplitOptions.TrimEntries) is not { } parts) return null;
        int[] numbers = [.. parts.Select(OwnershipAccess.NumberIn).OfType<int>().Distinct().Order()];
        return numbers.Length == parts.Length ? numbers
            : throw new UsageException($"--over takes numbers from 0 to {StoreLayout.MostStores - 1}, each once, as in --over 0,1.");
    }

    private static async Task<StoreLayout> FollowAsync(Screen screen, LayoutRecord record, StoreLayout layout, CancellationToken stop)
    {
        var wanted = layout.Over;
        for (string? told = null, silence = null; !Spreading.IsDone(layout);)
        {
            if ((silence ?? ProgressOf(layout)) is var progress && progress != told) screen.Line(told = progress);
            await Task.Delay(LookEvery, TimeProvider.System, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stop.IsCancellationRequested)
                throw new OutcomeUnknownException(
                    "interrupted. The silos go on: 'activeactive spread' without --over shows how far they are.");
            try
            {
                (layout, silence) = (await record.ReadAsync().ConfigureAwait(false) ?? layout, null);
            }
            catch (StoreException error) when (error.InnerException is not null)
            {
                silence = error.Message;
            }

            if (!layout.Over.SequenceEqual(wanted))
                throw new ConflictException($"somebody has asked for the stores {string.Join(',', layout.Over)} meanwhile.");
        }

        return layout;
    }

    private static string ProgressOf(StoreLayout layout) => $"moves left: {Spreading.MovesLeft(layout)}"
        + (layout.Move is { } move ? $"; {move}: {move.Phase.ToString().ToLowerInvariant()}" : "")
        + (layout.Trouble is { } trouble ? $"; waiting: {trouble}" : "");

    private static void Show(Screen screen, SiteId site, StoreLayout layout)
    {
        var stores = layout.Used().Union(layout.Over).Order()
            .Select(store => new { store, partitions = Of(layout.Partitions, store), groups = Of(layout.Groups, store) }).ToArray();
        screen.Show(
            new { site = site.Value, over = layout.Over, stores, movesLeft = Spreading.MovesLeft(layout), waiting = layout.Trouble },
            console =>
            {
                var table = Tables.New(">store", ">partitions", ">groups");
                foreach (var row in stores)
                    table.AddRow(Tables.Text(row.store), Tables.Text(row.partitions.Length), Tables.Text(row.groups.Length));
                console.Write(table);
                if (!Spreading.IsDone(layout)) screen.Line(ProgressOf(layout));
            });

        static int[] Of(int[] stores, int store) => [.. Enumerable.Range(0, stores.Length).Where(number => stores[number] == store)];
    }
}
