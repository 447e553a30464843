using System.CommandLine;
using System.Text.Json;
using ActiveActive.Drills.Anomalies;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Drills.Runs;
using ActiveActive.LocalWorld.Chaos;
using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.LocalWorld.Commands;

/// <summary><c>chaos</c>: clients and a nemesis on a fresh world, then healing and checks. Exit code 0 only if every check held.</summary>
internal static class ChaosCommand
{
    private static readonly Dictionary<string, Anomaly> Plants = new(StringComparer.Ordinal)
    {
        ["lost-add"] = Anomaly.LostAdd,
        ["resurrected"] = Anomaly.Resurrected,
        ["double"] = Anomaly.CountedTwice,
        ["stale-read"] = Anomaly.StaleRead,
        ["diverged"] = Anomaly.Diverged,
        ["stale-answer"] = Anomaly.StaleAnswer,
        ["old-memory"] = Anomaly.OldMemory,
        ["write-skew"] = Anomaly.WriteSkew,
        ["fractured-read"] = Anomaly.FracturedRead,
        ["lost-update"] = Anomaly.LostUpdate,
        ["aborted-read"] = Anomaly.AbortedRead,
        ["half-transfer"] = Anomaly.HalfTransfer,
        ["double-transfer"] = Anomaly.DoubledTransfer,
    };

    private static readonly Dictionary<string, FaultArea> Areas =
        Enum.GetValues<FaultArea>().ToDictionary(a => a.ToString().ToLowerInvariant(), StringComparer.Ordinal);

    /// <summary>Fault time per seed in a multi-seed run: most of a seed's cost is then healing.</summary>
    private const double SecondsOfMany = 10;

    private const int MostRuns = 10_000;

