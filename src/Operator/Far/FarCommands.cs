using System.CommandLine;
using System.Globalization;
using ActiveActive.Arbitration;
using ActiveActive.Client.Commands;
using ActiveActive.Client.World;
using ActiveActive.Operator.Backup;
using ActiveActive.Operator.Ownership;
using ActiveActive.Operator.Stores;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using Spectre.Console;

namespace ActiveActive.Operator.Far;

/// <summary><c>far promote</c> and <c>far return</c>: strong state goes to the far site when the city is lost, and back.</summary>
internal sealed class FarCommands(CommonOptions common, Func<ParseResult, OwnershipAccess> access, Func<ParseResult, TimeSpan> leaseSpan)
{
    private readonly Option<string?> _arbiter = new("--far-arbiter")
    {
        Description = "all members of the far site's arbiter (default: the local world's)", HelpName = "URL,URL,URL",
    };

    public Command[] Build()
    {
        Command[] commands = [Promote(), Return()];
        foreach (var command in commands) command.Options.Add(_arbiter);
        return commands;
    }

    private static string Loss(FarCut cut) => string.Create(CultureInfo.InvariantCulture,
        $"the far site has every strong write that was acknowledged before {cut.At:yyyy-MM-dd HH:mm:ss.fff} UTC, and no half of a "
        + $"transaction. Later ones may be lost.");

    private static async Task RequireStoreAsync(StoreSet store, FarCut cut, CancellationToken stop)
    {
        await using var logs = await StoredGroupLogs.ConnectAsync(store, arbiter: null, stop, mayFence: false).ConfigureAwait(false);
        if ((await logs.ReadAsync(new(0), stop).ConfigureAwait(false)).Incarnation != cut.Incarnation)
            throw new ConflictException(
                $"site {store.Site} is not the far site, or its store has lost its data: nothing was changed. "
                + "'activeactive far status' names the far site.");
    }

    /// <summary>Another arbiter would show no silo of the city running.</summary>
    private static async Task RequirePairIfUpAsync(ArbiterPair pair, CancellationToken stop)
    {
        try
        {
            if (await pair.RefuseAsync(stop).ConfigureAwait(false) is { } mismatch) throw new ConflictException(mismatch);
        }
        catch (ArbiterUnreachableException)
        {
            // It is lost with the city.
        }
    }

    /// <summary>Groups that go to an arbiter which the silos do not ask are served by nobody. They mark theirs, even a new one.</summary>
    private static async Task RequireUsedAsync(IArbiter city, CancellationToken stop)
    {
        if (await city.ViewAsync(stop).ConfigureAwait(false) is { Installation: null } view
            && !new SiteChanges(view.Listing).Authority.IsCopy)
            throw new ConflictException(
                "no silo uses the arbiter that was given as the city's: check --arbiter. If it is a new one, start or restart a silo of "
                + "the city first. Nothing was changed.");
    }

    private Command Promote()
    {
        var site = new Argument<string>("SITE") { Description = "the far site" };
        var isStopped = new Option<bool>("--city-is-stopped")
        { Description = "confirms that no silo of the city runs; without it, the command only shows what may be lost" };
        var (reason, by) =
            (new Option<string?>("--reason") { Description = "recorded at the arbiter", HelpName = "TEXT" }, OwnershipCommands.By());
        var command = new Command(
            "promote", "Give all strong state to the far site, as of its last consistent cut. It needs only that site's arbiter and store. "
                + "ACKNOWLEDGED WRITES MAY BE LOST.") { site, isStopped, reason, by };
        command.SetAction(async (parsed, stop) =>
        {
            var (screen, given) = (common.Screen(parsed), access(parsed));
            using var far = OpenFar(parsed);
            var stores = await given.LookAsync(far, stop).ConfigureAwait(false);
            var set = stores.Of(parsed.GetValue(site)) with { Needed = StoreDurability.PowerLoss };
            var promotion = new FarPromotion(far, set.Site, leaseSpan(parsed), TimeProvider.System);
            var state = await promotion.LookAsync(stop).ConfigureAwait(false);
            await stores.RequireAsync(set.Site.Value, stop).ConfigureAwait(false);
            await RequireStoreAsync(set, state.Cut!, stop).ConfigureAwait(false);
            if (state.Authority.State == AuthorityState.Far) return Show(state.Cut!, true, $"site {set.Site} is promoted already");
            if (!parsed.GetValue(isStopped))
                return Show(state.Cut!, false, "nothing has been changed. Make sure that no silo of the city runs, or both cities will "
                    + "answer; then add --city-is-stopped --reason TEXT");
            if (string.IsNullOrWhiteSpace(parsed.GetValue(reason)))
                throw new UsageException("--reason TEXT is required: it is recorded at the arbiter.");
            screen.Line(Loss(state.Cut!));
            if (given.KnowsArbiter)
            {
                using var city = given.ConnectPlain(TimeSpan.FromSeconds(2), patience: TimeSpan.Zero);
                await RequirePairIfUpAsync(new(city, far), stop).ConfigureAwait(false);
                await promotion.RequireStoppedAsync(city, stop).ConfigureAwait(false);
            }

            await promotion.RequireNoNewCutsAsync(state.Cut!, stop).ConfigureAwait(false);
            await using var store = set[0].OpenStrong(set.Site, state.Cut!.Groups.Count, far);
            var cut = await promotion.RunAsync(store, parsed.GetValue(by)!, parsed.GetValue(reason)!, screen.Line, stop)
                .ConfigureAwait(false);
            return Show(cut, true, $"site {set.Site} is promoted: its silos serve strong state within seconds");

            int Show(FarCut kept, bool isPromoted, string text)
            {
                screen.Show(
                    new { site = set.Site.Value, isPromoted, completeUntil = kept.At, mayLose = Loss(kept) },
                    console => console.Write(isPromoted && kept.At == state.Cut!.At && parsed.GetValue(isStopped)
                        ? $"{text}\n" : $"{Loss(kept)}\n{text}\n"));
                return ClientProgram.Ok;
            }
        });
        return command;
    }

