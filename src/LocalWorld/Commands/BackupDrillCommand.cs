using System.CommandLine;
using ActiveActive.LocalWorld.Backup;
using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.LocalWorld.Commands;

/// <summary><c>backup-drill</c>: backs up a busy world, restores it to an empty one, and checks what that answers.</summary>
internal static class BackupDrillCommand
{
    public static Command Create()
    {
        var world = new WorldOptionSet();
        var seconds = new Option<double>("--seconds")
        { Description = "How long callers write before the backup, 1 to 3600.", DefaultValueFactory = _ => 15 };
        var seed = new Option<int>("--seed") { Description = "Seed of the callers' random choices.", DefaultValueFactory = _ => 1 };
        var into = StoreKinds.Option("--restore-store");
        into.Description = "The stores of the world that is restored. Default: as --store.";
        seconds.TakesSeconds(1, 3600);
        var command = new Command(
            "backup-drill", "Backs up a fresh world while callers write to both sites, restores the backup to an empty one, and compares "
                + "every answer. Exit code 0 only if no acknowledged write is missing and nothing else has appeared.")
        { seconds, seed, into };
        world.AddTo(command);
        command.SetAction((parsed, _) => RunAsync(
            folder => world.Read(parsed, folder), TimeSpan.FromSeconds(parsed.GetValue(seconds)), parsed.GetValue(seed),
            parsed.GetValue(into), parsed.GetValue(world.Json)));
        return command;
    }

    private static async Task<int> RunAsync(Func<string, WorldOptions> optionsFor, TimeSpan length, int seed, string? into, bool json)
    {
        using var exercise = new Exercise(json, TimeProvider.System);
        var drill = new BackupDrill(seed, length, exercise.Voice, TimeProvider.System);
        return await exercise.JudgeAsync("backup", seed, async folder =>
        {
            var file = Path.Combine(folder, "world.backup");
            var history = await exercise.OnWorldAsync(
                optionsFor(Path.Combine(folder, "first")), world => drill.BackUpAsync(world, file, exercise.Interrupted));
            var second = optionsFor(Path.Combine(folder, "second"));
            return await exercise.OnWorldAsync(
                second with { Restore = file, Store = into ?? second.Store },
                world => drill.JudgeAsync(world, history, exercise.Interrupted));
        });
    }
}