    public static Command Create()
    {
        var world = new WorldOptionSet();
        var seconds = new Option<double?>(
            "--seconds")
        {
            Description =
            $"How long to inject faults, 5 to 3600; {new ChaosOptions { Seed = 0 }.Length.TotalSeconds} when not given, "
            + $"{SecondsOfMany} with --runs."
        };
        var runs = new Option<int?>("--runs")
        { Description = "Runs this many seeds in sequence on one world, and prints a line for each." };
        var data = new Option<string?>("--data")
        { Description = "Folder for the world. Default: a temporary one, removed if every check passes." };
        var seed = new Option<int?>("--seed") { Description = "Seed of the fault schedule. Default: a new one, which is printed." };
        var faults = new Option<string?>(
            "--faults")
        {
            HelpName = string.Join(',', Areas.Keys),
            Description = "Areas to inject faults into, separated by commas. Default: all."
        };
        var history = new Option<string?>("--history")
        { Description = "Folder for the recorded history; without it one is kept only if a check did not hold." };
        var check = new Option<string?>("--check") { Description = "Checks the history recorded in this folder again, without a world." };
        var plant = new Option<string?>(
            "--plant")
        {
            HelpName = string.Join('|', Plants.Keys),
            Description = "Plants an anomaly in the recorded history before it is checked: the checks must find it."
        };
        var application = new Option<string?>(
            "--application")
        {
            HelpName = "PATH",
            Description = "With --silo-program: the path where its silos mirror the gateways' test endpoints, e.g. /ported. "
                + "Its grains are then checked like the shop's."
        };
        seconds.TakesSeconds(5, 3600);
        runs.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int?>() is < 1 or > MostRuns)
                result.AddError($"--runs must be from 1 to {MostRuns}.");
        });
        faults.Validators.Add(result =>
        {
            if (Split(result.GetValueOrDefault<string?>()) is { } names && names.FirstOrDefault(n => !Areas.ContainsKey(n)) is { } wrong)
                result.AddError($"--faults: '{wrong}' is none of {string.Join(", ", Areas.Keys)}.");
        });
        application.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<string?>() is { } path && !path.StartsWith('/')) result.AddError("--application begins with '/'.");
        });
        plant.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<string?>() is { } name && !Plants.ContainsKey(name))
                result.AddError($"--plant must be one of {string.Join(", ", Plants.Keys)}.");
        });
        var command = new Command(
            "chaos", "Clients in both sites of a fresh world under a seeded nemesis, then healing and checks of the recorded histories. "
                + "Exit code 0 only if every check held.")
        {
            seconds, seed, runs, faults, application, data, history, check, plant,
        };
        world.AddTo(command);
        command.SetAction((parsed, _) =>
        {
            var json = parsed.GetValue(world.Json);
            var anomaly = parsed.GetValue(plant) is { } name ? Plants[name] : (Anomaly?)null;
            if (parsed.GetValue(check) is { } folder)
                return CheckAsync(folder, anomaly, new ChaosVoice(Console.Out, json, TimeProvider.System));
            var options = new ChaosOptions
            {
                Seed = parsed.GetValue(seed) ?? (int)(TimeProvider.System.GetUtcNow().Ticks / TimeSpan.TicksPerSecond % int.MaxValue),
                Length = parsed.GetValue(seconds) is { } length
                ? TimeSpan.FromSeconds(length)
                : parsed.GetValue(runs) is null ? new ChaosOptions { Seed = 0 }.Length : TimeSpan.FromSeconds(SecondsOfMany),
                Areas = Split(parsed.GetValue(faults))?.Select(n => Areas[n]).ToHashSet(),
                Application = parsed.GetValue(application),
            };
            return RunAsync(
                options, parsed.GetValue(runs), parsed.GetValue(data), folder => world.Read(parsed, folder), parsed.GetValue(history),
                anomaly, json);
        });
        return command;
    }

    private static async Task<int> RunAsync(
        ChaosOptions options, int? runs, string? data, Func<string, WorldOptions> optionsFor, string? history, Anomaly? plant, bool json)
    {
        var time = TimeProvider.System;
        using var exercise = new Exercise(json, time);
        return await exercise.RunAsync("chaos", data, async folder =>
        {
            var record = history ?? Path.Combine(folder, "history");
            var held = await exercise.OnWorldAsync(optionsFor(folder), world => runs is { } many
                ? new Campaign(world, options, record, exercise.Voice, time).RunAsync(
                    many, history is not null, (run, told) => Judge(run, plant, told), exercise.Interrupted)
                : RunOneAsync(
                    world, options with { KeyPrefix = data is null ? "" : $"{world.Plan.RunId[..4]}-" }, history, record, plant,
                    exercise.Voice, time, exercise.Interrupted));
            return held ? null : $"chaos with seed {options.Seed} did not hold";
        });
    }

    private static async Task<bool> RunOneAsync(
        RunningWorld world, ChaosOptions options, string? history, string record, Anomaly? plant, ChaosVoice voice,
        TimeProvider time, CancellationToken cancellationToken)
    {
        await using var chaos = new ChaosRun(world, options, voice, time);
        var run = await chaos.RunAsync(cancellationToken);
        await RunFolder.WriteAsync(record, run, CancellationToken.None);
        var held = Judge(run, plant, voice).Length == 0;
        voice.Finish(held, options.Seed, held && history is null ? null : record);
        return held;
    }

    private static async Task<int> CheckAsync(string folder, Anomaly? plant, ChaosVoice voice)
    {
        RecordedRun run;
        try
        {
            run = await RunFolder.ReadAsync(folder, CancellationToken.None);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or JsonException)
        {
            await Console.Error.WriteLineAsync($"localworld: '{folder}' holds no recorded run: {error.Message}");
            return 1;
        }

        var held = Judge(run, plant, voice).Length == 0;
        voice.Finish(held, run.Header.Seed, folder);
        return held ? 0 : 1;
    }

    /// <summary>Reports the figures and the verdicts.</summary>
    /// <returns>What did not hold.</returns>
    private static string[] Judge(RecordedRun run, Anomaly? plant, ChaosVoice voice)
    {
        if (plant is { } anomaly)
        {
            if (AnomalyPlanter.Plant(run, anomaly) is not { } planted)
            {
                var problem = $"there is no place in this history to plant {anomaly}: too little happened";
                voice.Say(problem);
                return [problem];
            }

            voice.Say($"planted: {anomaly}");
            run = planted;
        }

        voice.Figures(run);
        var verdicts = RunChecker.Check(run);
        voice.Verdicts(verdicts);
        return [.. verdicts.SelectMany(v => v.Violations.Select(violation => $"{v.Name}: {violation}"))];
    }

    private static string[]? Split(string? list) =>
        list?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
