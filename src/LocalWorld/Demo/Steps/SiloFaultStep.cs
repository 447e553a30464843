using ActiveActive.Drills.Plans;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Demo.Steps;

/// <summary>
/// Injects a fault into one silo and waits until a new incarnation has replaced it, calls are served promptly, and no other silo was lost.
/// </summary>
internal sealed class SiloFaultStep : IDemoStep
{
    private const double DurationSeconds = 120;

    /// <inheritdoc/>
    public required string Title { get; init; }

    /// <inheritdoc/>
    public required string Expectation { get; init; }

    /// <inheritdoc/>
    public required IReadOnlyList<string> ByHand { get; init; }

    /// <summary>One of <see cref="FaultKinds"/>.</summary>
    public required string Kind { get; init; }

    /// <summary>The silo.</summary>
    public required string Silo { get; init; }

    /// <summary>
    /// True when the silo cannot notice that it was evicted until the fault ends: calls then have to recover while it lasts.
    /// </summary>
    public bool HealsWhenCallsRecovered { get; init; }

    /// <inheritdoc/>
    public bool AllowsRetries => true;

    /// <inheritdoc/>
    public async Task ActAsync(StepContext step, CancellationToken cancellationToken)
    {
        var before = await step.World.Admin.GetWorldAsync(cancellationToken);
        await step.SteadyAsync(cancellationToken);

        var began = step.Now;
        await step.InjectAsync(Kind, Silo, DurationSeconds, cancellationToken);
        if (HealsWhenCallsRecovered)
        {
            await step.RecoveredAsync(began, cancellationToken);
            var frozen = Find(await step.World.Admin.GetWorldAsync(cancellationToken));
            PlanRunner.Require(
                frozen.Status == WorldStatus.Paused, $"{Silo} should still be paused when calls have recovered, and is {frozen.Status}");
            await step.HealAsync(cancellationToken);
        }

        var end = HealsWhenCallsRecovered ? "AfterResumeSeconds" : "AfterSeconds";
        var from = HealsWhenCallsRecovered ? step.Now : began;
        await step.UntilWorldAsync(
            $"{Silo} to leave", w => Find(w).Pid == Find(before).Pid ? $"process {Find(w).Pid} is {Find(w).Status}" : null,
            cancellationToken);
        step.MeasureSince("left" + end, from);
        await step.UntilWorldAsync(
            $"{Silo} to be replaced",
            w => Find(w) is { Status: WorldStatus.Up } now && now.Pid != Find(before).Pid ? null : $"it is {Find(w).Status}",
            cancellationToken);
        step.MeasureSince("replaced" + end, from);
        if (!HealsWhenCallsRecovered)
        {
            await step.RecoveredAsync(began, cancellationToken);
            await step.HealAsync(cancellationToken);
        }

        var after = await step.World.Admin.GetWorldAsync(cancellationToken);
        var lost = before.Silos.Where(s => s.Name != Silo && after.Silos.Single(n => n.Name == s.Name).Pid != s.Pid).Select(s => s.Name)
            .ToArray();
        PlanRunner.Require(lost.Length == 0, $"only {Silo} should have been lost, and {string.Join(", ", lost)} went with it");
    }

    private WorldProcess Find(WorldDocument world) => world.Silos.Single(s => s.Name == Silo);
}