    private Command Return()
    {
        var file = new Option<string>("--lost-writes")
        {
            Description = "new file for the states that the city changed after the cut, as lines of JSON", HelpName = "FILE",
            Required = true
        };
        var without = OwnershipCommands.Without("a site of the city that does not return; writes that only it has are not listed");
        var command = new Command(
            "return", "After a promotion, once the city runs again: list its lost writes, refill its stores, and give it strong state "
                + "back. Strong state pauses for a few seconds at the end.") { file, without };
        command.SetAction(async (parsed, stop) =>
        {
            var (screen, given, skipped) = (common.Screen(parsed), access(parsed), OwnershipCommands.SitesIn(parsed, without));
            using var far = OpenFar(parsed);
            using var city = given.ConnectPlain(common.Timeout(parsed));
            if (await new ArbiterPair(city, far).RefuseAsync(stop).ConfigureAwait(false) is { } mismatch)
                throw new ConflictException(mismatch);
            var back = new CityReturn(new(city, far), leaseSpan(parsed), screen.Line, TimeProvider.System);
            if (await back.LookAsync(stop).ConfigureAwait(false) is not { } state)
                return Show(null, "the city has strong state already: nothing was changed");
            await RequireUsedAsync(city, stop).ConfigureAwait(false);
            var stores = await given.LookAsync(far, stop).ConfigureAwait(false);
            StoreSet[] sites = [.. stores.All.Where(set => set.Site.Value != state.Authority.Site && !skipped.Contains(set.Site))];
            if (state.Authority.Fenced.Except([.. sites.Select(set => set.Site), .. skipped]).ToArray() is [var lacking, ..])
                throw new UsageException(
                    $"the store of site {lacking} may have lost writes: add --store {lacking}=CONNECTION, or --without {lacking}.");
            if (sites.Length == 0)
                throw new UsageException("name the store of at least one site of the city with --store SITE=CONNECTION.");
            await back.RequireMembersAsync(sites.Select(set => set.Site), stop).ConfigureAwait(false);
            LostWritesFile.Summary? lost = null;
            if (state.Authority.Fenced.Count > 0)
            {
                lost = await LostWritesFile.WriteAsync(parsed.GetValue(file)!, stores with { All = sites }, far, state, stop)
                    .ConfigureAwait(false);
                screen.Line($"{lost.Writes} writes to {lost.States} states were lost with the city: see {parsed.GetValue(file)}");
                if (lost.UnknownGroups > 0) screen.Line($"no store of the city has {lost.UnknownGroups} groups, so their loss is unknown");
                state = await back.UnfenceAsync(state, stop).ConfigureAwait(false);
            }
            else screen.Line("an earlier run has listed the lost writes");

            await back.FinishAsync(state, [.. sites.Select(set => set.Site)], stop).ConfigureAwait(false);
            return Show(lost, $"within seconds the city serves strong state, and site {state.Authority.Site} follows it again. "
                + "Then 'activeactive ownership move --back' gives each group to the site that it prefers");

            int Show(LostWritesFile.Summary? listed, string text)
            {
                screen.Show(new { lost = listed }, console => console.Write($"{text}\n"));
                return ClientProgram.Ok;
            }
        });
        return command;
    }

    private PatientArbiter OpenFar(ParseResult parsed) =>
        access(parsed).ConnectFar(parsed.GetValue(_arbiter)?.Split(',', StringSplitOptions.TrimEntries) ?? [], common.Timeout(parsed));
}
