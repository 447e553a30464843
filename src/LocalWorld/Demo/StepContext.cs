using ActiveActive.Drills.Pacing;
using ActiveActive.LocalWorld.Demo.Calls;
using ActiveActive.LocalWorld.Demo.Load;

namespace ActiveActive.LocalWorld.Demo;

/// <summary>What a step has at hand.</summary>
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

    /// <summary>Notes a span, in seconds.</summary>
    public void Measure(string name, TimeSpan span) => _measures[name] = Math.Round(span.TotalSeconds, 2);

    /// <summary>Notes a number.</summary>
    public void Measure(string name, long number) => _measures[name] = number;

    /// <summary>The timestamp of this moment.</summary>
    public long Now => tour.Time.GetTimestamp();

    /// <summary>Waits for a second without a disturbed call, so that a fault does not get the blame for earlier trouble.</summary>
    public Task SteadyAsync(CancellationToken cancellationToken) =>
        load.CalmAsync(TimeSpan.FromSeconds(1), Now, TourContext.RecoverWithin, cancellationToken);

    /// <summary>Waits until calls have been served at once for some seconds, all of them after <paramref name="since"/>.</summary>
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
    /// Waits until calls are served at once again, and notes how long after the fault the last call was due whose caller noticed anything.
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
