using System.CommandLine;
using ActiveActive.Client.Secrets;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;

namespace ActiveActive.Client.Commands;

/// <summary><c>secrets rotate</c>: replaces keys in the files that running processes watch.</summary>
internal static class SecretsCommands
{
    public static Command Create(CommonOptions common)
    {
        var folders = new Argument<string[]>("FOLDER")
        { Description = "folders holding every copy of the keys (default: the local world's)", Arity = ArgumentArity.ZeroOrMore };
        var step = new Option<RotationStep?>("--step")
        { Description = "run a single step, so you can copy the files to other hosts between steps", HelpName = "add|use|drop" };
        var overlap = Durations.Option(
            "--overlap", "time between steps: a second for processes to reload keys, the rest for calls in flight",
            ("2s", "24h"), "15s");
        var rotate = new Command(
            "rotate", "Rotate keys and store passwords without downtime. Safe to rerun after an interruption.")
        { folders, step, overlap };
        rotate.SetAction(async (parsed, stop) =>
        {
            using var files = new KeyFiles();
            try
            {
                files.Open(parsed.GetValue(folders) is { Length: > 0 } named ? named : [common.World(parsed).Folder]);
                await RotateAsync(files, parsed.GetValue(step), parsed.Time(overlap), common.Screen(parsed), stop)
                    .ConfigureAwait(false);
                return ClientProgram.Ok;
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                throw new UsageException($"{error.Message} Specify the key folders, and run as a user with write access to them.");
            }
        });
        return new Command("secrets", "Manage the keys of a running installation.") { rotate };
    }

    private static async Task RotateAsync(KeyFiles files, RotationStep? only, TimeSpan overlap, Screen screen, CancellationToken stop)
    {
        RotationStep[] steps = only is { } one ? [one] : Enum.GetValues<RotationStep>();
        // Events it signed may wait in a hub for as long as a site is down, so only an operator can say when to retire it.
        string[] kept = only is null ? [.. files.Names.Where(name => name == KeyFiles.Replication)] : [];
        foreach (var step in steps)
        {
            if (step != steps[0]) await Task.Delay(overlap, TimeProvider.System, stop).ConfigureAwait(false);
            var changed = files.Take(step, step == RotationStep.Drop ? files.Names.Except(kept) : files.Names);
            var told = step switch
            {
                RotationStep.Add => "new keys are accepted",
                RotationStep.Use => "new keys are used",
                _ => "old keys are refused",
            };
            screen.Line($"{told}: {string.Join(", ", changed.DefaultIfEmpty("nothing to change"))}");
        }

        if (kept.Length > 0)
            screen.Line($"the old {KeyFiles.Replication} still verifies events on their way, and no other is drawn until it is dropped: "
                + "when 'activeactive verify' passes, repeat with --step drop.");
        if (screen.IsJson)
            screen.Document(new { keys = files.Names, step = steps[^1].ToString().ToLowerInvariant(), stillAccepted = kept });
    }
}
