using ActiveActive.LocalWorld.Demo.Load;

namespace ActiveActive.LocalWorld.Demo;

/// <summary>
/// Runs the steps in sequence, each under its own load, and checks the common invariants: no call of the load fails, and every acknowledged
/// write is applied exactly once. The first failing step ends the tour.
/// </summary>
internal sealed class Tour(TourContext context, ITourVoice voice)
{
    private readonly List<IReadOnlyCollection<WriteRecord>> _unchecked = [];

    /// <summary>Runs the steps.</summary>
    /// <returns>A result per step that was begun.</returns>
    public async Task<IReadOnlyList<StepResult>> RunAsync(IReadOnlyList<IDemoStep> steps, CancellationToken cancellationToken)
    {
        var began = context.Time.GetTimestamp();
        var results = new List<StepResult>();
        foreach (var step in steps)
        {
            voice.Begin(results.Count + 1, steps.Count, step);
            var result = await RunAsync(results.Count + 1, step, cancellationToken);
            results.Add(result);
            voice.End(result);
            if (result.Failure is not null) break;
        }

        voice.Finish(results, steps.Count, context.Time.GetElapsedTime(began));
        return results;
    }

    private async Task<StepResult> RunAsync(int number, IDemoStep step, CancellationToken cancellationToken)
    {
        var began = context.Time.GetTimestamp();
        using var load = LoadRun.Start([.. context.Callers.Values], $"{context.Id}-step{number}", context.Time);
        var at = new StepContext(context, load);
        var counted = new Dictionary<string, int>();
        string? failure = null;
        try
        {
            await step.ActAsync(at, cancellationToken);
            await load.StopAsync();
            failure = Judge(step, load.Report);
            await CheckEffectsAsync(step, load, counted, cancellationToken);
        }
        catch (StepFailedException error)
        {
            failure = error.Message;
        }
        finally
        {
            await load.StopAsync();
        }

        return new StepResult(number, step, failure, context.Time.GetElapsedTime(began), load.Report, counted, at.Measures);
    }

    private static string? Judge(IDemoStep step, LoadReport load)
    {
        if (load.Failed > 0) return $"{load.Failed} of {load.Calls} calls failed, the last with: {load.LastTrouble}";
        if (load.Shed > 0) return $"{load.Shed} calls were not made because {LoadRun.MaxUnderWay} were under way";
        return load.Retried > 0 && !step.AllowsRetries
            ? $"{load.Retried} of {load.Calls} calls had to be repeated: {load.LastTrouble}" : null;
    }

    /// <summary>Checks this step's writes, and those of earlier steps whose lost site is back now.</summary>
    private async Task CheckEffectsAsync(IDemoStep step, LoadRun load, Dictionary<string, int> counted, CancellationToken cancellationToken)
    {
        _unchecked.Add(load.Writes);
        if (step.LostSite is { } lost)
        {
            foreach (var site in context.Addresses.Sites.Where(s => s != lost))
                counted[site] = await EffectCheck.RequireOwnAsync(load.Writes, site, context.Callers[site], cancellationToken);
            return;
        }

        foreach (var writes in _unchecked.ToArray())
        {
            foreach (var site in context.Addresses.Sites)
                await EffectCheck.SettleAsync(writes, site, context.Callers[site], cancellationToken);
            foreach (var site in context.Addresses.Sites)
            {
                var held = await EffectCheck.RequireAllAsync(writes, site, context.Callers[site], context.Time, cancellationToken);
                counted[site] = counted.GetValueOrDefault(site) + held;
            }

            _unchecked.Remove(writes);
        }
    }
}

/// <summary>The result of a step.</summary>
/// <param name="Number">1 for the first.</param>
/// <param name="Step">The step.</param>
/// <param name="Failure">Why it did not hold; null when it held.</param>
/// <param name="Elapsed">How long it took.</param>
/// <param name="Load">The load's results.</param>
/// <param name="WritesChecked">Writes whose effect was compared, by site.</param>
/// <param name="Measures">What the step measured.</param>
internal sealed record StepResult(
    int Number, IDemoStep Step, string? Failure, TimeSpan Elapsed, LoadReport Load,
    IReadOnlyDictionary<string, int> WritesChecked, IReadOnlyDictionary<string, object> Measures);
