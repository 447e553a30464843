using System.CommandLine;
using ActiveActive.LocalWorld.Demo;
using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.LocalWorld.Commands;

/// <summary><c>demo</c>: a scripted tour on a fresh world of its own. Exit code 0 only if every step held.</summary>
internal static class DemoCommand
{
    public static Command Create()
    {
        var options = new WorldOptionSet();
        var data = new Option<string?>("--data")
        { Description = "Folder for the tour's world. Default: a temporary one, removed if the tour passes." };
        var command = new Command(
            "demo", "A tour on a fresh world: shop in both sites, lose silos and a site under load, drain. Exit code 0 "
                + "only if every step held.") { data };
        options.AddTo(command);
        command.SetAction(
            (parsed, _) => RunAsync(parsed.GetValue(data), folder => options.Read(parsed, folder), parsed.GetValue(options.Json)));
        return command;
    }

    private static async Task<int> RunAsync(string? data, Func<string, WorldOptions> optionsFor, bool json)
    {
        var time = TimeProvider.System;
        using var exercise = new Exercise(json, time);
        if (optionsFor("").Silos < Script.MinSilos)
        {
            exercise.Reporter.Failed(
                $"the tour needs {Script.MinSilos} silos per site: with two, neither can tell whether it or the other is cut off.");
            return 1;
        }

        if (optionsFor("").Sites is { } sites && !(sites.Contains("a") && sites.Contains("b")))
        {
            exercise.Reporter.Failed("the tour visits the sites a and b: name them in --sites.");
            return 1;
        }

        var folder = data ?? Exercise.TemporaryFolder("demo");
        // Why the tour failed; null if it passed. Repeated at the very end, after the shutdown output.
        string? failure = "the tour did not finish";
        var voice = new TourVoice(Console.Out, json);
        await exercise.RunAsync(async () => failure = await exercise.OnWorldAsync(
            optionsFor(folder), world => TourAsync(world, voice, time, exercise.Interrupted), stopsGracefully: true));
        if (failure is not null)
            await Console.Error.WriteLineAsync($"localworld: {failure}. Data and logs of the tour are in {folder}");
        else if (data is null) Directory.Delete(folder, recursive: true);
        return failure is null ? 0 : 1;
    }

    /// <returns>Which step did not hold, and why; null when all did.</returns>
    private static async Task<string?> TourAsync(
        RunningWorld world, TourVoice voice, TimeProvider time, CancellationToken cancellationToken)
    {
        var results = await new Tour(world.Clients, voice, time).RunAsync(Script.Steps, cancellationToken);
        return results.Where(r => r.Failure is not null)
            .Select(r => $"step {r.Number} ({r.Step.Title}) did not hold: {r.Failure}").FirstOrDefault();
    }
}
