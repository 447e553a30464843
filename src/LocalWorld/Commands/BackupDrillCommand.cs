using System.CommandLine;
using ActiveActive.LocalWorld.Backup;
using ActiveActive.LocalWorld.Chaos;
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
        var time = TimeProvider.System;
        using var exercise = new Exercise(json, time);
        var voice = new ChaosVoice(Console.Out, json, time);
        var folder = Exercise.TemporaryFolder("backup");
        var file = Path.Combine(folder, "world.backup");
        var drill = new BackupDrill(seed, length, voice, time);
        var held = false;
        await exercise.RunAsync(async () =>
        {
            var history = await exercise.OnWorldAsync(
                optionsFor(Path.Combine(folder, "first")), world => drill.BackUpAsync(world, file, exercise.Interrupted));
            var second = optionsFor(Path.Combine(folder, "second"));
            var verdicts = await exercise.OnWorldAsync(
                second with { Restore = file, Store = into ?? second.Store },
                world => drill.JudgeAsync(world, history, exercise.Interrupted));
            voice.Verdicts(verdicts);
            held = verdicts.All(v => v.Held);
            voice.Finish(held, seed, null);
        });
        if (held) Directory.Delete(folder, recursive: true);
        else await Console.Error.WriteLineAsync($"localworld: the backup, data and logs are in {folder}");
        return held ? 0 : 1;
    }
}
