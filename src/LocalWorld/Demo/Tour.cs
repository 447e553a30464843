using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Plans;
using ActiveActive.LocalWorld.Demo.Load;
using ActiveActive.LocalWorld.Demo.Steps;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Demo;

/// <summary>
/// Runs the steps in sequence, each under its own load, and checks the common invariants: no call of the load fails, and no acknowledged
/// write is lost, or applied twice by a site. The first failing step ends the tour.
/// </summary>
internal sealed class Tour(WorldClients world, TourVoice voice, TimeProvider time)
{
    /// <summary>
    /// Timeout for calls to become calm again and for the sites to converge. The actual time is measured; this is only when a tour gives
    /// up, even on a busy machine.
    /// </summary>
    public static readonly TimeSpan RecoverWithin = TimeSpan.FromSeconds(120);

    /// <summary>Longest time for a process, or a site, to be replaced.</summary>
    public static readonly TimeSpan ReplaceWithin = TimeSpan.FromSeconds(180);

    /// <summary>The polling interval.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Writes of steps that ended with a site down.</summary>
    private readonly List<ReplicatedOperation> _unchecked = [];

    /// <summary>Part of every key the tour writes, so several tours can run on one world.</summary>
    public string Id { get; } = Guid.NewGuid().ToString("N")[..6];

    /// <summary>What was bought in each site, for later steps to look for.</summary>
    public Dictionary<string, Purchase> Purchases { get; } = [];

    /// <summary>The faults that steps have begun and not healed.</summary>
    public Queue<FaultStatus> Faults { get; } = [];

    /// <summary>Runs the steps.</summary>
    /// <returns>A result per step that was begun.</returns>
    public async Task<IReadOnlyList<StepResult>> RunAsync(IReadOnlyList<IDemoStep> steps, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var results = new List<StepResult>();
        foreach (var step in steps)
        {
            voice.Begin(results.Count + 1, steps.Count, step);
            var result = await RunAsync(results.Count + 1, step, cancellationToken);
            results.Add(result);
            voice.End(result);
            if (result.Failure is not null) break;
        }

        voice.Finish(results, steps.Count, time.GetElapsedTime(began));
        return results;
    }

    private async Task<StepResult> RunAsync(int number, IDemoStep step, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        await using var at = new StepContext(this, number, world, time);
        var load = at.Load;
        var counted = new Dictionary<string, int>();
        string? failure = null;
        try
        {
            await step.ActAsync(at, cancellationToken);
            await at.Runner.StopLoadAsync(cancellationToken);
            failure = Judge(step, load.Report);
            await CheckEffectsAsync(step, at, counted, cancellationToken);
        }
        catch (Exception error) when (error is StepFailedException or ActiveActiveException)
        {
            failure = error.Message;
        }
        finally
        {
            // The calls in flight belong in the report of a failed step too.
            await at.Runner.StopLoadAsync(CancellationToken.None);
        }

        return new StepResult(number, step, failure, time.GetElapsedTime(began), load.Report, counted, at.Measures);
    }

    private static string? Judge(IDemoStep step, LoadReport load)
    {
        if (load.Failed > 0) return $"{load.Failed} of {load.Calls} calls failed, the last with: {load.LastTrouble}";
        if (load.Shed > 0) return $"{load.Shed} calls were not made because {CartLoad.MaxUnderWay} were under way";
        return load.Retried > 0 && !step.AllowsRetries
            ? $"{load.Retried} of {load.Calls} calls had to be repeated: {load.LastTrouble}" : null;
    }

    /// <summary>Checks this step's writes, and those of earlier steps whose lost site is back now.</summary>
    private async Task CheckEffectsAsync(
        IDemoStep step, StepContext at, Dictionary<string, int> counted, CancellationToken cancellationToken)
    {
        _unchecked.AddRange(at.Load.Writes);
        if (step.LostSite is { } lost)
        {
            foreach (var shopper in at.Shoppers.Values.Where(s => s.Site != lost))
                counted[shopper.Site] = await CartCheck.RequireOwnAsync(at.Load.Writes, shopper, cancellationToken);
            return;
        }

        var held = await CartCheck.RequireAllAsync(_unchecked, at.Shoppers, new Polling(time, RecoverWithin, Pause), cancellationToken);
        foreach (var site in at.Shoppers.Keys) counted[site] = held;
        _unchecked.Clear();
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
    IReadOnlyDictionary<string, int> WritesChecked, IReadOnlyDictionary<string, double> Measures);
