using System.CommandLine;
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
        using var exercise = new Exercise(json, TimeProvider.System);
        return await exercise.JudgeAsync("city-loss", seed, folder =>
        {
            var options = optionsFor(Path.Combine(folder, "world"));
            if (options.Sites?.Any(site => site.EndsWith(LocalSites.Far, StringComparison.Ordinal)) == false)
                throw new WorldException("the drill needs a far site: use --sites a,b,c:far.");
            return exercise.OnWorldAsync(options with { Sites = options.Sites ?? ["a", "b", "c:far"] }, async world =>
            {
                await using var drill = new CityLossDrill(world, seed, exercise.Voice, TimeProvider.System);
                return await drill.RunAsync(length, Path.Combine(folder, "lost.jsonl"), exercise.Interrupted);
            });
        });
    }
}
