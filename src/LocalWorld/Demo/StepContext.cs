using ActiveActive.Drills.Pacing;
using ActiveActive.LocalWorld.Demo.Calls;
using ActiveActive.LocalWorld.Demo.Load;

namespace ActiveActive.LocalWorld.Demo;

/// <summary>The context of a step.</summary>
internal sealed class StepContext(TourContext tour, LoadRun load)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private readonly Dictionary<string, object> _measures = [];

    /// <summary>The whole tour.</summary>
    public TourContext Tour => tour;

    /// <summary>The load of this step.</summary>
    public LoadRun Load => load;

    /// <summary>What an operator can do.</summary>
    public OperatorClient Operator => tour.Operator;

    /// <summary>What was measured, by name, in the order measured.</summary>
    public IReadOnlyDictionary<string, object> Measures => _measures;

    /// <summary>Records a duration, in seconds.</summary>
    public void Measure(string name, TimeSpan span) => _measures[name] = Math.Round(span.TotalSeconds, 2);

    /// <summary>Notes a number.</summary>
    public void Measure(string name, long number) => _measures[name] = number;

    /// <summary>The timestamp of this moment.</summary>
    public long Now => tour.Time.GetTimestamp();

    /// <summary>Waits for one second without a disturbed call, so a fault is not blamed for earlier trouble.</summary>
    public Task SteadyAsync(CancellationToken cancellationToken) =>
        load.CalmAsync(TimeSpan.FromSeconds(1), Now, TourContext.RecoverWithin, cancellationToken);

    /// <summary>Waits until calls have been served promptly for several seconds, all after <paramref name="since"/>.</summary>
    public Task CalmAsync(long since, CancellationToken cancellationToken) =>
        load.CalmAsync(TourContext.Calm, since, TourContext.RecoverWithin, cancellationToken);

    /// <summary>Waits until <paramref name="missing"/> returns null.</summary>
    /// <exception cref="StepFailedException">It did not in time.</exception>
    public async Task UntilAsync(Func<Task<string?>> missing, CancellationToken cancellationToken)
    {
        if (await new Polling(tour.Time, TourContext.RecoverWithin, Pause).WhileAsync(missing, cancellationToken) is { } instead)
            throw new StepFailedException($"after {TourContext.RecoverWithin.TotalSeconds:0} s {instead}");
    }

    /// <summary>Time since a moment of this step.</summary>
    public TimeSpan Since(long timestamp) => tour.Time.GetElapsedTime(timestamp);

    /// <summary>
    /// Waits until calls are served promptly again, and records the time from the fault until the last disturbed call was due.
    /// </summary>
    public async Task<TimeSpan> RecoveredAsync(long fault, CancellationToken cancellationToken)
    {
        await CalmAsync(fault, cancellationToken);
        var recovery = load.LastDisturbed(fault) is { } last ? tour.Time.GetElapsedTime(fault, last) : TimeSpan.Zero;
        Measure("callsRecoveredAfterSeconds", recovery);
        return recovery;
    }

    /// <summary>Fails the step unless something holds.</summary>
    public static void Require(bool holds, string otherwise)
    {
        if (!holds) throw new StepFailedException(otherwise);
    }
}

/// <summary>A step of the tour did not hold: the message says what was expected and what was seen.</summary>
internal sealed class StepFailedException(string message) : Exception(message);
