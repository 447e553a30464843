using System.CommandLine;
using ActiveActive.LocalWorld.Chaos;
using ActiveActive.LocalWorld.CityLoss;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.Planning;

namespace ActiveActive.LocalWorld.Commands;

/// <summary>
/// <c>city-loss</c>: kills the near sites of a busy world, promotes the far one, brings the city back, and checks each step.
/// </summary>
internal static class CityLossCommand
{
    public static Command Create()
    {
        var world = new WorldOptionSet();
        var seconds = new Option<double>("--seconds")
        { Description = "How long callers write before the city is lost, 1 to 3600.", DefaultValueFactory = _ => 15 };
        var seed = new Option<int>("--seed") { Description = "Seed of the callers' random choices.", DefaultValueFactory = _ => 1 };
        seconds.TakesSeconds(1, 3600);
        var command = new Command(
            "city-loss", "Kills the near sites of a fresh world (by default --sites a,b,c:far) while callers write, promotes the far site, "
                + "and brings the city back. Exit code 0 only if the data is a consistent cut, and the loss was announced and is listed.")
        { seconds, seed };
        world.AddTo(command);
        command.SetAction((parsed, _) => RunAsync(
            folder => world.Read(parsed, folder), TimeSpan.FromSeconds(parsed.GetValue(seconds)), parsed.GetValue(seed),
            parsed.GetValue(world.Json)));
        return command;
    }

    private static async Task<int> RunAsync(Func<string, WorldOptions> optionsFor, TimeSpan length, int seed, bool json)
    {
        var time = TimeProvider.System;
        using var exercise = new Exercise(json, time);
        var (voice, folder, held) = (new ChaosVoice(Console.Out, json, time), Exercise.TemporaryFolder("city-loss"), false);
        var options = optionsFor(Path.Combine(folder, "world"));
        await exercise.RunAsync(async () =>
        {
            if (options.Sites?.Any(site => site.EndsWith(LocalSites.Far, StringComparison.Ordinal)) == false)
                throw new WorldException("the drill needs a far site: use --sites a,b,c:far.");
            var verdicts = await exercise.OnWorldAsync(options with { Sites = options.Sites ?? ["a", "b", "c:far"] }, async world =>
            {
                await using var drill = new CityLossDrill(world, seed, voice, time);
                return await drill.RunAsync(length, Path.Combine(folder, "lost.jsonl"), exercise.Interrupted);
            });
            voice.Verdicts(verdicts);
            held = verdicts.All(verdict => verdict.Held);
            voice.Finish(held, seed, null);
        });
        if (held) Directory.Delete(folder, recursive: true);
        else await Console.Error.WriteLineAsync($"localworld: the data and logs are in {folder}");
        return held ? 0 : 1;
    }
}
