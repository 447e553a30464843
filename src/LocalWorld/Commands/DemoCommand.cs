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

        return await exercise.RunAsync("demo", data, async folder =>
        {
            var results = await exercise.OnWorldAsync(
                optionsFor(folder),
                world => new Tour(world.Clients, new TourVoice(Console.Out, json), time).RunAsync(Script.Steps, exercise.Interrupted),
                stopsGracefully: true);
            return results.Where(r => r.Failure is not null)
                .Select(r => $"step {r.Number} ({r.Step.Title}) did not hold: {r.Failure}").FirstOrDefault();
        });
    }
}
