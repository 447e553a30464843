using System.Text.RegularExpressions;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Replication;
using ActiveActive.Silo.InMemory;

namespace ActiveActive.WorldTests.Operators;

/// <summary>O7: after any slip the right command succeeds and nothing is lost, and a refusal has written nothing.</summary>
public sealed class ClumsyOperatorTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly OperatedSites _other = Scene.NewWorld(new());

    public static TheoryData<string> Commands => [.. Slips.Commands(Slips.Definition)];

    public async ValueTask InitializeAsync()
    {
        await _other.OperateAsync(_other.Create());
        await File.WriteAllTextAsync($"{_other.Folder}/notes.txt", "somebody's notes");
    }

    public ValueTask DisposeAsync() => _other.DisposeAsync();

    [Theory, MemberData(nameof(Commands))]
    public async Task Command_WithOneArgumentSwappedAndThenTwiceAtOnce_LosesNothing(string command)
    {
        var (scene, tally, faults) = (await Scene.ForAsync(command), new List<string>(), new List<string>());
        try
        {
            for (var next = 0; new Slips(scene.World, _other).Of(scene.Line).ElementAtOrDefault(next) is { } slip; next++)
            {
                var run = await scene.World.TryAsync(slip);
                var what = $"slip {next}, {string.Join(' ', slip.Except([.. scene.Line, "--service-id", OperatedSites.Service]))}";
                tally.Add(run.Code != 0 ? "refused" : run.Writes.IsEmpty ? "wrote nothing" : "carried out");
                if (run.Writes.IsEmpty) continue;
                if (run.Code != 0 || run.Writes.Any(IsToTheOther)) faults.Add($"{what} has written {run.Writes.First()}: {run.Text}");
                if (scene.IsBlank) await EmptyAsync(scene.World);
                if (scene.IsBlank) continue;
                await FinishAsync(scene, what);
                await scene.DisposeAsync();
                scene = await Scene.ForAsync(command);
            }

            Assert.True(faults is [], string.Join('\n', faults));
            var both = await Task.WhenAll(scene.World.TryAsync(scene.Line), scene.World.TryAsync(scene.Line));
            await FinishAsync(scene, "two at once", isDone: both.Any(run => run.Code == 0));
            output.WriteLine($"slips of {command}: {string.Join(", ", tally.CountBy(end => end).Select(end => $"{end.Value} {end.Key}"))}");
        }
        finally
        {
            await scene.DisposeAsync();
        }
    }

    [Theory, MemberData(nameof(Commands))]
    public async Task Command_KilledBeforeEachOfItsWritesAndThenRunTwice_LosesNothing(string command)
    {
        await using var scene = await Scene.ForAsync(command);
        var steps = new HashSet<string>();
        CommandRun run;
        do run = await scene.World.TryAsync(scene.Line, new(steps.Add));
        while (run.IsKilled);

        Assert.True(run.Code == 0, $"after it was killed before {steps.LastOrDefault()}: {run.Text}");
        var again = await scene.World.TryAsync(scene.Line);
        Assert.True(again.Code == 0 || again.Writes.IsEmpty, $"the second run has written {again.Writes.FirstOrDefault()}: {again.Text}");
        await FinishAsync(scene, $"{steps.Count} kills", isDone: true);
        if (command is "show" or "backup check" or "schema") Assert.Empty(steps);
        if (command is "backup") Assert.Contains($"{DataNotes.Root}backups/", Assert.Single(steps), StringComparison.Ordinal);
        output.WriteLine($"kills of {command}: {steps.Count}");
    }

    /// <summary>S29.</summary>
    [Fact]
    public async Task Return_CityIsLostAgainBeforeEachOfItsWrites_AllowsAnotherPromotion()
    {
        await using var scene = await Scene.ForAsync("far return");
        var (world, steps) = (scene.World, new HashSet<string>());
        for (var isKilled = true; isKilled; await world.StartAsync("ab"))
        {
            // Until it writes to an arbiter, it has changed nothing for the far site.
            var run = await world.TryAsync(world.Return($"{steps.Count}"), new(step => !step.StartsWith("lab", StringComparison.Ordinal)
                && steps.Add(step.Split("session/")[0])));
            Assert.True((isKilled = run.IsKilled) || run.Code == 0, run.Text);
            await Task.WhenAll(world["a"].KillAsync(), world["b"].KillAsync());
            await world.OperateAsync(world.Promote());
            await world.CheckAsync($"a return that ended before {steps.Last()}");
        }

        output.WriteLine($"promotions during a return: {steps.Count + 1}");
    }

    /// <summary>S29.</summary>
    [Fact]
    public async Task Backup_RestoredTwice_GivesOutHigherFencingTokensTheSecondTime()
    {
        await using var first = await Scene.ForAsync("restore");
        await first.World.OperateAsync(first.Line);
        await FinishAsync(first, "the first restore", isDone: true);
        await using var second = Scene.NewWorld(new());

        await second.OperateAsync(["restore", "--from", $"{first.World.Folder}/backup", .. second.With("ab")]);

        Assert.True((await EpochsAsync(second)).Min() > (await EpochsAsync(first.World)).Max());

        static async Task<IEnumerable<long>> EpochsAsync(OperatedSites of) =>
            new SiteChanges((await LabProvider.ArbiterAt(of.Arbiter).ViewAsync(default)).Listing).Groups.Select(group => group.Epoch.Value);
    }

    /// <summary>Site a has the only copy of the last writes.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Silo_StartedWithOneSettingSwapped_LosesNothing(bool isLabelled)
    {
        await using var world = await Scene.NewWorld(new()).FillAsync("ab");
        await world["b"].StopAsync();
        await world.CheckAsync("site b has stopped");
        await world.StopAsync();
        if (!isLabelled) await UnlabelAsync(world);
        var (site, slips, refused) = (world["a"], new Slips(world, _other), 0);
        var (store, arbiter) = (site.Memory.Server!, site.Memory.Arbiter);
        Action[] swaps =
        [
            .. slips.Stores.Except([store]).Select(other => (Action)(() => site.Memory.Server = other)),
            .. slips.Arbiters.Except([world.Arbiter]).Select(other => (Action)(() => site.Memory.Arbiter = LabProvider.ArbiterAt(other))),
            () => site.Settings["Silo:ServiceId"] = "shop", () => site.Settings["Strong:Groups"] = "3",
        ];
        foreach (var (number, swap) in swaps.Index())
        {
            swap();
            var before = (await site.Memory.Arbiter.ListAsync(OwnershipKeys.Root, default)).Revision;
            var run = await new CommandRun().RunAsync(async _ => await Record.ExceptionAsync(() => site.StartAsync()) is null ? 0 : 1);
            var isUntouched = run.Writes.IsEmpty && (await site.Memory.Arbiter.ListAsync(OwnershipKeys.Root, default)).Revision == before;
            // An empty store may be one that was replaced.
            var isEmpty = number == slips.Stores.Length - 2 || (!isLabelled && site.Settings.ContainsKey("Silo:ServiceId"));
            Assert.True(
                isEmpty || (run.Code != 0 && isUntouched), $"swap {number} ends with {run.Code}, after {run.Writes.FirstOrDefault()}");
            refused += run.Code;
            await site.KillAsync();
            (site.Memory.Server, site.Memory.Arbiter) = (store, arbiter);
            site.Settings.Clear();
        }

        await world.StartAsync("ab");
        await world.CheckAsync("the right start");
        output.WriteLine($"slips of a start: {swaps.Length}, {refused} refused");
    }

    private static async Task FinishAsync(Scene scene, string after, bool isDone = false)
    {
        // A slip in an argument that the command does not use has done its work.
        if (!isDone && await scene.World.TryAsync(scene.Line) is { Code: not 0 } run)
            Assert.True(run.Writes.IsEmpty && Regex.IsMatch(run.Text, "is in the in-sync set|If this move has finished"),
                $"after {after}: {run.Text}");
        await scene.GoOnAsync();
        await scene.World.CheckAsync(after);
    }

    private static async Task EmptyAsync(OperatedSites world)
    {
        foreach (var site in world.All) LabProvider.StoreAt(site.Memory.Server!).Lose();
        foreach (var prefix in (string[])[OwnershipKeys.Root, DataNotes.Root, "stores/"])
            await Task.WhenAll(DeleteAsync(world.Arbiter, prefix), DeleteAsync(world.FarArbiter, prefix));
    }

    /// <summary>As release 4 has left them.</summary>
    private static async Task UnlabelAsync(OperatedSites world)
    {
        await DeleteAsync(world.Arbiter, OwnershipKeys.Installation);
        foreach (var store in world.All.Select(site => LabProvider.StoreAt(site.Memory.Server!)))
            await store.CallAsync(OperatedSites.Service, store.Run, data =>
                data.Replicated.Registers.RemoveAll(row => row.Key.Register == Register.Layout));
    }

    private static async Task DeleteAsync(string address, string prefix)
    {
        var arbiter = LabProvider.ArbiterAt(address);
        foreach (var entry in (await arbiter.ListAsync(prefix, default)).Entries)
            await arbiter.CommitAsync(ArbiterTransaction.Empty.Delete(entry.Key, entry.Revision), default);
    }

    private bool IsToTheOther(string write) => _other.All.Select(site => site.Memory.Server!).Append(new Uri(_other.Arbiter).Host)
        .Any(address => write.StartsWith(address, StringComparison.Ordinal));
}
