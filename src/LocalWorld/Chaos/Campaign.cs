using System.Globalization;
using ActiveActive.Drills.Plans;
using ActiveActive.Drills.Runs;
using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>
/// Runs many seeds in sequence on one world, so only the first waits for startup. Each has its own keys, is healed and checked, and starts
/// once the world has fully recovered.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="options">The first seed's options; the others follow it.</param>
/// <param name="folder">Receives each seed's details, and the history of failed seeds.</param>
/// <param name="voice">Prints one line per seed.</param>
/// <param name="time">The clock.</param>
internal sealed class Campaign(RunningWorld world, ChaosOptions options, string folder, ChaosVoice voice, TimeProvider time)
{
    /// <summary>Runs the seeds. Stops if the world does not recover: later seeds would prove nothing.</summary>
    /// <param name="runs">How many.</param>
    /// <param name="keepsAll">Whether to also keep the histories of passing seeds.</param>
    /// <param name="judge">Checks a run and reports to a voice; returns the violations.</param>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>Whether every seed ran and passed.</returns>
    public async Task<bool> RunAsync(
        int runs, bool keepsAll, Func<RecordedRun, ChaosVoice, IReadOnlyList<string>> judge, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(folder);
        var results = new List<SeedResult>();
        for (var n = 0; n < runs && results.All(r => r.Run is not null); n++)
        {
            var seed = unchecked(options.Seed + n);
            results.Add(await RunAsync(
                options with { Seed = seed, KeyPrefix = string.Create(CultureInfo.InvariantCulture, $"{world.Plan.RunId[..4]}-{n}-") },
                keepsAll, judge, cancellationToken));
            voice.Seed(results[^1]);
        }

        voice.Campaign(results, runs);
        return results.Count == runs && results.All(r => r.Held);
    }

    private async Task<SeedResult> RunAsync(
        ChaosOptions own, bool keepsAll, Func<RecordedRun, ChaosVoice, IReadOnlyList<string>> judge, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var name = Path.Combine(folder, string.Create(CultureInfo.InvariantCulture, $"seed-{own.Seed}"));
        var again = string.Create(
            CultureInfo.InvariantCulture,
            $"chaos --seed {own.Seed} --seconds {own.Length.TotalSeconds:0.###} --profile {world.Plan.Options.Profile} --silos "
            + $"{world.Plan.Options.Silos}")
            + (world.Plan.Options.Sites is { } sites ? $" --sites {string.Join(',', sites)}" : "")
            + (world.Plan.Options.Store is "" ? "" : $" --store {world.Plan.Options.Store}")
            + (world.Plan.Options.Stores == 1 ? "" : $" --stores {world.Plan.Options.Stores}")
            + (world.Plan.Sites.Any(site => site.HubIsRedis) ? $" --hub {HubKinds.Redis}" : "")
            + (own.Areas is null ? "" : $" --faults {string.Join(',', own.Areas.Select(a => a.ToString().ToLowerInvariant()))}")
            + (world.Plan.Options.SiloProgram is { } program ? $" --silo-program {program}" : "")
            + (own.Application is { } path ? $" --application {path}" : "");
        await using var details = new StreamWriter(name + ".log");
        var told = new ChaosVoice(details, json: false, time);
        try
        {
            await using var chaos = new ChaosRun(world, own, told, time);
            await chaos.UntilNothingMissingAsync(cancellationToken);
            var run = await chaos.RunAsync(cancellationToken);
            var problems = judge(run, told);
            var isKept = keepsAll || problems.Count > 0;
            if (isKept) await RunFolder.WriteAsync(name, run, cancellationToken);
            return new SeedResult
            {
                Seed = own.Seed, Took = time.GetElapsedTime(began), Run = run, Problems = problems,
                History = isKept ? name : null, Again = again
            };
        }
        catch (Exception error) when (error is WorldException or StepFailedException)
        {
            return new SeedResult
            {
                Seed = own.Seed, Took = time.GetElapsedTime(began), Problems = [error.Message], History = name + ".log",
                Again = again
            };
        }
    }
}

/// <summary>The result of one seed of a campaign.</summary>
internal sealed record SeedResult
{
    /// <summary>The seed.</summary>
    public required int Seed { get; init; }

    /// <summary>How long it took, healing and judging included.</summary>
    public required TimeSpan Took { get; init; }

    /// <summary>The recorded run; null if the world did not recover, leaving nothing to check.</summary>
    public RecordedRun? Run { get; init; }

    /// <summary>What did not hold, one line each.</summary>
    public required IReadOnlyList<string> Problems { get; init; }

    /// <summary>Where its history is kept; null when it is not.</summary>
    public string? History { get; init; }

    /// <summary>The command that runs it alone.</summary>
    public required string Again { get; init; }

    /// <summary>Whether everything held.</summary>
    public bool Held => Problems.Count == 0;

    /// <summary>The injected faults.</summary>
    public IReadOnlyList<RecordedFault> Faults => [.. Run?.Faults.Where(f => f.Withheld is null) ?? []];

    /// <summary>Operations of clients.</summary>
    public int Operations => Run is { } run
        ? run.Strong.Count + run.Replicated.Count + run.Transactions.Count + run.Ledgers.Sum(l => l.Transfers.Count + l.Audits.Count)
            + run.Publishers.Sum(one => one.Calls.Count)
        : 0;

    /// <summary>The longest time without an acknowledged write.</summary>
    public TimeSpan Pause => Longest.Pause;

    /// <summary>Whose writes these were.</summary>
    public string PauseOf => Longest.Of;

    private (TimeSpan Pause, string Of) Longest => Run is not { } run ? (TimeSpan.Zero, "nobody") : run.Header.Sites.SelectMany(site =>
    {
        var (replicated, strong) = RunFigures.WritesOf(run, site);
        return new[] { (RunFigures.LongestPause(run, replicated), $"replicated state of site {site}"),
            (RunFigures.LongestPause(run, strong), $"strong state called in site {site}") };
    }).MaxBy(p => p.Item1);
}
